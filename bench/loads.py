"""Linearizable reads beside writes, and large commands beside the bare write path and the disk alone."""

import pathlib

import disk_alone
import writes
from tables import Bar, table
from turns import summary, take_turns

COLUMNS = ("Load", "Clients", "Calls/s", "p50 µs", "p99 µs", "CPU µs for a call")
WARM_UP_TURNS = 1
READERS = 256
READS, WRITES = "linearizable reads", "writes of 256 bytes"
DISK = f"the disk alone, {disk_alone.WRITE_BYTES >> 20} MiB"
LARGE = {4: 1024, 64: 64}  # clients by KiB of a command: each keeps the disk busy


def large(kib: int) -> str:
    return f"writes of {kib} KiB"


def bare(kib: int) -> str:
    return f"{writes.BARE}, {kib} KiB"


def bars_of(calls_per_second: dict[str, float]) -> list[Bar]:
    """The disk can do at least what the bare write path has written."""
    disk = max(disk_alone.WRITE_BYTES * calls_per_second[DISK],
               *(1024 * kib * calls_per_second[bare(kib)] for kib in LARGE))
    reads = calls_per_second[READS] / calls_per_second[WRITES]
    return [Bar(f"{READERS} clients: reads/s / writes/s", 5, reads),
            *(Bar(f"{large(kib)}: bytes/s / those of the disk", 0.85,
                  1024 * kib * calls_per_second[large(kib)] / disk) for kib in LARGE)]


def measure(binaries: pathlib.Path, folder: pathlib.Path, seconds: float,
            compact_bytes: int) -> tuple[list[str], list[Bar]]:
    """Each load runs for so many seconds, in turns."""
    each = min(seconds, writes.TURN_SECONDS)
    turns = WARM_UP_TURNS + round(seconds / each)
    commands: dict[str, list[str]] = {}
    clients_of: dict[str, int] = {}

    def load(name: str, clients: int) -> writes.Load:
        clients_of[name] = clients
        return writes.Load([clients] * turns, each, warm_up=each / 10)

    def add_proa(name: str, kind: str, clients: int, *words: str) -> None:
        commands[name] = [*writes.proa(binaries, kind), "--data", str(folder / str(len(commands))), "--turns",
                          "--compact-bytes", str(compact_bytes), *load(name, clients).words(), *words]

    add_proa(READS, "readers", READERS)
    add_proa(WRITES, "loop", READERS)
    for kib, clients in LARGE.items():
        size = ("--bytes", str(1024 * kib))
        add_proa(large(kib), "loop", clients, *size)
        commands[bare(kib)] = [*writes.bare(binaries, folder, load(bare(kib), clients)), "--turns", "yes",
                               *size, "--log", "recycled"]
    commands[DISK], clients_of[DISK] = disk_alone.command(folder, turns, each), 1
    rows = {name: summary(of[WARM_UP_TURNS:]) for name, of in take_turns(commands, turns, seed=1).items()}
    lines = [(name, str(clients_of[name]), f"{row['commits_per_second']:,.0f}", f"{row['p50_us']:,.0f}",
              f"{row['p99_us']:,.0f}", f"{row.get('cpu_us_per_commit', row.get('cpu_us_per_command')):.1f}")
             for name, row in rows.items()]
    return [table(COLUMNS, lines)], bars_of({name: row["commits_per_second"] for name, row in rows.items()})
