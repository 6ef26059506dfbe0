#!/usr/bin/env python3
"""A server whose log gets a command of a newer version.

    newer_command_test.py PROGRAM [unittest arguments]
"""

import json
import socket
import struct
import sys
import unittest

import program_test
from program_test import FAILED, ProgramTest
from servers import WAIT

REQUEST, PROPOSE, COMMAND = 1, 64, 0


def sized(content):
    return struct.pack(">I", len(content)) + content


def proposal(member, term, command):
    """The hello and the call with which a follower has the leader append a command, see
    proa/transport/call_frames.hpp and proa/node/detail/forwarded_calls.hpp."""
    hello = struct.pack(">Q", 0) + sized(b"") + sized(b"")
    body = sized(member) + struct.pack(">QQQB", 1, term, 1, COMMAND) + sized(command) + sized(b"")
    return (b"\xf0PROA\x01\x01" + struct.pack(">H", len(hello)) + hello +
            sized(struct.pack(">BBHQ", REQUEST, PROPOSE, 0, 1) + body))


class NewerCommand(ProgramTest):
    def test_it_stops_the_server_also_at_the_next_start(self):
        cluster = self.cluster(size=1)
        cluster.start_all()
        server = cluster.running["n1"]
        server.wait_line("now Leader")
        self.assertEqual(cluster.client("n1")("SET", "k", "v"), "OK")
        leader = json.loads(cluster.run("leader", "show", "--json").stdout)
        with socket.create_connection(("127.0.0.1", cluster.member("n1").peers), timeout=WAIT) as follower:
            follower.sendall(proposal(leader["id"].encode(), leader["term"], b"\x7f"))
            self.assertEqual(server.wait_exit(), FAILED, server.output())
        said = ("version 127 of its encoding", "install that version here too")
        for text in said:
            self.assertIn(text, server.output())
        self.refused(cluster.command("n1"), FAILED, *said)


if __name__ == "__main__":
    program_test.PROGRAM = sys.argv.pop(1)
    unittest.main(verbosity=2)
