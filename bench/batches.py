"""Clients that send a short pipeline or a transaction, and wait for all its replies."""

import contextlib
import dataclasses
import itertools
import pathlib
import random
import select
import statistics
import time

from redis_benchmark import CLIENTS, proa_and_redis
from servers import WAIT, Client
from tables import table

KEYS = 100_000
PREPARED_KEYS = 50_000  # in the batches of a load, which are then sent in a circle


@dataclasses.dataclass(frozen=True)
class Load:
    name: str
    commands: str  # for one key, which stands for KEY; separated by commas
    reply_lines: int  # of these commands
    keys: int = 16  # of a batch
    is_transaction: bool = False

    def batch(self, draw: random.Random) -> list[list[str]]:
        commands = [command.replace("KEY", f"key:{key}").split()
                    for key in draw.sample(range(KEYS), self.keys) for command in self.commands.split(",")]
        return [["MULTI"], *commands, ["EXEC"]] if self.is_transaction else commands


LOADS = (Load("16 `SET`s with `EX`", "SET KEY 1 EX 9000", 1),
         Load("16 `INCRBYFLOAT`s", "INCRBYFLOAT sum:KEY 0.1", 2),
         Load("16 times `SET` and `GET`", "SET KEY 1, GET KEY", 3),
         Load("`GET` and `EXPIRE`", "GET KEY, EXPIRE KEY 9000", 3, 1),
         Load("transaction of `INCR` and `EXPIRE`", "INCR KEY, EXPIRE KEY 9000", 2, 1, True),
         Load("transaction of 100 `SET`s", "SET KEY 1", 1, 100, True),
         Load("transaction of 2 `GET`s", "GET KEY", 2, 2, True),
         Load("transaction of 100 `GET`s", "GET KEY", 2, 100, True))


class Batches:
    """The bytes of a load. Replies are counted by their lines, since parsing would limit the rate."""

    def __init__(self, load: Load) -> None:
        draw = random.Random(1)
        self.requests = itertools.cycle([b"".join(map(Client.encode, load.batch(draw)))
                                         for _ in range(PREPARED_KEYS // load.keys)])
        self.lines = load.keys * load.reply_lines + (len(load.batch(draw)) if load.is_transaction else 0)

    def per_second(self, port: int, seconds: float) -> float:
        with contextlib.ExitStack() as opened, select.epoll() as poll:
            clients = [opened.enter_context(contextlib.closing(Client(port))) for _ in range(CLIENTS)]
            sockets = {client.socket.fileno(): client.socket for client in clients}
            lines = dict.fromkeys(sockets, 0)  # of the clients that wait
            began, answered = time.monotonic(), 0
            for one in sockets.values():
                one.setblocking(False)
                poll.register(one, select.EPOLLIN)
                one.sendall(next(self.requests))
            while lines:
                if time.monotonic() > began + seconds + WAIT:
                    raise RuntimeError(f"the server on port {port} did not answer with {self.lines} lines")
                for number, _ in poll.poll(WAIT):
                    replies = sockets[number].recv(1 << 16)
                    if not replies or b"-" in replies:
                        raise RuntimeError(f"the server on port {port} answered {replies[:200]!r}")
                    lines[number] += replies.count(b"\n")
                    if lines[number] != self.lines:
                        continue
                    answered += 1
                    del lines[number]
                    if time.monotonic() < began + seconds:
                        lines[number] = 0
                        sockets[number].sendall(next(self.requests))
            return answered / (time.monotonic() - began)


def fill(port: int) -> None:
    with contextlib.closing(Client(port)) as client:
        client("MSET", *(word for key in range(KEYS) for word in (f"key:{key}", 1)))


def measure(program: pathlib.Path, other: pathlib.Path | None, folder: pathlib.Path, rounds: int,
            seconds: float) -> str:
    with proa_and_redis(program, other, folder) as servers:
        ports = dict(servers)
        for port in ports.values():
            fill(port)
        rows = []
        for load in LOADS:
            batches = Batches(load)
            rates: dict[str, list[float]] = {name: [] for name in ports}
            for number in range(rounds):
                for name in ports if number % 2 else reversed(ports):
                    rates[name].append(batches.per_second(ports[name], seconds))
            rows.append((load.name, *(f"{statistics.median(of_one):,.0f}" for of_one in rates.values())))
    return table((f"Batches a second, {CLIENTS} clients, median of {rounds}", *ports), rows)
