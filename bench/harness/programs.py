"""Finds the programs that the parts run, and says how to get a missing one."""

import pathlib
import shutil
from collections.abc import Iterable

PACKAGES = {"redis-benchmark": "redis-tools", "redis-server": "redis-server"}  # of Debian
GO_PROGRAMS = {"raft_load": "hashicorp/raft", "client_load": "etcd"}


def find(binaries: pathlib.Path, name: str) -> pathlib.Path | None:
    if name not in PACKAGES:
        return binaries / name if (binaries / name).is_file() else None
    found = shutil.which(name)
    if name == "redis-server":  # redis-check-rdb is the same program, if it is started by this name
        found = found or shutil.which("redis-check-rdb")
    return pathlib.Path(found) if found else None


def advice(binaries: pathlib.Path, name: str) -> str:
    if name in PACKAGES:
        return f"{name} is not installed. On Debian: apt-get install {PACKAGES[name]}"
    if name in GO_PROGRAMS:
        return f"{binaries / name} ({GO_PROGRAMS[name]}) is missing. Install Go; make bench then builds it."
    return f"{binaries / name} is missing. Build the target {name.removesuffix('.so')}."


def missing(binaries: pathlib.Path, names: Iterable[str]) -> list[str]:
    """A line for each missing program."""
    return [advice(binaries, name) for name in dict.fromkeys(names) if find(binaries, name) is None]
