"""The longest wait of a writing client while a server stores a large snapshot and deletes an old one."""

import contextlib
import pathlib
import statistics
import time
from collections.abc import Callable

from pauses import longest_wait, save_in_background
from redis_benchmark import PROA, REDIS, proa_servers, redis_server
from servers import Client
from tables import table

VALUE_BYTES = 1 << 20
RETAINED = 2  # each further snapshot deletes an old one


def cells_of(port: int, mebibytes: int, rounds: int, save: Callable[[Client], object]) -> tuple[str, str]:
    waits, seconds = [], []
    with contextlib.closing(Client(port)) as client:
        for key in range(mebibytes):
            client("SET", key, "x" * VALUE_BYTES)
        for _ in range(RETAINED + rounds):
            client("INCR", "rounds")  # without a change Proa takes no snapshot
            began = time.monotonic()
            waits.append(longest_wait(port, lambda: save(client), ("INCR", "probe")))
            seconds.append(time.monotonic() - began)
    return f"{statistics.median(waits[RETAINED:]):.0f}", f"{statistics.median(seconds[RETAINED:]):.1f}"


def measure(program: pathlib.Path, folder: pathlib.Path, mebibytes: int, rounds: int) -> str:
    with proa_servers(program, folder / "three", 3) as port:
        proa = cells_of(port, mebibytes, rounds, lambda client: client("SAVE"))
    with redis_server(folder / "redis", "--auto-aof-rewrite-percentage", 0, "--rdbcompression", "no") as port:
        redis = cells_of(port, mebibytes, rounds, save_in_background)
    return table((f"A snapshot of {mebibytes} MiB, median of {rounds}", "Longest write in ms", "Seconds"),
                 [(PROA, *proa), (REDIS, *redis)])
