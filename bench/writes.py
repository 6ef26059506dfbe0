"""Writes on three durable servers: Proa, hashicorp/raft and the bare write path, in turn."""

import dataclasses
import json
import math
import pathlib
import statistics
import subprocess
import sys
from collections.abc import Callable, Sequence

import addresses
from tables import Bar, table
from turns import Row, summary, take_turns

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "tests"))
from ports import free_ports  # noqa: E402

BARE = "bare write path"
TURN_SECONDS = 0.25
SYNC = "sync of 256 B over zeros"
COMPACTED = "compacted log"  # its segments were written over before
TO_ALL = "--to-all"  # without Config::majority_first, so that each server syncs each round
PEERS = {"hashicorp/raft": [], "hashicorp/raft, tuned": ["--tuned"]}
PEER_RATIOS = {1: 1, 256: 6, 1024: 6}  # the least rate beside the faster peer, by clients
PEER_CLIENTS = 256  # where memory and processor time have their bars
STAGES = ("append", "disk", "sync", "follower", "commit", "apply", "answer")
# The least share of the bare write path's bound, by the thread that proposes and by clients.
SHARES = {"loop": {16: 0.7, 256: 0.7, 1024: 0.6}, "thread": {16: 0.6, 256: 0.6, 1024: 0.5}}


@dataclasses.dataclass(frozen=True)
class Load:
    """How long and with how many clients each program runs."""

    clients: Sequence[int]
    seconds: float
    warm_up: float
    turn_seconds: float = TURN_SECONDS  # at most
    rest_seconds: float = 0  # without any load, between two turns

    def words(self) -> list[str]:
        return ["--clients", ",".join(map(str, self.clients)), "--seconds", str(self.seconds),
                "--warm-up", str(self.warm_up)]


@dataclasses.dataclass(frozen=True)
class Start:
    """The figures of one start: by clients, by name of the probe, by program and clients."""

    floor: dict[int, Row]
    probes: dict[str, Row]
    programs: dict[str, dict[int, Row]]
    variants: dict[str, dict[int, Row]] = dataclasses.field(default_factory=dict)  # for machine.py


def proa(binaries: pathlib.Path, kind: str) -> list[str]:
    return [str(binaries / "cluster_load"), "--proposers", kind]


def peers_of(binaries: pathlib.Path) -> dict[str, list[str]]:
    """Empty if raft_load was not built."""
    peers = {}
    if (peer := binaries / "raft_load").exists():
        for name, words in PEERS.items():
            servers = ",".join(f"n{number}=127.0.0.1:{port}" for number, port in enumerate(free_ports(3), 1))
            peers[name] = [str(peer), *words, "--servers", servers]
    return peers


def programs_of(binaries: pathlib.Path, kinds: Sequence[str],
                against: pathlib.Path | None, compact_bytes: int) -> dict[str, list[str]]:
    """The commands of Proa, by the names that the table shows."""
    programs = {f"Proa, {kind}": proa(binaries, kind) for kind in kinds}
    programs |= {f"{name}, {COMPACTED}": [*command, "--compact-bytes", str(compact_bytes)]
                 for name, command in programs.items()}
    if against is not None:
        programs |= {f"other build, {kind}": proa(against, kind) for kind in kinds}
    return programs


def bare(binaries: pathlib.Path, folder: pathlib.Path, load: Load) -> list[str]:
    return [str(binaries / "bare_write_path"), "--dir", str(folder), "--probes", "0", "--rounds", "20",
            "--at-least", f"{1000 * load.seconds:.0f}", "--commands", ",".join(map(str, load.clients))]


def bare_write_path(binaries: pathlib.Path, folder: pathlib.Path,
                    load: Load, *words: str) -> tuple[dict[int, Row], dict[str, Row]]:
    report = folder / "floor.json"
    subprocess.run([*bare(binaries, folder, load), "--json", report, *words],
                   check=True, stdout=subprocess.DEVNULL)
    measured = json.loads(report.read_text(encoding="utf-8"))
    return ({row["commands"]: row for row in measured["rounds"]},
            {probe["name"]: probe for probe in measured["probes"]})


def run_load(command: list[str], folder: pathlib.Path, load: Load) -> dict[int, Row]:
    done = subprocess.run([*command, "--data", str(folder), *load.words()], check=True,
                          stdout=subprocess.PIPE, text=True)
    rows: list[Row] = [json.loads(line) for line in done.stdout.splitlines()]
    if errors := sum(row["errors"] for row in rows):
        raise RuntimeError(f"{errors} writes failed: {' '.join(command)}")
    return {row["clients"]: row for row in rows}


