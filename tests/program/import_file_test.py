#!/usr/bin/env python3
"""`proa import FILE`, with files that real servers of Redis and Valkey write."""

import gzip
import json
import os
import pty
import signal
import subprocess

from harness import FAILED, OK, PROGRAM, REFUSED, USAGE, main, until_answered
from servers import WAIT, RedisError
from sources import FAR, ImportTest, fill


class FileImport(ImportTest):
    def test_each_type_and_encoding_of_each_program_arrives(self):
        cluster = self.running_cluster()
        for kind in ("redis", "valkey", "debian"):
            with self.subTest(kind):
                policy = "allkeys-lfu" if kind == "valkey" else "allkeys-lru"  # further opcodes
                source = self.source(kind, "--maxmemory-policy", policy)
                fill(source)
                self.ends(self.importer(cluster, source.save(), "--flush"), OK, "loading 100 %")
                self.expect_same(source, cluster.client("n1"))
                self.assertEqual(cluster.client("n1")("PEXPIRETIME", "expiring"), FAR)

    def test_large_values_arrive_once_although_importer_and_leader_are_killed(self):
        source = self.source()
        text = "x" * 100_000
        source.client.pipeline([("RPUSH", "list", f"{n}{text}") for n in range(600)])
        source.client.pipeline([("SELECT", 1), ("SETRANGE", "text", 5 << 20, "end"),
                                *[("XADD", "stream", "*", n, text) for n in range(50)], ("SELECT", 0)])
        file = source.save()
        cluster = self.running_cluster(3)
        leader = cluster.wait_leader()
        client = cluster.client(next(name for name in cluster.running if name != leader))
        for _ in range(5):  # the import may end before the signal
            first = self.importer(cluster, file, "--flush")
            self.reach(client, ("LLEN", "list"),
                       lambda count, child=first.child: 0 < count < 600 or child.poll() is not None)
            first.kill()
            if self.status(cluster)["phase"] == "loading":
                break
        with self.assertRaisesRegex(RedisError, "READONLY"):
            client("SET", "k", "v")
        other = self.source()
        self.ends(self.importer(cluster, other.save()), REFUSED, f"the import of {file} is not finished")
        second = self.importer(cluster, file)
        second.wait_line("loading")
        cluster.running[leader].signal(signal.SIGKILL)
        self.ends(second, OK, "resuming", "3 keys")
        until_answered(client, "DBSIZE")
        self.expect_same(source, client)

    def test_a_cluster_with_keys_needs_a_flag(self):
        source = self.source()
        source("MSET", "both", "new", "theirs", 1)
        file = source.save()
        cluster = self.running_cluster()
        client = cluster.client("n1")
        until_answered(client, "MSET", "both", "old", "ours", 1)
        self.ends(self.importer(cluster, file), REFUSED, "the cluster has 2 keys", "--flush", "--merge")
        self.assertEqual(client("MGET", "both", "ours", "theirs"), ["old", "1", None])
        merged = cluster.run("import", file, "--merge", "--json")
        self.assertEqual(json.loads(merged.stdout),
                         {"done": "imported", "file": str(file), "keys": 2, "libraries": 0})
        self.assertEqual(client("MGET", "both", "ours", "theirs"), ["new", "1", "1"])
        screen, terminal = pty.openpty()
        self.addCleanup(os.close, screen)
        subprocess.run([PROGRAM, "import", file, "--flush", "--endpoint", cluster.endpoints],
                       stdout=subprocess.DEVNULL, stderr=terminal, timeout=WAIT, check=True)
        os.close(terminal)
        self.assertIn(b"\rloading 100 % of", os.read(screen, 4096))
        self.assertEqual(client("MGET", "both", "ours", "theirs"), ["new", None, "1"])

    def test_data_that_does_not_fit_is_named_before_anything_changes(self):
        cluster = self.running_cluster()
        client = cluster.client("n1")
        until_answered(client, "SET", "k", "v")
        source = self.source("redis", "--databases", 20)
        source("SETRANGE", "large", 3 << 20, "x")
        client("CONFIG", "SET", "maxmemory", "2mb")
        self.ends(self.importer(cluster, source.save(), "--flush"), REFUSED, "the memory limit is 2.0 MiB")
        client("CONFIG", "SET", "maxmemory", "100mb", "maxmemory-policy", "allkeys-lru")
        self.ends(self.importer(cluster, source.file, "--flush"), REFUSED, "maxmemory-policy noeviction")
        source.client.pipeline([("SET", "k" * 70_000, 1), ("SELECT", 17), ("MSET", "a", 1, "b", 2),
                                ("SELECT", 19), ("ARSET", "cells", 0, "v")])
        self.ends(self.importer(cluster, source.save(), "--flush"), REFUSED, "a name above 65 536 bytes",
                  "database 17 (Proa has 0 to 15)", "and 1 more keys", "key 'cells'", "(array)")
        self.assertEqual(client("KEYS", "*"), ["k"])

    def test_other_files_are_named_by_their_kind(self):
        source = self.source("redis", "--appendonly", "yes")
        fill(source)
        good = source.save().read_bytes()
        aof = source.file.parent / "appendonlydir"
        module_key = b"REDIS0014\x07\x03doc\x81\x45\xe2\x52\x38\xdf\x91\x2c\x03\x00\xff" + bytes(8)
        library = b"REDIS0014\xf5\x10#!lua name=bad\n(\xff" + bytes(8)
        cases = [(good[:-20], FAILED, "damaged or cut off"),
                 (good.replace(b"last database", b"lost database"), FAILED, "checksum does not match"),
                 (gzip.compress(good), REFUSED, "gzip -d"), (b"", REFUSED, "is empty"),
                 (module_key, REFUSED, "the type ReJSON-RL of a module: 'doc'"),
                 (library, REFUSED, "the library '#!lua name=bad'"),
                 *[(file.read_bytes(), REFUSED, "an AOF") for file in aof.iterdir()]]
        file = self.directory / "file"
        for content, code, text in cases:
            file.write_bytes(content)
            self.refused([PROGRAM, "import", file], code, text)
        self.refused([PROGRAM, "import", aof], REFUSED, "directory", "AOF")

    def test_import_and_restore_point_to_each_other(self):
        cluster = self.running_cluster()
        until_answered(cluster.client("n1"), "SET", "k", "v")
        backup = self.directory / "backup"
        self.assertEqual(cluster.run("backup", backup).returncode, OK)
        self.refused([PROGRAM, "import", backup], REFUSED, f"proa restore {backup}")
        file = self.source().save()
        self.refused([PROGRAM, "restore", file], USAGE, f"proa import {file}")


if __name__ == "__main__":
    main()
