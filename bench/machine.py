"""What the bare write path reaches with the encoding and the disk writes that a log of Raft needs."""

from __future__ import annotations

import statistics
from collections.abc import Sequence

import writes
from tables import table
from turns import Row

VARIANTS = {"no Raft, compacted log": ["--wire", "raft", "--log", "recycled"],
            "no Raft, new log with zeros": ["--wire", "raft", "--log", "prepared"],
            "no Raft, new log without zeros": ["--wire", "raft", "--log", "new"]}
# The title of a table, a field of each program, and the field of the bare write path that divides it.
RATIOS = (("Commits/s / bound", "commits_per_second", "bound_per_second"),
          ("p50 / bare write path", "p50_us", "p50_us"),
          ("p99 / bare write path", "p99_us", "p99_us"))


def ratio_table(starts: Sequence[writes.Start], title: str, field: str, divisor: str) -> str:
    def rows_of(start: writes.Start) -> dict[str, dict[int, Row]]:
        itself = {} if field == divisor else {writes.BARE: start.floor}
        return itself | start.variants | {name: rows for name, rows in start.programs.items()
                                          if name.startswith("Proa")}

    def cell(name: str, clients: int) -> str:
        ratios = sorted(rows_of(start)[name][clients][field] / start.floor[clients][divisor]
                        for start in starts)
        quarter = len(ratios) // 4
        return f"{statistics.median(ratios):.2f} ({ratios[quarter]:.2f} to {ratios[-1 - quarter]:.2f})"

    return table((f"{title}, by clients", *map(str, starts[0].floor)),
                 [(name, *(cell(name, clients) for clients in starts[0].floor))
                  for name in rows_of(starts[0])])
