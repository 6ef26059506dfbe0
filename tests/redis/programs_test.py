#!/usr/bin/env python3
"""Programs made for Redis, unchanged, on three server processes on loopback.

    programs_test.py BUILD [TEST ...]

A test is skipped if its runtime is missing or its registry does not answer.
"""

import contextlib
import json
import os
import pathlib
import queue
import signal
import subprocess
import sys
import threading
import time
import unittest

from redis_cluster import WAIT_S, Cluster
from runtimes import Runtimes

BUILD = pathlib.Path(sys.argv.pop(1) if len(sys.argv) > 1 else "build/dev").resolve()
RUNTIMES = Runtimes(BUILD)
WRITES = 800
JOBS = 40


class Sites(unittest.TestCase):
    """Caches, sessions and rate limits of web sites, on a follower."""

    @classmethod
    def setUpClass(cls):
        cls.cluster = Cluster(BUILD / "bin")
        cls.port = cls.cluster.client_ports[(cls.cluster.leader() + 1) % 3]

    @classmethod
    def tearDownClass(cls):
        cls.cluster.stop()

    def check(self, command):
        done = subprocess.run([*command, str(self.port)], capture_output=True, text=True,
                              timeout=WAIT_S, check=False)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)

    def test_django_cache_sessions_and_rate_limits(self):
        self.check(RUNTIMES.python("django_site.py"))

    def test_flask_cache_and_sessions(self):
        self.check(RUNTIMES.python("flask_site.py"))

    def test_express_sessions(self):
        self.check(RUNTIMES.node("express_site.mjs"))

    def test_a_rate_limiter_with_incr_and_expire(self):
        self.check(RUNTIMES.python("rate_limiter.py"))

    def test_rate_limiter_flexible(self):
        self.check(RUNTIMES.node("rate_limiter.mjs"))


class LeaderDies(unittest.TestCase):
    """A client writes through a follower while the leader is killed."""

    def check(self, name, command):
        cluster = Cluster(BUILD / "bin")
        self.addCleanup(cluster.stop)
        leader = cluster.leader()
        follower = (leader + 1) % 3
        program = subprocess.Popen([*command, str(cluster.client_ports[follower]), str(WRITES)],
                                   stdout=subprocess.PIPE, text=True)
        self.addCleanup(program.kill)
        self.assertEqual(program.stdout.readline(), "writing\n")
        cluster.kill(leader)
        result = json.loads(program.communicate(timeout=WAIT_S)[0])
        self.assertEqual(program.returncode, 0)

        # Only the write that was under way when the leader died has an unknown outcome.
        self.assertLessEqual(len(result["errors"]), 1, result["errors"][:3])
        for error in result["errors"]:
            self.assertIn("outcome unknown", error)
        self.assertEqual(result["acknowledged"] + len(result["errors"]), WRITES)
        client = cluster.client(follower)
        count = int(client.get(f"{name}:count"))
        self.assertGreaterEqual(count, result["acknowledged"])
        self.assertLessEqual(count, WRITES)
        self.assertGreater(client.ttl(f"{name}:0"), 0)

    def test_redis_py(self):
        self.check("redis-py", RUNTIMES.python("failover.py"))

    def test_ioredis(self):
        self.check("ioredis", RUNTIMES.node("failover.mjs"))

    def test_go_redis(self):
        self.check("go-redis", RUNTIMES.go("failover"))

    def test_jedis(self):
        self.check("jedis", RUNTIMES.java("Failover.java"))

    def test_socket_io_reaches_the_users_of_all_servers(self):
        command = RUNTIMES.node("socket_io.mjs")
        cluster = Cluster(BUILD / "bin")
        self.addCleanup(cluster.stop)
        leader = cluster.leader()
        ports = [str(cluster.client_ports[(leader + step) % 3]) for step in (1, 2, 0)]
        program = subprocess.Popen([*command, *ports], stdout=subprocess.PIPE, text=True)
        self.addCleanup(program.kill)
        self.assertEqual(program.stdout.readline(), "writing\n")
        cluster.kill(leader)
        print(program.communicate(timeout=WAIT_S)[0])
        self.assertEqual(program.returncode, 0)


