#!/usr/bin/env python3
"""Clients in sentinel mode and in cluster mode find the leader of three processes of `proa serve`.

    discovery_test.py BUILD [TEST ...]

`PROGRAM MODE PORT...` connects with the default settings of its library. For each line of its input it
adds that line to the key MODE, and prints "acknowledged" or "failed". It uses SADD in sentinel mode and
RPUSH in cluster mode, so the counts of a server show which client has written there.
"""

import contextlib
import pathlib
import re
import select
import subprocess
import sys
import tempfile
import time
import unittest

from runtimes import Runtimes

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "program"))
from servers import WAIT, Cluster, RedisError  # noqa: E402

BUILD = pathlib.Path(sys.argv.pop(1) if len(sys.argv) > 1 else "build/dev").resolve()
RUNTIMES = Runtimes(BUILD)
COMMANDS = {"sentinel": "sadd", "cluster": "rpush"}


def repeated(describe=lambda: ""):
    """Yields until the caller leaves its loop, or the time is over."""
    deadline = time.monotonic() + WAIT
    while time.monotonic() < deadline:
        yield
    raise AssertionError(f"not within {WAIT} s {describe()}")


class Writer:
    def __init__(self, command, mode, ports):
        self.mode = mode
        self.acknowledged = set()
        self.errors = []
        self.process = subprocess.Popen([*command, mode, *map(str, ports)], text=True,
                                        stdin=subprocess.PIPE, stdout=subprocess.PIPE)

    def write(self):
        number = str(len(self.acknowledged) + len(self.errors))
        print(number, file=self.process.stdin, flush=True)
        if not select.select([self.process.stdout], [], [], WAIT)[0]:
            raise AssertionError(f"the {self.mode} client hangs")
        line = self.process.stdout.readline()
        if not line:
            raise AssertionError(f"the {self.mode} client has ended")
        if line != "acknowledged\n":
            self.errors.append(line)
            return False
        self.acknowledged.add(number)
        return True

    def describe(self):
        return f"{self.mode} client: {len(self.acknowledged)} acknowledged, last errors {self.errors[-3:]}"

    def end(self):
        self.process.kill()
        self.process.communicate()


class Case(unittest.TestCase):
    def setUp(self):
        directory = self.enterContext(tempfile.TemporaryDirectory(prefix="proa-discovery-"))
        self.cluster = Cluster(BUILD / "bin/proa", directory, flags=["--heartbeat", "1s", "--election", "1s"])
        self.addCleanup(self.cluster.close)

    def port(self, name):
        return self.cluster.member(name).clients

    def roles(self):
        """The leader and its two followers."""
        leader = self.cluster.wait_leader()
        return leader, *(name for name in self.cluster.running if name != leader)


class Libraries(Case):
    def calls(self, server, writer):
        found = re.search(rf"cmdstat_{COMMANDS[writer.mode]}:calls=(\d+)", server("INFO", "commandstats"))
        return int(found[1]) if found else 0

    def write_until_at(self, name, *writers):
        server = self.cluster.client(name)
        for writer in writers:
            for _ in repeated(writer.describe):
                before = self.calls(server, writer)
                if writer.write() and self.calls(server, writer) > before:
                    break

    def check(self, command):
        self.cluster.start_all()
        first, second, third = self.roles()
        # Some sentinel clients learn no further sentinels. A cluster client gets only one follower.
        sentinel = Writer(command, "sentinel", map(self.port, (second, third, first)))
        self.addCleanup(sentinel.end)
        cluster = Writer(command, "cluster", [self.port(second)])
        self.addCleanup(cluster.end)
        self.write_until_at(first, sentinel, cluster)
        self.assertEqual((sentinel.acknowledged, cluster.acknowledged), ({"0"}, {"0"}))

        self.assertEqual(self.cluster.change("leader", "transfer", second).returncode, 0)
        self.write_until_at(second, sentinel)
        self.assertLessEqual(len(sentinel.errors), 1, sentinel.errors)  # its connection may be closed
        # Nothing makes a cluster client ask again while the former leader serves it.
        self.assertTrue(cluster.write(), cluster.errors)
        self.cluster.stop(first)
        self.write_until_at(second, sentinel, cluster)
        self.cluster.start(first).wait_line("ready")

        self.cluster.kill(second)
        for writer in (cluster, sentinel):  # during the election
            writer.write()
        last = self.cluster.wait_leader()
        self.write_until_at(last, sentinel, cluster)
        server = self.cluster.client(last)
        self.assertLessEqual(sentinel.acknowledged, set(server("SMEMBERS", "sentinel")))
        self.assertLessEqual(cluster.acknowledged, set(server("LRANGE", "cluster", 0, -1)))
        print(f"failed writes: sentinel {len(sentinel.errors)}, cluster {len(cluster.errors)}")

    def test_redis_py(self):
        self.check(RUNTIMES.python("discovery.py"))

    def test_ioredis(self):
        self.check(RUNTIMES.node("discovery.mjs"))

    def test_go_redis(self):
        self.check(RUNTIMES.go("discovery"))

    def test_jedis(self):
        self.check(RUNTIMES.java("Discovery.java"))


