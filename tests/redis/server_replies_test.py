#!/usr/bin/env python3
"""Redis and Proa send the same replies to commands about connections, transactions and the server.

    server_replies_test.py BUILD/bin

Needs the module redis (requirements.txt) and Redis 8.8, which tools/setup installs.
"""

import pathlib
import socket
import sys
import unittest

import redis
from redis_cluster import PEERS, WAIT_S, Cluster, reference_server

BIN = pathlib.Path(sys.argv.pop(1)) if len(sys.argv) > 1 else pathlib.Path("build/dev/bin")
PROGRAM = PEERS / "redis-server"
MISSING = " | IFDEQ _ | IFDNE _"  # conditions of SET and DELEX
END = "the last reply"

# Each line is a connection, with commands between the semicolons. A wrong user comes first, because
# Redis 8 leaves out that error after other replies of a pipeline.
CONNECTIONS = """
AUTH user x; AUTH; AUTH x; AUTH default x; AUTH a b c
CLIENT; CLIENT FOO; CLIENT ID x; CLIENT GETREDIR; CLIENT UNPAUSE
CLIENT KILL; CLIENT KILL 1.2.3.4:5; CLIENT KILL ID 99; CLIENT KILL ID x; CLIENT KILL ID 0; CLIENT KILL FOO 1
CLIENT KILL TYPE x; CLIENT KILL USER other; CLIENT KILL ID 99 SKIPME maybe; CLIENT KILL ID 99 ADDR
CLIENT LIST TYPE x; CLIENT LIST TYPE master; CLIENT LIST ID; CLIENT LIST ID x; CLIENT LIST FOO
CLIENT NO-EVICT; CLIENT NO-EVICT x; CLIENT NO-EVICT on
CLIENT PAUSE; CLIENT PAUSE x; CLIENT PAUSE -1; CLIENT PAUSE 1 FOO; CLIENT PAUSE 1; PING
CLIENT REPLY OFF; PING; NOSUCH; CLIENT REPLY ON; CLIENT REPLY SKIP; PING; PING; CLIENT REPLY x
CLIENT SETNAME; CLIENT SETNAME "a b"; CLIENT SETNAME a; CLIENT GETNAME; CLIENT SETNAME ""; CLIENT GETNAME
CLIENT UNBLOCK 1; CLIENT UNBLOCK x; CLIENT UNBLOCK 1 foo
COMMAND COUNT x; COMMAND FOO; COMMAND LIST FOO; COMMAND LIST FILTERBY MODULE x
COMMAND GETKEYS GET a; COMMAND GETKEYS MSET a 1 b 2; COMMAND GETKEYS PING a; COMMAND GETKEYS X a
COMMAND GETKEYSANDFLAGS GET a; COMMAND INFO client|id config|get watch copy lcs
COMMAND INFO get incr del mset multi auth ping time; MEMORY USAGE; MEMORY USAGE none; OBJECT ENCODING none
CONFIG; CONFIG GET; CONFIG GET save; CONFIG GET nosuch; CONFIG SET nosuch 1; CONFIG FOO; CONFIG RESETSTAT
ECHO; ECHO x; PING; PING x; PING a b; SELECT; SELECT 0; SELECT x; SELECT 99; SELECT -1; RESET; RESET x
HELLO 3 AUTH user x; HELLO x; HELLO 4; HELLO 3 SETNAME "a b"; HELLO 3 FOO
LATENCY HISTORY; LATENCY HISTORY x; LATENCY LATEST; LATENCY RESET; LATENCY GRAPH x
SLOWLOG; SLOWLOG LEN; SLOWLOG GET; SLOWLOG GET x; SLOWLOG GET -2; SLOWLOG GET 5 6; SLOWLOG RESET
SAVE; SAVE x; BGSAVE FOO; TIME x; WAIT x 10; WAIT 1 x; WAIT 1 -1; ROLE x
MULTI; PING; ECHO x; SELECT 0; SET t 1; CLIENT GETNAME; INCR t; SELECT 99; INCRBY t x; EXEC; GET t
MULTI; MULTI; WATCH x; UNWATCH; EXEC
MULTI; SAVE; EXEC
MULTI; SELECT; EXEC
MULTI; CLIENT FOO; PING; EXEC
MULTI; EXEC x; EXEC; DISCARD
MULTI; RESET; EXEC
MULTI; QUIT
WATCH; WATCH k; SET k 1; MULTI; PING; EXEC; MULTI; PING; EXEC
WATCH k; SET k 1; MULTI; EXEC; WATCH k k; MULTI; GET k; EXEC
WATCH k; SET k 1; UNWATCH; MULTI; PING; EXEC; UNWATCH x
WATCH k; SET k 1; MULTI; DISCARD; MULTI; PING; EXEC
QUIT x
"""


