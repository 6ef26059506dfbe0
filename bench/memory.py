"""Memory of three servers under load, with snapshots, segment rolls, a slow and a restarting follower."""

from __future__ import annotations

import contextlib
import pathlib
import shutil
import signal
import subprocess
import sys
import time

from tables import Bar, table

TESTS = pathlib.Path(__file__).resolve().parents[1] / "tests"
sys.path[:0] = [str(TESTS), str(TESTS / "program")]
from servers import WAIT, Client, Cluster, Process  # noqa: E402

# Ten thousand keys of one kibibyte: the state reaches its size in the first third.
LOAD = ("-c", "50", "-d", "1024", "-r", "10000", "-t", "set", "-l", "-q")
PAUSE_SECONDS = 0.4  # of the slow follower, after which it runs for as long
POLL_SECONDS = 0.01
Peaks = dict[str, list[float]]  # MiB in each third of the run, by role of the server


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


def measure(program: pathlib.Path, folder: pathlib.Path, seconds: float, pauses: int) -> Peaks:
    """`pauses`: of the slow follower, between two restarts of the other one."""
    cluster = Cluster(program, folder)
    load = None
    try:
        cluster.start_all()
        leader = cluster.wait_leader()
        slow, restarting = (member.name for member in cluster.members if member.name != leader)
        servers = {"leader": Peak(cluster, leader), "slow follower": Peak(cluster, slow),
                   "restarting follower": Peak(cluster, restarting)}
        load = subprocess.Popen(["redis-benchmark", "-p", str(cluster.member(leader).clients), *LOAD],
                                stdout=subprocess.DEVNULL)
        peaks: Peaks = {role: [] for role in servers}
        for _ in range(3):
            for peak in servers.values():
                peak.begin()
            end = time.monotonic() + seconds / 3
            while time.monotonic() < end:
                disturb(cluster, slow, servers["restarting follower"], pauses)
                if load.poll() is not None:
                    raise RuntimeError(f"redis-benchmark ended with status {load.returncode}")
            for role, peak in servers.items():
                peaks[role].append(peak.so_far())
        return peaks
    finally:
        if load is not None:
            load.kill()
            load.wait()
        cluster.close()


def memory_table(peaks: Peaks) -> str:
    return table(("Peak of the memory, MiB", "First third", "Second third", "Last third"),
                 [(role, *(f"{peak:.0f}" for peak in of)) for role, of in peaks.items()])


def memory_bar(peaks: Peaks | None, why: str = "") -> Bar:
    """Without peaks: the bar that was skipped."""
    growth = max(last / second for _, second, last in peaks.values()) if peaks else None
    return Bar("memory: last third of the run / second third", 1.1, growth, at_most=True, why=why)
