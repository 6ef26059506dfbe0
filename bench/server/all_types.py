"""Rates and memory of each type of Redis, and the time to wake a client, as ratios to Redis and Valkey."""

import contextlib
import csv
import pathlib
import statistics
import subprocess
import time
from collections.abc import Iterator, Sequence
from typing import NamedTuple

from harness import programs
from harness.part import Report, Run
from harness.tables import table
from servers import Client

from server import element_memory
from server.redis_benchmark import CLIENTS, KEYS, PIPELINE, proa_servers, redis_server

PEERS = ("redis-server", "valkey-server")
WAKE_UPS = 300


class Load(NamedTuple):
    """`#` stands for one of KEYS numbers. Each write changes something, since Redis logs no other."""

    name: str
    write: str
    read: str


LOADS = (Load("strings", "SET k:# __data__", "GET k:#"),
         Load("small hashes", "HSET k:# # __data__", "HGETALL k:#"),
         Load("a large hash", "HSET k # __data__", "HGET k #"),
         Load("small lists", "RPUSH k:# __data__", "LRANGE k:# 0 9"),
         Load("a large list", "RPUSH k __data__", "LRANGE k 0 9"),
         Load("small sets", "SADD k:# m#", "SMEMBERS k:#"),
         Load("a large set", "SADD k #:#", "SISMEMBER k #:#"),
         Load("small sorted sets", "ZADD k:# # m#", "ZRANGE k:# 0 9"),
         Load("a large sorted set", "ZADD k # m#", "ZRANK k m#"),
         Load("small streams", "XADD k:# * job __data__", "XRANGE k:# - + COUNT 10"),
         Load("a large stream", "XADD k * job __data__", "XREVRANGE k + - COUNT 10"))


class Servers(NamedTuple):
    """Ports."""

    proa: list[int]  # the leader first
    single: list[int]  # one of each peer
    replicated: list[int]  # one of each peer, with two replicas


