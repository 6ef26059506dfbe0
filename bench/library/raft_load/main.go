// raft_load is the peer that Proa is compared with: three servers of hashicorp/raft with raft-wal, one process
// each. Its clients run in the leader's process. It prints the same lines of JSON as cluster_load.
//
// tools/run builds it with the modules of interop/go_peer.

package main

import (
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"
)

func main() {
	var (
		id      = flag.String("follower", "", "(internal) only run this follower")
		servers = flag.String("servers", "", "id=host:port,id=host:port,id=host:port; the first one leads")
		data    = flag.String("data", "", "folder for the servers' data")
		clients = flag.String("clients", "1,16,256,1024", "numbers of clients, one run each")
		tuned   = flag.Bool("tuned", false, "1024 entries in a request and BatchApplyCh instead of the defaults")
		seconds = flag.Float64("seconds", 2, "measured time of a run")
		warmUp  = flag.Float64("warm-up", 0.5, "seconds before it")
		turns   = flag.Bool("turns", false, "after each run, wait for a byte of input")
	)
	flag.Parse()
	var err error
	if *id != "" {
		_, err = start(settings{id: *id, servers: *servers, data: *data, tuned: *tuned})
		if err == nil {
			select {} // the leader's process ends this one
		}
	} else {
		err = lead(settings{servers: *servers, data: *data, tuned: *tuned, leads: true}, *clients, *turns,
			time.Duration(*warmUp*float64(time.Second)), time.Duration(*seconds*float64(time.Second)))
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "raft_load:", err)
		os.Exit(1)
	}
}

// lead starts the followers, runs the loads and prints their results.
func lead(s settings, clients string, turns bool, warmUp, measured time.Duration) (err error) {
	configuration, err := parse(s.servers)
	if err != nil {
		return err
	}
	s.id = string(configuration.Servers[0].ID)
	processes := []int{os.Getpid()}
	for _, server := range configuration.Servers[1:] {
		follower := exec.Command("/proc/self/exe", "-follower", string(server.ID), "-servers", s.servers,
			"-data", s.data, "-tuned="+strconv.FormatBool(s.tuned))
		follower.Stderr = os.Stderr
		follower.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
		if err := follower.Start(); err != nil {
			return err
		}
		defer func() {
			err = errors.Join(err, follower.Process.Kill())
			_ = follower.Wait() // until it has ended; its error is the kill
		}()
		processes = append(processes, follower.Process.Pid)
	}
	leader, err := start(s)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, leader.Shutdown().Error()) }()
	if err := waitUntilLeading(leader); err != nil {
		return err
	}
	for _, text := range strings.Split(clients, ",") {
		count, err := strconv.Atoi(text)
		if err != nil || count < 1 || count > clientsMax {
			return fmt.Errorf("-clients: %q is no number from 1 to %d", text, clientsMax)
		}
		result, err := measure(leader, count, warmUp, measured, processes)
		if err != nil {
			return err
		}
		if err := result.addMemory(processes); err != nil {
			return err
		}
		if !turns {
			result.Permilles = nil
		}
		line, err := json.Marshal(result)
		if err != nil {
			return err
		}
		fmt.Println(string(line))
		if !turns {
			continue
		}
		if _, err := os.Stdin.Read(make([]byte, 1)); err != nil {
			return fmt.Errorf("cannot wait for the next turn: %w", err)
		}
	}
	return nil
}

// addMemory fills in the peak of the followers' resident memory. The first process is the leader.
func (r *result) addMemory(processes []int) error {
	for _, follower := range processes[1:] {
		kib, err := statusKiB(follower, "VmHWM:")
		if err != nil {
			return err
		}
		r.FollowerPeakKiB = max(r.FollowerPeakKiB, kib)
	}
	return nil
}

func statusKiB(process int, field string) (kib int, err error) {
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", process))
	if err != nil {
		return 0, err
	}
	_, rest, _ := strings.Cut(string(status), field)
	_, err = fmt.Sscan(rest, &kib)
	return kib, err
}

// cpuSeconds returns the processor time that the processes have used so far.
func cpuSeconds(processes []int) (float64, error) {
	const ticksPerSecond = 100 // USER_HZ of Linux
	ticks := 0
	for _, process := range processes {
		text, err := os.ReadFile(filepath.Join("/proc", strconv.Itoa(process), "stat"))
		if err != nil {
			return 0, err
		}
		fields := strings.Fields(string(text[strings.LastIndexByte(string(text), ')')+1:]))
		for _, field := range fields[11:13] { // utime and stime
			used, err := strconv.Atoi(field)
			if err != nil {
				return 0, err
			}
			ticks += used
		}
	}
	return float64(ticks) / ticksPerSecond, nil
}
