#!/usr/bin/env python3
"""What the connection of a Redis client does on real sockets."""

import os
import pathlib
import signal
import socket
import tempfile
import time
import unittest

from harness import PROGRAM, ProgramTest, main, until_answered
from servers import WAIT, Client, Cluster, RedisError


class OneServer(unittest.TestCase):
    def setUp(self) -> None:
        directory = tempfile.TemporaryDirectory(prefix="proa-test-")
        self.addCleanup(directory.cleanup)
        self.cluster = Cluster(PROGRAM, directory.name, size=1)
        self.addCleanup(self.cluster.close)
        self.cluster.start_all()
        self.cluster.wait_leader()
        self.server = self.cluster.running["n1"]
        self.other = self.cluster.client("n1")


class End(OneServer):
    """Linux resets a closed connection that has or gets input, and drops the unsent replies."""

    VALUE = b"x" * 12000
    REPLIES = b"$12000\r\n" + VALUE + b"\r\n:1\r\n"

    def client_with_unsent_replies(self, more: bytes = b"") -> socket.socket:
        """Its INCR is executed, and the reply does not fit into its receive buffer."""
        self.other("SET", "large", self.VALUE)
        client = socket.socket()
        self.addCleanup(client.close)
        client.settimeout(WAIT)
        client.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 2048)
        client.connect(("127.0.0.1", self.cluster.member("n1").clients))
        client.sendall(b"GET large\r\nINCR n\r\n" + more)
        deadline = time.monotonic() + WAIT
        while self.other("GET", "n") != "1":
            self.assertLess(time.monotonic(), deadline, "INCR is not executed")
        return client

    def read_to_the_end(self, client: socket.socket) -> bytes:
        with client.makefile("rb") as replies:
            return replies.read()

    def test_replies_arrive_after_a_malformed_request(self) -> None:
        client = self.client_with_unsent_replies(b"*1\r\n:5\r\n" + b"PING\r\n" * 5000)
        self.assertEqual(self.read_to_the_end(client),
                         self.REPLIES + b"-ERR Protocol error: expected '$', got ':'\r\n")

    def test_replies_arrive_if_a_killed_client_sends_more(self) -> None:
        client = self.client_with_unsent_replies()
        self.assertEqual(self.other("CLIENT", "KILL", "TYPE", "normal"), 1)
        self.other("PING")
        client.sendall(b"INCR n\r\n")
        self.assertEqual(self.read_to_the_end(client), self.REPLIES)
        self.assertEqual(self.other("GET", "n"), "1")

    def test_replies_arrive_if_a_client_sends_more_during_a_stop(self) -> None:
        client = self.client_with_unsent_replies()
        self.server.signal(signal.SIGTERM)
        self.assertRaises(ConnectionError, self.other.reply)
        client.sendall(Client.encode(["SET", "k", b"x" * 8_000_000]))
        with client.makefile("rb") as replies:
            self.assertEqual(replies.read(len(self.REPLIES)), self.REPLIES)
        self.assertEqual(self.server.wait_exit(), 0, self.server.output())
        self.assertNotIn("do not read their answers", self.server.output())


class Memory(OneServer):
    def peak_mebibytes(self) -> int:
        status = pathlib.Path(f"/proc/{self.server.child.pid}/status").read_text()
        return int(status.split("VmHWM:")[1].split()[0]) >> 10

    def test_a_pipeline_of_dumps_is_answered_as_the_client_reads(self) -> None:
        client = self.cluster.client("n1")
        client("SETRANGE", "large", 999_999, "x")
        before = self.peak_mebibytes()
        client.socket.sendall(b"DUMP large\r\nSTRLEN large\r\n" * 200 + b"DEL large\r\n")
        for _ in range(200):
            self.assertEqual(client.file.readline(), b"$1000016\r\n")
            client.file.read(1_000_018)
            self.assertEqual(client.reply(), 1_000_000)
        self.assertEqual(client.reply(), 1)
        if not os.environ.get("SANITIZERS"):  # they keep freed memory
            self.assertLess(self.peak_mebibytes() - before, 64)

    def test_ranges_in_a_pipeline_keep_no_old_values(self) -> None:
        self.other("SETRANGE", "large", 9_999_999, "x")
        before = self.peak_mebibytes()
        for length in (1, 100_000):
            pair = [("SETRANGE", "large", 0, "y"), ("GETRANGE", "large", 0, length - 1)]
            self.assertTrue(self.other.pipeline(pair * 50) == [10_000_000, "y".ljust(length, "\0")] * 50)
        if not os.environ.get("SANITIZERS"):
            self.assertLess(self.peak_mebibytes() - before, 64)

    def test_setrange_does_not_change_a_reply_that_is_being_sent(self) -> None:
        size = 20_000_000  # more than the sockets hold
        self.other("SETRANGE", "large", size - 1, "a")
        client = self.cluster.client("n1")
        client.socket.sendall(b"GET large\r\n")
        self.assertEqual(client.file.readline(), b"$%d\r\n" % size)
        self.other("SETRANGE", "large", size - 1, "b")
        self.assertEqual(client.file.read(size)[-1:], b"a")


class Settings(ProgramTest):
    def test_a_password_holds_from_the_start_and_is_not_logged(self) -> None:
        cluster = self.cluster(size=2, flags=["--password", "sesame", "--log-level", "debug"])
        server = cluster.start("n1")
        server.wait_line("waiting for")
        client = cluster.client("n1")
        with self.assertRaisesRegex(RedisError, "^NOAUTH"):
            client("INFO")
        self.assertEqual(client("AUTH", "sesame"), "OK")
        cluster.start("n2")
        self.assertEqual(until_answered(client, "SET", "k", "v"), "OK")
        cluster.stop("n1")
        self.assertNotIn("sesame", server.output())

    def test_the_memory_limit_has_a_default_and_counts_what_a_command_will_store(self) -> None:
        cluster = self.cluster(size=1)
        cluster.start_all()
        self.assertGreater(int(cluster.client("n1")("CONFIG", "GET", "maxmemory")[1]), 0)
        cluster.stop("n1")
        cluster.start("n1", "--memory-limit", "10mb").wait_line("ready")
        with self.assertRaisesRegex(RedisError, "^OOM"):
            cluster.client("n1")("SETRANGE", "k", 20_000_000, "x")

    def test_a_backup_above_the_memory_limit_is_refused(self) -> None:
        cluster = self.cluster(size=1)
        cluster.start_all()
        until_answered(cluster.client("n1"), "SETRANGE", "k", 200_000, "x")
        backup = str(self.directory / "backup")
        self.assertEqual(cluster.run("backup", backup).returncode, 0)
        cluster.stop("n1")
        cluster.start("n1", "--memory-limit", "100kb").wait_line("ready")
        self.assertEqual(until_answered(cluster.client("n1"), "DEL", "k"), 1)
        self.assertIn("--memory-limit", cluster.run("restore", backup, "--yes").stderr)
        self.assertEqual(cluster.client("n1")("DBSIZE"), 0)


if __name__ == "__main__":
    main()
