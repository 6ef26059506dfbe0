#!/usr/bin/env python3
"""A server whose log has lost its end, or more, while the server was stopped: alone, or with others."""

import os
import pathlib
import shutil
import subprocess
import tempfile
import unittest

from harness import PROGRAM, main
from servers import WAIT, Cluster, RedisError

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

    def test_a_deleted_directory_takes_no_write_and_gives_a_backup(self) -> None:
        server = self.cluster.start("n1")
        client = self.cluster.client(self.cluster.wait_leader())
        self.assertEqual(client("SAVE"), "OK")
        shutil.rmtree(self.data)
        server.wait_line("was deleted")
        with self.assertRaisesRegex(RedisError, "not executed: .* takes no writes"):
            client("SET", "k", "lost")
        self.assertEqual(client("GET", "k"), LAST)
        backup = self.data.parent / "backup"
        done = self.cluster.run("backup", str(backup))
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertIn(LAST.encode(), backup.read_bytes())

    def test_a_snapshot_alone_is_refused_until_a_recovery(self) -> None:
        shutil.rmtree(self.data / "log")
        (self.data / "stable").unlink()
        self.expect_refusal("has no stored term")
        self.expect_refusal("has no stored term")
        self.recover()


class Repair(unittest.TestCase):
    def setUp(self) -> None:
        directory = tempfile.TemporaryDirectory(prefix="proa-test-")
        self.addCleanup(directory.cleanup)
        self.cluster = Cluster(PROGRAM, directory.name, 3)
        self.addCleanup(self.cluster.close)
        self.cluster.start_all()
        self.leader = self.cluster.wait_leader()
        self.hurt, self.third = (name for name in self.cluster.running if name != self.leader)
        self.data: pathlib.Path = self.cluster.member(self.hurt).data
        for name in (self.hurt, self.third):
            self.assertEqual(self.cluster.client(name)("SET", "k", name), "OK")

    def damage(self, value: str) -> None:
        [segment] = self.data.glob("log/*.wal")
        with segment.open("r+b") as file:
            file.seek(file.read(1 << 20).index(value.encode()))
            file.write(b"T")

    def test_a_flipped_bit_in_the_last_batch_loses_no_write(self) -> None:
        self.cluster.kill(self.third)
        self.assertEqual(self.cluster.client(self.leader)("SET", "k", LAST), "OK")
        self.cluster.kill(self.leader)
        self.cluster.kill(self.hurt)
        self.damage(LAST)
        self.cluster.start(self.hurt).wait_line("is incomplete and is left out")
        self.cluster.start(self.third)
        self.cluster.start(self.leader)
        self.assertEqual(self.cluster.client(self.cluster.wait_leader())("GET", "k"), LAST)

    def test_a_damaged_or_missing_log_comes_from_the_leader(self) -> None:
        for harm in (lambda: self.damage(LAST), lambda: shutil.rmtree(self.data / "log")):
            client = self.cluster.client(self.hurt)
            for value in (LAST, "a later one"):
                self.assertEqual(client("SET", "k", value), "OK")
                self.assertEqual(client("GET", "k"), value)
            self.assertEqual(self.cluster.stop(self.hurt), 0)
            harm()
            self.cluster.start(self.hurt).wait_line("repairs itself")
            self.cluster.wait_leader()
            self.assertEqual(self.cluster.client(self.hurt)("GET", "k"), "a later one")


if __name__ == "__main__":
    main()
