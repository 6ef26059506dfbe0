#!/usr/bin/env python3
"""The commands of an operator, when a file, an endpoint or the leader is not as expected."""

import concurrent.futures
import contextlib
import json
import os
import pathlib
import select
import shutil
import signal
import socket
import socketserver
import struct
import subprocess
import threading
from typing import Any

from harness import CANNOT_CONNECT, FAILED, OK, PROGRAM, USAGE, ProgramTest, main
from servers import NO_LEADER, UNKNOWN_OUTCOME, WAIT, Cluster, free_ports


def crc32c(data: bytes) -> int:
    crc = 0xFFFFFFFF
    for byte in data:
        crc ^= byte
        for _ in range(8):
            crc = (crc >> 1) ^ (0x82F63B78 if crc & 1 else 0)
    return crc ^ 0xFFFFFFFF


def write_backup(file: pathlib.Path, state: bytes) -> None:
    content = b"proa backup, format 1\nterm 1\nindex 9\nbytes %d\n%s" % (len(state), state)
    file.write_bytes(content + b"\ncrc32c %08x\n" % crc32c(content))


class UnreadableBackup(ProgramTest):
    def test_is_refused_and_the_server_keeps_its_data(self) -> None:
        cluster = self.cluster(size=1)
        cluster.start_all()
        cluster.wait_leader()
        self.assertEqual(cluster.client("n1")("SET", "k", "v"), "OK")
        file = self.directory / "backup"
        for state, reason in ((b"proa kv\n\x04" + bytes(19), "has version 4"),
                              (b"proa kv\n\x01" + bytes(19), "does not match its checksum"),
                              (b"the state of another program", "not a snapshot"),
                              (b"", "too early")):
            write_backup(file, state)
            refused = cluster.run("restore", str(file), "--yes")
            self.assertEqual(refused.returncode, FAILED, refused.stderr)
            self.assertIn("no data has changed", refused.stderr)
            self.assertIn(reason, refused.stderr)
            self.assertEqual(cluster.client("n1")("GET", "k"), "v")
        self.assertEqual(cluster.stop("n1"), OK)
        cluster.start_all()
        cluster.wait_leader()
        self.assertEqual(cluster.client("n1")("GET", "k"), "v")


class ClockThatWasAhead(ProgramTest):
    def test_is_reported_and_a_restore_resets_the_time(self) -> None:
        cluster = self.cluster()
        cluster.start_all()
        leader = cluster.wait_leader()
        client = cluster.client(leader)
        now = int(client("TIME")[0])
        header = b"proa kv\n" + struct.pack("<IQQQ", 2, 0, (now + 365 * 86400) * 1000, 0)
        write_backup(self.directory / "ahead", header + struct.pack("<II", 0, crc32c(header)))
        self.assertEqual(cluster.run("restore", str(self.directory / "ahead"), "--yes").returncode, OK)
        for server in cluster.running.values():
            self.assertRegex(server.wait_line("ahead of this server's clock"), "log is 87(59|60)h")
        self.assertEqual(client("SET", "lock", "v", "EX", 3600), "OK")

        file = str(self.directory / "backup")
        self.assertEqual(cluster.run("backup", file).returncode, OK)
        reset = cluster.run("restore", file, "--yes", "--reset-time")
        self.assertEqual(reset.returncode, OK, reset.stderr)
        self.assertIn("moved back by 31 53", reset.stdout)
        self.assertEqual(client("SET", "fixed", "v", "EXAT", now + 3600), "OK")
        for name, server in cluster.running.items():
            server.wait_line("agrees with this server's clock again")
            self.assertEqual(cluster.client(name)("GET", "fixed"), "v")
            self.assertAlmostEqual(cluster.client(name)("EXPIRETIME", "lock"), now + 3600, delta=600)


class Json(ProgramTest):
    def test_backup_restore_and_snapshot_print_one_object(self) -> None:
        cluster = self.cluster(size=1)
        cluster.start_all()
        cluster.wait_leader()
        self.assertEqual(cluster.client("n1")("SET", "k", "v"), "OK")
        snapshot = json.loads(cluster.run("snapshot", "--json").stdout)
        self.assertEqual((snapshot["done"], snapshot["id"]), ("snapshot", members(cluster)["n1"]["id"]))
        file = str(self.directory / "backup")
        backup = json.loads(cluster.run("backup", file, "--json").stdout)
        self.assertEqual((backup["done"], backup["file"]), ("backup", file))
        self.assertEqual(backup["index"], snapshot["index"])
        restored = json.loads(cluster.run("restore", file, "--yes", "--json").stdout)
        self.assertEqual(restored, backup | {"done": "restored"})


