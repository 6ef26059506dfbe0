"""The same load on three durable servers of Proa and, in turn, on three of etcd."""

import contextlib
import dataclasses
import pathlib
import statistics
import subprocess
import sys
from collections.abc import Iterator

from redis_benchmark import proa_servers
from tables import Bar, table

TESTS_FOLDER = pathlib.Path(__file__).resolve().parents[1] / "tests"
sys.path[:0] = [str(TESTS_FOLDER), str(TESTS_FOLDER / "program")]
from ports import free_ports  # noqa: E402
from servers import Process  # noqa: E402

PROA, ETCD = "Proa", "etcd"
SHARED, APART = "one connection", "a connection each"
TIMES = 10  # the least rate of Proa, in rates of etcd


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


def measure(binaries: pathlib.Path, folder: pathlib.Path, rounds: int, seconds: float) -> Rates:
    client_load = binaries / "client_load"
    with proa_servers(binaries / "proa", folder / "proa", 3) as port, \
            etcd_servers(client_load, folder) as addresses:
        commands = {PROA: [str(client_load), "-protocol=redis", f"-servers=127.0.0.1:{port}"],
                    ETCD: [str(client_load), "-protocol=etcd", f"-servers={addresses}"]}
        columns = [(server, connections) for connections in (SHARED, APART) for server in commands]
        rates: Rates = {test: {column: [] for column in columns} for test in TESTS}
        for number in range(rounds):
            for test in TESTS:
                for server, connections in columns if number % 2 else reversed(columns):
                    rates[test][server, connections].append(
                        calls_per_second(commands[server], test, connections, seconds))
    return rates


def etcd_table(rates: Rates) -> str:
    return table(("Calls a second", *map(", ".join, rates[TESTS[0]])),
                 [(test.name(), *(f"{statistics.median(runs):,.0f}" for runs in of.values()))
                  for test, of in rates.items()])


def etcd_bars(rates: Rates | None) -> list[Bar]:
    """Each server counts with the connections that are faster for it. Without rates the bars are skipped."""
    def figure(of: dict[tuple[str, str], list[float]]) -> float:
        proa, etcd = (max(of[server, SHARED], of[server, APART], key=statistics.median)
                      for server in (PROA, ETCD))
        return statistics.median(a / b for a, b in zip(proa, etcd, strict=True))

    return [Bar(f"{test.name()}: calls/s / etcd", TIMES, figure(rates[test]) if rates else None,
                why="client_load was not built, which needs Go") for test in TESTS]
