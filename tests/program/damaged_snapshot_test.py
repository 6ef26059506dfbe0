#!/usr/bin/env python3
"""Servers with a damaged snapshot. It is so large that they check its state only while they use it."""

import tempfile
import unittest

from harness import PROGRAM, main
from servers import Cluster, Process

KEYS = range(6)
VALUE = "x" * (1 << 20)


class DamagedSnapshot(unittest.TestCase):
    def start(self, size: int, *flags: str) -> Cluster:
        directory = tempfile.TemporaryDirectory(prefix="proa-test-")
        self.addCleanup(directory.cleanup)
        cluster = Cluster(PROGRAM, directory.name, size, flags)
        self.addCleanup(cluster.close)
        cluster.start_all()
        return cluster

    def fill(self, cluster: Cluster) -> None:
        client = cluster.client(cluster.wait_leader())
        for key in KEYS:
            self.assertEqual(client("SET", key, VALUE), "OK")

    def take_damaged_snapshot(self, cluster: Cluster, name: str) -> None:
        before = set(cluster.member(name).data.glob("snapshots/*/state.bin"))
        self.assertEqual(cluster.client(name).pipeline([("SET", "last", name), ("SAVE",)]), ["OK", "OK"])
        [state] = set(cluster.member(name).data.glob("snapshots/*/state.bin")) - before
        with state.open("r+b") as file:
            file.seek(len(VALUE) * 5 // 2)
            file.write(b"y")

    def test_a_start_uses_the_older_one(self) -> None:
        cluster = self.start(1)
        self.fill(cluster)
        cluster.client("n1")("SAVE")
        self.take_damaged_snapshot(cluster, "n1")
        cluster.kill("n1")
        server = cluster.start("n1")
        server.wait_line("CRC mismatch")
        cluster.wait_leader()
        self.assertTrue(cluster.client("n1")("MGET", *KEYS, "last") == [VALUE] * len(KEYS) + ["n1"])

    def test_a_start_and_a_recovery_name_a_damaged_meta_file(self) -> None:
        cluster = self.start(1)
        self.fill(cluster)
        cluster.client("n1")("SAVE")
        cluster.kill("n1")
        data = cluster.member("n1").data
        [meta] = data.glob("snapshots/*/meta.json")
        meta.write_text("{")
        cluster.start("n1").wait_line(f"a snapshot is not used: {meta}")
        cluster.kill("n1")
        asked = Process([PROGRAM, "recover", data])
        self.addCleanup(asked.kill)
        asked.wait_line(f"a snapshot is not used: {meta}")

    def test_a_follower_gets_a_new_one(self) -> None:
        cluster = self.start(3, "--trailing", "0")
        leader = cluster.wait_leader()
        follower = next(name for name in cluster.running if name != leader)
        cluster.client(follower)("GET", "last")  # it has joined
        cluster.kill(follower)
        self.fill(cluster)
        for name in cluster.running:  # either of them may lead later
            self.take_damaged_snapshot(cluster, name)
        server = cluster.start(follower)
        server.wait_line("a snapshot was not received")
        server.wait_line("restored a snapshot up to")
        self.assertNotIn("cannot restore", server.output())
        self.assertTrue(cluster.client(follower)("MGET", *KEYS) == [VALUE] * len(KEYS))


if __name__ == "__main__":
    main()
