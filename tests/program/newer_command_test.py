#!/usr/bin/env python3
"""A server whose log gets a command of a newer version."""

import json
import socket
import struct
import tempfile
import unittest

from harness import PROGRAM, main
from servers import WAIT, Cluster

REQUEST, PROPOSE, COMMAND = 1, 64, 0


def sized(content: bytes) -> bytes:
    return struct.pack(">I", len(content)) + content


def proposal(member: bytes, term: int, command: bytes) -> bytes:
    """The hello and the call with which a follower has the leader append a command, see
    proa/transport/calls/call_frames.hpp and proa/node/detail/forwarded_calls.hpp."""
    hello = struct.pack(">Q", 0) + sized(b"") + sized(b"") + struct.pack(">Q", 0)
    body = sized(member) + struct.pack(">QQQB", 1, term, 1, COMMAND) + sized(command) + sized(b"")
    return (b"\xf0PROA\x01\x01" + struct.pack(">H", len(hello)) + hello +
            sized(struct.pack(">BBHQ", REQUEST, PROPOSE, 0, 1) + body))


class NewerCommand(unittest.TestCase):
    def test_it_stops_the_server_also_at_the_next_start(self) -> None:
        directory = tempfile.TemporaryDirectory(prefix="proa-test-")
        self.addCleanup(directory.cleanup)
        cluster = Cluster(PROGRAM, directory.name, size=1)
        self.addCleanup(cluster.close)
        cluster.start_all()
        cluster.wait_leader()
        self.assertEqual(cluster.client("n1")("SET", "k", "v"), "OK")
        leader = json.loads(cluster.run("leader", "show", "--json").stdout)
        with socket.create_connection(("127.0.0.1", cluster.member("n1").peers), timeout=WAIT) as follower:
            follower.sendall(proposal(leader["id"].encode(), leader["term"], b"\x7f"))
            self.stops_with_the_reason(cluster)
        cluster.start("n1")
        self.stops_with_the_reason(cluster)

    def stops_with_the_reason(self, cluster: Cluster) -> None:
        server = cluster.running["n1"]
        self.assertEqual(server.wait_exit(), 1, server.output())
        cluster.kill("n1")
        for text in ("error: ", "newer version of Proa, with version 127", "upgrade this server"):
            self.assertIn(text, server.output())


if __name__ == "__main__":
    main()