class Jobs(unittest.TestCase):
    """A producer uses one follower, workers use the other one and the leader, and the leader is killed.

    `PROGRAM produce PORT` adds a job for each number of its input, and prints "acknowledged" or "failed"
    with the number. `PROGRAM work PORT` prints "done" with the number. `PROGRAM held PORT` prints the
    numbers of the jobs that a worker has taken and not finished.
    """

    def setUp(self):
        self.lines = queue.Queue()
        self.numbers = {"acknowledged": set(), "failed": set(), "done": set()}
        self.output = []

    def start(self, role, server):
        program = subprocess.Popen(
            [*self.command, role, str(self.cluster.client_ports[server])], text=True, process_group=0,
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)

        def read():
            with program.stdout:
                for line in program.stdout:
                    self.lines.put(line)

        def end():
            with contextlib.suppress(ProcessLookupError):
                os.killpg(program.pid, signal.SIGKILL)  # RQ forks for each job
            program.wait()
            program.stdin.close()

        threading.Thread(target=read, daemon=True).start()
        self.addCleanup(end)
        return program

    def follow_until(self, holds, when_silent=lambda: None):
        until = time.monotonic() + WAIT_S
        while not holds():
            self.assertLess(time.monotonic(), until, f"{self.numbers}\n{''.join(self.output[-60:])}")
            try:
                self.output.append(self.lines.get(timeout=0.5))
            except queue.Empty:
                when_silent()
                continue
            match self.output[-1].split():
                case [word, number, *_] if word in self.numbers:
                    self.numbers[word].add(int(number))

    def check(self, command, held_max):
        """After an error a worker may hold `held_max` jobs, which its library returns only after minutes."""
        self.command, self.cluster = command, Cluster(BUILD / "bin")
        self.addCleanup(self.cluster.stop)
        leader = self.cluster.leader()
        first, second = (leader + 1) % 3, (leader + 2) % 3
        producer = self.start("produce", first)
        workers = [self.start("work", leader), self.start("work", second)]
        acknowledged, failed, done = self.numbers.values()
        held = set()

        def supervise():
            if workers[-1].poll() is not None:  # RQ and arq end at any error reply
                workers.append(self.start("work", second))
            elif held_max > 0 and len(acknowledged | failed) == JOBS:
                shown = subprocess.run([*command, "held", str(self.cluster.client_ports[first])],
                                       stdout=subprocess.PIPE, timeout=WAIT_S, check=True)
                held.clear()
                held.update(map(int, shown.stdout.split()))

        print(*range(JOBS // 2), sep="\n", file=producer.stdin, flush=True)
        self.follow_until(lambda: len(done) >= JOBS // 4)
        print(*range(JOBS // 2, JOBS), sep="\n", file=producer.stdin, flush=True)
        self.follow_until(lambda: JOBS // 2 in acknowledged)
        self.cluster.kill(leader)
        self.follow_until(lambda: len(acknowledged | failed) == JOBS and acknowledged <= done | held
                          and len(acknowledged - done) <= held_max * len(workers), supervise)
        print(f"failed {failed}, held {acknowledged - done}, {len(workers) - 2} workers started again")
        self.assertLessEqual(len(failed), 3)  # an election may outlast the wait of a command

    def test_rq(self):
        self.check(RUNTIMES.python("rq_jobs.py"), held_max=1)

    def test_arq(self):
        self.check(RUNTIMES.python("arq_jobs.py", "requirements-arq.txt"), held_max=10)

    def test_a_consumer_group(self):
        self.check(RUNTIMES.python("stream_jobs.py"), held_max=0)


if __name__ == "__main__":
    unittest.main(verbosity=2)