def knows_turns(program: str) -> bool:
    """The program of an older build does not. Then all run one after another."""
    shown = subprocess.run([program, "--help"], capture_output=True, text=True, check=False)
    return "-turns" in shown.stdout + shown.stderr


def at_random_addresses(programs: dict[str, list[str]]) -> dict[str, list[str]]:
    """Empty if there is no program at equal addresses to compare it with."""
    name = "Proa, loop"
    is_comparable = name in programs and addresses.can_be_equal()
    return {f"{name}, random addresses": programs[name]} if is_comparable else {}


def to_all(programs: dict[str, list[str]]) -> dict[str, list[str]]:
    name = "Proa, loop"
    return {f"{name}, to all": [*programs[name], TO_ALL]} if name in programs else {}


def one_start(binaries: pathlib.Path, folder: pathlib.Path, load: Load, programs: dict[str, list[str]],
              variants: dict[str, list[str]], number: int) -> Start:
    """With each number of clients, the first turns are the warm-up. `variants` are options of the bare
    write path. With them Proa also runs at random addresses, and without Config::majority_first."""
    _, probes = bare_write_path(binaries, folder, load, "--rounds", "0", "--probes", "300")
    take_part = all(knows_turns(command[0]) for command in programs.values())
    seconds = load.seconds / math.ceil(load.seconds / load.turn_seconds)
    warm_up = round(load.warm_up / seconds)
    each = warm_up + round(load.seconds / seconds)
    turns = Load([clients for clients in load.clients for _ in range(each)], seconds, warm_up=seconds / 10)
    commands = {name: [*bare(binaries, folder, turns), "--turns", "yes", *words]
                for name, words in {BARE: [], **variants}.items()}
    at_random = at_random_addresses(programs)
    further = at_random | to_all(programs) if variants and take_part else {}
    commands |= {name: [*command, "--data", str(folder / str(place)), "--turns", *turns.words()]
                 for place, (name, command) in enumerate((programs | further).items()) if take_part}
    measured = {name: {clients: summary(rows[place * each + warm_up:(place + 1) * each])
                       for place, clients in enumerate(load.clients)}
                for name, rows in take_turns(commands, len(turns.clients), number, at_random,
                                             load.rest_seconds).items()}
    if not take_part:
        for name in programs if number % 2 else reversed(programs):
            measured[name] = run_load(programs[name], folder / str(len(measured)), load)
    return Start(measured[BARE], probes, {name: measured[name] for name in programs},
                 {name: measured[name] for name in variants | further})


def median(starts: Sequence[Start], figure: Callable[[Start], float]) -> float:
    return statistics.median(map(figure, starts))


def write_table(starts: Sequence[Start]) -> str:
    """The bare write path has no clients: its commits are the bound for that many in each round."""
    rows = []
    for clients in starts[0].floor:
        def of(name: str, field: str, clients: int = clients) -> float:
            return median(starts, lambda start: start.programs[name][clients][field])

        def floor(field: str, clients: int = clients) -> float:
            return median(starts, lambda start: start.floor[clients][field])

        rows.append((BARE, str(clients), f"{floor('bound_per_second'):,.0f}",
                     f"{floor('p50_us'):,.0f}", f"{floor('p99_us'):,.0f}",
                     f"{floor('cpu_us_per_command'):.1f}"))
        rows += [(name, str(clients), f"{of(name, 'commits_per_second'):,.0f}",
                  f"{of(name, 'p50_us'):,.0f}", f"{of(name, 'p99_us'):,.0f}",
                  f"{of(name, 'cpu_us_per_commit'):.1f}") for name in starts[0].programs]
    return table(("Program", "Clients", "Commits/s", "p50 µs", "p99 µs", "CPU µs for a commit"), rows)


def rates(starts: Sequence[Start]) -> dict[str, dict[int, float]]:
    """Commits a second by program and clients."""
    lines = {"bare write path": {clients: median(starts, lambda start, clients=clients:  # type: ignore[misc]
                                                 start.floor[clients]["bound_per_second"])
                                 for clients in starts[0].floor}}
    return lines | {name: {clients: median(
        starts, lambda start, name=name, clients=clients:  # type: ignore[misc]
        start.programs[name][clients]["commits_per_second"]) for clients in starts[0].floor}
        for name in starts[0].programs}


