"""The resident memory that a key or an element adds to one server of Proa, and to Valkey."""

import contextlib
import itertools
import pathlib
import tempfile
from collections.abc import Iterator

from harness import programs
from harness.part import Run
from servers import Client, Cluster

from server.redis_benchmark import redis_server

ELEMENTS = 500_000  # in each of two halves; only the second counts, when all buffers have their sizes
SMALL = 10  # elements of a small collection


def commands_of(load: str, numbers: range) -> Iterator[list[str]]:
    """Names have 14 bytes, and values 16."""
    for part in itertools.batched(numbers, SMALL, strict=True):
        key = f"key:{part[0]:010}" if load.startswith("small") else "key"
        pairs = [(f"name:{number * 7919 % 10**9:09}", f"value:{number:010}") for number in part]
        if load == "strings":
            yield ["MSET", *itertools.chain(*pairs)]
        elif "hash" in load:
            yield ["HSET", key, *itertools.chain(*pairs)]
        elif "list" in load:
            yield ["RPUSH", key, *(value for _, value in pairs)]
        elif "sorted" in load:
            yield ["ZADD", key, *itertools.chain(*((value[6:], name) for name, value in pairs))]
        elif "set" in load:
            yield ["SADD", key, *(name for name, _ in pairs)]
        else:
            yield from (["XADD", key, "*", "job", value] for _, value in pairs)


def growth(port: int, process: int, load: str, elements: int) -> float:
    resident = []
    with contextlib.closing(Client(port)) as client:
        for half in (range(elements), range(elements, 2 * elements)):
            for commands in itertools.batched(commands_of(load, half), 200, strict=False):
                client.pipeline(commands)
            status = pathlib.Path(f"/proc/{process}/status").read_text(encoding="ascii")
            resident.append(1024 * int(status.partition("RssAnon:")[2].split()[0]))
    return (resident[1] - resident[0]) / elements


def bytes_per_element(run: Run, load: str) -> tuple[float, float]:
    """Of Proa and of Valkey."""
    elements = ELEMENTS // 20 if run.quick else ELEMENTS
    with tempfile.TemporaryDirectory(dir=run.folder) as name:
        folder = pathlib.Path(name)
        with contextlib.closing(Cluster(run.binaries / "proa", folder / "proa", 1)) as cluster:
            cluster.start_all()
            server = cluster.running[cluster.wait_leader()]
            own = growth(cluster.members[0].clients, server.child.pid, load, elements)
        process = folder / "process"
        with redis_server(programs.PEERS / "valkey-server", folder / "valkey", "--appendonly", "no",
                          "--pidfile", process.resolve()) as port:
            return own, growth(port, int(process.read_text(encoding="ascii")), load, elements)
