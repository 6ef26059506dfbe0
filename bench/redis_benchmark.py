"""redis-benchmark on three durable servers of Proa and, in turn, on one synced redis-server."""

import contextlib
import csv
import dataclasses
import pathlib
import shutil
import statistics
import subprocess
import sys
from collections.abc import Iterator

from tables import Bar, table

TESTS_FOLDER = pathlib.Path(__file__).resolve().parents[1] / "tests"
sys.path[:0] = [str(TESTS_FOLDER), str(TESTS_FOLDER / "program")]
from ports import free_ports  # noqa: E402
from servers import Cluster, Process  # noqa: E402

CLIENTS = 50
PROA, REDIS = "Proa, three servers", "redis-server"  # the bars compare these


@dataclasses.dataclass(frozen=True)
class Test:
    """One call of redis-benchmark. `share` is the least share of redis-server's rate, if it has a bar."""

    name: str
    words: tuple[str, ...]
    requests: int  # less than a second: the speed of the machine changes within seconds
    share: float | None = None


KEYS = 1_000_000
# Without -r, redis-benchmark uses one key, which stays in the processor's cache.
FILL = Test("SET, -P 16, many keys", ("-t", "set", "-P", "16", "-r", str(KEYS)), 100_000, 0.5)
TESTS = (Test("SET", ("-t", "set"), 20_000, 0.85),
         Test("SET, -P 16", ("-t", "set", "-P", "16"), 160_000, 0.5),
         Test("GET", ("-t", "get"), 40_000, 1.0))
TESTS_OF_MANY_KEYS = (FILL, Test("GET, -P 16, many keys", ("-t", "get", *FILL.words[2:]), 160_000))
Rates = dict[str, dict[str, list[float]]]  # requests a second, by name of the test and of the server


def missing() -> str:
    """What this measurement needs and does not find."""
    if shutil.which("redis-benchmark") is None:
        return "redis-benchmark is not installed"
    return "" if redis_program() else "redis-server is not installed"


def redis_program() -> str | None:
    """redis-check-rdb is the same program: it is a server if it is started by the name redis-server."""
    return shutil.which("redis-server") or shutil.which("redis-check-rdb")


@contextlib.contextmanager
def redis_server(folder: pathlib.Path, *words: object) -> Iterator[int]:
    """Its port."""
    program = folder / "redis-server"
    if not folder.exists():
        folder.mkdir()
        program.symlink_to(str(redis_program()))
    port = free_ports(1)[0]
    server = Process([program, "--port", port, "--bind", "127.0.0.1", "--dir", folder, "--save", "",
                      "--appendonly", "yes", "--appendfsync", "always", "--repl-diskless-sync-delay", 0,
                      *words])
    try:
        server.wait_line("Ready to accept connections")
        if "--replicaof" in words:
            server.wait_line("Background AOF rewrite finished successfully")
        yield port
    finally:
        server.kill()


@contextlib.contextmanager
def proa_servers(program: pathlib.Path, folder: pathlib.Path, size: int) -> Iterator[int]:
    """The port of the leader."""
    cluster = Cluster(program, folder, size)
    try:
        cluster.start_all()
        yield cluster.member(cluster.wait_leader()).clients
    finally:
        cluster.close()


@contextlib.contextmanager
def proa_and_redis(program: pathlib.Path, other: pathlib.Path | None,
                   folder: pathlib.Path) -> Iterator[list[tuple[str, int]]]:
    """Their names and ports. `other` is the program of another build."""
    with contextlib.ExitStack() as running:
        start = running.enter_context
        servers = [(PROA, start(proa_servers(program, folder / "three", 3))),
                   (REDIS, start(redis_server(folder / "redis")))]
        if other:
            servers.append(("other build", start(proa_servers(other, folder / "other", 3))))
        yield servers


def requests_per_second(port: int, test: Test, requests: int) -> float:
    done = subprocess.run(["redis-benchmark", "-h", "127.0.0.1", "-p", str(port), "-c", str(CLIENTS),
                           "-n", str(requests), "--csv", *test.words],
                          check=True, stdout=subprocess.PIPE, text=True)
    rows = list(csv.DictReader(done.stdout.splitlines()))
    if len(rows) != 1:
        raise RuntimeError(f"redis-benchmark printed no figure for {test.name}: {done.stdout}")
    return float(rows[0]["rps"])


def in_turns(servers: list[tuple[str, int]], tests: tuple[Test, ...], rounds: int,
             share_of_requests: float) -> Rates:
    rates: Rates = {test.name: {name: [] for name, _ in servers} for test in tests}
    for number in range(rounds):
        for test in tests:
            for name, port in servers if number % 2 else reversed(servers):
                requests = int(test.requests * share_of_requests)
                rates[test.name][name].append(requests_per_second(port, test, requests))
    return rates


def measure(program: pathlib.Path, folder: pathlib.Path, rounds: int, share_of_requests: float) -> Rates:
    with contextlib.ExitStack() as running:
        start = running.enter_context
        master = start(redis_server(folder / "master"))
        for replica in ("replica1", "replica2"):
            start(redis_server(folder / replica, "--replicaof", "127.0.0.1", master))
        servers = [(PROA, start(proa_servers(program, folder / "three", 3))),
                   (REDIS, start(redis_server(folder / "redis"))),
                   ("Proa, one server", start(proa_servers(program, folder / "one", 1))),
                   ("redis-server, two replicas", master)]
        rates = in_turns(servers, TESTS, rounds, share_of_requests)
        for _, port in servers:
            requests_per_second(port, FILL, int(FILL.requests * rounds * share_of_requests))
        return rates | in_turns(servers, TESTS_OF_MANY_KEYS, rounds, share_of_requests)


def server_table(rates: Rates) -> str:
    return table(("redis-benchmark, 50 clients", *next(iter(rates.values()))),
                 [(name, *(f"{statistics.median(of[server]):,.0f}" for server in of))
                  for name, of in rates.items()])


def server_bars(rates: Rates | None) -> list[Bar]:
    """Without rates: the bars that were skipped."""
    bars = []
    for test in TESTS + TESTS_OF_MANY_KEYS:
        if test.share is None:
            continue
        figure = None
        if rates:
            of = rates[test.name]
            figure = statistics.median(a / b for a, b in zip(of[PROA], of[REDIS]))
        bars.append(Bar(f"{test.name}, {CLIENTS} clients: requests/s / redis-server, appendfsync always",
                        test.share, figure, why=missing()))
    return bars
