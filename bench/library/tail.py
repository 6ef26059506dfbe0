"""The slowest writes of callers that send at a fixed rate, with and without disturbances.

One stop of a virtual machine can decide the p99.9 of any row. Some also stall their disk while they return
freed memory to the host, so measure some minutes after a build.
"""

from harness.part import Report, Run
from harness.tables import table
from harness.turns import Row, load_words, quantile, summary, take_turns

from library import writes

CLIENTS = 256  # whose rate is the full load
SHARE = 0.7  # of that rate
QUIET, DISTURBED = "Proa", "Proa, with snapshots and a slow follower"
LOG_BYTES_PER_STATE_BYTE = 4  # as `proa serve` takes its snapshots
FOLLOWER_PAUSE = 0.05  # of each turn


def cells(name: str, rows: list[Row]) -> tuple[str, ...]:
    whole = summary(rows)
    return (name, f"{whole['commits_per_second']:,.0f}",
            *(f"{quantile(rows, permille):,.0f}" for permille in (500, 990, 999)), f"{whole['stolen']:.2f}")


def report(lines: list[tuple[str, ...]]) -> Report:
    return Report([f"One thread sends {SHARE:.0%} of the rate that {CLIENTS} clients reach. The time of a "
                   "command begins when it is due, so a stall counts for every command that it delays. "
                   f"The slow follower is stopped for {FOLLOWER_PAUSE:.0%} of the time. The last column is "
                   "the share of the time that the host of a virtual machine took.",
                   table(("At a fixed rate", "Commits/s", "p50 µs", "p99 µs", "p99.9 µs", "Stolen"), lines)])


def measure(run: Run) -> Report:
    turns, seconds = (1, 0.2) if run.quick else (max(1, round(6 * run.longer)), 2)
    compact_bytes = writes.compact_bytes(run)

    def load(clients: int, count: int) -> list[str]:
        """The warm-up lets a snapshot of the turn before end."""
        return ["--data", str(run.folder), *load_words([clients] * count, seconds, warm_up=seconds / 5)]

    def proa(proposers: str) -> list[str]:
        return [*writes.proa(run.binaries, proposers), "--compact-bytes", str(compact_bytes)]

    (full,) = take_turns({"full load": [*proa("thread"), *load(CLIENTS, 2)]}, 2, seed=1).values()
    paced = load(round(SHARE * summary(full)["commits_per_second"]), turns)
    commands = {QUIET: [*proa("paced"), *paced],
                DISTURBED: [*proa("paced"), *paced, "--follower-pause", str(FOLLOWER_PAUSE * seconds),
                            "--state-bytes", str(compact_bytes // LOG_BYTES_PER_STATE_BYTE)]}
    if run.has("bare_write_path"):  # past the page cache, like Proa: freed pages may stall the disk
        commands[writes.BARE] = [str(run.binaries / "bare_write_path"), "--paced", "--direct", *paced]
    return report([cells(name, rows) for name, rows in take_turns(commands, turns, seed=1).items()])