def stage_table(starts: Sequence[Start]) -> str:
    """The stages of a round in the leader, as cluster_load's StageTimes has them."""
    rows = []
    for clients in starts[0].floor:
        def of(stage: str, clients: int = clients) -> float:
            return median(starts, lambda start: start.programs["Proa, loop"][clients]["stages_us"][stage])

        rows.append((str(clients), *(f"{of(stage):,.0f}" for stage in STAGES)))
    return table(("Clients", *STAGES), rows)


def counted(clients: int) -> str:
    return f"{clients} client{'s' if clients > 1 else ''}"


def single_client_bars(starts: Sequence[Start]) -> list[Bar]:
    def row(start: Start) -> Row:
        return start.programs["Proa, loop"][1]

    per_sync = median(starts, lambda start: start.probes[SYNC]["switches"])
    return [
        Bar("1 client: p50 / bare write path", 1.1,
            median(starts, lambda start: row(start)["p50_us"] / start.floor[1]["p50_us"]), at_most=True),
        Bar("1 client: leader's CPU µs for a commit", 80,
            median(starts, lambda start: row(start)["leader_cpu_us_per_commit"]), at_most=True),
        Bar("1 client: leader's context switches for a commit, without those of its syncs", 2,
            median(starts, lambda start: row(start)["leader_switches_per_commit"]
                   - per_sync * row(start)["leader_syncs_per_commit"]), at_most=True),
        Bar("1 client: a follower's for a request, without those of one sync", 1.2,
            median(starts, lambda start: row(start)["follower_switches_per_commit"]
                   / row(start)["follower_requests_per_commit"] - per_sync), at_most=True)]


def peer_rate(start: Start, clients: int = PEER_CLIENTS) -> float:
    return max(float(start.programs[peer][clients]["commits_per_second"]) for peer in PEERS)


def peer_bars(starts: Sequence[Start]) -> list[Bar]:
    def ratio(clients: int) -> float:
        return median(starts, lambda start: start.programs["Proa, loop"][clients]["commits_per_second"]
                      / peer_rate(start, clients))

    has_peers = PEERS.keys() <= starts[0].programs.keys()
    why = "raft_load was not built, which needs Go"
    return [Bar(f"{counted(clients)}: commits/s / hashicorp/raft, the faster of both", limit,
                ratio(clients) if has_peers else None, why=why)
            for clients, limit in PEER_RATIOS.items() if clients in starts[0].floor]


def write_bars(starts: Sequence[Start]) -> list[Bar]:
    """Each figure is the median of the ratios of the starts, since the machine's speed changes."""
    floor, programs = starts[0].floor, starts[0].programs
    bars = single_client_bars(starts) if 1 in floor and "Proa, loop" in programs else []
    shares = [(clients, kind, limit) for thread, limits in SHARES.items()
              for kind in (thread, f"{thread}, {COMPACTED}") for clients, limit in limits.items()]
    for clients, kind, limit in shares:
        if clients in floor and f"Proa, {kind}" in programs:
            bars.append(Bar(
                f"{clients} clients, {kind}: commits/s / bound of the bare write path", limit,
                median(starts, lambda start, clients=clients, kind=kind:  # type: ignore[misc]
                       start.programs[f"Proa, {kind}"][clients]["commits_per_second"]
                       / start.floor[clients]["bound_per_second"])))
    if "Proa, loop" in programs:
        bars += [Bar(f"{counted(clients)}: p99 / bare write path", 2.5,
                     median(starts, lambda start, clients=clients:  # type: ignore[misc]
                            start.programs["Proa, loop"][clients]["p99_us"] / start.floor[clients]["p99_us"]),
                     at_most=True) for clients in floor]
        bars += peer_bars(starts)
        if PEER_CLIENTS in floor:
            cpu = statistics.median(start.programs["Proa, loop"][PEER_CLIENTS]["cpu_us_per_commit"]
                                    for start in starts)
            bars.append(Bar(f"{PEER_CLIENTS} clients: CPU µs for a commit", 2, cpu, at_most=True))
    return bars


def comparison_table(starts: Sequence[Start], kinds: Sequence[str]) -> str:
    """This build over the other one. Differing ratios say that the machine was not quiet."""
    rows = []
    for clients in starts[0].floor:
        for kind in kinds:
            for field in ("commits_per_second", "p50_us", "p99_us"):
                ratios = [start.programs[f"Proa, {kind}"][clients][field]
                          / start.programs[f"other build, {kind}"][clients][field] for start in starts]
                rows.append((f"{clients} clients, {kind}: {field}", f"{statistics.median(ratios):.2f}",
                             " ".join(f"{ratio:.2f}" for ratio in ratios)))
    return table(("This build / the other one", "Median", "Each start"), rows)
