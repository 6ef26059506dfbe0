"""A rate limiter's script, BullMQ's jobs and an import, as ratios to Redis and Valkey."""

import contextlib
import pathlib
import statistics
import subprocess
import sys
import tempfile
import time

from harness import programs
from harness.part import Report, Run
from harness.tables import table
from runtimes import Command, Missing, Runtimes
from servers import Client, Cluster, Process, free_ports

from server.all_types import PEERS, Sending, Servers, all_servers, median_rates, version_of
from server.redis_benchmark import CLIENTS, PIPELINE, redis_server

LIMITER = """local count = redis.call('INCRBY', KEYS[1], ARGV[1])
if count == tonumber(ARGV[1]) then redis.call('PEXPIRE', KEYS[1], ARGV[2]) end
return {count, redis.call('PTTL', KEYS[1])}"""
BULLMQ_LOAD = pathlib.Path(__file__).with_name("bullmq_load.mjs")
IMPORTED_KEYS = 1_000_000
SECONDS_MAX = 600  # of one program


def ask(port: int, *words: object) -> object:
    with contextlib.closing(Client(port)) as client:
        return client(*words)


def row(name: str, own: float, replicated: float, single: float) -> list[str]:
    return [name, f"{own:,.0f}", f"/ {replicated:,.0f} = {own / replicated:.2f}",
            f"/ {single:,.0f} = {own / single:.2f}"]


def limiter_row(run: Run, servers: Servers, pipeline: int) -> list[str]:
    ports = (servers.proa[0], *servers.single)
    (digest,) = {ask(port, "SCRIPT", "LOAD", LIMITER) for port in (*ports, *servers.replicated)}
    command = f"EVALSHA {digest} 1 limit:# 1 60000"
    own, *single = median_rates(run, [Sending(port, command, pipeline) for port in ports], 8)
    # The best turn, since these servers stall whenever all their clients wait.
    replicated = max(Sending(port, command, pipeline, True).rate(run, 0) for port in 3 * servers.replicated)
    return row("a rate limiter's script" + (f", pipelines of {pipeline}" if pipeline > 1 else ""),
               own, replicated, max(single))


def jobs_per_second(run: Run, load: Command, port: int, *words: str) -> float:
    ask(port, "FLUSHALL")
    return float(subprocess.run([*load, str(port), "0.5" if run.quick else "2", *words], check=True,
                                stdout=subprocess.PIPE, text=True, timeout=SECONDS_MAX).stdout)


def bullmq_rows(run: Run, servers: Servers) -> list[list[str]]:
    try:
        load = Runtimes(run.binaries.resolve().parent).node(BULLMQ_LOAD)
    except Missing as missing:
        print(f"SKIPPED: BullMQ: {missing}", file=sys.stderr)
        return []
    turns = [[*(jobs_per_second(run, load, port) for port in (servers.proa[0], *servers.single)),
              *(jobs_per_second(run, load, port, "awaits-replica") for port in servers.replicated)]
             for _ in run.repeats(60)]
    own, *others = (statistics.median(rates) for rates in zip(*turns, strict=True))
    return [row("BullMQ's jobs", own, max(others[len(PEERS):]), max(others[:len(PEERS)]))]


def write_file(folder: pathlib.Path, keys: int) -> pathlib.Path:
    with redis_server(programs.PEERS / "redis-server", folder, "--enable-debug-command", "local") as port:
        ask(port, "DEBUG", "POPULATE", keys, "key", 64)
        ask(port, "SAVE")
    return folder / "dump.rdb"


def load_seconds(file: pathlib.Path) -> float:
    """As Redis logs them, without its start."""
    server = Process([programs.PEERS / "redis-server", "--port", *free_ports(1), "--bind", "127.0.0.1",
                      "--dir", file.parent, "--save", ""])
    try:
        return float(server.wait_line("DB loaded from disk").split()[-2])
    finally:
        server.kill()


def import_seconds(run: Run, file: pathlib.Path, keys: int) -> float:
    with (tempfile.TemporaryDirectory(dir=run.folder) as folder,
          contextlib.closing(Cluster(run.binaries / "proa", folder)) as cluster):
        cluster.start_all()
        leader = cluster.wait_leader()
        began = time.monotonic()
        done = cluster.run("import", str(file))
        took = time.monotonic() - began
        if done.returncode != 0 or cluster.client(leader)("DBSIZE") != keys:
            raise RuntimeError(f"proa import did not bring all {keys} keys: {done.stdout}{done.stderr}")
    return took


def import_text(run: Run) -> str:
    keys = IMPORTED_KEYS // 20 if run.quick else IMPORTED_KEYS
    file = write_file(run.folder / "file", keys)
    turns = [(import_seconds(run, file, keys), load_seconds(file)) for _ in run.repeats(20)]
    own, redis = (statistics.median(times) for times in zip(*turns, strict=True))
    return (f"`proa import` brings a file of {keys:,} strings of 64 bytes to three servers in {own:.2f} s. "
            f"That is {own / redis:.1f} times the {redis:.2f} s in which Redis loads it.")


def rates_table(run: Run) -> str:
    with all_servers(run) as servers:
        rows = [limiter_row(run, servers, pipeline) for pipeline in (1, PIPELINE)] + bullmq_rows(run, servers)
    return table(("In a second", "Proa", "Same durability", "One server"), rows)


def measure(run: Run) -> Report:
    rates, imported = rates_table(run), import_text(run)
    peers = " and ".join(version_of(programs.PEERS / peer) for peer in PEERS)
    return Report([f"`valkey-benchmark` with {CLIENTS} clients and BullMQ, beside {peers}.", rates, imported],
                  f"{rates}\n\n{imported}")
