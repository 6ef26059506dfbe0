"""Real servers of Redis and Valkey as sources of imports, and the comparison of their data."""

import json
import os
import pathlib
import shutil
import tempfile
import time
from collections.abc import Callable, Iterable, Sequence
from typing import Any

from harness import OK, PROGRAM, ProgramTest
from servers import WAIT, Client, Cluster, Process, RedisError, free_ports

PEERS = pathlib.Path(os.environ.get("XDG_CACHE_HOME") or pathlib.Path.home() / ".cache") / "proa/peers/bin"
FAR = 4_000_000_000_000  # a deadline
LIBRARY = "#!lua name=one\nredis.register_function('seven', function() return 7 end)"
# A busy machine must cause no election.
PATIENT = ("--heartbeat", "1s", "--election", "1s")


def program_of(kind: str) -> pathlib.Path | None:
    """Debian's redis-check-rdb is its redis-server under another name. OTHER_REDIS replaces it."""
    if kind != "debian":
        path = PEERS / f"{kind}-server"
        return path if path.exists() else None
    found = os.environ.get("OTHER_REDIS") or shutil.which("redis-check-rdb", path="/usr/bin")
    return pathlib.Path(found) if found else None


class Source:
    def __init__(self, program: pathlib.Path, directory: pathlib.Path, flags: Iterable[object]) -> None:
        (self.port,) = free_ports(1)
        self.url = f"redis://127.0.0.1:{self.port}"
        self.file = directory / "dump.rdb"
        (directory / "redis-server").symlink_to(program)
        self.process = Process([directory / "redis-server", "--port", self.port, "--bind", "127.0.0.1",
                                "--dir", directory, "--save", "", "--repl-diskless-sync-delay", 0,
                                *flags])
        self.process.wait_line("Ready to accept")
        self.client = Client(self.port)

    def close(self) -> None:
        self.client.close()
        self.process.kill()

    def __call__(self, *words: object) -> Any:
        return self.client(*words)

    def if_known(self, *commands: Sequence[object]) -> None:
        """For commands and options that only some versions have."""
        for words in commands:
            try:
                self(*words)
            except RedisError as error:
                if not any(text in str(error).lower() for text in ("unknown", "syntax", "invalid stream id")):
                    raise

    def save(self) -> pathlib.Path:
        self("SAVE")
        return self.file


def fill(source: Source) -> None:
    """Writes each type in each of its encodings."""
    def many(form: Callable[[int], Sequence[object]], count: int = 600) -> list[object]:
        return [word for number in range(count) for word in form(number)]

    source.client.pipeline([
        ("MSET", "text", "v", "int8", -5, "int16", 300, "int32", 70_000, "int64", 2**40, "empty", "",
         "compressed", "ab" * 5000, "", "empty name"),
        ("SET", "expiring", "v"), ("PEXPIREAT", "expiring", FAR), ("SET", "brief", "v", "EX", 9000),
        ("RPUSH", "small list", "a", 1, -4000, 2**50), ("RPUSH", "list", *many(lambda n: [f"{n:040}", n])),
        ("RPUSH", "list", "x" * 20_000), ("PEXPIREAT", "list", FAR),
        ("SADD", "integers", 1, -70_000, 2**40), ("SADD", "small set", "a", 1),
        ("SADD", "set", *many(lambda n: [f"m{n}"])),
        ("ZADD", "small sorted", 1.5, "a", "-inf", "b", 3, 4), ("GEOADD", "places", 13.4, 52.5, "berlin"),
        ("ZADD", "sorted", "inf", "last", *many(lambda n: [n / 7, f"m{n}"])),
        ("HSET", "small hash", "a", 1, "b", "v"), ("HSET", "hash", *many(lambda n: [f"f{n}", n])),
        ("HSET", "small timed", "a", 1, "b", 2), ("HSET", "timed", *many(lambda n: [f"f{n}", n])),
        *[("XADD", "stream", f"{n}-1", "a" if n % 9 else "b", n) for n in range(1, 251)],
        ("XGROUP", "CREATE", "stream", "g", 0), ("XGROUP", "CREATE", "no entries", "g", "$", "MKSTREAM"),
        ("XREADGROUP", "GROUP", "g", "c", "COUNT", 9, "STREAMS", "stream", ">"),
        ("XREADGROUP", "GROUP", "g", "d", "COUNT", 3, "STREAMS", "stream", ">"),
        ("XACK", "stream", "g", "2-1"), ("XDEL", "stream", "3-1", "250-1"),
        ("XADD", "capped", "MAXLEN", "~", 1, "*", "a", 1),
        ("PFADD", "counted", *many(lambda n: [n])), ("SETBIT", "bits", 100, 1),
        ("SELECT", 15), ("SET", "text", "last database"), ("SELECT", 0)])
    source.if_known(("HPEXPIREAT", "small timed", FAR, "FIELDS", 1, "a"),
                    ("HPEXPIREAT", "timed", FAR, "FIELDS", 2, "f1", "f2"),
                    ("XADD", "capped", "IDMP", "producer", "message", "*", "a", 2),
                    ("XNACK", "stream", "g", "FAIL", "IDS", 1, "1-1"), ("FUNCTION", "LOAD", LIBRARY))


