#!/usr/bin/env python3
"""SCRIPT KILL and FUNCTION KILL against three server processes on loopback.

    script_kill_test.py BUILD/bin [TEST ...]

The simulator runs a script in one piece, so only real threads show this. Needs the module redis.
"""

import concurrent.futures
import pathlib
import sys
import time
import unittest

import redis
from redis_cluster import WAIT_S, Cluster

BIN = pathlib.Path(sys.argv.pop(1)) if len(sys.argv) > 1 else pathlib.Path("build/dev/bin")
LOOP = "while true do end"
WRITES_AND_LOOPS = f"redis.call('SET', 'k', 'undone') {LOOP}"


class ScriptKill(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster = Cluster(BIN)
        cls.addClassCleanup(cls.cluster.stop)
        client = cls.cluster.client(cls.cluster.leader())
        client.config_set("busy-reply-threshold", 2000 * WAIT_S)
        client.function_load(f"#!lua name=l\nredis.register_function('f', function() {WRITES_AND_LOOPS} end)")

    def assert_killed(self, request, at, kill, by):
        """`at` and `by` count the servers from the leader."""
        leader = self.cluster.leader()
        runner, killer = (self.cluster.client((leader + step) % 3) for step in (at, by))
        with concurrent.futures.ThreadPoolExecutor() as threads:
            script = threads.submit(runner.execute_command, *request, 0)
            until = time.monotonic() + WAIT_S
            while not concurrent.futures.wait([script], 0.02).done and time.monotonic() < until:
                try:
                    killer.execute_command(kill, "KILL")
                    break
                except redis.ResponseError as error:
                    self.assertIn("NOTBUSY", str(error))
            with self.assertRaisesRegex(redis.ResponseError, "killed"):
                script.result(WAIT_S)
        self.assertIsNone(killer.get("k"))

    def test_any_server_kills_a_script_that_has_written(self):
        for at, by in (0, 0), (0, 1), (1, 0), (1, 2):
            with self.subTest(at=at, by=by):
                self.assert_killed(("EVAL", WRITES_AND_LOOPS), at, "SCRIPT", by)

    def test_any_server_kills_a_function(self):
        self.assert_killed(("FCALL", "f"), 1, "FUNCTION", 2)

    def test_its_own_server_kills_a_read_only_script(self):
        for at in 0, 1:
            with self.subTest(at=at):
                self.assert_killed(("EVAL_RO", LOOP), at, "SCRIPT", at)


if __name__ == "__main__":
    unittest.main()
