package main

import (
	"bytes"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
)

const (
	clientsMax   = 100_000
	commandBytes = 256
)

type result struct {
	Clients          int       `json:"clients"`
	Commits          int       `json:"commits"`
	Errors           int64     `json:"errors"`
	CommitsPerSecond float64   `json:"commits_per_second"`
	P50              float64   `json:"p50_us"`
	P99              float64   `json:"p99_us"`
	P999             float64   `json:"p999_us"`
	CPUPerCommit     float64   `json:"cpu_us_per_commit"`
	FollowerPeakKiB  int       `json:"follower_peak_kib"`
	Permilles        []float64 `json:"permilles_us,omitempty"`
}

type phase = int32

const (
	warmingUp phase = iota
	measuring
	over
)

// measure runs clients that each have one command open at a time.
func measure(leader *raft.Raft, clients int, warmUp, measured time.Duration, processes []int) (result, error) {
	var (
		now       atomic.Int32
		errors    atomic.Int64
		running   sync.WaitGroup
		latencies = make([][]time.Duration, clients)
		command   = bytes.Repeat([]byte{'x'}, commandBytes)
	)
	for client := range clients {
		running.Go(func() {
			for now.Load() != over {
				began := time.Now()
				err := leader.Apply(command, 0).Error()
				if now.Load() != measuring {
					continue
				}
				if err != nil {
					errors.Add(1)
					continue
				}
				latencies[client] = append(latencies[client], time.Since(began))
			}
		})
	}
	time.Sleep(warmUp)
	cpuBefore, err := cpuSeconds(processes)
	began := time.Now()
	now.Store(measuring)
	time.Sleep(measured)
	if leader.Barrier(0).Error() != nil { // a pause of the disk counts in full
		errors.Add(1)
	}
	now.Store(over)
	took := time.Since(began)
	cpuAfter, errAfter := cpuSeconds(processes)
	running.Wait()
	if err == nil {
		err = errAfter
	}

	all := slices.Concat(latencies...)
	if err != nil || len(all) == 0 {
		return result{Clients: clients, Errors: errors.Load()}, err
	}
	slices.Sort(all)
	quantile := func(permille int) float64 {
		return float64(all[len(all)*permille/1000]) / float64(time.Microsecond)
	}
	permilles := make([]float64, 1000)
	for permille := range permilles {
		permilles[permille] = quantile(permille)
	}
	return result{
		Clients:          clients,
		Commits:          len(all),
		Errors:           errors.Load(),
		CommitsPerSecond: float64(len(all)) / took.Seconds(),
		P50:              quantile(500),
		P99:              quantile(990),
		P999:             quantile(999),
		CPUPerCommit:     (cpuAfter - cpuBefore) * 1e6 / float64(len(all)),
		Permilles:        permilles,
	}, nil
}
