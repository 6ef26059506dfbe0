"""Writes with ten times the usual clients, bytes of a command, and entries in the log."""

from __future__ import annotations

import dataclasses
import pathlib

import writes
from tables import table


def measure(binaries: pathlib.Path, folder: pathlib.Path, seconds: float) -> str:
    """The warm-up fills the log."""
    usual = writes.Load([256], seconds, warm_up=seconds)
    rows = []
    for name, load, size in (("256 clients, 256 bytes", usual, "256"),
                             ("2560 clients", dataclasses.replace(usual, clients=[2560]), "256"),
                             ("2560 bytes", usual, "2560"),
                             ("ten times the log", dataclasses.replace(usual, warm_up=19 * seconds), "256")):
        floors, _ = writes.bare_write_path(binaries, folder, load, "--bytes", size)
        (floor,) = floors.values()
        (row,) = writes.run_load([*writes.proa(binaries, "loop"), "--bytes", size], folder, load).values()
        rows.append((name, f"{row['last_index']:,}", f"{row['commits_per_second']:,.0f}",
                     f"{floor['bound_per_second']:,.0f}", f"{row['p99_us']:,.0f}",
                     f"{row['cpu_us_per_commit']:.1f}"))
    return table(("Load", "Entries at the end", "Commits/s", "Bound", "p99 µs", "CPU µs for a commit"), rows)
