#!/usr/bin/env python3
"""Measures Proa beside the bare write path, hashicorp/raft, redis-server and etcd.

    bench/run.py BIN-FOLDER [--quick] [--only PART ...] [--data DIR] [--docs] [--minutes 10]
                 [--starts 11] [--seconds 2] [--clients 1 16 256 1024] [--proposers loop thread]
                 [--against OTHER-BIN-FOLDER]

Prints tables and the project's bars, met or missed. The parts are writes, machine, rests, peak, core,
tenfold, loads, callers, tail, server, commands, setups, distance, disks, batches, pipeline, etcd, pauses,
bursts, start, restart, memory, restores, catchup, transfer and failover.
Programs that are compared run in turn, so that other load affects all of them. --quick takes about a minute;
it runs the parts that have bars, unless --only names others or `all`.
--docs also writes tables, bars and plots to docs/. --minutes is for memory. The second line of options is for
writes, machine and peak; rests takes the first two. --against also measures the programs of another build,
for writes, commands, setups, distance, disks, batches and catchup.
The exit status is 1 only if a command failed.
"""

import argparse
import contextlib
import pathlib
import sys
import tempfile

import batches
import beside_etcd
import bursts
import callers
import catch_up
import core_alone
import distance
import failover
import follower_and_tls
import freed_memory
import large_snapshot
import loads
import long_log
import long_pipeline
import machine
import memory
import other_commands
import pauses
import peak_memory
import plot
import redis_benchmark
import restart
import restores
import rests
import slow_disks
import tables
import tail
import tenfold
import transfer
import writes

DOCS = pathlib.Path(__file__).resolve().parents[1] / "docs"
KINDS = ("loop", "thread")
COMPACT_BYTES = 200_000_000  # of log between two snapshots
QUICK_COMPACT_BYTES = 60_000_000
NO_SLOW_DISKS = "Slow disks are skipped: slow_sync.so is missing; build the target slow_sync."


@contextlib.contextmanager
def folder_for(arguments, part):
    """A new folder on the disk to measure, removed at the end."""
    print(f"measures: {part}", file=sys.stderr, flush=True)
    with tempfile.TemporaryDirectory(prefix="proa-bench-", dir=arguments.data) as folder:
        yield pathlib.Path(folder)


def picture(name: str, description: str, svg: str) -> str:
    """Stores the picture in the manual, and returns the Markdown that shows it."""
    (DOCS / "images" / f"{name}.svg").write_text(svg, encoding="utf-8")
    return f"![{description}](images/{name}.svg)"


def starts_of(arguments):
    """The parts writes, machine and peak show the same runs."""
    if arguments.measured:
        return arguments.measured
    load = writes.Load(arguments.clients, arguments.seconds, warm_up=0 if arguments.quick else 0.5)
    programs = writes.programs_of(arguments.binaries, arguments.proposers, arguments.against,
                                  compact_bytes=QUICK_COMPACT_BYTES if arguments.quick else COMPACT_BYTES)
    programs |= writes.peers_of(arguments.binaries)
    variants = machine.VARIANTS if "machine" in arguments.only else {}
    for number in range(1, arguments.starts + 1):
        with folder_for(arguments, f"writes, start {number} of {arguments.starts}") as folder:
            arguments.measured.append(
                writes.one_start(arguments.binaries, folder, load, programs, variants, number))
    return arguments.measured


def measure_writes(arguments):
    starts = starts_of(arguments)
    text = [f"Writes of 256 bytes on three servers, each write synced; medians, starts: {len(starts)}",
            writes.write_table(starts)]
    if arguments.docs:
        text.append(picture("performance", "Commits a second by number of clients",
                            plot.plot(writes.rates(starts))))
    if "loop" in arguments.proposers:
        text += ["Median microseconds from the leader's inbox until a round of commands has passed each\n"
                 "stage; `disk` is one write and sync alone, `follower` one request to a follower:",
                 writes.stage_table(starts)]
    if arguments.against:
        text.append(writes.comparison_table(starts, arguments.proposers))
    return text, writes.write_bars(starts)


