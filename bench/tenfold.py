"""Writes with ten times the usual clients, bytes of a command, and entries in the log."""

import dataclasses
import pathlib

import writes
from tables import table
from turns import Row, summary, take_turns

COLUMNS = ("Load", "Entries at the end", "Commits/s", "Commits/s / bound", "p99 µs", "CPU µs for a commit")
WARM_UP_TURNS = 1
ENTRIES_PER_SECOND = 250_000  # assumed for the usual load; the table shows the real entries


@dataclasses.dataclass(frozen=True)
class Case:
    name: str
    clients: int = 256
    size: int = 256
    entries: int = 0  # in the log before the first turn

    def bound(self) -> str:
        """Cases that differ only in their log share a run of the bare write path."""
        return f"{writes.BARE}, {self.clients} clients, {self.size} bytes"


def cells(case: Case, rows: list[Row], floors: list[Row]) -> tuple[str, ...]:
    row, floor = summary(rows[WARM_UP_TURNS:]), summary(floors[WARM_UP_TURNS:])
    return (case.name, f"{rows[-1]['last_index']:,}", f"{row['commits_per_second']:,.0f}",
            f"{row['commits_per_second'] / floor['bound_per_second']:.2f}", f"{row['p99_us']:,.0f}",
            f"{row['cpu_us_per_commit']:.1f}")


def measure(binaries: pathlib.Path, folder: pathlib.Path, seconds: float) -> str:
    """Each case and its bare write path get load for so many seconds, in turns."""
    cases = (Case("256 clients, 256 bytes"), Case("2560 clients", clients=2560),
             Case("2560 bytes", size=2560),
             Case("ten times the log", entries=round(10 * seconds * ENTRIES_PER_SECOND)))
    each = min(seconds, writes.TURN_SECONDS)
    turns = WARM_UP_TURNS + round(seconds / each)
    commands = {}
    for place, case in enumerate(cases):
        load = writes.Load([case.clients] * turns, each, warm_up=each / 10)
        commands[case.bound()] = [*writes.bare(binaries, folder, load), "--turns", "yes",
                                  "--bytes", str(case.size)]
        commands[case.name] = [*writes.proa(binaries, "loop"), "--data", str(folder / str(place)), "--turns",
                               "--bytes", str(case.size), "--entries", str(case.entries), *load.words()]
    rows = take_turns(commands, turns, seed=1)
    return table(COLUMNS, [cells(case, rows[case.name], rows[case.bound()]) for case in cases])
