"""The longest wait of one client while many others send long requests at the same moment."""

from __future__ import annotations

import contextlib
import dataclasses
import pathlib
import selectors
import socket
import statistics
import time
from concurrent.futures import ProcessPoolExecutor

from pauses import longest_wait
from redis_benchmark import PROA, REDIS, redis_server
from servers import Client, Cluster
from tables import table

SILENCE_SECONDS_MAX = 120
LAST_REPLY = b"the end\r\n"


@dataclasses.dataclass
class Progress:
    connection: socket.socket
    unsent: memoryview
    last_received: bytes = b""


def request(*words: object) -> bytes:
    return Client.encode(words)


def all_bursts() -> dict[str, bytes]:
    """What each client sends."""
    return {
        "4,000 `GET`s": 4000 * request("GET", "key"),
        "a transaction of 4,000 `SET`s": request("MULTI") + 4000 * request("SET", "key", 1) + request("EXEC"),
        "`MGET` of 5,000 keys": request("MGET", *range(5000)),
        "`SET` of 1 MiB": request("SET", "large", "x" * 2**20),
        "4 `COMMAND`s": 4 * request("COMMAND"),
    }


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


def wait_and_seconds(port: int, clients: int, requests: bytes) -> tuple[float, float]:
    """The burst comes from another process, so that it does not delay the client that measures."""
    with ProcessPoolExecutor(1) as other_process:
        began = time.monotonic()
        burst = other_process.submit(send_at_once, port, clients, requests)
        return longest_wait(port, burst.result, ("PING",)), time.monotonic() - began


def term_of(cluster: Cluster) -> int:
    return int(cluster.client(cluster.wait_leader())("INFO").split("raft_term:")[1].split()[0])


def medians(runs: list[tuple[float, float]]) -> str:
    return (f"{statistics.median(wait for wait, _ in runs):,.0f} ms "
            f"({statistics.median(seconds for _, seconds in runs):.1f} s)")


def measure(program: pathlib.Path, folder: pathlib.Path, clients: int, rounds: int) -> str:
    rows = []
    with (contextlib.closing(Cluster(program, folder / "three", 3)) as cluster,
          redis_server(folder / "redis") as redis_port):
        cluster.start_all()
        for name, requests in all_bursts().items():
            term = term_of(cluster)
            proa, redis = [], []
            for _ in range(rounds):
                leader = cluster.member(cluster.wait_leader())
                proa.append(wait_and_seconds(leader.clients, clients, requests))
                redis.append(wait_and_seconds(redis_port, clients, requests))
            rows.append((name, medians(proa), str(term_of(cluster) - term), medians(redis)))
    return (f"The longest `PING`, and in brackets the time of the burst; median of {rounds}:\n\n" +
            table((f"Each of {clients} clients sends", PROA, "Elections in all runs", REDIS), rows))