def measure_machine(arguments):
    starts = starts_of(arguments)
    return ["The median of the starts, and the range of their middle half:",
            *(machine.ratio_table(starts, *ratio) for ratio in machine.RATIOS), machine.stolen_table(starts),
            *machine.peer_table(starts)], []


def measure_rests(arguments: argparse.Namespace) -> tuple[list[str], list[tables.Bar]]:
    by_name = rests.loads(arguments.seconds, warm_up=0 if arguments.quick else 0.5)
    programs = writes.programs_of(arguments.binaries, ["loop"], None,
                                  compact_bytes=QUICK_COMPACT_BYTES if arguments.quick else COMPACT_BYTES)
    programs = {name: [*command, writes.TO_ALL] for name, command in programs.items()}
    starts: dict[str, list[writes.Start]] = {name: [] for name in by_name}
    for number in range(1, arguments.starts + 1):
        for name, load in sorted(by_name.items(), reverse=number % 2 == 0):
            with folder_for(arguments, f"writes {name}, start {number} of {arguments.starts}") as folder:
                starts[name].append(writes.one_start(arguments.binaries, folder, load, programs, {}, number))
    return [f"The median of {arguments.starts} starts, and the range of their middle half:",
            rests.rests_table(starts)], []


def measure_peak(arguments: argparse.Namespace) -> tuple[list[str], list[tables.Bar]]:
    starts = starts_of(arguments)
    return peak_memory.memory_table(starts), [peak_memory.memory_bar(starts)]


def measure_core(arguments: argparse.Namespace) -> tuple[list[str], list[tables.Bar]]:
    return core_alone.measure(arguments.binaries / "core_speed", arguments.seconds)


def measure_tenfold(arguments):
    with folder_for(arguments, "tenfold") as folder:
        return [tenfold.measure(arguments.binaries, folder, arguments.seconds)], []


def measure_loads(arguments):
    with folder_for(arguments, "loads") as folder:
        return loads.measure(arguments.binaries, folder, (1 if arguments.quick else 4) * arguments.seconds,
                             compact_bytes=0 if arguments.quick else COMPACT_BYTES)


def measure_callers(arguments: argparse.Namespace) -> tuple[list[str], list[tables.Bar]]:
    with folder_for(arguments, "callers") as folder:
        return [callers.measure(arguments.binaries, folder, 2 * arguments.seconds, arguments.quick)], []


def measure_tail(arguments):
    with folder_for(arguments, "tail") as folder:
        parts, bars = tail.measure(arguments.binaries, folder, arguments.seconds,
                                   compact_bytes=0 if arguments.quick else COMPACT_BYTES,
                                   turns=1 if arguments.quick else 10)
        mib, seconds = (16, 0.1) if arguments.quick else (1024, 4)
        return [*parts, freed_memory.measure(folder, mib, seconds)], bars


def measure_server(arguments):
    if redis_benchmark.missing():
        return [], redis_benchmark.server_bars(None)
    with folder_for(arguments, "server") as folder:
        rates = redis_benchmark.measure(arguments.binaries / "proa", folder,
                                        rounds=1 if arguments.quick else 25,
                                        share_of_requests=0.25 if arguments.quick else 1)
    return (["Requests a second; every server syncs each write:",
             redis_benchmark.server_table(rates)], redis_benchmark.server_bars(rates))


def measure_commands(arguments: argparse.Namespace) -> tuple[list[str], list[tables.Bar]]:
    if why := redis_benchmark.missing():
        return [f"Other commands are skipped: {why}"], []
    rounds, share = (1, 0.05) if arguments.quick else (9, 1.0)
    other = arguments.against / "proa" if arguments.against else None
    with folder_for(arguments, "commands") as folder:
        rates = other_commands.measure(arguments.binaries / "proa", other, folder, rounds, share)
    return [f"Requests a second, median of {rounds}:", redis_benchmark.server_table(rates)], []


