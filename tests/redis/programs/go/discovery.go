// Writes through go-redis in sentinel or cluster mode; see discovery_test.py.
package main

import (
	"bufio"
	"context"
	"fmt"
	"os"

	"github.com/redis/go-redis/v9"
)

func main() {
	mode := os.Args[1]
	var servers []string
	for _, port := range os.Args[2:] {
		servers = append(servers, "127.0.0.1:"+port)
	}
	var write func(context.Context, string, ...any) *redis.IntCmd
	if mode == "sentinel" {
		write = redis.NewFailoverClient(&redis.FailoverOptions{MasterName: "any-name", SentinelAddrs: servers}).SAdd
	} else {
		write = redis.NewClusterClient(&redis.ClusterOptions{Addrs: servers}).RPush
	}
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		if err := write(context.Background(), mode, lines.Text()).Err(); err != nil {
			fmt.Printf("failed %q\n", err)
		} else {
			fmt.Println("acknowledged")
		}
	}
}
