// Numbered jobs in asynq. failover_load.py describes the arguments and the output.
package main

import (
	"bufio"
	"context"
	"fmt"
	"os"
	"strings"

	"github.com/hibiken/asynq"
)

func produce(servers asynq.RedisConnOpt) error {
	client := asynq.NewClient(servers)
	lines := bufio.NewScanner(os.Stdin)
	for lines.Scan() {
		queue, number, _ := strings.Cut(lines.Text(), " ")
		if _, err := client.Enqueue(asynq.NewTask("job", []byte(number)), asynq.Queue(queue)); err != nil {
			fmt.Println("failed", number, err)
		} else {
			fmt.Println("acknowledged", number)
		}
	}
	return lines.Err()
}

func work(servers asynq.RedisConnOpt, queue string) error {
	server := asynq.NewServer(servers, asynq.Config{Queues: map[string]int{queue: 1}})
	return server.Run(asynq.HandlerFunc(func(_ context.Context, task *asynq.Task) error {
		_, err := fmt.Println("done", string(task.Payload()))
		return err
	}))
}

// asynq repeats an active job up to 90 s after the end of its lease.
func held(servers asynq.RedisConnOpt, queue string) error {
	inspector := asynq.NewInspector(servers)
	for _, list := range []func(string, ...asynq.ListOption) ([]*asynq.TaskInfo, error){
		inspector.ListActiveTasks, inspector.ListRetryTasks, inspector.ListPendingTasks,
	} {
		tasks, err := list(queue, asynq.PageSize(10000))
		if err != nil {
			return err
		}
		for _, task := range tasks {
			fmt.Println("held", string(task.Payload))
		}
	}
	return nil
}

func main() {
	servers := asynq.RedisFailoverClientOpt{MasterName: "mymaster"}
	for port := range strings.SplitSeq(os.Args[1], ",") {
		servers.SentinelAddrs = append(servers.SentinelAddrs, "127.0.0.1:"+port)
	}
	var err error
	switch os.Args[2] {
	case "produce":
		err = produce(servers)
	case "work":
		err = work(servers, os.Args[3])
	case "held":
		err = held(servers, os.Args[3])
	}
	if err != nil {
		panic(err)
	}
}