def members(cluster: Cluster) -> dict[str, dict[str, str]]:
    """The members by their names."""
    listed = json.loads(cluster.run("member", "list", "--json").stdout)["members"]
    return {member["name"]: member for member in listed}


class LostOutput(ProgramTest):
    def test_fails_a_command_that_only_prints_unless_the_reader_has_left(self) -> None:
        cluster = self.cluster(size=1)
        cluster.start_all()
        cluster.wait_leader()
        reading, writing = os.pipe()
        os.close(reading)
        with open("/dev/full", "wb") as full, open(writing, "wb") as closed:
            for words in (["status"], ["member", "list"], ["leader", "show"]):
                for output, code in ((full, FAILED), (closed, OK)):
                    ran = subprocess.run([PROGRAM, *words, "--endpoint", cluster.endpoints], stdout=output,
                                         stderr=subprocess.PIPE, text=True, timeout=WAIT, check=False)
                    self.assertEqual(ran.returncode, code, ran.stderr)
                    self.assertEqual("No space left" in ran.stderr, code == FAILED)


class WaitingEndpoint(ProgramTest):
    """The first endpoint has lost its data and waits until the cluster adds it."""

    def setUp(self) -> None:
        super().setUp()
        self.servers = self.cluster()
        self.servers.start_all()
        self.servers.wait_leader()
        self.assertEqual(self.servers.change("leader", "transfer", "n2").returncode, OK)
        self.lost = members(self.servers)["n1"]
        self.servers.kill("n1")
        shutil.rmtree(self.servers.member("n1").data)
        self.servers.start("n1").wait_line("waiting for the cluster to add")

    def test_status_and_backup_use_another_endpoint(self) -> None:
        self.assertIn("DEGRADED", self.servers.change("status").stdout)
        written = self.servers.change("backup", str(self.directory / "backup"))
        self.assertEqual(written.returncode, OK, written.stderr)

    def test_the_lost_member_is_removed(self) -> None:
        removed = self.servers.change("member", "remove", self.lost["id"])
        self.assertEqual(removed.returncode, OK, removed.stderr)
        # The waiting server may have joined since, with the same name.
        self.assertNotIn(self.lost["id"], [member["id"] for member in members(self.servers).values()])

    def test_the_lost_member_is_replaced(self) -> None:
        added = self.servers.change("member", "add", self.lost["address"])
        self.assertEqual(added.returncode, OK, added.stderr)
        self.servers.running["n1"].wait_line("ready")

    def test_alone_it_does_not_tell_who_is_a_member(self) -> None:
        del self.servers.members[1:]  # they are no endpoints any more
        self.assertIn("NOT BOOTSTRAPPED", self.servers.run("status").stdout)
        for words in (("member", "remove", self.lost["id"]), ("member", "remove", "n2"),
                      ("member", "promote", "n2"), ("member", "demote", "n2"),
                      ("leader", "transfer", "n2"), ("snapshot", "n2")):
            refused = self.servers.run(*words)
            self.assertEqual(refused.returncode, NO_LEADER, refused.stdout + refused.stderr)
            self.assertIn("no endpoint knows the members", refused.stderr)


class LosingProxy(socketserver.ThreadingTCPServer):
    """Passes calls on to a server, but closes the connection when a call of `lost_kind` arrives.

    proa/transport/calls/call_frames.hpp has the format, server/admin/call_kinds.hpp the kinds.
    """

    allow_reuse_address = daemon_threads = True

    def __init__(self, port: int, server_port: int) -> None:
        super().__init__(("127.0.0.1", port), socketserver.BaseRequestHandler)
        self.server_port = server_port
        self.lost_kind: int | None = None
        self.dropped_kind: int | None = None  # gets no answer, and the connection goes on

    def finish_request(self, request: Any, client_address: Any) -> None:
        request.settimeout(WAIT)
        with contextlib.suppress(OSError), request.makefile("rb") as calls, \
                socket.create_connection(("127.0.0.1", self.server_port), timeout=WAIT) as server:
            threading.Thread(target=self.pass_answers, args=(server, request), daemon=True).start()
            hello = calls.read(9)
            server.sendall(hello + calls.read(int.from_bytes(hello[7:], "big")))
            while size := calls.read(4):
                frame = calls.read(int.from_bytes(size, "big"))
                if frame[1] == self.lost_kind:
                    break
                if frame[1] != self.dropped_kind:
                    server.sendall(size + frame)
            server.shutdown(socket.SHUT_RDWR)

    @staticmethod
    def pass_answers(server: socket.socket, client: socket.socket) -> None:
        with contextlib.suppress(OSError):
            while answers := server.recv(65536):
                client.sendall(answers)


