"""The rates of `proa serve`, beside redis-server and etcd or beside another build."""

import contextlib
import pathlib
import statistics
import subprocess

from harness import programs
from harness.part import Report, Run
from harness.tables import comparison, table

from server import beside_etcd
from server.redis_benchmark import (
    CLIENTS,
    KEYS,
    PIPELINE,
    Rates,
    Test,
    fill,
    in_turns,
    proa_servers,
    redis_server,
)

TESTS = (Test("SET"), Test("GET"), Test("SET", pipeline=PIPELINE), Test("GET", pipeline=PIPELINE))
PROA, FOLLOWER, ALONE = "Proa", "Proa at a follower", "Proa, one server"
REDIS, REPLICATED = "Redis", "Redis, two replicas"


def beside_redis(run: Run) -> dict[str, Rates]:
    with contextlib.ExitStack() as running:
        start = running.enter_context
        leader, follower, _ = start(proa_servers(run.binaries / "proa", run.folder / "three"))
        (alone,) = start(proa_servers(run.binaries / "proa", run.folder / "one", 1))
        ports = {PROA: leader, FOLLOWER: follower, ALONE: alone}
        if redis := programs.find(run.binaries, "redis-server"):
            ports[REDIS] = start(redis_server(redis, run.folder / "redis"))
            ports[REPLICATED] = start(redis_server(redis, run.folder / "master"))
            for replica in ("replica1", "replica2"):
                start(redis_server(redis, run.folder / replica,
                                   "--replicaof", "127.0.0.1", ports[REPLICATED]))
        if not run.quick:
            for port in set(ports.values()) - {follower}:
                fill(port)
        return in_turns({str(test): (test, ports) for test in TESTS}, run.repeats(75),
                        0.05 if run.quick else 0.4)


def report(redis: dict[str, Rates], etcd: beside_etcd.Rates | None, versions: list[str]) -> Report:
    servers = next(iter(redis.values()))
    shown = table((f"Requests a second, {CLIENTS} clients", *servers),
                  [(name, *(f"{statistics.median(turns):,.0f}" for turns in rates.values()))
                   for name, rates in redis.items()])
    blocks = [f"`redis-benchmark` on {KEYS:,} keys with values of 3 bytes; medians of {len(servers[PROA])} "
              "turns. Proa has three servers, unless the column says one. Every server syncs each write.",
              shown]
    if etcd:
        blocks += ["Three servers each. Each client has one call open, on a key of its own with 256 bytes:",
                   beside_etcd.full_table(etcd)]
    return Report([*blocks, f"Peers: {', '.join(versions)}."] if versions else blocks,
                  f"{shown}\n\n{beside_etcd.short_table(etcd)}" if etcd else shown)


def versions_of_peers(run: Run) -> list[str]:
    def third_word(*command: str | pathlib.Path) -> str:
        return subprocess.check_output(command, text=True).split()[2]

    versions = []
    if redis := programs.find(run.binaries, "redis-server"):
        versions.append(f"Redis {third_word(redis, '--version').removeprefix('v=')}")
    if run.has("client_load"):
        versions.append(f"etcd {third_word(run.binaries / 'client_load', 'etcd', '--version')}")
    return versions


def measure(run: Run) -> Report:
    return report(beside_redis(run), beside_etcd.measure(run) if run.has("client_load") else None,
                  versions_of_peers(run))


def compare(run: Run, other: pathlib.Path) -> Report:
    with (proa_servers(run.binaries / "proa", run.folder / "this") as this,
          proa_servers(other / "proa", run.folder / "other") as theirs):
        leaders, followers = ({"this": this[place], "other": theirs[place]} for place in (0, 1))
        if not run.quick:
            for port in leaders.values():
                fill(port)
        kinds = [(test, "", leaders) for test in TESTS[:3]] + [(Test("GET"), " at a follower", followers)]
        rates = in_turns({f"{test}{where}, clients: {clients}": (test._replace(clients=clients), ports)
                          for test, where, ports in kinds for clients in run.clients},
                         run.repeats(55), 0.05 if run.quick else 0.25)
    return Report([comparison("Requests a second", {name: list(zip(of["this"], of["other"], strict=True))
                                                    for name, of in rates.items()})])
