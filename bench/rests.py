"""The share of the bound with and without rests between the turns.

The host of a virtual machine may stop it once it has used its quota of processor time. The bound comes from
the median round, which such stops do not change. Short turns with rests stay within the quota.
"""

import statistics
from collections.abc import Mapping, Sequence

import writes
from machine import median_and_middle_half
from tables import table

CLIENTS = (16, 256)
TURN_SECONDS = 0.05  # half of the usual period of a quota
REST_SECONDS = 0.1


def loads(seconds: float, warm_up: float) -> dict[str, writes.Load]:
    """By the names that the table shows."""
    return {name: writes.Load(CLIENTS, seconds, warm_up, TURN_SECONDS, rest_seconds)
            for name, rest_seconds in (("without rests", 0), ("with rests", REST_SECONDS))}


def rests_table(starts: Mapping[str, Sequence[writes.Start]]) -> str:
    """`starts` has the names of loads()."""
    def cells(runs: Sequence[writes.Start], name: str, clients: int) -> tuple[str, str]:
        rows = [(start.programs | {writes.BARE: start.floor})[name][clients] for start in runs]
        bounds = [start.floor[clients]["bound_per_second"] for start in runs]
        return (median_and_middle_half(row["commits_per_second"] / bound
                                       for row, bound in zip(rows, bounds, strict=True)),
                f"{statistics.median(row['stolen'] for row in rows):.2f}")

    first = next(iter(starts.values()))[0]
    return table(("Commits/s / bound", "Clients", *(head for load in starts for head in (load, "host took"))),
                 [(name, str(clients),
                   *(cell for runs in starts.values() for cell in cells(runs, name, clients)))
                  for clients in first.floor for name in (writes.BARE, *first.programs)])
