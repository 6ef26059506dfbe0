"""The time until a server with a long log has started."""

import json
import os
import pathlib
import shutil
import statistics
import subprocess
import sys
import time

from tables import Bar, table

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "tests"))
from ports import free_ports  # noqa: E402

ENTRY_BYTES = 250
SECONDS_MAX = 2
BATCHES = (16_384, 256, 16)  # commands in one write of the log
STEPS = {"open_seconds": "the log is open and other servers are answered",
         "leader_seconds": "it leads",
         "applied_seconds": "its state machine has applied every command",
         "read_seconds": "for comparison, its segments are only read"}
Times = dict[str, float]  # the median seconds until each step


def missing(folder: pathlib.Path, entries: int) -> str:
    """Why the log cannot be written there."""
    needed = 3 * entries * ENTRY_BYTES  # batches of 16 take twice their bytes, and the disk is not filled
    free = shutil.disk_usage(folder).free
    return "" if free >= needed else f"{folder} needs {needed >> 20} MiB free and has {free >> 20} MiB"


def drop_from_page_cache(folder: pathlib.Path) -> None:
    for path in folder.rglob("*"):
        if path.is_file() and not path.is_symlink():  # a link may lead to a program
            with path.open("rb") as file:
                os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)


def seconds_of_reading(folder: pathlib.Path) -> float:
    drop_from_page_cache(folder)
    buffer = bytearray(256 << 10)
    began = time.monotonic()
    for path in folder.rglob("*.wal"):
        with path.open("rb", buffering=0) as file:
            while file.readinto(buffer):
                pass
            os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)  # as the server does
    return time.monotonic() - began


def measure(program: pathlib.Path, folder: pathlib.Path, entries: int, batch: int, starts: int) -> Times:
    common = [str(program), "--data", str(folder / "n1"), "--entries", str(entries),
              "--address", f"127.0.0.1:{free_ports(1)[0]}"]
    subprocess.run([*common, "--batch-entries", str(batch), "write"], check=True)
    times: list[Times] = []
    for _ in range(starts):
        drop_from_page_cache(folder)
        done = subprocess.run([*common, "start"], check=True, stdout=subprocess.PIPE, text=True)
        times.append(json.loads(done.stdout) | {"read_seconds": seconds_of_reading(folder)})
    return {step: statistics.median(start[step] for start in times) for step in STEPS}


def start_table(times: dict[int, Times]) -> str:
    return table(("Seconds until, by commands in a batch", *(f"{batch:,}" for batch in times)),
                 [(what, *(f"{of[step]:.2f}" for of in times.values())) for step, what in STEPS.items()])


def start_bars(entries: int, times: dict[int, Times], why: str = "") -> list[Bar]:
    """The slowest log counts. Without times: the bars that were skipped."""
    return [Bar(f"seconds to {verb} a log of {entries:,} entries", SECONDS_MAX,
                max((of[step] for of in times.values()), default=None), at_most=True, why=why)
            for verb, step in (("open", "open_seconds"), ("apply", "applied_seconds"))]