def replies(client, commands):
    """All bytes up to the reply to a last ECHO, or to the end of the connection."""
    client.settimeout(WAIT_S)
    ends = commands[-1].startswith("QUIT")
    client.sendall("".join(f"{command}\r\n" for command in commands).encode())
    if not ends:
        client.sendall(f'ECHO "{END}"\r\n'.encode())
    received = b""
    while not received.endswith(END.encode() + b"\r\n") and (piece := client.recv(1 << 16)):
        received += piece
    return received.decode()


def as_map(flat):
    return dict(zip(flat[::2], flat[1::2]))


def synopsis(arguments, separator=" "):
    """The arguments of COMMAND DOCS, as redis-cli hints at them, with _ for each name."""
    parts = []
    for facts in map(as_map, arguments):
        match facts[b"type"]:
            case b"oneof":
                text = f"({synopsis(facts[b'arguments'], ' | ')})"
            case b"block":
                text = synopsis(facts[b"arguments"])
            case b"pure-token":
                text = ""
            case _:
                text = "_"
        text = f"{facts.get(b'token', b'').decode()} {text}".strip()
        flags = facts.get(b"flags", [])
        text += " ..." * (b"multiple" in flags)
        parts.append(f"[{text}]" if b"optional" in flags else text)
    return separator.join(parts)


def documented(client):
    """The synopsis of each command and subcommand."""
    found = {}
    left = list(as_map(client.execute_command("COMMAND DOCS")).items())
    while left:
        name, docs = left.pop()
        docs = as_map(docs)
        found[name] = synopsis(docs.get(b"arguments", []))
        left += as_map(docs.get(b"subcommands", [])).items()
    return found


class ServerReplies(unittest.TestCase):
    maxDiff = None

    @classmethod
    def setUpClass(cls):
        cls.cluster = Cluster(BIN)
        cls.addClassCleanup(cls.cluster.stop)
        cls.path = cls.enterClassContext(reference_server())
        cls.port = cls.cluster.client_ports[cls.cluster.leader()]

    def answers(self, protocol, commands):
        for family, address in ((socket.AF_UNIX, self.path), (socket.AF_INET, ("127.0.0.1", self.port))):
            with socket.socket(family) as client:
                client.connect(address)
                replies(client, [protocol])
                yield replies(client, commands)

    def test_are_those_of_redis(self):
        for protocol in ("HELLO 2 SETNAME me", "HELLO 3 SETNAME me"):
            for line in CONNECTIONS.strip().splitlines():
                commands = [command.strip() for command in line.split(";")]
                with self.subTest(line):
                    expected, got = self.answers(protocol, commands)
                    self.assertEqual(expected, got)

    def test_documentation_has_the_arguments_of_redis(self):
        reference = redis.Redis(unix_socket_path=self.path, protocol=2)
        expected = documented(reference)
        got = documented(redis.Redis(port=self.port, protocol=2))
        self.assertGreater(len(got), 290)
        for name in expected.keys() & got.keys():
            with self.subTest(name):
                self.assertEqual(expected[name].replace(MISSING, ""), got[name])


if __name__ == "__main__":
    if not PROGRAM.exists():
        print("SKIPPED: tools/setup has not installed Redis 8.8")
        sys.exit(77)
    unittest.main(verbosity=2)
