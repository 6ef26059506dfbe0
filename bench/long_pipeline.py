"""One client sends a long pipeline of writes and reads only afterwards."""

import contextlib
import pathlib
import statistics
import time

from redis_benchmark import PROA, REDIS, proa_servers, redis_server
from servers import Client
from tables import table

VALUE_BYTES = 100
KEYS = 10_000
REPLY = b"+OK\r\n"


def seconds_of_pipeline(port: int, writes: int) -> float:
    piece = b"".join(Client.encode(("SET", key, "x" * VALUE_BYTES)) for key in range(KEYS))
    with contextlib.closing(Client(port)) as client:
        began = time.monotonic()
        for _ in range(writes // KEYS):
            client.socket.sendall(piece)
        if client.file.read(writes * len(REPLY)) != REPLY * writes:
            raise RuntimeError(f"the server on port {port} did not answer each of {writes} writes with OK")
        return time.monotonic() - began


def measure(program: pathlib.Path, folder: pathlib.Path, lengths: tuple[int, ...], rounds: int) -> str:
    """Each length is a multiple of KEYS."""
    rows = []
    with redis_server(folder / "redis") as redis, proa_servers(program, folder / "three", 3) as proa:
        for writes in lengths:
            rates = [[writes / seconds_of_pipeline(port, writes) for port in (proa, redis)]
                     for _ in range(rounds)]
            rows.append((f"{writes:,} `SET`s of {VALUE_BYTES} bytes",
                         *(f"{statistics.median(of_one):,.0f}" for of_one in zip(*rates, strict=True))))
    return table((f"Requests a second in one pipeline, median of {rounds}", PROA, REDIS), rows)
