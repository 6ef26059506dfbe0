"""Memory of three servers under load, with snapshots, segment rolls, a slow and a restarting follower."""

import contextlib
import pathlib
import signal
import statistics
import subprocess
import time

from harness.part import Report, Run
from harness.tables import table
from servers import WAIT, Client, Cluster, Process

# Ten thousand keys of one kibibyte: the state reaches its size in the first third.
LOAD = ("-c", "50", "-d", "1024", "-r", "10000", "-t", "set", "-l", "-q")
PAUSE_SECONDS = 0.4  # of the slow follower, after which it runs for as long
POLL_SECONDS = 0.01
ROLES = ("leader", "slow follower", "restarting follower")

# A cycle is one restart of a follower, a snapshot on each server, and the pauses of the other follower.
Cycle = dict[str, float]  # its peaks in MiB, by role of the server
Thirds = list[list[Cycle]]  # of a run; none is empty


def peak_mebibytes(server: Process) -> float:
    status = pathlib.Path(f"/proc/{server.child.pid}/status").read_text(encoding="ascii")
    return int(next(line.split()[1] for line in status.splitlines() if line.startswith("VmHWM"))) / 1024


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
        return max(self.ended, peak_mebibytes(self.cluster.running[self.name]))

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


def cycles(program: pathlib.Path, folder: pathlib.Path, seconds: float, pauses: int) -> Thirds:
    """`pauses`: of the slow follower in each cycle."""
    cluster = Cluster(program, folder)
    load = None
    try:
        cluster.start_all()
        leader = cluster.wait_leader()
        slow, restarting = (member.name for member in cluster.members if member.name != leader)
        servers = {role: Peak(cluster, name)
                   for role, name in zip(ROLES, (leader, slow, restarting), strict=True)}
        load = subprocess.Popen(["redis-benchmark", "-h", "127.0.0.1", "-p",
                                 str(cluster.member(leader).clients), *LOAD], stdout=subprocess.DEVNULL)
        began = time.monotonic()
        thirds: Thirds = [[], [], []]
        for number, third in enumerate(thirds, start=1):
            while time.monotonic() - began < number * seconds / 3 or not third:
                for peak in servers.values():
                    peak.begin()
                disturb(cluster, slow, servers["restarting follower"], pauses)
                if load.poll() is not None:
                    raise RuntimeError(f"redis-benchmark ended with status {load.returncode}")
                third.append({role: peak.so_far() for role, peak in servers.items()})
        return thirds
    finally:
        if load is not None:
            load.kill()
            load.wait()
        cluster.close()


def report(thirds: Thirds, seconds: float) -> Report:
    def cell(role: str, third: list[Cycle]) -> str:
        peaks = [cycle[role] for cycle in third]
        return f"{statistics.median(peaks):.0f} / {max(peaks):.0f}"

    shown = table(("Peaks in MiB, median / highest", f"First third of {seconds:.0f} s", "Second", "Last"),
                  [(role, *(cell(role, third) for third in thirds)) for role in ROLES])
    return Report(["50 clients write 10,000 keys of 1 KiB. In each cycle one follower is killed and "
                   "restarted, all servers take a snapshot, and the other follower is paused. "
                   "Each cycle has one peak.", shown], shown)


def measure(run: Run) -> Report:
    seconds, pauses = (3.0, 1) if run.quick else (90 * run.longer, 3)
    return report(cycles(run.binaries / "proa", run.folder, seconds, pauses), seconds)