def measure_setups(arguments: argparse.Namespace) -> tuple[list[str], list[tables.Bar]]:
    if why := memory.missing():
        return [f"Followers and TLS are skipped: {why}"], []
    rounds, share = (1, 0.05) if arguments.quick else (15, 1.0)
    other = arguments.against / "proa" if arguments.against else None
    with folder_for(arguments, "setups") as folder:
        rates = follower_and_tls.measure(arguments.binaries / "proa", other, folder, rounds, share)
    return [f"Requests a second, median of {rounds}:", redis_benchmark.server_table(rates)], []


def builds_of(arguments: argparse.Namespace) -> dict[str, pathlib.Path]:
    other = {", other build": arguments.against / "proa"} if arguments.against else {}
    return {"": arguments.binaries / "proa", **other}


def measure_distance(arguments: argparse.Namespace) -> tuple[list[str], list[tables.Bar]]:
    setups, turns, seconds = (distance.SETUPS[:2], 1, 0.1) if arguments.quick else (distance.SETUPS, 7, 1.5)
    slow_sync = arguments.binaries / "slow_sync.so"
    skipped = []
    if not slow_sync.exists():
        skipped = [NO_SLOW_DISKS]
        setups = tuple(setup for setup in setups if not setup.has_slow_disks)
    with folder_for(arguments, "distance") as folder:
        return [*skipped, f"Medians of {turns} turns:",
                distance.measure(builds_of(arguments), slow_sync, folder, setups, turns, seconds)], []


def measure_disks(arguments: argparse.Namespace) -> tuple[list[str], list[tables.Bar]]:
    slow_sync = arguments.binaries / "slow_sync.so"
    if not slow_sync.exists():
        return [NO_SLOW_DISKS], []
    turns, seconds = (1, 0.1) if arguments.quick else (7, 4.0)
    with folder_for(arguments, "disks") as folder:
        return [f"Medians of {turns} turns:",
                slow_disks.measure(builds_of(arguments), slow_sync, folder, turns, seconds)], []


def measure_batches(arguments: argparse.Namespace) -> tuple[list[str], list[tables.Bar]]:
    if why := redis_benchmark.missing():
        return [f"Transactions and short pipelines are skipped: {why}"], []
    rounds, seconds = (1, 0.05) if arguments.quick else (15, 0.5)
    other = arguments.against / "proa" if arguments.against else None
    with folder_for(arguments, "batches") as folder:
        return [batches.measure(arguments.binaries / "proa", other, folder, rounds, seconds)], []


def measure_pipeline(arguments: argparse.Namespace) -> tuple[list[str], list[tables.Bar]]:
    if why := redis_benchmark.missing():
        return [f"Long pipelines are skipped: {why}"], []
    lengths, rounds = ((10_000,), 1) if arguments.quick else ((300_000, 3_000_000), 5)
    with folder_for(arguments, "pipeline") as folder:
        return [long_pipeline.measure(arguments.binaries / "proa", folder, lengths, rounds)], []


def measure_etcd(arguments: argparse.Namespace) -> tuple[list[str], list[tables.Bar]]:
    if not (arguments.binaries / "client_load").exists():
        return [], beside_etcd.etcd_bars(None)
    with folder_for(arguments, "etcd") as folder:
        rates = beside_etcd.measure(arguments.binaries, folder, rounds=1 if arguments.quick else 11,
                                    seconds=0.1 if arguments.quick else 0.5)
    return [beside_etcd.etcd_table(rates)], beside_etcd.etcd_bars(rates)


