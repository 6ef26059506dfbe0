"""The same load on three durable servers of Proa and, in turn, on three of etcd."""

import contextlib
import dataclasses
import pathlib
import statistics
import subprocess
from collections.abc import Iterator

from harness.part import Run
from harness.tables import table
from servers import Process, free_ports

from server.redis_benchmark import proa_servers

PROA, ETCD = "Proa", "etcd"
SHARED, APART = "one connection", "a connection each"


@dataclasses.dataclass(frozen=True)
class Test:
    clients: int
    reads: bool = False

    def name(self) -> str:
        return f"{'linearizable reads' if self.reads else 'writes'}, {self.clients} clients"


TESTS = (Test(16), Test(256), Test(1024), Test(256, reads=True))
Rates = dict[Test, dict[tuple[str, str], list[float]]]  # calls a second, by server and connections


@contextlib.contextmanager
def etcd_servers(client_load: pathlib.Path, folder: pathlib.Path) -> Iterator[str]:
    """Their addresses for clients. They have the default settings, but log no slow requests."""
    addresses = [f"127.0.0.1:{port}" for port in free_ports(6)]
    clients, peers = addresses[:3], addresses[3:]
    cluster = ",".join(f"n{number}=http://{peer}" for number, peer in enumerate(peers))
    with contextlib.ExitStack() as running:
        for number, (client, peer) in enumerate(zip(clients, peers, strict=True)):
            server = Process([
                client_load, "etcd", "--name", f"n{number}", "--data-dir", folder / f"etcd{number}",
                "--listen-client-urls", f"http://{client}", "--advertise-client-urls", f"http://{client}",
                "--listen-peer-urls", f"http://{peer}", "--initial-advertise-peer-urls", f"http://{peer}",
                "--initial-cluster", cluster, "--log-level", "error"])
            running.callback(server.kill)
        yield ",".join(clients)


def calls_per_second(command: list[str], test: Test, connections: str, seconds: float) -> float:
    done = subprocess.run([*command, f"-clients={test.clients}", f"-reads={test.reads}",
                           f"-apart={connections == APART}", f"-seconds={seconds}"],
                          check=True, stdout=subprocess.PIPE, text=True)
    return float(done.stdout)


def measure(run: Run) -> Rates:
    client_load, seconds = run.binaries / "client_load", 0.05 if run.quick else 0.4
    with proa_servers(run.binaries / "proa", run.folder / "beside-etcd") as (port, *_), \
            etcd_servers(client_load, run.folder) as addresses:
        commands = {PROA: [str(client_load), "-protocol=redis", f"-servers=127.0.0.1:{port}"],
                    ETCD: [str(client_load), "-protocol=etcd", f"-servers={addresses}"]}
        columns = [(server, connections) for connections in (SHARED, APART) for server in commands]
        rates: Rates = {test: {column: [] for column in columns} for test in TESTS}
        for number in run.repeats(85):
            for test in TESTS:
                for server, connections in columns if number % 2 else reversed(columns):
                    rates[test][server, connections].append(
                        calls_per_second(commands[server], test, connections, seconds))
    return rates


def full_table(rates: Rates) -> str:
    return table(("Calls a second", *map(", ".join, rates[TESTS[0]])),
                 [(test.name(), *(f"{statistics.median(runs):,.0f}" for runs in of.values()))
                  for test, of in rates.items()])


def short_table(rates: Rates) -> str:
    """Each server counts with the connections that are faster for it."""
    def cell(test: Test, server: str) -> str:
        return f"{max(statistics.median(rates[test][server, kind]) for kind in (SHARED, APART)):,.0f}"

    return table(("Calls a second, values of 256 bytes", PROA, ETCD),
                 [(test.name(), cell(test, PROA), cell(test, ETCD)) for test in rates])
