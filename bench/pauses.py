"""The longest wait of a reading client while a server with many keys takes a snapshot or is emptied."""

import contextlib
import pathlib
import subprocess
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor

from redis_benchmark import PROA, REDIS, proa_servers, redis_server
from servers import Client
from tables import table

Waits = dict[str, dict[str, float]]  # milliseconds, by step and by server


def writes(port: int, *words: object) -> list[str]:
    """Each write has a random key and a deadline."""
    return [str(word) for word in ("redis-benchmark", "-p", port, "-c", 50, "-P", 16, "-q", *words,
                                   "SET", "key:__rand_int__", "value", "EX", 86_400)]


@contextlib.contextmanager
def under_load(port: int) -> Iterator[None]:
    with subprocess.Popen(writes(port, "-r", 100_000, "-n", 10**9), stdout=subprocess.DEVNULL) as load:
        try:
            yield
            if load.poll() is not None:
                raise RuntimeError("redis-benchmark has ended: a write failed")
        finally:
            load.kill()


def longest_wait(port: int, step: Callable[[], object], command: tuple[str, ...] = ("GET", "probe")) -> float:
    """Of a client that repeats the command until the step has ended."""
    longest = 0.0
    with contextlib.closing(Client(port)) as client, ThreadPoolExecutor(1) as other_thread:
        running = other_thread.submit(step)
        while not running.done():
            began = time.monotonic()
            client(*command)
            longest = max(longest, time.monotonic() - began)
        running.result()
    return 1000 * longest


def waits_of(port: int, keys: int, seconds: float, save: Callable[[Client], object]) -> dict[str, float]:
    subprocess.run(writes(port, "-r", 10**9, "-n", keys), check=True, stdout=subprocess.DEVNULL)
    with contextlib.closing(Client(port)) as client, under_load(port):
        def flush() -> None:
            client("FLUSHALL", "ASYNC")
            time.sleep(seconds)

        time.sleep(seconds)
        return {"only writes": longest_wait(port, lambda: time.sleep(seconds)),
                "a snapshot": longest_wait(port, lambda: save(client)),
                "`FLUSHALL ASYNC`": longest_wait(port, flush)}


def save_in_background(client: Client) -> None:
    client("BGSAVE")
    while "rdb_bgsave_in_progress:1" in client("INFO", "persistence"):
        time.sleep(0.05)


def measure(program: pathlib.Path, folder: pathlib.Path, keys: int, seconds: float) -> Waits:
    with proa_servers(program, folder / "three", 3) as port:
        proa = waits_of(port, keys, seconds, lambda client: client("SAVE"))
    with redis_server(folder / "redis", "--auto-aof-rewrite-percentage", 0) as port:
        redis = waits_of(port, keys, seconds, save_in_background)
    return {step: {PROA: proa[step], REDIS: redis[step]} for step in proa}


def pauses_table(waits: Waits) -> str:
    return table(("Longest `GET` in ms during", PROA, REDIS),
                 [(step, f"{of[PROA]:.0f}", f"{of[REDIS]:.0f}") for step, of in waits.items()])
