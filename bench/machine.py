"""Which share of its own bound the bare write path reaches when it writes whole log entries."""

from __future__ import annotations

import pathlib
import statistics
from collections.abc import Sequence

import writes
from tables import table

ENTRIES = ("--bytes", str(256 + 71), "--probes", "0")  # a command with the other fields of its entry
Shares = dict[str, dict[int, float]]  # by program and clients


def one_start(binaries: pathlib.Path, folder: pathlib.Path, load: writes.Load) -> Shares:
    floor, _ = writes.bare_write_path(binaries, folder, load, "--probes", "0")
    programs = {
        "bare write path": floor,
        "the same with entries of 327 bytes": writes.bare_write_path(binaries, folder, load, *ENTRIES)[0],
        "the same in new space without zeros":
            writes.bare_write_path(binaries, folder, load, *ENTRIES, "--log", "new")[0],
        "Proa, new log": writes.run_load(writes.proa(binaries, "loop"), folder, load)}
    return {name: {clients: row["commits_per_second"] / floor[clients]["bound_per_second"]
                   for clients, row in rows.items()} for name, rows in programs.items()}


def share_table(starts: Sequence[Shares]) -> str:
    numbers = list(starts[0]["bare write path"])
    return table(("Commits/s / bound, by clients", *map(str, numbers)),
                 [(name, *(f"{statistics.median(start[name][clients] for start in starts):.2f}"
                           for clients in numbers)) for name in starts[0]])
