#!/usr/bin/env python3
"""A server whose log has lost its end, or more, while the server was stopped."""

import os
import pathlib
import shutil
import subprocess
import tempfile
import unittest

from harness import PROGRAM, main
from servers import WAIT, Cluster

LAST = "the last value"


class DamagedLog(unittest.TestCase):
    def setUp(self) -> None:
        directory = tempfile.TemporaryDirectory(prefix="proa-test-")
        self.addCleanup(directory.cleanup)
        self.cluster = Cluster(PROGRAM, directory.name, 1)
        self.addCleanup(self.cluster.close)
        self.cluster.start_all()
        client = self.cluster.client(self.cluster.wait_leader())
        self.assertEqual(client("SET", "k", "first"), "OK")
        self.assertEqual(client("SAVE"), "OK")
        self.assertEqual(client("SET", "k", LAST), "OK")
        self.assertEqual(self.cluster.stop("n1"), 0)
        self.data: pathlib.Path = self.cluster.member("n1").data
        [self.segment] = self.data.glob("log/*.wal")
        self.place = self.segment.read_bytes().index(LAST.encode())

    def expect_refusal(self, reason: str = "when this server stopped") -> None:
        server = self.cluster.start("n1")
        server.wait_line(reason)
        self.assertEqual(server.wait_exit(), 1)
        self.cluster.kill("n1")

    def recover(self) -> str:
        """Returns the warnings. The server then has all writes but the last."""
        done = subprocess.run([PROGRAM, "recover", self.data, "--yes"], capture_output=True, text=True,
                              timeout=WAIT, check=False)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.cluster.start_all()
        self.assertEqual(self.cluster.client(self.cluster.wait_leader())("GET", "k"), "first")
        return done.stderr

    def test_a_damaged_last_batch_is_refused_until_a_recovery(self) -> None:
        with self.segment.open("r+b") as file:
            file.seek(self.place)
            file.write(b"T")
        self.expect_refusal()
        self.expect_refusal()
        self.assertIn("the recovery accepts that", self.recover())

    def test_damage_that_the_first_read_finds_is_the_reported_error(self) -> None:
        self.cluster.start_all()
        client = self.cluster.client(self.cluster.wait_leader())
        while len(list(self.data.glob("log/*.wal"))) < 3:
            self.assertEqual(client("SET", "k", "x" * 1_000_000), "OK")
        self.assertEqual(self.cluster.stop("n1"), 0)
        with self.segment.open("r+b") as file:
            file.seek(self.place)
            file.write(b"T")
        for _ in range(10):  # Raft stops before or after the server has opened its port
            self.expect_refusal("hint: replace this server")

    def test_a_segment_that_is_cut_short_is_refused(self) -> None:
        os.truncate(self.segment, self.place // 4096 * 4096)
        self.expect_refusal()

    def test_a_snapshot_alone_is_refused_until_a_recovery(self) -> None:
        shutil.rmtree(self.data / "log")
        (self.data / "stable").unlink()
        self.expect_refusal("has no stored term")
        self.expect_refusal("has no stored term")
        self.recover()


if __name__ == "__main__":
    main()
