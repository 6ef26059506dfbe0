"""Writes on three servers whose disks are slow, or stall now and then."""

import contextlib
import dataclasses
import itertools
import pathlib
from collections.abc import Iterator, Mapping

from distance import SET, Load, cell, times_of
from redis_benchmark import CLIENTS
from servers import Cluster, Process
from tables import table


@dataclasses.dataclass(frozen=True)
class Disks:
    name: str
    leader_ms: int  # by which each sync takes longer
    follower_ms: int
    stall_ms: int = 0  # of one sync in 500, on each server


SETUPS = (Disks("all as they are", 0, 0), Disks("all 1 ms slower", 1, 1),
          Disks("the same, and stalls of 50 ms", 1, 1, stall_ms=50),
          Disks("the leader's 20 ms slower", 20, 0))
LOADS = (Load("`SET`", SET, "leader"), Load(f"`SET`, {CLIENTS} clients that wait", SET, "leader", waits=True))


@contextlib.contextmanager
def leader_with(disks: Disks, program: pathlib.Path, slow_sync: pathlib.Path,
                folder: pathlib.Path) -> Iterator[int]:
    """Gives the port for the clients of the leader."""
    with contextlib.closing(Cluster(program, folder, 3)) as cluster:
        leader = cluster.members[0]
        for one in cluster.members:
            cluster.running[one.name] = Process(cluster.command(one.name), environment={
                "LD_PRELOAD": str(slow_sync.resolve(strict=True)), "SLOW_SYNC_STALL_MS": str(disks.stall_ms),
                "SLOW_SYNC_MS": str(disks.leader_ms if one == leader else disks.follower_ms)})
        for process in cluster.running.values():
            process.wait_line("ready")
        if cluster.wait_leader() != leader.name:
            cluster.change("leader", "transfer", leader.name).check_returncode()
        yield leader.clients
        if cluster.wait_leader() != leader.name:
            raise RuntimeError(f"the leader changed with these disks: {disks.name}")


def measure(programs: Mapping[str, pathlib.Path], slow_sync: pathlib.Path, folder: pathlib.Path, turns: int,
            seconds: float) -> str:
    """`programs`: by the text that follows the load in the head of their columns."""
    columns = [(load, name) for load in LOADS for name in programs]
    times: dict[tuple[Disks, Load, str], list[list[float]]] = {
        (disks, *column): [] for disks in SETUPS for column in columns}
    # All clusters run side by side, so a busy minute of the host is the same for all rows.
    with contextlib.ExitStack() as running:
        ports = {(disks, name): running.enter_context(
            leader_with(disks, programs[name], slow_sync, folder / str(number)))
            for number, (disks, name) in enumerate(itertools.product(SETUPS, programs))}
        for number in range(turns):
            for disks, load, name in times if number % 2 else reversed(times):
                times[disks, load, name].append(times_of(load, ports[disks, name], seconds))
    return table(("p50 / p99 in ms, by disks", *(load.name + name for load, name in columns)),
                 [(disks.name, *(cell(times[disks, load, name]) for load, name in columns))
                  for disks in SETUPS])