class Replies(Case):
    def addresses(self, name):
        """Of CLUSTER SLOTS at this server; the leader is first."""
        with contextlib.suppress(RedisError), contextlib.closing(self.cluster.client(name)) as client:
            return [f"{host}:{port}" for host, port, *_ in client("CLUSTER", "SLOTS")[0][2:]]
        return []

    def wait_for_addresses(self, name, expected):
        for _ in repeated():
            if sorted(self.addresses(name)) == sorted(expected.values()):
                return

    def test_all_servers_name_the_announced_addresses_of_the_members(self):
        cluster = self.cluster
        announced = {"n1": "one.example:1", "n2": "two.example:2", "n3": f"127.0.0.1:{self.port('n3')}"}
        for name in ("n1", "n2"):
            cluster.start(name, "--announce", announced[name])
        cluster.start("n3").wait_line("ready")
        for name in announced:
            self.wait_for_addresses(name, announced)

        leader, follower, _ = self.roles()
        cluster.kill(leader)
        self.assertNotEqual(self.addresses(follower)[:1], [announced[leader]])
        self.wait_for_addresses(follower, announced)
        client = cluster.client(follower)
        for _ in repeated():
            if f" {announced[leader]}@0 slave,fail " in client("CLUSTER", "NODES"):
                break

        announced[leader] = "moved.example:3"
        cluster.start(leader, "--announce", announced[leader]).wait_line("ready")
        self.wait_for_addresses(follower, announced)

        self.assertEqual(cluster.change("member", "remove", leader).returncode, 0)
        del announced[leader]
        self.wait_for_addresses(follower, announced)

    def test_a_failover_is_announced_by_every_server_and_closes_no_plain_client(self):
        self.cluster.flags += ["--service-names", "jobs"]
        self.cluster.start_all()
        leader, follower, _ = self.roles()
        plain = self.cluster.client(leader)
        subscribers = [self.cluster.client(name) for name in self.cluster.running]
        for subscriber in subscribers:
            subscriber("SUBSCRIBE", "+switch-master")
        before = leader
        for asked in (follower, None):  # a follower, then the leader
            self.assertEqual(self.cluster.client(asked or before)("SENTINEL", "FAILOVER", "jobs"), "OK")
            messages = {subscriber.reply()[2] for subscriber in subscribers}
            after = self.cluster.wait_leader()
            self.assertEqual(messages, {f"jobs 127.0.0.1 {self.port(before)} 127.0.0.1 {self.port(after)}"})
            before = after
        self.assertEqual(plain("INCR", "n"), 1)

    def test_every_server_is_a_master_for_clients_that_insist_on_one(self):
        self.cluster.start_all()
        leader, *_ = self.roles()
        for name in self.cluster.running:
            client = self.cluster.client(name)
            self.assertIn("role:master\r\n", client("INFO", "REPLICATION"))
            self.assertEqual(client("HELLO", 2)[10:12], ["role", "master"])
            self.assertEqual(client("ROLE")[0], "master" if name == leader else "slave")


if __name__ == "__main__":
    unittest.main(verbosity=2)
