"""Memory of three servers under load, with snapshots, segment rolls, a slow and a restarting follower."""

import contextlib
import pathlib
import shutil
import signal
import statistics
import subprocess
import sys
import time
from typing import NamedTuple

import plot
from tables import Bar, table

TESTS = pathlib.Path(__file__).resolve().parents[1] / "tests"
sys.path[:0] = [str(TESTS), str(TESTS / "program")]
from servers import WAIT, Client, Cluster, Process  # noqa: E402

# Ten thousand keys of one kibibyte: the state reaches its size in the first third.
LOAD = ("-c", "50", "-d", "1024", "-r", "10000", "-t", "set", "-l", "-q")
PAUSE_SECONDS = 0.4  # of the slow follower, after which it runs for as long
POLL_SECONDS = 0.01
ROLES = ("leader", "slow follower", "restarting follower")


class Cycle(NamedTuple):
    """One restart of a follower, a snapshot on each server, and the pauses of the other follower."""

    minute: float  # of its beginning
    peaks: dict[str, float]  # MiB by role of the server


Thirds = list[list[Cycle]]  # of a run; none is empty


def mebibytes(server: Process, field: str) -> float:
    """`field`: VmRSS for the resident memory, VmHWM for its peak."""
    status = pathlib.Path(f"/proc/{server.child.pid}/status").read_text(encoding="ascii")
    return int(next(line.split()[1] for line in status.splitlines() if line.startswith(field))) / 1024


def applied_index(client: Client) -> int:
    return int(client("INFO", "raft").partition("raft_applied_index:")[2].split()[0])


class Peak:
    """The greatest resident memory of a server since `begin`, in MiB, also of processes that have ended."""

    def __init__(self, cluster: Cluster, name: str) -> None:
        self.cluster, self.name, self.ended = cluster, name, 0.0

    def begin(self) -> None:
        self.ended = 0.0
        process = self.cluster.running[self.name].child.pid
        pathlib.Path(f"/proc/{process}/clear_refs").write_text("5", encoding="ascii")  # resets VmHWM

    def so_far(self) -> float:
        return max(self.ended, mebibytes(self.cluster.running[self.name], "VmHWM"))

    def restart(self) -> None:
        """Waits for the replay. A snapshot during the replay would leave a longer log to each next start."""
        port = self.cluster.member(self.name).clients
        with contextlib.closing(Client(port)) as client:
            before = applied_index(client)
        self.ended = self.so_far()
        self.cluster.kill(self.name)
        self.cluster.start(self.name).wait_line("ready")
        deadline = time.monotonic() + WAIT
        with contextlib.closing(Client(port)) as client:
            while (applied := applied_index(client)) < before:
                if time.monotonic() > deadline:
                    raise RuntimeError(f"{self.name} replayed {applied} of {before} entries in {WAIT} s")
                time.sleep(POLL_SECONDS)


def missing() -> str:
    return "" if shutil.which("redis-benchmark") else "redis-benchmark is not installed"


def take_snapshots(cluster: Cluster) -> None:
    for name in cluster.running:
        done = cluster.run("snapshot", name)
        if done.returncode != 0:
            raise RuntimeError(f"no snapshot of {name}: {done.stderr}")


def disturb(cluster: Cluster, slow: str, restarting: Peak, pauses: int) -> None:
    """One follower always runs, so the leader keeps its majority."""
    restarting.restart()
    take_snapshots(cluster)
    for _ in range(pauses):
        for number in (signal.SIGSTOP, signal.SIGCONT):
            cluster.running[slow].signal(number)
            time.sleep(PAUSE_SECONDS)


def measure(program: pathlib.Path, folder: pathlib.Path, seconds: float, pauses: int) -> Thirds:
    """`pauses`: of the slow follower in each cycle."""
    cluster = Cluster(program, folder)
    load = None
    try:
        cluster.start_all()
        leader = cluster.wait_leader()
        slow, restarting = (member.name for member in cluster.members if member.name != leader)
        servers = {role: Peak(cluster, name)
                   for role, name in zip(ROLES, (leader, slow, restarting), strict=True)}
        load = subprocess.Popen(["redis-benchmark", "-p", str(cluster.member(leader).clients), *LOAD],
                                stdout=subprocess.DEVNULL)
        began = time.monotonic()
        thirds: Thirds = [[], [], []]
        for number, third in enumerate(thirds, start=1):
            while (now := time.monotonic() - began) < number * seconds / 3 or not third:
                for peak in servers.values():
                    peak.begin()
                disturb(cluster, slow, servers["restarting follower"], pauses)
                if load.poll() is not None:
                    raise RuntimeError(f"redis-benchmark ended with status {load.returncode}")
                third.append(Cycle(now / 60, {role: peak.so_far() for role, peak in servers.items()}))
        return thirds
    finally:
        if load is not None:
            load.kill()
            load.wait()
        cluster.close()


def medians(thirds: Thirds, role: str) -> list[float]:
    return [statistics.median(cycle.peaks[role] for cycle in third) for third in thirds]


def highest(thirds: Thirds, role: str) -> list[float]:
    return [max(cycle.peaks[role] for cycle in third) for third in thirds]


def memory_table(thirds: Thirds) -> str:
    def cells(role: str) -> list[str]:
        pairs = zip(medians(thirds, role), highest(thirds, role), strict=True)
        return [role, *(f"{median:.0f} / {most:.0f}" for median, most in pairs)]

    return table(("Peaks of the cycles in MiB, median / highest", "First third", "Second third",
                  "Last third"), [cells(role) for role in ROLES])


def memory_plot(thirds: Thirds) -> str:
    return plot.over_time("peak of each cycle in MiB", {
        role: [(cycle.minute, cycle.peaks[role]) for third in thirds for cycle in third] for role in ROLES})


def memory_bars(thirds: Thirds, why: str = "") -> list[Bar]:
    """The server that grew most counts. Without thirds: the bars that were skipped."""
    bars = []
    for name, peaks_of in (("median", medians), ("highest", highest)):
        peaks = [peaks_of(thirds, role) for role in ROLES if thirds]
        growth = max((last / second for _, second, last in peaks), default=None)
        bars.append(Bar(f"memory, {name} peak: last third of the run / second third", 1.1, growth,
                        at_most=True, why=why))
    return bars
