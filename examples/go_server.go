// The hashicorp/raft side of go_member.cpp: a cluster of one Go server, in memory, with keys and
// values. It reads its standard input and answers each line:
//
//	KEY=VALUE            sets a value; one that is not UTF-8 is ignored
//	KEY                  prints it
//	add ID ADDRESS       adds a server, which has no vote yet
//	promote ID ADDRESS   gives it a vote; before it has caught up, the cluster could lose its leader
//	snapshot             stores a snapshot and empties the log, so that a new server needs the snapshot
//
// Each start founds a cluster anew. Never start it again beside members that have kept their data:
// it could accept other entries at their indexes. A real server needs stores on disk.
package main

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"sync"
	"time"
	"unicode/utf8"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
)

const patience = 10 * time.Second

// table is the state machine. go_member.cpp has the same commands and the same snapshots.
type table struct {
	mu     sync.Mutex
	values map[string]string
}

func (t *table) Apply(entry *raft.Log) any {
	t.mu.Lock()
	defer t.mu.Unlock()
	if key, value, ok := strings.Cut(string(entry.Data), "="); ok && utf8.Valid(entry.Data) {
		t.values[key] = value
	}
	return nil
}

func (t *table) Snapshot() (raft.FSMSnapshot, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	bytes, err := json.Marshal(t.values)
	return snapshot(bytes), err
}

func (t *table) Restore(source io.ReadCloser) error {
	defer source.Close()
	values := map[string]string{}
	if err := json.NewDecoder(source).Decode(&values); err != nil {
		return err
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.values = values
	return nil
}

type snapshot []byte

func (s snapshot) Persist(sink raft.SnapshotSink) error {
	if _, err := sink.Write(s); err != nil {
		return errors.Join(err, sink.Cancel())
	}
	return sink.Close()
}

func (snapshot) Release() {}

func start(id, address string, state *table) (*raft.Raft, error) {
	config := raft.DefaultConfig()
	config.LocalID = raft.ServerID(id)
	config.TrailingLogs = 0
	config.Logger = hclog.New(&hclog.LoggerOptions{Level: hclog.Error})
	store, snapshots := raft.NewInmemStore(), raft.NewInmemSnapshotStore()
	transport, err := raft.NewTCPTransportWithLogger(address, nil, 3, patience, config.Logger)
	if err != nil {
		return nil, err
	}
	self := raft.Server{ID: config.LocalID, Address: transport.LocalAddr()}
	cluster := raft.Configuration{Servers: []raft.Server{self}}
	if err := raft.BootstrapCluster(config, store, store, snapshots, transport, cluster); err != nil {
		return nil, err
	}
	return raft.NewRaft(config, state, store, store, snapshots, transport)
}

func answer(node *raft.Raft, state *table, line string) string {
	words := strings.Fields(line)
	var err error
	switch {
	case len(words) == 3 && words[0] == "add":
		err = node.AddNonvoter(raft.ServerID(words[1]), raft.ServerAddress(words[2]), 0, patience).Error()
	case len(words) == 3 && words[0] == "promote":
		err = node.AddVoter(raft.ServerID(words[1]), raft.ServerAddress(words[2]), 0, patience).Error()
	case line == "snapshot":
		err = node.Snapshot().Error()
	case strings.Contains(line, "="):
		err = node.Apply([]byte(line), patience).Error()
	default:
		state.mu.Lock()
		defer state.mu.Unlock()
		return state.values[line]
	}
	if err != nil {
		return err.Error()
	}
	return "ok"
}

func main() {
	if len(os.Args) != 3 {
		fmt.Fprintln(os.Stderr, "go_server ID HOST:PORT")
		os.Exit(2)
	}
	state := &table{values: map[string]string{}}
	node, err := start(os.Args[1], os.Args[2], state)
	if err != nil {
		fmt.Fprintln(os.Stderr, "go_server:", err)
		os.Exit(1)
	}
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		fmt.Println(answer(node, state, lines.Text()))
	}
}
