"""Ports for the servers of a test that no other test of this machine uses.

They lie below those that the system gives to connections, so a server finds its port free again
after a restart.
"""

import fcntl
import os
import pathlib
import socket
import tempfile
from collections.abc import Sequence

FIRST, END = 20000, 27400  # tests with fixed addresses use those from 27400 on
BLOCK = 100  # ports that belong to one process until it ends

_blocks: list[int] = []  # the first port of each block of this process
_given: set[int] = set()


def _add_block() -> None:
    folder = pathlib.Path(tempfile.gettempdir()) / f"proa-ports-{os.getuid()}"
    folder.mkdir(exist_ok=True)
    for base in range(FIRST, END, BLOCK):
        held = os.open(folder / str(base), os.O_CREAT | os.O_RDWR)
        try:
            fcntl.flock(held, fcntl.LOCK_EX | fcntl.LOCK_NB)  # until the process ends
        except BlockingIOError:
            os.close(held)
            continue
        _blocks.append(base)
        return
    raise AssertionError(f"other tests use all ports from {FIRST} to {END - 1}")


def _is_free(port: int) -> bool:
    with socket.socket() as tried:
        try:
            tried.bind(("127.0.0.1", port))
        except OSError:
            return False
        return True


def free_port_block(offsets: Sequence[int]) -> int:
    """A port such that it plus each offset, which is below BLOCK, is free."""
    while True:
        for base in _blocks:
            for first in range(base, base + BLOCK - max(offsets)):
                ports = {first + offset for offset in offsets}
                if _given.isdisjoint(ports) and all(map(_is_free, ports)):
                    _given.update(ports)
                    return first
        _add_block()


def free_ports(count: int) -> list[int]:
    return [free_port_block([0]) for _ in range(count)]