def measure_pauses(arguments):
    if why := redis_benchmark.missing():
        return [f"Pauses are skipped: {why}"], []
    keys = 50_000 if arguments.quick else 3_000_000
    with folder_for(arguments, "pauses") as folder:
        waits = pauses.measure(arguments.binaries / "proa", folder, keys, 0.2 if arguments.quick else 3)
    with folder_for(arguments, "pauses of a large snapshot") as folder:
        large = large_snapshot.measure(arguments.binaries / "proa", folder, 8 if arguments.quick else 1024,
                                       rounds=1 if arguments.quick else 5)
    return [f"With {keys:,} keys that expire, while 50 clients write with `-P 16`:",
            pauses.pauses_table(waits), large], []


def measure_bursts(arguments: argparse.Namespace) -> tuple[list[str], list[tables.Bar]]:
    if why := redis_benchmark.missing():
        return [f"Bursts are skipped: {why}"], []
    clients, many_clients, rounds = (5, 50, 1) if arguments.quick else (500, 9000, 3)
    with folder_for(arguments, "bursts") as folder:
        return [bursts.measure(arguments.binaries / "proa", folder, clients, many_clients, rounds)], []


def measure_start(arguments):
    entries = 500_000 if arguments.quick else 10_000_000
    if why := long_log.missing(pathlib.Path(arguments.data), entries):
        return [], long_log.start_bars(entries, {}, why)
    times = {}
    for batch in long_log.BATCHES[:1] if arguments.quick else long_log.BATCHES:
        with folder_for(arguments, "start") as folder:
            times[batch] = long_log.measure(arguments.binaries / "long_log", folder, entries, batch,
                                            starts=1 if arguments.quick else 5)
    return ([f"Start of one server whose log has {entries:,} entries and is not in the page cache:",
             long_log.start_table(times)], long_log.start_bars(entries, times))


def measure_restart(arguments: argparse.Namespace) -> tuple[list[str], list[tables.Bar]]:
    if why := redis_benchmark.missing():
        return [f"Restarts are skipped: {why}"], []
    rows, starts = (restart.ROWS[:1], 1) if arguments.quick else (restart.ROWS, 5)
    with folder_for(arguments, "restart") as folder:
        return [restart.measure(arguments.binaries / "proa", folder, rows, starts)], []


def measure_memory(arguments):
    if why := memory.missing():
        return [], memory.memory_bars([], why)
    seconds = 3 if arguments.quick else 60 * arguments.minutes
    with folder_for(arguments, "memory") as folder:
        thirds = memory.measure(arguments.binaries / "proa", folder, seconds,
                                pauses=1 if arguments.quick else 3)
    text = [f"A run of {seconds} seconds with {sum(map(len, thirds))} cycles:", memory.memory_table(thirds)]
    if arguments.docs:
        text.append(picture("memory", "The peak of the memory in each cycle", memory.memory_plot(thirds)))
    return text, memory.memory_bars(thirds)


def measure_restores(arguments):
    if why := memory.missing():
        return [], restores.restores_bars(None, why)
    with folder_for(arguments, "restores") as folder:
        steps = restores.measure(arguments.binaries / "proa", folder,
                                 keys=20_000 if arguments.quick else 200_000,
                                 snapshots=2 if arguments.quick else 6,
                                 idle_seconds=1 if arguments.quick else 2)
    return [restores.restores_table(steps)], restores.restores_bars(steps)


def measure_catch_up(arguments: argparse.Namespace) -> tuple[list[str], list[tables.Bar]]:
    if why := memory.missing():
        return [f"Catching up is skipped: {why}"], []
    tests, rounds = (catch_up.QUICK, 1) if arguments.quick else (catch_up.MISSED, 5)
    with folder_for(arguments, "catchup") as folder:
        return [f"Medians of {rounds} runs:",
                catch_up.measure(builds_of(arguments), folder, tests, rounds)], []


