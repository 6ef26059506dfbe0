"""The longest wait of one client while many others send requests at the same moment."""

import contextlib
import dataclasses
import math
import pathlib
import resource
import selectors
import socket
import statistics
import time
from concurrent.futures import ProcessPoolExecutor

from pauses import longest_wait
from redis_benchmark import REDIS, redis_server
from servers import Client, Cluster, RedisError
from tables import table

SILENCE_SECONDS_MAX = 120
OTHER_FILES = 500  # that a server keeps for other things than its clients
LAST_REPLY = b"the end\r\n"


@dataclasses.dataclass(frozen=True)
class Burst:
    name: str
    clients: int
    requests: bytes  # of each client


@dataclasses.dataclass
class Progress:
    connection: socket.socket
    unsent: memoryview
    last_received: bytes = b""


def request(*words: object) -> bytes:
    return Client.encode(words)


def all_bursts(clients: int, many_clients: int) -> list[Burst]:
    read, write = request("GET", "key"), request("SET", "key", 1)
    return [
        Burst("4,000 `GET`s", clients, 4000 * read),
        Burst("a transaction of 4,000 `SET`s", clients, request("MULTI") + 4000 * write + request("EXEC")),
        Burst("`MGET` of 5,000 keys", clients, request("MGET", *range(5000))),
        Burst("`SET` of 1 MiB", clients, request("SET", "large", "x" * 2**20)),
        Burst("4 `COMMAND`s", clients, 4 * request("COMMAND")),
        Burst("a transaction of 20 `COMMAND`s and `SET`", clients // 2,
              request("MULTI") + 20 * request("COMMAND") + write + request("EXEC")),
        Burst("40 `GET`s", many_clients, 40 * read),
        Burst("120 inline `GET`s", many_clients, 120 * b"GET k\r\n"),
        Burst("30 `SET`s", many_clients, 30 * write),
        Burst("`GET` of 30 kB", many_clients, request("GET", "page")),
    ]


def send_at_once(port: int, clients: int, requests: bytes) -> None:
    """Returns when each client has all its replies."""
    text = memoryview(requests + request("ECHO", LAST_REPLY.decode().strip()))
    with contextlib.ExitStack() as stack, selectors.DefaultSelector() as selector:
        for _ in range(clients):
            connection = stack.enter_context(socket.create_connection(("127.0.0.1", port)))
            connection.setblocking(False)
            selector.register(connection, selectors.EVENT_READ | selectors.EVENT_WRITE,
                              Progress(connection, text))
        while selector.get_map():
            ready = selector.select(SILENCE_SECONDS_MAX)
            if not ready:
                raise RuntimeError(f"the server on port {port} was silent for {SILENCE_SECONDS_MAX} s")
            for key, events in ready:
                go_on(selector, key.data, events)


def go_on(selector: selectors.BaseSelector, client: Progress, events: int) -> None:
    if events & selectors.EVENT_WRITE:
        client.unsent = client.unsent[client.connection.send(client.unsent):]
        if not client.unsent:
            selector.modify(client.connection, selectors.EVENT_READ, client)
    if events & selectors.EVENT_READ:
        received = client.connection.recv(2**16)
        if not received:
            raise RuntimeError("the server has closed a connection during a burst")
        client.last_received = (client.last_received + received)[-len(LAST_REPLY):]
        if client.last_received == LAST_REPLY:
            selector.unregister(client.connection)


def wait_and_seconds(port: int, burst: Burst, follower_port: int | None = None) -> tuple[float, float]:
    """The burst comes from another process, so that it does not delay the client that measures."""
    with ProcessPoolExecutor(1) as other_process:
        other_process.submit(int).result()  # so that its start is not measured
        began = time.monotonic()
        sent = other_process.submit(send_at_once, port, burst.clients, burst.requests)
        command = ("GET", "key") if follower_port else ("PING",)
        try:
            wait = longest_wait(follower_port or port, sent.result, command)
        except RedisError:  # the follower has found no leader; the table counts the error
            sent.result()
            wait = math.inf
        return wait, time.monotonic() - began


def info_of(port: int, field: str) -> int:
    with contextlib.closing(Client(port)) as client:
        return int(client("INFO").split(f"{field}:")[1].split()[0])


def terms_and_errors(cluster: Cluster) -> tuple[int, int]:
    return (max(info_of(member.clients, "raft_term") for member in cluster.members),
            sum(info_of(member.clients, "total_error_replies") for member in cluster.members))


def leader_and_follower(cluster: Cluster) -> tuple[int, int]:
    """Their ports."""
    leader = cluster.member(cluster.wait_leader())
    return leader.clients, next(member.clients for member in cluster.members if member != leader)


def medians(runs: list[tuple[float, float]]) -> str:
    return (f"{statistics.median(wait for wait, _ in runs):,.0f} ms "
            f"({statistics.median(seconds for _, seconds in runs):.1f} s)")


def row_of(burst: Burst, cluster: Cluster, redis_port: int, rounds: int) -> tuple[str, ...]:
    before = terms_and_errors(cluster)
    at_leader, at_follower, at_redis = [], [], []
    for _ in range(rounds):
        at_leader.append(wait_and_seconds(leader_and_follower(cluster)[0], burst))
        leader, follower = leader_and_follower(cluster)
        at_follower.append(wait_and_seconds(leader, burst, follower))
        at_redis.append(wait_and_seconds(redis_port, burst))
    counts = (str(now - then) for now, then in zip(terms_and_errors(cluster), before, strict=True))
    return (burst.name, f"{burst.clients:,}", medians(at_leader), medians(at_follower), *counts,
            medians(at_redis))


def measure(program: pathlib.Path, folder: pathlib.Path, clients: int, many_clients: int, rounds: int) -> str:
    _, files_max = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (files_max, files_max))
    many_clients = min(many_clients, files_max - OTHER_FILES)
    with (contextlib.closing(Cluster(program, folder / "three", 3)) as cluster,
          redis_server(folder / "redis", "--tcp-backlog", 4096) as redis_port):
        cluster.start_all()
        for port in (leader_and_follower(cluster)[0], redis_port):
            send_at_once(port, 1, request("SET", "page", "x" * 30_000))
        rows = [row_of(burst, cluster, redis_port, rounds) for burst in all_bursts(clients, many_clients)]
    return (f"The longest wait, and in brackets the time of the burst; median of {rounds}. "
            "Elections and errors are those of all runs:\n\n" +
            table(("Each client sends", "Clients", "`PING`, leader", "`GET`, follower", "Elections", "Errors",
                   f"`PING`, {REDIS}"), rows))
