#!/usr/bin/env python3
"""Counts the jobs that queues lose and the locks that two processes hold at once, while the leader is killed
again and again: on three servers of Proa, and on Redis with two replicas and three Sentinels."""

import argparse
import pathlib
import sys
import tempfile
from collections.abc import Mapping

from harness import programs
from harness.tables import table

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "tests" / "redis"))
from failing_servers import Proa, RedisWithSentinels  # noqa: E402
from failover_load import CUT_S, Counts, run_load  # noqa: E402
from runtimes import Runtimes  # noqa: E402

FAILURES = {"`SIGKILL` of the leader": False,
            f"`SIGKILL` of the leader, {CUT_S} s after its lines to the other servers were cut": True}
JOB_COLUMNS = ("Jobs", "Acknowledged", "Lost, no worker", "Lost, with worker", "Delayed", "Done twice",
               "Worker exits")
LOCK_COLUMNS = ("Locks", "Taken", "Held through a kill", "Held by two")


def tables(failure: str, runs: Mapping[str, Counts]) -> str:
    first = next(iter(runs.values()))
    jobs = [[f"{name}, {server}", *(f"{count:,}" for count in counts.jobs[name])]
            for name in first.jobs for server, counts in runs.items()]
    locks = [[f"{name}, {server}", *(f"{count:,}" for count in counts.locks[name])]
             for name in first.locks for server, counts in runs.items()]
    elections = ", ".join(f"{server} had {counts.elections} elections" for server, counts in runs.items())
    return "\n\n".join([
        f"{failure}. {elections}.",
        table(JOB_COLUMNS, jobs), table(LOCK_COLUMNS, locks),
        *(f"SKIPPED: {name}: {why}" for name, why in first.skipped.items())])


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("binaries", type=pathlib.Path, metavar="BIN-FOLDER")
    parser.add_argument("--kills", type=int, default=10, metavar="N", help="in each of the four runs")
    arguments = parser.parse_args()
    binaries = arguments.binaries.resolve()
    if arguments.kills < 1:
        parser.error("--kills must be above 0")
    if lacking := programs.missing(binaries, ("proa", "redis-server")):
        sys.exit("\n".join(lacking))
    for failure, cuts in FAILURES.items():
        runs = {}
        for name, kind, program in (("Proa", Proa, binaries / "proa"),
                                    ("Redis", RedisWithSentinels, programs.PEERS / "redis-server")):
            with tempfile.TemporaryDirectory(prefix="proa-lost-jobs-") as folder:
                servers = kind(program, pathlib.Path(folder), cuts)
                runs[name] = run_load(servers, Runtimes(binaries.parent), arguments.kills)
        print(tables(f"{arguments.kills} × {failure}", runs), end="\n\n", flush=True)


if __name__ == "__main__":
    main()
