package main

import (
	"context"
	"fmt"

	"github.com/redis/rueidis"
	etcd "go.etcd.io/etcd/client/v3"
)

// A store is one connection. Many clients can have calls open on it at once.
type store interface {
	write(ctx context.Context, key string) error
	read(ctx context.Context, key string) error // fails unless it finds the value
}

// connect returns the store of each client.
func connect(protocol string, servers []string, clients int, apart bool) ([]store, error) {
	if clients < 1 || clients > clientsMax {
		return nil, fmt.Errorf("-clients is %d, but must be between 1 and %d", clients, clientsMax)
	}
	open, leader := openRedis, servers[0]
	var err error
	switch protocol {
	case "redis":
	case "etcd":
		open = openEtcd
		leader, err = etcdLeader(servers)
	default:
		err = fmt.Errorf("-protocol is %q, but must be redis or etcd", protocol)
	}
	stores := make([]store, clients)
	for client := 0; client < clients && err == nil; client++ {
		if stores[client] = stores[0]; client == 0 || apart {
			stores[client], err = open(leader)
		}
	}
	return stores, err
}

type redisStore struct{ client rueidis.Client }

func openRedis(address string) (store, error) {
	client, err := rueidis.NewClient(rueidis.ClientOption{
		InitAddress: []string{address}, ForceSingleClient: true, PipelineMultiplex: -1,
		DisableCache: true, DisableRetry: true,
		ReadBufferEachConn: 32 << 10, WriteBufferEachConn: 32 << 10}) // the size that gRPC uses for etcd
	return redisStore{client}, err
}

func (s redisStore) write(ctx context.Context, key string) error {
	return s.client.Do(ctx, s.client.B().Set().Key(key).Value(value).Build()).Error()
}

func (s redisStore) read(ctx context.Context, key string) error {
	found, err := s.client.Do(ctx, s.client.B().Get().Key(key).Build()).ToString()
	if err == nil && found != value {
		return fmt.Errorf("%s does not have the value that was written", key)
	}
	return err
}

type etcdStore struct{ client *etcd.Client }

func openEtcd(address string) (store, error) {
	client, err := etcd.New(etcd.Config{Endpoints: []string{address}})
	return etcdStore{client}, err
}

func etcdLeader(servers []string) (string, error) {
	client, err := etcd.New(etcd.Config{Endpoints: servers})
	if err != nil {
		return "", err
	}
	defer client.Close()
	if _, err := client.Get(context.Background(), "any"); err != nil { // waits for the first leader
		return "", err
	}
	for _, server := range servers {
		status, err := client.Status(context.Background(), server)
		if err != nil || status.Leader == status.Header.MemberId {
			return server, err
		}
	}
	return "", fmt.Errorf("none of %v leads", servers)
}

func (s etcdStore) write(ctx context.Context, key string) error {
	_, err := s.client.Put(ctx, key, value)
	return err
}

func (s etcdStore) read(ctx context.Context, key string) error {
	found, err := s.client.Get(ctx, key)
	if err == nil && (len(found.Kvs) != 1 || string(found.Kvs[0].Value) != value) {
		return fmt.Errorf("%s does not have the value that was written", key)
	}
	return err
}
