#!/usr/bin/env python3
"""The ports of a server: addresses, malformed bytes, vanished clients and limits."""

import contextlib
import os
import pathlib
import resource
import shutil
import socket
import subprocess
import sys
import unittest

from harness import FAILED, OK, PROGRAM, ProgramTest, main, until_answered
from servers import WAIT, Process, RedisError


class MalformedBytes(ProgramTest):
    def test_close_their_connection_with_a_reason_and_no_other(self):
        cluster = self.cluster(size=1)
        cluster.start_all()
        server = cluster.running["n1"]
        server.wait_line("now Leader")
        client = cluster.client("n1")
        self.assertEqual(client("SET", "k", "v"), "OK")
        member = cluster.member("n1")
        for port, nonsense in ((member.clients, b"*1\r\n$-7\r\n"),
                               (member.peers, b"\xf0PROX nonsense"),
                               (member.peers, b"\xf0PROA\x09\x09\x00\x18" + bytes(24)),
                               (member.peers, b"GET / HTTP/1.1\r\n\r\n")):
            with socket.create_connection(("127.0.0.1", port), timeout=WAIT) as connection:
                connection.sendall(nonsense)
                while connection.recv(4096):
                    pass  # an error reply may come first
            server.wait_line("is closed")
        self.assertEqual(client("GET", "k"), "v")


class Connections(ProgramTest):
    def test_localhost_is_both_loopback_addresses(self):
        cluster = self.cluster(size=1)
        port = cluster.member("n1").clients
        cluster.start("n1", "--listen", f"localhost:{port}").wait_line("ready")
        addresses = ["127.0.0.1"]
        with contextlib.suppress(OSError), socket.create_server(("::1", 0), family=socket.AF_INET6):
            addresses.append("::1")  # this machine has it
        for name in addresses:
            with socket.create_connection((name, port), timeout=WAIT) as client:
                client.sendall(b"PING\r\n")
                self.assertEqual(client.recv(7), b"+PONG\r\n")

    def own_network(self):
        namespace = ["unshare", "--map-root-user", "--net"]
        if not shutil.which("unshare") or subprocess.run([*namespace, "true"], check=False,
                                                         capture_output=True).returncode != 0:
            self.skipTest("no network of its own here")
        return namespace

    def test_a_port_in_use_is_named_also_without_ipv6(self):
        occupy = ("import socket, subprocess, sys; port = socket.create_server(('127.0.0.1', 7400)); "
                  "sys.exit(subprocess.call(sys.argv[1:]))")
        serve = self.cluster(size=1).command("n1", "--listen", "localhost:7400")
        self.refused([*self.own_network(), "sh", "-c", 'ip link set lo up; ip -6 addr flush lo; exec "$@"',
                      "sh", sys.executable, "-c", occupy, *serve], FAILED, "Address already in use")

    def test_a_client_that_vanished_is_let_go_and_one_that_pauses_is_not(self):
        script = pathlib.Path(__file__).parent / "vanished_client.py"
        done = subprocess.run([*self.own_network(), sys.executable, script, PROGRAM, self.directory],
                              capture_output=True, text=True, timeout=4 * WAIT, check=False)
        self.assertEqual(done.returncode, 0, done.stderr)

    def test_clients_leave_files_for_other_servers_and_tools(self):
        cluster = self.cluster(size=1)
        server = Process(cluster.command("n1"), limits=[(resource.RLIMIT_NOFILE, 600)])
        self.addCleanup(server.kill)
        server.wait_line("now Leader")
        clients = [cluster.client("n1") for _ in range(340)]
        for client in clients[:300]:
            self.assertEqual(client("PING"), "PONG")
        with self.assertRaisesRegex(RedisError, "max number of clients"):
            clients[-1].reply()
        self.assertEqual(cluster.run("status").returncode, OK)

    def test_writes_beyond_the_memory_limit_are_refused_and_idle_clients_disconnected(self):
        cluster = self.cluster(size=1, flags=["--memory-limit", "100kb", "--client-idle", "500ms"])
        cluster.start_all()
        client = cluster.client("n1")
        self.assertEqual(until_answered(client, "SET", "k", "x" * 60_000), "OK")
        with self.assertRaisesRegex(RedisError, "OOM command not allowed"):
            client("SET", "l", "x" * 60_000)
        self.assertEqual(client("DEL", "k"), 1)
        self.assertEqual(client.socket.recv(1), b"")

    @unittest.skipIf("undefined" in os.environ.get("SANITIZERS", ""), "that sanitizer opens files itself")
    def test_a_lack_of_files_is_logged_once_a_minute(self):
        cluster = self.cluster(size=1)
        cluster.start_all()
        server = cluster.running["n1"]
        self.assertEqual(until_answered(cluster.client("n1"), "SET", "k", "v"), "OK")
        for _ in range(2):
            server.leave_files(0)
            waiting = cluster.client("n1")
            if "ulimit" not in server.output():
                server.wait_line("raise the limit (ulimit -n)")
            server.leave_files(1)
            self.assertEqual(waiting("PING"), "PONG")
        self.assertEqual(cluster.stop("n1"), OK)
        self.assertEqual(server.output().count("ulimit"), 1, server.output())


if __name__ == "__main__":
    main()