def pairs_of(words: Sequence[Any]) -> dict[Any, Any]:
    return dict(zip(words[::2], words[1::2], strict=True))


def field_deadlines(client: Client, key: str, fields: Iterable[str]) -> list[int]:
    names = sorted(fields)
    try:
        return list(client("HPEXPIRETIME", key, "FIELDS", len(names), *names))
    except RedisError:
        return [-1] * len(names)


def stream_of(client: Client, key: str) -> Any:
    groups = {group["name"]: (group["last-delivered-id"], group["consumers"],
                              [(entry, owner, count) for entry, owner, _, count in
                               client("XPENDING", key, group["name"], "-", "+", 10**6)])
              for group in map(pairs_of, client("XINFO", "GROUPS", key))}
    last = pairs_of(client("XINFO", "STREAM", key))["last-generated-id"]
    return client("XRANGE", key, "-", "+"), last, groups


def value_of(client: Client, key: str) -> Any:
    match client("TYPE", key):
        case "string" if key == "counted":
            return client("PFCOUNT", key)
        case "string":
            return client("GET", key)
        case "list":
            return client("LRANGE", key, 0, -1)
        case "set":
            return set(client("SMEMBERS", key))
        case "zset":
            scored = pairs_of(client("ZRANGE", key, 0, -1, "WITHSCORES"))
            return [(member, float(score)) for member, score in scored.items()]
        case "hash":
            fields = pairs_of(client("HGETALL", key))
            return fields, field_deadlines(client, key, fields)
        case _:
            return stream_of(client, key)


def deadline_of(client: Client, key: str) -> float:
    """In seconds. Redis 6 has no PEXPIRETIME."""
    left = client("PTTL", key)
    return -1 if left < 0 else float(time.time() + left / 1000)


class ImportTest(ProgramTest):
    def source(self, kind: str = "redis", *flags: object) -> Source:
        program = program_of(kind)
        if program is None:
            self.skipTest(f"the server of {kind} is not installed; see tools/setup")
        source = Source(program, pathlib.Path(tempfile.mkdtemp(dir=self.directory)), flags)
        self.addCleanup(source.close)
        return source

    def running_cluster(self, size: int = 1) -> Cluster:
        cluster = self.cluster(size, PATIENT if size > 1 else ())
        cluster.start_all()
        return cluster

    def importer(self, cluster: Cluster, *words: object, password: str = "") -> Process:
        process = Process([PROGRAM, "import", *words, "--endpoint", cluster.endpoints],
                          environment={"PROA_SOURCE_PASSWORD": password, "TMPDIR": str(self.directory)})
        self.addCleanup(process.kill)
        return process

    def ends(self, process: Process, code: int, *texts: str) -> str:
        self.assertEqual(process.wait_exit(), code, process.output())
        for text in texts:
            self.assertIn(text, process.output())
        return process.output()

    def status(self, cluster: Cluster) -> Any:
        return json.loads(self.ends(self.importer(cluster, "--status", "--json"), OK).splitlines()[-1])

    def reach(self, client: Client, words: Sequence[object], is_enough: Callable[[Any], bool]) -> None:
        """Repeats a read until its reply is enough."""
        deadline = time.monotonic() + WAIT
        while time.monotonic() < deadline:
            try:
                if is_enough(client(*words)):
                    return
            except RedisError as error:
                self.assertRegex(str(error), "^(TRYAGAIN|TIMEOUT|CLUSTERDOWN|LOADING)")
        self.fail(f"{words} has not reached its reply")

    def expect_same(self, source: Source, copy: Client) -> None:
        for database in (*range(1, 16), 0):
            source("SELECT", database)
            copy("SELECT", database)
            keys = sorted(source("KEYS", "*"))
            self.assertEqual(sorted(copy("KEYS", "*")), keys)
            for key in keys:
                self.assertTrue(value_of(copy, key) == value_of(source.client, key), key)
                self.assertAlmostEqual(deadline_of(copy, key), deadline_of(source.client, key),
                                       delta=10, msg=key)
        try:
            source("FUNCTION", "LIST")
        except RedisError:
            return
        self.assertEqual([pairs_of(one)["library_code"] for one in copy("FUNCTION", "LIST", "WITHCODE")],
                         [pairs_of(one)["library_code"] for one in source("FUNCTION", "LIST", "WITHCODE")])
