#!/usr/bin/env python3
"""A leader whose disk is slower than those of its followers.

    SLOW_SYNC=LIBRARY slow_disk_test.py PROGRAM
"""

import contextlib
import json
import os
import tempfile
import time
import unittest
from concurrent.futures import ThreadPoolExecutor

from harness import PROGRAM, main
from servers import WAIT, Client, Cluster, Process, RedisError


class SlowDisk(unittest.TestCase):
    def test_the_leader_answers_a_write_before_its_own_sync(self) -> None:
        directory = tempfile.TemporaryDirectory(prefix="proa-test-")
        self.addCleanup(directory.cleanup)
        cluster = Cluster(PROGRAM, directory.name, flags=["--heartbeat", "2s", "--election", "2s"])
        self.addCleanup(cluster.close)
        cluster.running["n1"] = Process(cluster.command("n1"), environment={
            "LD_PRELOAD": os.environ["SLOW_SYNC"], "SLOW_SYNC_MS": "200",
            "ASAN_OPTIONS": os.environ.get("ASAN_OPTIONS", "") + ":verify_asan_link_order=0"})
        cluster.start("n2")
        cluster.start("n3")
        for process in cluster.running.values():
            process.wait_line("ready")

        # On a busy machine the leader may change, or the followers may be as slow.
        deadline = time.monotonic() + WAIT
        while not self.applies_before_sync(cluster):
            self.assertLess(time.monotonic(), deadline, "n1 has applied only what was on its disk")

    @staticmethod
    def applies_before_sync(cluster: Cluster) -> bool:
        if cluster.wait_leader() != "n1":
            cluster.change("leader", "transfer", "n1")
        with contextlib.closing(Client(cluster.member("n1").clients)) as client, ThreadPoolExecutor() as pool:
            status = pool.submit(cluster.run, "status", "--json")
            while not status.done():
                with contextlib.suppress(RedisError):
                    client("SET", "key", "value")
        servers = json.loads(status.result().stdout or "{}").get("servers", [])
        return any(one["durable_index"] < one["applied_index"] for one in servers if "role" in one)


if __name__ == "__main__":
    main()