class LostConnection(ProgramTest):
    """The connection to the leader ends after a command has sent its call."""

    ADD, REMOVE, DEMOTE, TRANSFER, SNAPSHOT, BACKUP, RESTORE, RESTORE_PIECE = 5, 6, 7, 8, 9, 10, 12, 13

    def setUp(self) -> None:
        super().setUp()
        self.servers = self.cluster(size=1)
        (port,) = free_ports(1)
        self.proxy = LosingProxy(self.servers.member("n1").peers, port)
        self.addCleanup(self.proxy.server_close)
        threading.Thread(target=self.proxy.serve_forever, daemon=True).start()
        self.addCleanup(self.proxy.shutdown)
        self.servers.start("n1", "--peer-listen", f"127.0.0.1:{port}").wait_line("ready")
        self.servers.wait_leader()

    def backup(self, name: str, value: str) -> str:
        self.assertEqual(self.servers.client("n1")("SET", "k", value), "OK")
        file = str(self.directory / name)
        self.assertEqual(self.servers.run("backup", file).returncode, OK)
        return file

    def expect(self, code: int, lost_kind: int, *words: str) -> None:
        with self.subTest(words=words):
            self.proxy.lost_kind = lost_kind
            ended = self.servers.run(*words)
            self.assertEqual(ended.returncode, code, ended.stderr)
            self.assertEqual("may have been made" in ended.stderr, code == UNKNOWN_OUTCOME)

    def test_the_outcome_of_a_change_is_unknown(self) -> None:
        other = Cluster(PROGRAM, self.directory / "other", size=2)
        self.addCleanup(other.close)
        other.start("n2").wait_line("waiting for")
        file = self.backup("small", "v")
        self.expect(UNKNOWN_OUTCOME, self.ADD, "member", "add", f"127.0.0.1:{other.member('n2').peers}")
        self.expect(UNKNOWN_OUTCOME, self.ADD, "member", "promote", "n1")
        self.expect(UNKNOWN_OUTCOME, self.REMOVE, "member", "remove", "n1", "--force")
        self.expect(UNKNOWN_OUTCOME, self.DEMOTE, "member", "demote", "n1", "--force")
        self.expect(UNKNOWN_OUTCOME, self.TRANSFER, "leader", "transfer")
        self.expect(UNKNOWN_OUTCOME, self.RESTORE_PIECE, "restore", file, "--yes")

    def test_a_call_that_changes_nothing_has_only_failed(self) -> None:
        file = self.backup("large", "x" * (2 << 20))
        self.expect(CANNOT_CONNECT, self.BACKUP, "backup", str(self.directory / "second"))
        self.expect(CANNOT_CONNECT, self.RESTORE, "restore", file, "--yes")
        self.expect(CANNOT_CONNECT, self.RESTORE_PIECE, "restore", file, "--yes")  # the first of three

    def test_a_timeout_ends_the_wait_for_a_snapshot(self) -> None:
        file = self.backup("small", "v")
        for kind, *words in ((self.SNAPSHOT, "snapshot"), (self.BACKUP, "backup", file + "2"),
                             (self.RESTORE_PIECE, "restore", file, "--yes")):
            with self.subTest(words=words):
                self.proxy.dropped_kind = kind
                ended = self.servers.run(*words, "--timeout", "200ms")
                self.assertEqual(ended.returncode, UNKNOWN_OUTCOME, ended.stderr)
                self.assertIn("has not finished the snapshot within 200", ended.stderr)
                self.assertEqual("may have been made" in ended.stderr, kind == self.RESTORE_PIECE)
        for wrong in ("0s", "5"):
            self.assertEqual(self.servers.run("snapshot", "--timeout", wrong).returncode, USAGE)


