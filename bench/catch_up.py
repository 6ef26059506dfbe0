"""The time in which a follower catches up from the leader's log, without load and under full load."""

import contextlib
import math
import pathlib
import shutil
import signal
import statistics
import time
from collections.abc import Mapping, Sequence
from typing import NamedTuple

from redis_benchmark import CLIENTS, Test, requests_per_second
from restart import wait_for
from servers import Client, Cluster, Process
from tables import table

SECONDS_MAX = 10  # the logs grow meanwhile
LAG_SECONDS = 0.05  # a follower has caught up if it has applied what the leader had so long before
NO_SNAPSHOTS = ("--snapshot-entries", str(10**9), "--snapshot-bytes", "64gb")
COLUMNS = ("Missed `SET`s", "Seconds without load", "Under full load", "Rate meanwhile / before")


def sets(requests: int, value_bytes: int, pipeline: int) -> Test:
    return Test(f"{requests:,} of {value_bytes:,} bytes, `-P {pipeline}`",
                ("-t", "set", "-r", "100", "-d", str(value_bytes), "-P", str(pipeline)), requests)


MISSED = (sets(100_000, 256, 1), sets(800_000, 256, 16), sets(32_000, 10_000, 16), sets(500, 600_000, 1))
QUICK = (sets(1600, 10_000, 16),)


class Run(NamedTuple):
    seconds: float  # infinite: more than SECONDS_MAX
    share: float  # entries a second meanwhile / while the follower was down


def applied(client: Client) -> int:
    fields = dict(line.split(":", 1) for line in client("INFO").split() if ":" in line)
    return int(fields["raft_applied_index"])


def wait_for_follower(leader: Client, follower: Client, rate_before: float) -> Run:
    began, first = time.monotonic(), applied(leader)
    seconds, has_caught_up = 0.0, False
    while seconds <= SECONDS_MAX and not has_caught_up:
        goal = applied(leader)
        time.sleep(LAG_SECONDS)
        has_caught_up = applied(follower) >= goal
        seconds = time.monotonic() - began
    return Run(seconds if has_caught_up else math.inf, (applied(leader) - first) / seconds / rate_before)


def one_run(program: pathlib.Path, folder: pathlib.Path, missed: Test, has_load: bool) -> Run:
    """The time begins when the follower applies its first entries: the leader pauses between its dials."""
    with contextlib.ExitStack() as running:
        running.callback(shutil.rmtree, folder)
        cluster = running.enter_context(contextlib.closing(Cluster(program, folder, flags=NO_SNAPSHOTS)))
        cluster.start_all()
        leader = cluster.wait_leader()
        follower = next(name for name in cluster.running if name != leader)
        cluster.kill(follower)
        port, at_leader = cluster.member(leader).clients, cluster.client(leader)
        before = applied(at_leader)
        rate = requests_per_second(port, missed, missed.requests)
        after = applied(at_leader)
        rate *= (after - before) / missed.requests
        cluster.start(follower).wait_line("ready")
        at_follower = cluster.client(follower)
        wait_for(lambda: applied(at_follower) > before)
        if not has_load:
            return wait_for_follower(at_leader, at_follower, rate)
        cluster.running[follower].signal(signal.SIGSTOP)  # until the load has begun
        load = Process(["redis-benchmark", "-h", "127.0.0.1", "-p", port, "-c", CLIENTS, "-n", 10**8, "--csv",
                        *missed.words])
        running.callback(load.kill)
        wait_for(lambda: applied(at_leader) > after)
        cluster.running[follower].signal(signal.SIGCONT)
        run = wait_for_follower(at_leader, at_follower, rate)
        if load.child.poll() is not None:
            raise RuntimeError(f"the load ended early, with status {load.wait_exit()}: {load.output()}")
        return run


def seconds_of(runs: Sequence[Run]) -> str:
    seconds = statistics.median(run.seconds for run in runs)
    return f"{seconds:.1f}" if math.isfinite(seconds) else f"> {SECONDS_MAX}"


def measure(programs: Mapping[str, pathlib.Path], folder: pathlib.Path, tests: Sequence[Test],
            rounds: int) -> str:
    """`programs`: by the text that follows the name of their rows."""
    rows = []
    for missed in tests:
        runs: dict[tuple[str, bool], list[Run]] = {
            (name, has_load): [] for name in programs for has_load in (False, True)}
        for number in range(rounds):
            for name, has_load in runs if number % 2 else reversed(runs):
                runs[name, has_load].append(one_run(programs[name], folder / "servers", missed, has_load))
        rows += [(missed.name + name, seconds_of(runs[name, False]), seconds_of(runs[name, True]),
                  f"{statistics.median(run.share for run in runs[name, True]):.2f}") for name in programs]
    return table(COLUMNS, rows)
