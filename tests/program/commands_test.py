#!/usr/bin/env python3
"""The commands of an operator, when a file, an endpoint or the leader is not as expected.

    commands_test.py PROGRAM [unittest arguments]
"""

import pathlib
import sys
import tempfile
import unittest

from servers import Cluster

PROGRAM = ""
OK, FAILED = 0, 1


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


if __name__ == "__main__":
    PROGRAM = sys.argv.pop(1)
    unittest.main(verbosity=2)