def measure_transfer(arguments):
    mebibytes = 16 if arguments.quick else 512
    with folder_for(arguments, "transfer") as folder:
        transfers = transfer.measure(arguments.binaries / "proa", folder, mebibytes,
                                     rounds=1 if arguments.quick else 9)
    return ([f"A snapshot of {mebibytes} MiB; medians, transfers: {len(transfers)}",
             transfer.transfer_table(transfers)], [transfer.transfer_bar(transfers)])


def measure_failover(arguments):
    with folder_for(arguments, "failover") as folder:
        seconds = failover.measure(arguments.binaries / "proa", folder, rounds=3 if arguments.quick else 20)
    return [], [failover.failover_bar(seconds)]


PARTS = {"writes": measure_writes, "machine": measure_machine, "rests": measure_rests,
         "peak": measure_peak, "core": measure_core, "tenfold": measure_tenfold, "loads": measure_loads,
         "callers": measure_callers, "tail": measure_tail, "server": measure_server,
         "commands": measure_commands, "setups": measure_setups, "distance": measure_distance,
         "disks": measure_disks, "batches": measure_batches, "pipeline": measure_pipeline,
         "etcd": measure_etcd, "pauses": measure_pauses, "bursts": measure_bursts, "start": measure_start,
         "restart": measure_restart, "memory": measure_memory, "restores": measure_restores,
         "catchup": measure_catch_up, "transfer": measure_transfer, "failover": measure_failover}
PARTS_WITH_BARS = ("writes", "peak", "core", "loads", "tail", "server", "etcd", "start", "memory", "restores",
                   "transfer", "failover")


def parse_arguments():
    parser = argparse.ArgumentParser()
    parser.add_argument("binaries", type=pathlib.Path)
    parser.add_argument("--quick", action="store_true", help="the parts with bars, in about a minute")
    parser.add_argument("--only", nargs="+", choices=[*PARTS, "all"], metavar="PART",
                        help=f"all, or any of: {' '.join(PARTS)}")
    parser.add_argument("--data", default=".", help="a folder on the disk to measure")
    parser.add_argument("--docs", action="store_true", help="write the figures to docs/performance.md")
    parser.add_argument("--minutes", type=int, default=10, help="of the part memory")
    parser.add_argument("--starts", type=int, help="11, or 1 with --quick")
    parser.add_argument("--seconds", type=float, help="measured time of a run: 2, or 0.1 with --quick")
    parser.add_argument("--clients", type=int, nargs="+", default=[1, 16, 256, 1024])
    parser.add_argument("--proposers", nargs="+", choices=KINDS, default=KINDS)
    parser.add_argument("--against", type=pathlib.Path, help="programs of another build")
    parser.set_defaults(measured=[])
    arguments = parser.parse_args()
    if arguments.docs and (arguments.quick or arguments.against):
        parser.error("--docs needs a full run, without --quick and --against")
    if not pathlib.Path(arguments.data).is_dir():
        parser.error(f"--data {arguments.data} is no folder; create it on the disk to measure")
    arguments.only = arguments.only or (PARTS_WITH_BARS if arguments.quick else list(PARTS))
    if "all" in arguments.only:
        arguments.only = list(PARTS)
    arguments.starts = arguments.starts or (1 if arguments.quick else 11)
    arguments.seconds = arguments.seconds or (0.1 if arguments.quick else 2)
    return arguments


def write_to_docs(part, figures):
    page = DOCS / "performance.md"
    page.write_text(tables.with_figures(page.read_text(encoding="utf-8"), part, figures), encoding="utf-8")


def main():
    arguments = parse_arguments()
    all_bars = []
    for part in arguments.only:
        text, bars = PARTS[part](arguments)
        for block in text:
            print(block + "\n", flush=True)
        was_skipped = not text and all(bar.figure is None for bar in bars)
        if arguments.docs and not was_skipped:
            write_to_docs(part, "\n\n".join([*text, tables.bar_table(bars)] if bars else text))
        all_bars += bars
    if all_bars:
        print(tables.bar_table(all_bars))


if __name__ == "__main__":
    main()
