#!/usr/bin/env python3
"""`proa import redis://...` and `--finish`, with real servers of Redis and Valkey."""

import concurrent.futures
import json
import signal

from harness import CANNOT_CONNECT, OK, REFUSED, USAGE, main, until_answered
from servers import Client, RedisError, free_ports
from sources import ImportTest, fill


def write_until_stopped(port):
    """The number of transactions that the source has acknowledged."""
    client = Client(port)
    count = 0
    try:
        while True:
            client.pipeline([("MULTI",), ("INCR", "count"), ("SELECT", 2), ("RPUSH", "jobs", count),
                             ("SELECT", 0), ("EXEC",)])
            count += 1
            if count % 20 == 0:
                client("WAIT", 1, 10)
    except RedisError as error:
        if not str(error).startswith("NOREPLICAS"):
            raise
        return count
    finally:
        client.close()


class ServerImport(ImportTest):
    def following(self, cluster, *words, **options):
        process = self.importer(cluster, *words, **options)
        process.wait_line("the cluster follows")
        return process

    def test_each_program_is_followed_with_and_without_a_file_for_its_snapshot(self):
        cluster = self.running_cluster()
        for kind, diskless in (("redis", "yes"), ("valkey", "yes"), ("debian", "no")):
            with self.subTest(kind):
                source = self.source(kind, "--repl-diskless-sync", diskless)
                fill(source)
                source("SWAPDB", 0, 1)
                source.if_known(("FUNCTION", "FLUSH"))
                follower = self.following(cluster, source.url, "--flush", "--json")
                self.assertIn("behind_bytes", json.loads(follower.wait_line('"following"')))
                source.client.pipeline([("SET", "flushed", 1), ("FLUSHDB",)])
                fill(source)
                source.client.pipeline([
                    ("EVAL", "redis.call('SPOP', 'set') redis.call('INCRBYFLOAT', 'sum', 0.1)", 0),
                    ("SET", "short", "v", "PX", 1), ("SETEX", "long", 9000, "v"), ("SWAPDB", 15, 3),
                    ("XTRIM", "stream", "MAXLEN", "~", 100), ("SORT", "integers", "STORE", "ordered")])
                if source("WAIT", 1, 20_000) != 1:
                    self.fail(follower.wait_line("error"))
                self.assertEqual(cluster.client("n1")("LLEN", "ordered"), 3)
                stopped = ["--writers-stopped"] if kind == "debian" else []
                self.ends(self.importer(cluster, "--finish", *stopped), OK, "finished")
                self.ends(follower, OK, '"done":"finished"')
                self.reach(cluster.client("n1"), ("EXISTS", "short"), lambda count: count == 0)
                self.expect_same(source, cluster.client("n1"))

    def test_no_write_is_lost_or_doubled_under_load_although_link_importer_and_leader_fail(self):
        threads = self.enterContext(concurrent.futures.ThreadPoolExecutor())
        source = self.source("redis", "--repl-backlog-size", "64mb")
        cluster = self.running_cluster(3)
        leader = cluster.wait_leader()
        client = cluster.client(next(name for name in cluster.running if name != leader))
        written = threads.submit(write_until_stopped, source.port)

        def wait_for_more():
            wanted = int(source("GET", "count") or 0) + 50
            self.reach(client, ("GET", "count"), lambda count: int(count or 0) >= wanted)

        first = self.following(cluster, source.url)
        wait_for_more()
        with self.assertRaisesRegex(RedisError, "READONLY"):
            client("SET", "k", "v")
        source("CLIENT", "KILL", "TYPE", "replica")
        wait_for_more()
        first.kill()
        second = self.following(cluster, source.url)
        wait_for_more()
        cluster.kill(leader)
        wait_for_more()
        self.ends(self.importer(cluster, "--finish"), OK, "CONFIG SET min-replicas-to-write 0")
        self.ends(second, OK, "resuming at offset", "finished")
        self.assertEqual(until_answered(client, "GET", "count"), str(written.result()))
        self.assertIn("sync_full:1\r\n", source("INFO", "stats"))
        self.expect_same(source, client)
        self.assertEqual(client("SET", "k", "v"), "OK")

    def test_a_key_that_is_renewed_during_the_snapshot_does_not_expire(self):
        source = self.source("redis", "--rdb-key-save-delay", 2_500_000)
        cluster = self.running_cluster()
        until_answered(cluster.client("n1"), "DEL", "k")
        source("SET", "k", "v", "PX", 2000)
        follower = self.importer(cluster, source.url)
        self.reach(source.client, ("INFO",), lambda text: "rdb_bgsave_in_progress:1" in text)
        source("PERSIST", "k")
        follower.wait_line("the cluster follows")
        self.ends(self.importer(cluster, "--finish", self.source().url), REFUSED, "is not the server")
        self.ends(self.importer(cluster, "--finish"), OK)
        self.expect_same(source, cluster.client("n1"))

    def test_a_refused_snapshot_leaves_the_cluster_as_it_was(self):
        source = self.source()
        source("ARSET", "cells", 0, "v")
        cluster = self.running_cluster()
        until_answered(cluster.client("n1"), "SET", "k", 1)
        self.ends(self.importer(cluster, source.url, "--flush"), REFUSED, "(array)")
        self.assertEqual(cluster.client("n1")("INCR", "k"), 2)

    def test_finish_fetches_the_last_writes_if_the_follower_is_gone(self):
        source = self.source("redis", "--user", "mover", "on", ">top secret", "+@all", "~*")
        cluster = self.running_cluster()
        url = source.url.replace("//", "//mover@")
        wrong = self.ends(self.importer(cluster, url.replace("@", ":bad%20secret@")), REFUSED, "WRONGPASS")
        follower = self.following(cluster, url, password="top secret")
        follower.kill()
        source("SET", "last", "write")
        file = self.directory / "password"
        file.write_text("top secret\n")
        finished = self.ends(self.importer(cluster, "--finish", "--source-password-file", file), OK)
        self.assertEqual(cluster.client("n1")("GET", "last"), "write")
        self.ends(self.importer(cluster, "--finish"), OK, "finished")
        twice = self.ends(self.importer(cluster, "file", "redis://:secret@host"), USAGE)
        self.assertNotIn("secret", wrong + follower.output() + finished + twice + str(self.status(cluster)))

    def test_a_full_sync_needs_flush_and_the_source_keeps_taking_writes(self):
        source = self.source("redis", "--repl-backlog-size", "16kb")
        cluster = self.running_cluster()
        source("SET", "first", 1)
        self.following(cluster, source.url).kill()
        self.reach(source.client, ("INFO", "replication"), lambda text: "connected_slaves:0" in text)
        source.client.pipeline([("SET", "second", "x" * 20_000)] * 200)
        self.ends(self.importer(cluster, source.url), REFUSED, "repl-backlog-size", "--flush")
        self.ends(self.importer(cluster, "--finish"), REFUSED, "--flush")
        self.assertEqual(cluster.client("n1")("KEYS", "*"), ["first"])
        self.assertEqual(source("SET", "third", 3), "OK")
        follower = self.following(cluster, source.url, "--flush")
        self.expect_same(source, cluster.client("n1"))
        source.process.signal(signal.SIGKILL)
        follower.wait_line("disconnected")
        self.ends(self.importer(cluster, "--finish"), CANNOT_CONNECT, "--abort")
        self.ends(self.importer(cluster, "--abort"), OK)
        self.ends(follower, REFUSED, "--abort")
        self.assertEqual(cluster.client("n1")("INCR", "third"), 4)

    def test_a_command_that_proa_lacks_ends_the_import_and_prevents_the_switch(self):
        source = self.source()
        cluster = self.running_cluster()
        follower = self.following(cluster, source.url)
        source.client.pipeline([("SET", "before", 1), ("ARSET", "cells", 0, "v"), ("SET", "after", 1)])
        self.ends(follower, REFUSED, "'ARSET' with 'cells'", "--flush")
        self.ends(self.importer(cluster, "--finish"), REFUSED, "ARSET")
        self.assertEqual(self.status(cluster)["phase"], "failed")
        self.assertEqual(cluster.client("n1")("KEYS", "*"), ["before"])
        source("DEL", "cells")
        self.following(cluster, source.url, "--flush")
        self.expect_same(source, cluster.client("n1"))

    def test_a_source_with_tls_must_have_a_trusted_certificate(self):
        tls = self.directory / "tls"
        self.assertEqual(self.run_program("tls", "init", tls, "--cluster", "n1=127.0.0.1:1").returncode, OK)
        ca, certificate, key = (tls / "n1" / name for name in ("ca.crt", "tls.crt", "tls.key"))
        (port,) = free_ports(1)
        source = self.source("debian", "--tls-port", port, "--tls-ca-cert-file", ca,
                             "--tls-cert-file", certificate, "--tls-key-file", key,
                             "--bind", "127.0.0.1", "127.0.0.2")
        source("SET", "before", "x" * 100_000)
        cluster = self.running_cluster()
        url = f"rediss://127.0.0.1:{port}"
        flags = ("--source-ca", ca, "--source-cert", certificate, "--source-key", key)
        self.ends(self.importer(cluster, url), USAGE, "is not accepted", "--source-ca")
        self.ends(self.importer(cluster, f"rediss://127.0.0.2:{port}", *flags), USAGE, "mismatch")
        self.following(cluster, url, *flags)
        source("SET", "after", "y" * 100_000)
        self.ends(self.importer(cluster, "--finish", *flags), OK)
        self.expect_same(source, cluster.client("n1"))


if __name__ == "__main__":
    main()
