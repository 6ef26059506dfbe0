"""Memory of a follower that restores one snapshot of the leader after another."""

import pathlib
import signal
import subprocess
import sys
import time
from typing import NamedTuple

from memory import applied_index, mebibytes
from tables import Bar, table

TESTS = pathlib.Path(__file__).resolve().parents[1] / "tests"
sys.path[:0] = [str(TESTS), str(TESTS / "program")]
from servers import Cluster, Process  # noqa: E402

VALUE_BYTES = 1024
MISSED_WRITES = 50_000  # more than the leader keeps behind a snapshot and the follower's socket holds
TRAILING = 1000  # entries; each has up to 16 writes


class Step(NamedTuple):
    """The follower's memory in MiB: after a step, and its peak so far."""

    name: str
    resident: float
    peak: float


def write(port: int, keys: int, requests: int) -> None:
    words = ("-p", port, "-c", 50, "-P", 16, "-d", VALUE_BYTES, "-r", keys, "-n", requests, "-t", "set", "-q")
    subprocess.run(["redis-benchmark", *map(str, words)], check=True, stdout=subprocess.DEVNULL)


def wait_for_restore(follower: Process, index: int) -> None:
    """Skips older snapshots, which the leader may send first. The line ends with TERM/INDEX."""
    while int(follower.wait_line("restored a snapshot").rpartition("/")[2]) < index:
        pass


def measure(program: pathlib.Path, folder: pathlib.Path, keys: int, snapshots: int,
            idle_seconds: float) -> list[Step]:
    """`idle_seconds`: after each step. The allocator returns freed memory within about one."""
    cluster = Cluster(program, folder, flags=("--trailing", str(TRAILING)))
    try:
        cluster.start_all()
        leader = cluster.wait_leader()
        follower = next(server for name, server in cluster.running.items() if name != leader)
        port, client = cluster.member(leader).clients, cluster.client(leader)

        def step(name: str) -> Step:
            time.sleep(idle_seconds)
            return Step(name, mebibytes(follower, "VmRSS"), mebibytes(follower, "VmHWM"))

        write(port, keys, 5 * keys)  # random keys: all but 1 % of them exist then
        steps = [step(f"{keys:,} keys of {VALUE_BYTES} bytes")]
        for number in range(1, snapshots + 1):
            follower.signal(signal.SIGSTOP)
            write(port, keys, MISSED_WRITES)
            client("SAVE")  # after a short silence, only the second snapshot removes what the follower needs
            client("INCR", "missed")
            applied = applied_index(client)
            client("SAVE")
            follower.signal(signal.SIGCONT)
            wait_for_restore(follower, applied)
            steps.append(step(f"snapshot {number}"))
        client("FLUSHALL")
        return [*steps, step("`FLUSHALL`")]
    finally:
        cluster.close()


def restores_table(steps: list[Step]) -> str:
    return table(("Memory of the follower after", "MiB", "Peak so far"),
                 [(step.name, f"{step.resident:.0f}", f"{step.peak:.0f}") for step in steps])


def restores_bars(steps: list[Step] | None, why: str = "") -> list[Bar]:
    """Without steps: the bars that were skipped."""
    peak = kept = None
    if steps:
        before, first, last = steps[0], steps[1], steps[-2]
        peak, kept = last.peak / first.peak, last.resident / before.resident
    return [Bar("memory: peak of all restores / peak of the first", 1.1, peak, at_most=True, why=why),
            Bar("memory: after the last restore / before the first", 1.25, kept, at_most=True, why=why)]