class LateProxy(LosingProxy):
    """Passes nothing on until a connection waits at `listener`."""

    listener: socket.socket

    def finish_request(self, request: Any, client_address: Any) -> None:
        select.select([self.listener], [], [], WAIT)
        super().finish_request(request, client_address)


class SilentEndpoint(ProgramTest):
    def test_the_next_endpoint_is_asked_while_the_first_may_still_answer(self) -> None:
        cluster = self.cluster(size=1)
        cluster.start_all()
        cluster.wait_leader()
        first, second = free_ports(2)
        with LateProxy(first, cluster.member("n1").peers) as proxy, \
                socket.create_server(("127.0.0.1", second)) as proxy.listener:
            threading.Thread(target=proxy.serve_forever, daemon=True).start()
            shown = subprocess.run([PROGRAM, "status", "--endpoint", f"127.0.0.1:{first},127.0.0.1:{second}"],
                                   capture_output=True, text=True, timeout=WAIT, check=False)
            proxy.shutdown()
        self.assertIn("HEALTHY", shown.stdout, shown.stderr)

    def test_a_change_is_made_once_if_the_first_endpoint_is_stopped(self) -> None:
        cluster = self.cluster()
        cluster.start_all()
        cluster.wait_leader()
        self.assertEqual(cluster.change("leader", "transfer", "n2").returncode, OK)
        cluster.running["n1"].signal(signal.SIGSTOP)
        demoted = cluster.change("member", "demote", "n1", "--json")
        self.assertEqual(demoted.returncode, OK, demoted.stderr)
        listed = json.loads(cluster.run("member", "list", "--json").stdout)
        self.assertEqual(listed["configuration_index"], json.loads(demoted.stdout)["index"])


class LostLeader(ProgramTest):
    def test_a_backup_waits_for_the_next_one(self) -> None:
        cluster = self.cluster()
        cluster.start_all()
        cluster.kill(cluster.wait_leader())
        written = cluster.change("backup", str(self.directory / "backup"))
        self.assertEqual(written.returncode, OK, written.stderr)

    def test_a_transfer_fails_if_the_named_server_does_not_follow_it(self) -> None:
        cluster = self.cluster()
        cluster.flags = ["--heartbeat", "1s", "--election", "3s"]
        cluster.start_all()
        leader = cluster.wait_leader()
        named, other = (name for name in cluster.running if name != leader)
        cluster.kill(named)
        self.assertEqual(cluster.client(leader)("SET", "k", "v"), "OK")  # the transfer waits for it
        cluster.kill(other)
        with concurrent.futures.ThreadPoolExecutor() as pool:
            moved = pool.submit(cluster.run, "leader", "transfer", named)
            cluster.running[leader].wait_line("no longer leads")
            cluster.start(other)
        self.assertNotEqual(moved.result().returncode, OK, moved.result().stdout)


class AddedNonvoter(ProgramTest):
    def setUp(self) -> None:
        super().setUp()
        self.servers = self.cluster(size=2)
        self.servers.start_all()
        self.servers.wait_leader()
        self.assertEqual(self.servers.change("leader", "transfer", "n1").returncode, OK)
        self.assertEqual(self.servers.change("member", "demote", "n2").returncode, OK)

    def add(self, port: int) -> str:
        added = self.servers.run("member", "add", f"127.0.0.1:{port}")
        self.assertEqual(added.returncode, OK, added.stderr)
        member = members(self.servers)["n2"]
        self.assertEqual(member["address"], f"127.0.0.1:{port}")
        return member["suffrage"]

    def test_gets_a_new_address_and_no_vote(self) -> None:
        self.assertEqual(self.servers.stop("n2"), OK)
        (port,) = free_ports(1)
        # Its list has the old address, so it does not ask for the change itself.
        self.servers.start("n2", "--peer-listen", f"127.0.0.1:{port}").wait_line("ready")
        self.assertEqual(self.add(port), "Nonvoter")

    def test_gets_a_vote_at_the_address_that_it_has(self) -> None:
        self.assertEqual(self.add(self.servers.member("n2").peers), "Voter")


if __name__ == "__main__":
    main()
