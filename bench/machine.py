"""What the bare write path reaches with the encoding and the disk writes that a log of Raft needs."""

import statistics
from collections.abc import Iterable, Sequence

import writes
from tables import table
from turns import Row

VARIANTS = {"no Raft, compacted log": ["--wire", "raft", "--log", "recycled"],
            "no Raft, new log with zeros": ["--wire", "raft", "--log", "ahead"],
            "no Raft, zeros from a thread": ["--wire", "raft", "--log", "prepared"],
            "no Raft, new log without zeros": ["--wire", "raft", "--log", "new"]}
# The title of a table, a field of each program, and the field of the bare write path that divides it.
RATIOS = (("Commits/s / bound", "commits_per_second", "bound_per_second"),
          ("p50 / bare write path", "p50_us", "p50_us"),
          ("p99 / bare write path", "p99_us", "p99_us"))


def compared(start: writes.Start) -> dict[str, dict[int, Row]]:
    return start.variants | {name: rows for name, rows in start.programs.items() if name.startswith("Proa")}


def median_and_middle_half(figures: Iterable[float]) -> str:
    ordered = sorted(figures)
    quarter = len(ordered) // 4
    return f"{statistics.median(ordered):.2f} ({ordered[quarter]:.2f} to {ordered[-1 - quarter]:.2f})"


def ratio_table(starts: Sequence[writes.Start], title: str, field: str, divisor: str) -> str:
    def rows_of(start: writes.Start) -> dict[str, dict[int, Row]]:
        return ({} if field == divisor else {writes.BARE: start.floor}) | compared(start)

    def cell(name: str, clients: int) -> str:
        return median_and_middle_half(rows_of(start)[name][clients][field] / start.floor[clients][divisor]
                                      for start in starts)

    return table((f"{title}, by clients", *map(str, starts[0].floor)),
                 [(name, *(cell(name, clients) for clients in starts[0].floor))
                  for name in rows_of(starts[0])])


def stolen_table(starts: Sequence[writes.Start]) -> str:
    def cells(runs: Sequence[dict[int, Row]]) -> list[str]:
        return [median_and_middle_half(run[clients]["stolen"] for run in runs) for clients in runs[0]]

    rows = [(writes.BARE, *cells([start.floor for start in starts]))]
    if (name := "Proa, loop") in starts[0].programs:
        rows.append((name, *cells([start.programs[name] for start in starts])))
    return table(("Share of the time that the host took, by clients", *map(str, starts[0].floor)), rows)


def peer_table(starts: Sequence[writes.Start]) -> list[str]:
    """No table if hashicorp/raft did not run."""
    clients = writes.PEER_CLIENTS
    if clients not in starts[0].floor or not writes.PEERS.keys() <= starts[0].programs.keys():
        return []
    return [table(("Commits/s / hashicorp/raft, the faster of both", f"{clients} clients"),
                  [(name, median_and_middle_half(compared(start)[name][clients]["commits_per_second"]
                                                 / writes.peer_rate(start) for start in starts))
                   for name in compared(starts[0])])]
