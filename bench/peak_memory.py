"""The memory of the servers of Proa and of hashicorp/raft, in the runs of writes.py."""

import statistics
from collections.abc import Sequence

from tables import Bar, table
from writes import PEER_CLIENTS, PEERS, Start

PROA = "Proa, loop"
COLUMNS = {"Leader's peak": "leader_peak_kib", "Its code": "leader_code_kib",
           "Followers' peak": "follower_peak_kib"}


def measured(start: Start) -> list[str]:
    return [name for name in (PROA, *PEERS) if PEER_CLIENTS in start.programs.get(name, {})]


def memory_table(starts: Sequence[Start]) -> list[str]:
    """No table if Proa did not run with that load."""
    def cell(name: str, field: str) -> str:
        kib = statistics.median(start.programs[name][PEER_CLIENTS][field] for start in starts)
        return f"{kib / 1024:.1f}"

    if PROA not in (names := measured(starts[0])):
        return []
    return [table((f"MiB with {PEER_CLIENTS} clients, median of {len(starts)}", *COLUMNS),
                  [(name, *(cell(name, field) for field in COLUMNS.values())) for name in names])]


def memory_bar(starts: Sequence[Start]) -> Bar:
    """The larger of the ratios of the leaders and of the followers."""
    def ratio(start: Start) -> float:
        own, *peers = (start.programs[name][PEER_CLIENTS] for name in (PROA, *PEERS))
        return max(float(own[field] / min(peer[field] for peer in peers))
                   for field in ("leader_peak_kib", "follower_peak_kib"))

    has_all = measured(starts[0]) == [PROA, *PEERS]
    return Bar(f"{PEER_CLIENTS} clients: peak memory / hashicorp/raft, the smaller of both", 0.5,
               statistics.median(map(ratio, starts)) if has_all else None, at_most=True,
               why=f"needs Go for raft_load, and {PEER_CLIENTS} clients on the loop")
