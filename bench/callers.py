"""Writes and reads of the library, by the way in which a program waits for their results."""

import pathlib

import writes
from tables import table
from turns import Row, summary, take_turns

CLIENTS = (1, 16, 64, 256)
QUICK_CLIENTS = (16,)
WARM_UP_TURNS = 1
LIMIT = ("--within", "60")
WAYS = {"Writes, callbacks": ("loop",),
        "Writes, callbacks on an `io_context`": ("loop", "--io-context"),
        "Writes, threads in `get`": ("blocking",),
        "Reads, callbacks": ("readers",),
        "Reads, callbacks on an `io_context`": ("readers", "--io-context"),
        "Reads, threads in `get`": ("blocking-readers",)}


def cell(turns: list[Row]) -> str:
    row = summary(turns[WARM_UP_TURNS:])
    return f"{row['commits_per_second']:,.0f} ({row['cpu_us_per_commit']:.1f})"


def measure(binaries: pathlib.Path, folder: pathlib.Path, seconds: float, is_quick: bool) -> str:
    """Each way runs for so many seconds with each number of clients, in turns."""
    clients = QUICK_CLIENTS if is_quick else CLIENTS
    turn_seconds = min(seconds, writes.TURN_SECONDS)
    each = WARM_UP_TURNS + round(seconds / turn_seconds)
    load = writes.Load([count for count in clients for _ in range(each)], turn_seconds, turn_seconds / 10)
    programs = {name: [*writes.proa(binaries, kind), *words, *LIMIT] for name, (kind, *words) in WAYS.items()}
    programs |= {f"Writes, {name}": command for name, command in writes.peers_of(binaries).items()}
    commands = {name: [*command, "--data", str(folder / str(place)), "--turns", *load.words()]
                for place, (name, command) in enumerate(programs.items()) if not is_quick or "`get`" in name}
    rows = take_turns(commands, len(load.clients), seed=1)
    return table(("Calls/s (CPU µs for a call), by clients", *map(str, clients)),
                 [(name, *(cell(turns[first:first + each]) for first in range(0, len(turns), each)))
                  for name, turns in rows.items()])
