// client_load gives the same load to etcd and to a Redis server, each through a client library of its own. It prints
// the calls a second. `client_load etcd FLAGS` is the server of etcd, so that go.mod decides its version.

package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"go.etcd.io/etcd/server/v3/etcdmain"
)

const (
	clientsMax = 10_000
	waitMax    = time.Minute
)

var value = strings.Repeat("x", 256)

func main() {
	if len(os.Args) > 1 && os.Args[1] == "etcd" {
		etcdmain.Main(os.Args[1:])
		return
	}
	var (
		protocol = flag.String("protocol", "redis", "redis or etcd")
		servers  = flag.String("servers", "", "host:port of the leader; for etcd those of all servers, with commas")
		clients  = flag.Int("clients", 16, "each has one call open at a time")
		apart    = flag.Bool("apart", false, "each client has a connection of its own")
		reads    = flag.Bool("reads", false, "linearizable reads instead of writes")
		seconds  = flag.Float64("seconds", 0.5, "measured time")
	)
	flag.Parse()
	measured := time.Duration(*seconds * float64(time.Second))
	// Without a deadline in each call: the clients would start a timer for each.
	time.AfterFunc(2*measured+waitMax, func() { fail(fmt.Errorf("%s has not answered within %v", *servers, waitMax)) })
	stores, err := connect(*protocol, strings.Split(*servers, ","), *clients, *apart)
	if err != nil {
		fail(err)
	}
	rate, err := measure(stores, *reads, measured)
	if err != nil {
		fail(err)
	}
	fmt.Printf("%.0f\n", rate)
}

func fail(err error) {
	fmt.Fprintln(os.Stderr, "client_load:", err)
	os.Exit(1)
}

// measure runs one client for each store, with a key of its own. A warm-up begins when all have written their keys.
func measure(stores []store, reads bool, measured time.Duration) (float64, error) {
	var (
		calls            atomic.Int64
		over             atomic.Bool
		written, running sync.WaitGroup
		failures         = make([]error, len(stores))
	)
	written.Add(len(stores))
	for client, store := range stores {
		running.Go(func() {
			key, call := fmt.Sprintf("key:%08d", client), store.write
			if reads {
				call = store.read
			}
			err := store.write(context.Background(), key)
			written.Done()
			for err == nil && !over.Load() {
				err = call(context.Background(), key)
				calls.Add(1)
			}
			failures[client] = err
		})
	}
	written.Wait()
	time.Sleep(measured / 2)
	began, before := time.Now(), calls.Load()
	time.Sleep(measured)
	rate := float64(calls.Load()-before) / time.Since(began).Seconds()
	over.Store(true)
	running.Wait()
	return rate, errors.Join(failures...)
}
