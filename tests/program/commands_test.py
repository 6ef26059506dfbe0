#!/usr/bin/env python3
"""The commands of an operator, when a file, an endpoint or the leader is not as expected.

    commands_test.py PROGRAM [unittest arguments]
"""

import json
import pathlib
import shutil
import sys
import tempfile
import unittest

from servers import Cluster

PROGRAM = ""
OK, FAILED, NO_LEADER = 0, 1, 4


class CommandTest(unittest.TestCase):
    def setUp(self) -> None:
        directory = tempfile.TemporaryDirectory(prefix="proa-test-")
        self.addCleanup(directory.cleanup)
        self.directory = pathlib.Path(directory.name)

    def cluster(self, size: int = 3) -> Cluster:
        cluster = Cluster(PROGRAM, self.directory, size)
        self.addCleanup(cluster.close)
        return cluster


def crc32c(data: bytes) -> int:
    crc = 0xFFFFFFFF
    for byte in data:
        crc ^= byte
        for _ in range(8):
            crc = (crc >> 1) ^ (0x82F63B78 if crc & 1 else 0)
    return crc ^ 0xFFFFFFFF


class UnreadableBackup(CommandTest):
    def test_is_refused_and_the_server_keeps_its_data(self) -> None:
        cluster = self.cluster(size=1)
        cluster.start_all()
        self.assertEqual(cluster.client("n1")("SET", "k", "v"), "OK")
        file = self.directory / "backup"
        for state, reason in ((b"proa kv\n\x03" + bytes(19), "has version 3"),
                              (b"proa kv\n\x01" + bytes(19), "does not match its checksum"),
                              (b"the state of another program", "not a snapshot"),
                              (b"", "too early")):
            content = b"proa backup, format 1\nterm 1\nindex 9\nbytes %d\n%s" % (len(state), state)
            file.write_bytes(content + b"\ncrc32c %08x\n" % crc32c(content))
            refused = cluster.run("restore", str(file), "--yes")
            self.assertEqual(refused.returncode, FAILED, refused.stderr)
            self.assertIn("no data has changed", refused.stderr)
            self.assertIn(reason, refused.stderr)
            self.assertEqual(cluster.client("n1")("GET", "k"), "v")
        self.assertEqual(cluster.stop("n1"), OK)
        cluster.start_all()
        self.assertEqual(cluster.client("n1")("GET", "k"), "v")


def members(cluster: Cluster) -> dict[str, dict[str, str]]:
    """The members by their names."""
    listed = json.loads(cluster.run("member", "list", "--json").stdout)["members"]
    return {member["name"]: member for member in listed}


class WaitingEndpoint(CommandTest):
    """The first endpoint has lost its data and waits until the cluster adds it."""

    def setUp(self) -> None:
        super().setUp()
        self.servers = self.cluster()
        self.servers.start_all()
        self.servers.wait_leader()
        self.assertEqual(self.servers.run("leader", "transfer", "n2").returncode, OK)
        self.lost = members(self.servers)["n1"]
        self.servers.kill("n1")
        shutil.rmtree(self.servers.member("n1").data)
        self.servers.start("n1").wait_line("waiting for the cluster to add")

    def test_status_and_backup_use_another_endpoint(self) -> None:
        self.assertIn("DEGRADED", self.servers.run("status").stdout)
        written = self.servers.run("backup", str(self.directory / "backup"))
        self.assertEqual(written.returncode, OK, written.stderr)

    def test_the_lost_member_is_removed(self) -> None:
        removed = self.servers.run("member", "remove", self.lost["id"])
        self.assertRegex(removed.stdout, "^removed n1#", removed.stderr)

    def test_the_lost_member_is_replaced(self) -> None:
        added = self.servers.run("member", "add", self.lost["address"])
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


if __name__ == "__main__":
    PROGRAM = sys.argv.pop(1)
    unittest.main(verbosity=2)
