"""The time in which a follower gets a snapshot, beside a copy of the same file on the same disk."""

import pathlib
import statistics
import sys
import time
from typing import NamedTuple

from disk_alone import seconds_of_copy
from tables import Bar, table

TESTS = pathlib.Path(__file__).resolve().parents[1] / "tests"
sys.path[:0] = [str(TESTS), str(TESTS / "program")]
from servers import WAIT, Cluster  # noqa: E402

VALUE_BYTES = 1 << 20
SNAPSHOTS_KEPT = 2
POLL_SECONDS = 0.01


class Transfer(NamedTuple):
    """Seconds since the start of the follower, and those of the copies."""

    begun: float
    stored: float
    restored: float
    copied_from_disk: float
    copied: float


def wait_for_removal(snapshots: pathlib.Path) -> None:
    """The follower removes an old snapshot after its restore. That would slow down the copies."""
    deadline = time.monotonic() + WAIT
    while len(list(snapshots.iterdir())) > SNAPSHOTS_KEPT:
        if time.monotonic() > deadline:
            raise RuntimeError(f"{snapshots} has more than {SNAPSHOTS_KEPT} snapshots after {WAIT} s")
        time.sleep(POLL_SECONDS)


def one_transfer(cluster: Cluster, leader: str, follower: str) -> Transfer:
    """A server writes meta.json again when the state is durable."""
    cluster.kill(follower)
    client = cluster.client(leader)
    for _ in range(2):  # the first snapshot keeps the entries for a follower that answered lately
        client("INCR", "missed")
        client("SAVE")
    started = time.time()
    process = cluster.start(follower)
    process.wait_line("receives a snapshot")
    begun = time.time()
    process.wait_line("restored a snapshot up to")
    restored = time.time()
    snapshots = cluster.member(follower).data / "snapshots"
    wait_for_removal(snapshots)
    meta = max(snapshots.glob("*/meta.json"), key=lambda at: at.stat().st_mtime)
    files = meta.with_name("state.bin"), cluster.directory / "copy"
    return Transfer(begun - started, meta.stat().st_mtime - started, restored - started,
                    seconds_of_copy(*files, is_cached=False), seconds_of_copy(*files))


def measure(program: pathlib.Path, folder: pathlib.Path, mebibytes: int, rounds: int) -> list[Transfer]:
    cluster = Cluster(program, folder, flags=("--trailing", "0"))
    try:
        cluster.start_all()
        leader = cluster.wait_leader()
        follower = next(name for name in cluster.running if name != leader)
        client = cluster.client(leader)
        for key in range(mebibytes):
            client("SET", key, "x" * VALUE_BYTES)
        return [one_transfer(cluster, leader, follower) for _ in range(rounds)]
    finally:
        cluster.close()


def transfer_table(transfers: list[Transfer]) -> str:
    names = ("it has restored its old snapshot, and the transfer begins",
             "the follower has stored the snapshot", "it has restored it",
             "for comparison, a copy of the file from the disk",
             "for comparison, a copy of the file from the page cache")
    return table(("From the start of the follower until", "Seconds"),
                 [(name, f"{statistics.median(seconds):.2f}")
                  for name, seconds in zip(names, zip(*transfers, strict=True), strict=True)])


def transfer_bar(transfers: list[Transfer]) -> Bar:
    return Bar("transfer of a snapshot: bytes/s / a copy from the page cache", 0.7,
               statistics.median(one.copied / (one.stored - one.begun) for one in transfers))
