"""Writes on three durable servers: Proa, hashicorp/raft and the bare write path, in turns."""

import pathlib
import re
import statistics
import tempfile
from collections.abc import Mapping, Sequence

from harness import pages
from harness.part import Report, Run
from harness.plot import plot
from harness.tables import comparison, table
from harness.turns import Row, load_words, summary, take_turns
from ports import free_ports

BARE, PROA, THREAD, COMPACTED = "bare write path", "Proa", "Proa, from a thread", "Proa, compacted log"
PEERS = {"hashicorp/raft": [], "hashicorp/raft, tuned": ["--tuned"]}
PROPOSERS = {PROA: "loop", THREAD: "thread"}
HEADLINE_CLIENTS = 256
STAGES = ("append", "disk", "sync", "follower", "commit", "apply", "answer")
COLUMNS = {"Commits/s": ("commits_per_second", ",.0f"), "p50 µs": ("p50_us", ",.0f"),
           "p99 µs": ("p99_us", ",.0f"), "CPU µs for a commit": ("cpu_us_per_commit", ".1f"),
           "A follower's peak KiB": ("follower_peak_kib", ",.0f")}
Start = Mapping[str, Mapping[int, Row]]  # by name of the program and clients


def proa(binaries: pathlib.Path, proposers: str) -> list[str]:
    return [str(binaries / "cluster_load"), "--proposers", proposers]


def compact_bytes(run: Run) -> int:
    """Of log between two snapshots."""
    return 60_000_000 if run.quick else 200_000_000


def programs_of(run: Run) -> dict[str, list[str]]:
    programs = {BARE: [str(run.binaries / "bare_write_path")]} if run.has("bare_write_path") else {}
    programs |= {name: proa(run.binaries, proposers) for name, proposers in PROPOSERS.items()}
    programs[COMPACTED] = [*programs[PROA], "--compact-bytes", str(compact_bytes(run))]
    for name, words in PEERS.items() if run.has("raft_load") else ():
        servers = ",".join(f"n{number}=127.0.0.1:{port}" for number, port in enumerate(free_ports(3), 1))
        programs[name] = [str(run.binaries / "raft_load"), *words, "--servers", servers]
    return programs


def one_start(run: Run, programs: Mapping[str, list[str]], seed: int) -> dict[str, dict[int, list[Row]]]:
    """The turns by program and clients. With each number of clients, one more turn is the warm-up."""
    each, seconds = (2, 0.1) if run.quick else (5, 0.25)
    order = [clients for clients in run.clients for _ in range(each)]
    with tempfile.TemporaryDirectory(dir=run.folder) as folder:
        commands = {name: [*command, "--data", tempfile.mkdtemp(dir=folder),
                           *load_words(order, seconds, warm_up=seconds / 10)]
                    for name, command in programs.items()}
        return {name: {clients: rows[place * each + 1:(place + 1) * each]
                       for place, clients in enumerate(run.clients)}
                for name, rows in take_turns(commands, len(order), seed).items()}


def headline(rates: Mapping[str, Mapping[int, float]]) -> str:
    """The faster setting of hashicorp/raft counts. Empty without it."""
    if not PEERS.keys() <= rates.keys() or HEADLINE_CLIENTS not in rates[PROA]:
        return ""
    own, *peers = (rates[name][HEADLINE_CLIENTS] for name in (PROA, *PEERS))
    return (f"Three servers on {pages.cores()} commit {float(f'{own:.2g}'):,.0f} synced writes a second for "
            f"{HEADLINE_CLIENTS} clients, {own / max(peers):.1f} times as many as hashicorp/raft in the "
            "same run.")


def stage_table(starts: Sequence[Start]) -> str:
    def cell(clients: int, stage: str) -> str:
        times = [of[stage] for start in starts if stage in (of := start[PROA][clients]["stages_us"])]
        return f"{statistics.median(times):,.0f}" if times else ""

    return table(("Clients", *STAGES),
                 [(str(clients), *(cell(clients, stage) for stage in STAGES)) for clients in starts[0][PROA]])


def report(starts: Sequence[Start]) -> Report:
    names, counts = list(starts[0]), list(starts[0][PROA])

    def median(name: str, clients: int, field: str) -> float:
        return float(statistics.median(start[name][clients][field] for start in starts))

    def cells(name: str, clients: int) -> list[str]:
        return [format(median(name, clients, field), form) if field in starts[0][name][clients] else ""
                for field, form in COLUMNS.values()]

    rates = {name: {clients: median(name, clients, "commits_per_second") for clients in counts}
             for name in names if name not in (THREAD, COMPACTED)}
    blocks = [f"Writes of 256 bytes on three servers; medians of {len(starts)} starts. Proa has a new log, "
              "and its clients propose from callbacks on the loop, unless the row says otherwise.",
              table(("Program", "Clients", *COLUMNS),
                    [(name, str(clients), *cells(name, clients)) for clients in counts for name in names]),
              "Microseconds from the inbox of Proa's leader until a round has passed each stage. `disk` is "
              "one write and sync alone, and `follower` one request to a follower:", stage_table(starts)]
    if PEERS.keys() <= rates.keys():
        modules = (pages.ROOT / "interop/go_peer/go.mod").read_text(encoding="utf-8")
        blocks.append(f"Peer: {', '.join(re.findall(r'hashicorp/raft(?:-wal)? v\S+', modules))}.")
    shown = table(("Commits a second, by clients", *map(str, counts)),
                  [(name, *(f"{rate:,.0f}" for rate in line.values())) for name, line in rates.items()])
    return Report(blocks, shown, plot(rates), headline(rates))


def measure(run: Run) -> Report:
    programs = programs_of(run)
    return report([{name: {clients: summary(rows) for clients, rows in turns.items()}
                    for name, turns in one_start(run, programs, number).items()}
                   for number in run.repeats(220)])


def compare(run: Run, other: pathlib.Path) -> Report:
    builds = {"this": run.binaries, "other": other}
    programs = {f"{name}, {build} build": proa(binaries, proposers)
                for name, proposers in PROPOSERS.items() for build, binaries in builds.items()}
    starts = [one_start(run, programs, number) for number in run.repeats(80)]

    def pairs(name: str, clients: int, field: str) -> list[tuple[float, float]]:
        return [(this[field], theirs[field]) for start in starts for this, theirs in zip(
            *(start[f"{name}, {build} build"][clients] for build in builds), strict=True)]

    return Report([comparison(title, {f"{name}, clients: {clients}": pairs(name, clients, field)
                                      for name in PROPOSERS for clients in run.clients})
                   for title, field in (("Commits a second", "commits_per_second"), ("p99 in µs", "p99_us"))])