class Sending(NamedTuple):
    port: int
    command: str
    pipeline: int
    awaits_replica: bool = False

    def rate(self, run: Run, commands: int) -> float:
        """Commands a second. With `awaits_replica`, each pipeline ends with a WAITAOF that does not count."""
        words = [str(self.pipeline), *self.command.replace("#", "__rand_int__").split()]
        if self.awaits_replica:
            words += [";", "WAITAOF", "1", "1", "0"]
        per_pipeline = self.pipeline + self.awaits_replica
        # At the end of a fixed number of commands, the last WAITAOFs would wait for up to a second.
        amount = (("--duration", "1") if self.awaits_replica and not run.quick
                  else ("-n", str(max(commands // self.pipeline, 4 * CLIENTS) * per_pipeline)))
        program = str(programs.find(run.binaries, "valkey-benchmark"))
        printed = subprocess.run([program, "-p", str(self.port), "-c", str(CLIENTS), "-r", str(KEYS),
                                  "-d", "16", *amount, "--csv", "--", *words],
                                 check=True, capture_output=True, text=True).stdout
        return float(next(csv.DictReader(printed.splitlines()))["rps"]) * self.pipeline / per_pipeline


@contextlib.contextmanager
def all_servers(run: Run) -> Iterator[Servers]:
    with contextlib.ExitStack() as running:
        start = running.enter_context
        servers = Servers(start(proa_servers(run.binaries / "proa", run.folder / "proa")), [], [])
        for peer in PEERS:
            program = programs.PEERS / peer
            servers.single.append(start(redis_server(program, run.folder / peer)))
            master = start(redis_server(program, run.folder / f"{peer}-master"))
            for replica in ("first", "second"):
                start(redis_server(program, run.folder / f"{peer}-{replica}",
                                   "--replicaof", "127.0.0.1", master))
            servers.replicated.append(master)
        yield servers


def median_rates(run: Run, sendings: Sequence[Sending], seconds: float) -> list[float]:
    """In turns; the first one only finds how many commands take a fifth of a second."""
    counts = [round(sending.rate(run, 0) * (0.02 if run.quick else 0.2)) for sending in sendings]
    turns = [[sending.rate(run, count) for sending, count in zip(sendings, counts, strict=True)]
             for _ in run.repeats(seconds)]
    return [statistics.median(rates) for rates in zip(*turns, strict=True)]


def ratios_of(run: Run, servers: Servers, load: Load) -> list[str]:
    leader = servers.proa[0]
    for port in (leader, *servers.single, *servers.replicated):
        with contextlib.closing(Client(port)) as client:
            client("FLUSHALL")
        Sending(port, load.write, 256).rate(run, 0 if run.quick else 2 * KEYS)
    durable, single, reads = [], [], []
    for pipeline in (1, PIPELINE):
        own, *others = median_rates(
            run, [Sending(port, load.read, pipeline) for port in (leader, *servers.single)], 2.5)
        reads.append(own / max(others))
    for pipeline in (1, PIPELINE):
        own, *others = median_rates(
            run, [Sending(port, load.write, pipeline) for port in (leader, *servers.single)], 2.5)
        single.append(own / max(others))
        # The best turn, since these servers stall whenever all their clients wait.
        durable.append(own / max(Sending(port, load.write, pipeline, True).rate(run, 0)
                                 for port in 2 * servers.replicated))
    return [f"{plain:.2f}, {pipelined:.2f}" for plain, pipelined in (durable, single, reads)]


def wake_up_in_writes(pushing: int, waiting: int, times: int) -> float:
    """The median time from a push until the blocked client has it, divided by that of a push alone."""
    alone, until_woken = [], []
    with (contextlib.closing(Client(pushing)) as producer, contextlib.closing(Client(waiting)) as worker,
          contextlib.closing(Client(waiting)) as observer):
        for _ in range(times):
            began = time.perf_counter()
            producer("RPUSH", "unread", "job")
            alone.append(time.perf_counter() - began)
            worker.socket.sendall(Client.encode(("BLPOP", "jobs", 10)))
            while "blocked_clients:1" not in observer("INFO", "clients"):
                pass
            time.sleep(0.002)  # until all servers are idle
            began = time.perf_counter()
            producer.socket.sendall(Client.encode(("RPUSH", "jobs", "job")))
            if worker.reply() != ["jobs", "job"]:
                raise RuntimeError("the blocked client did not get its job")
            until_woken.append(time.perf_counter() - began)
            producer.reply()
            time.sleep(0.002)
    return statistics.median(until_woken) / statistics.median(alone)


def version_of(program: pathlib.Path) -> str:
    name, _, version, *_ = subprocess.check_output([program, "--version"], text=True).split()
    return f"{name} {version.removeprefix('v=')}"


def measure(run: Run) -> Report:
    loads = LOADS[:3] if run.quick else LOADS
    with all_servers(run) as servers:
        leader, follower, other = servers.proa
        times = WAKE_UPS // 10 if run.quick else WAKE_UPS
        wake_ups = [wake_up_in_writes(*ports, times)
                    for ports in ((leader, follower), (follower, leader), (follower, other))]
        rows = [[load.name, *ratios_of(run, servers, load)] for load in loads]
    for row in rows:
        own, valkey = element_memory.bytes_per_element(run, row[0])
        row.append(f"{own:.0f} / {valkey:.0f} = {own / valkey:.2f}")
    shown = table(("Ratio without, with a pipeline", "Writes, same durability", "Writes, one server",
                   "Reads, one server", "Bytes for an element / Valkey"), rows)
    woken = ("A push reaches a blocked client in the time of {:.1f} writes from the leader to a follower, "
             "{:.1f} the other way, and {:.1f} between followers.").format(*wake_ups)
    peers = " and ".join(version_of(programs.PEERS / peer) for peer in PEERS)
    return Report([f"`valkey-benchmark` with {CLIENTS} clients, values of 16 bytes and pipelines of "
                   f"{PIPELINE}, beside {peers}.", shown, woken], f"{shown}\n\n{woken}")
