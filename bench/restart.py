"""The time from the start of one server with stored data until it answers a read."""

import contextlib
import pathlib
import shutil
import statistics
import time
from collections.abc import Callable, Iterator
from typing import NamedTuple

from long_log import drop_from_page_cache
from redis_benchmark import REDIS, Test, redis_server, requests_per_second
from servers import WAIT, Client, Cluster, RedisError
from tables import table

POLL_SECONDS = 0.005
Server = Callable[[], contextlib.AbstractContextManager[int]]  # runs on its port, and is then killed


class Data(NamedTuple):
    writes: int  # nearly each has a key of its own
    value_bytes: int
    is_in_snapshot: bool

    def __str__(self) -> str:
        place = "a snapshot" if self.is_in_snapshot else "the log"
        return f"{self.writes:,} values of {self.value_bytes:,} bytes in {place}"


ROWS = (Data(1000, 100, False), Data(3_000_000, 100, False), Data(3_000_000, 100, True),
        Data(100_000, 10_000, False), Data(100_000, 10_000, True))


def wait_for(is_done: Callable[[], object]) -> None:
    """A server that still loads answers with an error."""
    deadline = time.monotonic() + WAIT
    while time.monotonic() < deadline:
        with contextlib.suppress(RedisError):
            if is_done():
                return
        time.sleep(POLL_SECONDS)
    raise RuntimeError(f"the server did not give the expected answer in {WAIT} s")


def seconds_of_start(server: Server, folder: pathlib.Path, keys: int) -> float:
    drop_from_page_cache(folder)
    began = time.monotonic()
    with server() as port, contextlib.closing(Client(port)) as client:
        wait_for(lambda: client("DBSIZE") == keys)
        return time.monotonic() - began


def fill(server: Server, data: Data, compact: Callable[[Client], object]) -> int:
    """The number of keys."""
    words = ("-t", "set", "-P", "20", "-r", str(10**9), "-d", str(data.value_bytes))
    with server() as port, contextlib.closing(Client(port)) as client:
        wait_for(lambda: client("SET", "first", 1))
        requests_per_second(port, Test("SET", words, data.writes), data.writes)
        if data.is_in_snapshot:
            compact(client)
        return int(client("DBSIZE"))


def rewrite_log(client: Client) -> None:
    client("BGREWRITEAOF")
    done = {"aof_rewrite_in_progress:0", "aof_last_bgrewrite_status:ok"}
    wait_for(lambda: done <= set(client("INFO", "persistence").split()))


def row_of(program: pathlib.Path, folder: pathlib.Path, data: Data, starts: int) -> tuple[str, ...]:
    cluster = Cluster(program, folder, 1, flags=("--snapshot-entries", str(10**9), "--snapshot-bytes", "8gb"))

    @contextlib.contextmanager
    def proa() -> Iterator[int]:
        with contextlib.closing(cluster):
            cluster.start_all()
            yield cluster.members[0].clients

    def redis() -> contextlib.AbstractContextManager[int]:
        return redis_server(folder / "redis", "--auto-aof-rewrite-percentage", 0, "--rdbcompression", "no")

    servers: list[tuple[Server, int]] = [(proa, fill(proa, data, lambda client: client("SAVE"))),
                                         (redis, fill(redis, data, rewrite_log))]
    seconds = [[seconds_of_start(server, folder, keys) for server, keys in servers] for _ in range(starts)]
    shutil.rmtree(folder)
    return str(data), *(f"{statistics.median(of_one):.2f}" for of_one in zip(*seconds, strict=True))


def measure(program: pathlib.Path, folder: pathlib.Path, rows: tuple[Data, ...], starts: int) -> str:
    return table((f"Seconds until the first read, median of {starts}", "Proa, one server", REDIS),
                 [row_of(program, folder / str(number), data, starts) for number, data in enumerate(rows)])
