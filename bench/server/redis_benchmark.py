"""Runs redis-benchmark on several servers in turns, and starts such servers."""

import contextlib
import csv
import pathlib
import statistics
import subprocess
from collections.abc import Iterable, Iterator, Mapping
from typing import NamedTuple

from servers import Cluster, Process, free_ports

CLIENTS = 50
KEYS = 100_000
PIPELINE = 16


class Test(NamedTuple):
    command: str
    clients: int = CLIENTS
    pipeline: int = 1

    def __str__(self) -> str:
        return f"`{self.command}`" + (f", pipelines of {self.pipeline}" if self.pipeline > 1 else "")

    def requests_min(self) -> int:
        """redis-benchmark counts whole milliseconds, and also the time in which its clients connect."""
        return max(500, 4 * self.clients * self.pipeline)


Rates = dict[str, list[float]]  # requests a second in each turn, by name of the server


@contextlib.contextmanager
def redis_server(program: pathlib.Path, folder: pathlib.Path, *words: object) -> Iterator[int]:
    """Its port."""
    folder.mkdir()
    port = free_ports(1)[0]
    server = Process([program, "--port", port, "--bind", "127.0.0.1", "--dir", folder, "--save", "",
                      "--appendonly", "yes", "--appendfsync", "always", "--repl-diskless-sync-delay", 0,
                      *words])
    try:
        server.wait_line("Ready to accept connections")
        if "--replicaof" in words:
            server.wait_line("Finished with success")
        yield port
    finally:
        server.kill()


@contextlib.contextmanager
def proa_servers(program: pathlib.Path, folder: pathlib.Path, size: int = 3) -> Iterator[list[int]]:
    """Their ports for clients, that of the leader first."""
    with contextlib.closing(Cluster(program, folder, size)) as cluster:
        cluster.start_all()
        leader = cluster.wait_leader()
        yield [one.clients for one in sorted(cluster.members, key=lambda one: one.name != leader)]


def requests_per_second(port: int, test: Test, requests: int) -> float:
    done = subprocess.run(["redis-benchmark", "-h", "127.0.0.1", "-p", str(port), "-t", test.command,
                           "-c", str(test.clients), "-P", str(test.pipeline), "-r", str(KEYS),
                           "-n", str(requests), "--csv"], check=True, stdout=subprocess.PIPE, text=True)
    rows = list(csv.DictReader(done.stdout.splitlines()))
    if len(rows) != 1:
        raise RuntimeError(f"redis-benchmark printed no figure for {test}: {done.stdout}")
    return float(rows[0]["rps"])


def fill(port: int) -> None:
    """Then 19 of 20 `GET`s find their key."""
    requests_per_second(port, Test("SET", pipeline=PIPELINE), 3 * KEYS)


def in_turns(loads: Mapping[str, tuple[Test, Mapping[str, int]]], repeats: Iterable[int],
             seconds: float) -> dict[str, Rates]:
    """A load is a test and the ports of its servers. The earlier rates say how many requests take `seconds`;
    the first ones come from a warm-up."""
    expected = {name: [requests_per_second(port, test, test.requests_min()) for port in ports.values()]
                for name, (test, ports) in loads.items()}
    rates: dict[str, Rates] = {name: {server: [] for server in ports} for name, (_, ports) in loads.items()}
    for number in repeats:
        for name, (test, ports) in loads.items():
            requests = max(test.requests_min(), round(seconds * statistics.median(expected[name])))
            for server in list(ports)[::1 if number % 2 else -1]:
                rates[name][server].append(requests_per_second(ports[server], test, requests))
                expected[name].append(rates[name][server][-1])
    return rates
