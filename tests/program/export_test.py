#!/usr/bin/env python3
"""`proa export` and `redis-cli --rdb` write files that real servers of Redis and Valkey load."""

import shutil
import socket
import subprocess

from harness import OK, PROGRAM, main
from servers import WAIT, Client, RedisError
from sources import LIBRARY, PEERS, ImportTest, fill


class Export(ImportTest):
    def export(self, cluster, file):
        return subprocess.run([PROGRAM, "export", file, "--endpoint", cluster.endpoints],
                              capture_output=True, text=True, timeout=WAIT, check=False)

    def loaded_by(self, kind, file):
        return self.source(kind, "--dir", file.parent, "--dbfilename", file.name)

    def test_each_program_gets_back_all_that_it_can_express(self):
        cluster = self.running_cluster()
        for kind in ("redis", "debian"):
            with self.subTest(kind):
                source = self.source(kind)
                fill(source)
                cluster.client("n1")("FUNCTION", "FLUSH")
                self.ends(self.importer(cluster, source.save(), "--flush"), OK)
                file = self.directory / f"{kind}.rdb"
                done = self.export(cluster, file)
                self.assertEqual(done.returncode, OK, done.stderr)
                self.expect_same(source, self.loaded_by(kind, file).client)
        self.expect_same(source, self.loaded_by("valkey", file).client)
        before = file.read_bytes()
        self.assertIn("exists", self.export(cluster, file).stderr)
        self.assertEqual(file.read_bytes(), before)

    def test_each_redis_cli_gets_the_last_write_and_large_values_from_a_follower(self):
        cluster = self.running_cluster(3)
        leader = cluster.wait_leader()
        follower = next(one for one in cluster.members if one.name != leader)
        client = cluster.client(leader)
        client.pipeline([("SET", f"key {n}", "v" * 2000) for n in range(3000)])
        client("SETRANGE", "long", 40 << 20, "end")
        client("FUNCTION", "LOAD", LIBRARY)
        programs = [PEERS / "redis-cli", PEERS / "valkey-cli", shutil.which("redis-cli")]
        for number, program in enumerate(one for one in programs if one and shutil.which(one)):
            for flag, keys in (("--rdb", 3002), ("--functions-rdb", 0)):
                file = self.directory / f"{number}{flag}.rdb"
                client("SET", "last", file.name)
                subprocess.run([program, "-p", str(follower.clients), flag, file],
                               check=True, capture_output=True, timeout=WAIT)
                copy = self.loaded_by("redis", file)
                self.assertEqual((copy("DBSIZE"), copy("FCALL", "seven", 0)), (keys, 7))
                if keys:
                    self.assertEqual(copy("GET", "last"), file.name)
                    self.assertEqual(copy("GETRANGE", "long", 40 << 20, -1), "end")

    def test_clients_that_do_not_read_hold_up_nobody_and_are_limited(self):
        cluster = self.running_cluster()
        client = cluster.client("n1")
        client("SETRANGE", "long", 40 << 20, "end")
        address = ("127.0.0.1", cluster.members[0].clients)
        stalled = [socket.create_connection(address, WAIT) for _ in range(2)]
        for one in stalled:
            self.addCleanup(one.close)
            one.sendall(Client.encode(("REPLCONF", "rdb-only", 1)) + Client.encode(("SYNC",)))
            self.assertEqual(one.recv(10, socket.MSG_WAITALL)[:3], b"+OK")
        self.reach(client, ("CLIENT", "LIST"), lambda text: text.count("cmd=sync") == 2)
        self.assertEqual(client("INCR", "counter"), 1)
        self.assertIn("sends 2 RDB files already", self.export(cluster, self.directory / "a.rdb").stderr)
        self.assertEqual(list(self.directory.glob("a.rdb*")), [])
        stalled[0].close()
        self.reach(client, ("CLIENT", "LIST"), lambda text: text.count("cmd=sync") == 1)
        self.assertEqual(self.export(cluster, self.directory / "a.rdb").returncode, OK)

    def test_a_replica_is_refused(self):
        client = self.running_cluster().client("n1")
        for words in (("SYNC",), ("PSYNC", "?", -1), ("REPLCONF", "listening-port", 1)):
            with self.assertRaisesRegex(RedisError, "redis-cli --rdb"):
                client(*words)


if __name__ == "__main__":
    main()
