"""The slowest writes of callers that send at a fixed rate, with and without disturbances."""

import pathlib
import statistics

import writes
from tables import Bar, table
from turns import Row, quantile, summary, take_turns

COLUMNS = ("Load", "Commits/s", "p50 µs", "p99 µs", "p99.9 µs", "p99.9 / p50", "That of the median turn",
           "Time that the host took")
CLIENTS = 256  # whose rate is the full load
SHARE = 0.7  # of that rate
QUIET, DISTURBED = "fixed rate", "with snapshots and a slow follower"
LOG_BYTES_PER_STATE_BYTE = 4  # as `proa serve` takes its snapshots
FOLLOWER_PAUSE = 0.05  # of each turn


def spread(rows: list[Row]) -> float:
    return quantile(rows, 999) / quantile(rows, 500)


def cells(name: str, rows: list[Row]) -> tuple[str, ...]:
    whole = summary(rows)
    return (name, f"{whole['commits_per_second']:,.0f}",
            *(f"{quantile(rows, permille):,.0f}" for permille in (500, 990, 999)),
            f"{spread(rows):.1f}", f"{statistics.median(spread([row]) for row in rows):.1f}",
            f"{whole['stolen']:.2f}")


def measure(binaries: pathlib.Path, folder: pathlib.Path, seconds: float, compact_bytes: int,
            turns: int) -> tuple[list[str], list[Bar]]:
    """`seconds`: of a turn. Its warm-up lets a snapshot of the turn before end."""
    def load(clients: int) -> writes.Load:
        return writes.Load([clients] * turns, seconds, warm_up=seconds / 5)

    full = [*writes.proa(binaries, "thread"), "--turns", "--data", str(folder / "full"),
            "--compact-bytes", str(compact_bytes), *load(CLIENTS).words()]
    (full_rows,) = take_turns({"full load": full}, turns, seed=1).values()
    rate = round(SHARE * summary(full_rows)["commits_per_second"])
    paced = [*writes.proa(binaries, "paced"), "--turns", "--compact-bytes", str(compact_bytes),
             *load(rate).words()]
    rows = take_turns({
        QUIET: [*paced, "--data", str(folder / "quiet")],
        DISTURBED: [*paced, "--data", str(folder / "disturbed"),
                    "--state-bytes", str(compact_bytes // LOG_BYTES_PER_STATE_BYTE),
                    "--follower-pause", str(FOLLOWER_PAUSE * seconds)],
        # Past the page cache, like Proa: the disk may stall when cached pages are freed (freed_memory.py).
        f"{writes.BARE}, {QUIET}":
            [*writes.bare(binaries, folder, load(rate)), "--turns", "yes", "--paced", "yes",
             "--log", "recycled"],
    }, turns, seed=1)
    return ([table(COLUMNS, [cells(name, of) for name, of in rows.items()])],
            [Bar(f"{DISTURBED}: p99.9 / p50", 5, spread(rows[DISTURBED]) if compact_bytes else None,
                 at_most=True, why="this run took no snapshots"),
             # A growing backlog would also have a small spread.
             Bar(f"{DISTURBED}: commits/s / the {QUIET}", 0.98,
                 summary(rows[DISTURBED])["commits_per_second"] / rate)])
