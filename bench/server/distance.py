"""Reads and writes on servers that are far from each other, beside the round trip between them."""

import contextlib
import dataclasses
import pathlib
import random
import select
import socket
import statistics
import time
from collections.abc import Iterator, Mapping, Sequence

from harness.part import Report, Run
from harness.tables import comparison, table
from servers import WAIT, Client, Cluster, Process

from server.distant_line import distant_ports
from server.redis_benchmark import CLIENTS

RATE = 500  # requests a second of independent clients
CONNECTIONS = 200  # more than their open requests
FLOOR = "`PING` over such a line"
SET, GET = ("SET", "key", "x" * 256), ("GET", "absent")


@dataclasses.dataclass(frozen=True)
class Load:
    name: str
    words: tuple[str, ...]
    at: str  # a field of Ports
    waits: bool = False  # each client sends again when it has its reply


@dataclasses.dataclass(frozen=True)
class Setup:
    round_trip_ms: int
    has_slow_disks: bool = False

    def __str__(self) -> str:
        return f"{self.round_trip_ms} ms{', slow disks' if self.has_slow_disks else ''}"


@dataclasses.dataclass(frozen=True)
class Ports:
    leader: int
    follower: int
    distant_leader: int


SETUPS: tuple[Setup, ...] = (Setup(2), Setup(2, has_slow_disks=True), Setup(10), Setup(60))
LOADS = (Load(FLOOR, ("PING",), "distant_leader"),
         Load("`SET`", SET, "leader"), Load("`GET`", GET, "leader"),
         Load("`SET` at a follower", SET, "follower"), Load("`GET` at a follower", GET, "follower"),
         Load(f"`SET`, {CLIENTS} clients that wait", SET, "leader", waits=True),
         Load(f"`GET`, {CLIENTS} clients that wait", GET, "leader", waits=True))
Turns = list[list[float]]  # the seconds of each request in each turn


@contextlib.contextmanager
def distant_servers(program: pathlib.Path, folder: pathlib.Path, round_trip: float,
                    environment: Mapping[str, str]) -> Iterator[Ports]:
    with contextlib.closing(Cluster(program, folder, 3)) as cluster:
        members = cluster.members
        with distant_ports([port for one in members for port in (one.peers, one.clients)], round_trip) as far:
            cluster.members = [one._replace(peers=port) for one, port in zip(members, far[::2], strict=True)]
            for one in members:
                command = cluster.command(one.name, "--peer-listen", f"127.0.0.1:{one.peers}")
                cluster.running[one.name] = Process(command, environment=environment)
            for process in cluster.running.values():
                process.wait_line("ready")
            leader = [one.name for one in members].index(cluster.wait_leader())
            yield Ports(members[leader].clients, members[leader - 1].clients, far[1::2][leader])


def times_of(load: Load, port: int, seconds: float) -> list[float]:
    """Of each request, in seconds. Independent clients send at random moments, and count from these."""
    request, draw = Client.encode(load.words), random.Random(1)
    with contextlib.ExitStack() as opened:
        clients = [opened.enter_context(contextlib.closing(Client(port)))
                   for _ in range(CLIENTS if load.waits else CONNECTIONS)]
        clients[-1]("PING")  # all of them are accepted now
        idle = [client.socket for client in clients]
        began: dict[socket.socket, float] = {}
        times = []
        due = time.monotonic()
        end = due + seconds
        while due < end or began:
            now = time.monotonic()
            due = now if load.waits else due
            while idle and due <= now and due < end:
                began[idle[-1]] = due
                idle.pop().sendall(request)
                due += 0 if load.waits else draw.expovariate(RATE)
            limit = max(due - time.monotonic(), 0) if idle and due < end else WAIT
            answered = select.select(began, [], [], limit)[0] if began or due < end else []
            if began and not answered and limit == WAIT:
                raise RuntimeError(f"the server on port {port} was silent for {WAIT} s")
            for one in answered:
                if (reply := one.recv(256)) not in (b"+OK\r\n", b"+PONG\r\n", b"$-1\r\n"):
                    raise RuntimeError(f"the server on port {port} answered {reply!r} to {load.words[0]}")
                times.append(time.monotonic() - began.pop(one))
                idle.append(one)
        return times


def cell(turns: Sequence[Sequence[float]]) -> str:
    percentiles = [statistics.quantiles(times, n=100, method="inclusive") for times in turns]
    p50, p99 = (1000 * statistics.median(of_turn[at] for of_turn in percentiles) for at in (49, 98))
    return f"{p50:.1f} / {p99:.1f}"


def in_turns(run: Run, builds: Sequence[pathlib.Path], loads: Sequence[Load],
             seconds: float) -> dict[Setup, dict[Load, list[Turns]]]:
    """The turns of each build. `seconds`: for each setup."""
    slow_sync = {"LD_PRELOAD": str((run.binaries / "slow_sync.so").resolve())}
    measured: dict[Setup, dict[Load, list[Turns]]] = {}
    for place, setup in enumerate(SETUPS[:2] if run.quick else SETUPS):
        measured[setup] = {load: [[] for _ in builds] for load in loads}
        with contextlib.ExitStack() as running:
            clusters = [running.enter_context(distant_servers(
                build / "proa", run.folder / f"{place}-{number}", setup.round_trip_ms / 1000,
                slow_sync if setup.has_slow_disks else {})) for number, build in enumerate(builds)]
            for number in run.repeats(seconds):
                for load in loads:
                    order = list(zip(clusters, measured[setup][load], strict=True))
                    for ports, turns in order if number % 2 else reversed(order):
                        turns.append(times_of(load, getattr(ports, load.at), 0.1 if run.quick else 0.5))
    return measured


def report(cells: Mapping[Setup, Mapping[Load, str]]) -> Report:
    def shown(setups: Sequence[Setup], loads: Sequence[Load]) -> str:
        return table(("p50 / p99 in ms, by round trip", *map(str, setups)),
                     [(load.name, *(cells[setup][load] for setup in setups)) for load in loads])

    return Report([f"Clients send {RATE} requests a second at random moments, unless they wait for their "
                   "replies. The first row is one round trip through the process that delays the bytes. "
                   "On slow disks each sync takes 1 ms longer. Medians of the turns:",
                   shown(list(cells), LOADS)],
                  shown([setup for setup in cells if not setup.has_slow_disks],
                        [load for load in LOADS[1:] if not load.waits]))


def measure(run: Run) -> Report:
    return report({setup: {load: cell(turns) for load, (turns,) in loads.items()}
                   for setup, loads in in_turns(run, [run.binaries], LOADS, 20).items()})


def compare(run: Run, other: pathlib.Path) -> Report:
    return Report([comparison("p50 in µs", {
        f"{setup}: {load.name}": [(1e6 * statistics.median(this), 1e6 * statistics.median(theirs))
                                  for this, theirs in zip(*builds, strict=True)]
        for setup, loads in in_turns(run, [run.binaries, other], LOADS[1:], 16).items()
        for load, builds in loads.items()})])
