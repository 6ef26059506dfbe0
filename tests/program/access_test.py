#!/usr/bin/env python3
"""Who gets in: the port for servers beyond loopback, certificates, and TLS for Redis clients."""

import contextlib
import resource
import socket
import ssl
import threading

from harness import CANNOT_CONNECT, OK, USAGE, ProgramTest, main, until_answered
from servers import WAIT, Process, RedisError, ask, free_ports


class AccessTest(ProgramTest):
    def setUp(self):
        super().setUp()
        self.made = self.directory / "tls"

    def certify(self, cluster, *flags):
        made = self.run_program("tls", "init", self.made, "--cluster", cluster.list, *flags)
        self.assertEqual(made.returncode, OK, made.stderr)

    def run_as(self, name, cluster, *words):
        return self.run_program(*words, "--endpoint", cluster.endpoints, "--tls", self.made / name)


class PortForServers(AccessTest):
    def test_needs_tls_or_a_trusted_network_beyond_loopback(self):
        cluster = self.cluster(size=1)
        port = cluster.member("n1").peers
        everywhere = ("--peer-listen", f"0.0.0.0:{port}")
        self.refused(cluster.command("n1", *everywhere), USAGE, "proa tls init", "--trust-network")
        self.assertFalse(cluster.member("n1").data.exists())
        server = cluster.start("n1", *everywhere, "--trust-network")
        server.wait_line("ready")
        self.assertIn(f"peers    127.0.0.1:{port}, listens on 0.0.0.0:{port}", server.output())

    def test_an_empty_value_does_not_make_a_command_connect_without_tls(self):
        for flags, environment in ((["--tls", ""], {}), ([], {"PROA_TLS": ""})):
            done = self.run_program("status", "--endpoint", self.cluster().endpoints, *flags,
                                    environment=environment)
            self.assertEqual(done.returncode, USAGE, done.stderr)
            self.assertIn("the path of the certificates is empty", done.stderr)

    def test_a_running_cluster_changes_to_tls_and_loses_no_write(self):
        cluster = self.cluster()
        self.certify(cluster)
        cluster.start_all()
        acknowledged = []
        is_over = threading.Event()

        def write():
            number = 0
            while not is_over.wait(0.01):
                number += 1
                with contextlib.suppress(OSError, RedisError):
                    client = cluster.client(f"n{number % 3 + 1}")
                    with contextlib.closing(client):
                        client("SET", number, "v")
                    acknowledged.append(number)

        writer = threading.Thread(target=write)
        writer.start()
        self.addCleanup(writer.join)
        self.addCleanup(is_over.set)
        cluster.certificates = self.made
        for flags in (["--tls-optional"], []):
            for name in ("n1", "n2", "n3"):
                self.assertEqual(cluster.stop(name), OK)
                other = "n2" if name == "n1" else "n1"
                self.assertEqual(until_answered(cluster.client(other), "SET", "k", "v"), "OK")
                cluster.start(name, *flags).wait_line("ready")
                self.assertEqual(until_answered(cluster.client(name), "SET", "k", "v"), "OK")
        is_over.set()
        writer.join()
        self.assertEqual(until_answered(cluster.client("n1"), "EXISTS", *acknowledged), len(acknowledged))
        plain = self.run_program("status", "--endpoint", cluster.endpoints)
        self.assertEqual(plain.returncode, CANNOT_CONNECT)

    def test_only_members_and_operators_get_in_and_the_log_names_them(self):
        cluster = self.cluster()
        cluster.certificates = self.made
        self.certify(cluster, "--operator", "alice")
        founders = cluster.list.rsplit(",", 1)[0]
        for name in ("n1", "n2"):
            cluster.start(name, "--cluster", founders)
        cluster.wait_leader()
        address = f"127.0.0.1:{cluster.member('n3').peers}"
        backup = ("backup", self.directory / "backup")

        cluster.start("n3").wait_line("proa member add ADDRESS")
        self.assertNotEqual(self.run_as("n3", cluster, *backup).returncode, OK)
        added = self.run_as("alice", cluster, "member", "add", address)
        self.assertEqual(added.returncode, OK, added.stderr)
        self.assertEqual(until_answered(cluster.client("n3"), "SET", "k", "v"), "OK")
        self.assertEqual(self.run_as("n3", cluster, *backup).returncode, OK)
        self.assertEqual(self.run_as("alice", cluster, "restore", backup[1], "--yes").returncode, OK)

        self.assertEqual(cluster.change("member", "remove", "n3").returncode, OK)
        cluster.running["n3"].wait_line("removed")
        servers = list(cluster.running.values())
        for name in ("n3", "n2", "n1"):
            cluster.stop(name)
        logs = "".join(server.output() for server in servers)
        for line in ("'alice' asks to add the server ", "'n3' asks to take a backup",
                     "'alice' asks to restore a backup", "'n1' asks to remove the server n3#"):
            self.assertRegex(logs, r"127\.0\.0\.1:\d+ with the certificate " + line)
        for name in ("n1", "n2"):
            cluster.start(name).wait_line("ready")  # with n3 in its list
        refused = self.run_as("n3", cluster, "status")
        self.assertEqual(refused.returncode, CANNOT_CONNECT)
        self.assertIn("knows no member with the certificate", refused.stderr)


class OtherPorts(AccessTest):
    def begin_handshake(self, client):
        context = ssl.create_default_context(cafile=self.made / "ca.crt")
        client.file.close()
        client.socket = context.wrap_socket(client.socket, server_hostname="localhost",
                                            do_handshake_on_connect=False)
        client.file = client.socket.makefile("rb")
        client.socket.setblocking(False)
        with contextlib.suppress(ssl.SSLWantReadError):
            client.socket.do_handshake()
        client.socket.settimeout(WAIT)
        return client

    def test_clients_use_tls_without_a_certificate_also_beside_silent_connections(self):
        cluster = self.cluster(size=1)
        self.certify(cluster)
        (self.made / "n1/ca.crt").unlink()
        server = Process(cluster.command("n1", "--client-tls", self.made / "n1"),
                         limits=[(resource.RLIMIT_NOFILE, 600)])
        self.addCleanup(server.kill)
        server.wait_line("ready")
        port = cluster.member("n1").clients
        for _ in range(400):  # more than there are places for clients
            self.enterContext(socket.create_connection(("127.0.0.1", port), timeout=WAIT))
        clients = [self.begin_handshake(cluster.client("n1")) for _ in range(150)]
        for client in clients:
            self.assertEqual(client("PING"), "PONG")
        value = "x" * (3 << 20)
        self.assertEqual(until_answered(client, "SET", "k", value), "OK")
        self.assertTrue(client.pipeline([("GET", "k"), ("QUIT",)]) == [value, "OK"])
        with self.assertRaises(OSError):
            cluster.client("n1")("GET", "k")
        server.wait_line("it does not speak TLS")

    def test_http_shows_no_key_no_value_and_no_password(self):
        cluster = self.cluster(size=1)
        address = f"127.0.0.1:{free_ports(1)[0]}"
        server = cluster.start("n1", "--http", address, "--log-level", "trace", "--password", "secret1")
        server.wait_line("ready")
        client = cluster.client("n1")
        with contextlib.suppress(RedisError):
            client("AUTH", "secret1")
        self.assertEqual(until_answered(client, "SET", "secret2", "secret3"), "OK")
        for path in ("/", "/metrics", "/livez", "/readyz"):
            self.assertNotIn("secret", ask(address, path)[1])
        cluster.stop("n1")
        self.assertNotIn("secret", server.output())


if __name__ == "__main__":
    main()
