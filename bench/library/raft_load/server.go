package main

import (
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	wal "github.com/hashicorp/raft-wal"
)

// logCacheEntries is enough for several requests of the tuned settings. Without a cache the leader reads the
// entries that it sends from raft-wal.
const logCacheEntries = 4096

type settings struct {
	id      string
	servers string
	data    string
	tuned   bool
	leads   bool // campaigns long before the others
}

// counter is a state machine that only counts, as that of cluster_load.
type counter struct{ commands uint64 }

func (c *counter) Apply(*raft.Log) any { c.commands++; return nil }
func (c *counter) Snapshot() (raft.FSMSnapshot, error) {
	return nil, errors.New("the benchmark's state machine takes no snapshots")
}
func (c *counter) Restore(source io.ReadCloser) error { return source.Close() }

func parse(servers string) (raft.Configuration, error) {
	var configuration raft.Configuration
	for _, one := range strings.Split(servers, ",") {
		id, address, found := strings.Cut(one, "=")
		if !found {
			return configuration, fmt.Errorf("-servers: %q is not of the form id=host:port", one)
		}
		configuration.Servers = append(configuration.Servers,
			raft.Server{ID: raft.ServerID(id), Address: raft.ServerAddress(address)})
	}
	return configuration, nil
}

func start(s settings) (*raft.Raft, error) {
	configuration, err := parse(s.servers)
	if err != nil {
		return nil, err
	}
	conf := raft.DefaultConfig()
	conf.LocalID = raft.ServerID(s.id)
	conf.Logger = hclog.New(&hclog.LoggerOptions{Name: s.id, Level: hclog.Error, Output: os.Stderr})
	conf.SnapshotThreshold = 1 << 40
	if !s.leads {
		conf.Logger = hclog.NewNullLogger() // it would report that the leader has ended
		conf.HeartbeatTimeout, conf.ElectionTimeout = 8*time.Second, 8*time.Second
	}
	if s.tuned {
		conf.MaxAppendEntries, conf.BatchApplyCh = 1024, true
	}
	folder := filepath.Join(s.data, s.id)
	if err := os.MkdirAll(folder, 0o700); err != nil {
		return nil, err
	}
	store, err := wal.Open(folder)
	if err != nil {
		return nil, err
	}
	var address string
	for _, server := range configuration.Servers {
		if server.ID == conf.LocalID {
			address = string(server.Address)
		}
	}
	bind, err := net.ResolveTCPAddr("tcp", address)
	if err != nil {
		return nil, err
	}
	transport, err := raft.NewTCPTransportWithLogger(address, bind, 3, 10*time.Second, conf.Logger)
	if err != nil {
		return nil, err
	}
	snapshots := raft.NewDiscardSnapshotStore()
	if err := raft.BootstrapCluster(conf, store, store, snapshots, transport, configuration); err != nil {
		return nil, err
	}
	logs, err := raft.NewLogCache(logCacheEntries, store)
	if err != nil {
		return nil, err
	}
	return raft.NewRaft(conf, &counter{}, logs, store, snapshots, transport)
}

func waitUntilLeading(r *raft.Raft) error {
	const limit = 30 * time.Second
	deadline := time.After(limit)
	for {
		select {
		case leads := <-r.LeaderCh():
			if leads {
				return r.Barrier(limit).Error()
			}
		case <-deadline:
			return fmt.Errorf("no leadership within %v", limit)
		}
	}
}
