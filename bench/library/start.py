"""The time until a server with a long log has started."""

import json
import os
import pathlib
import shutil
import statistics
import subprocess
import time

from harness.part import Report, Run
from harness.tables import table
from ports import free_ports

ENTRY_BYTES = 250
BATCH = 256  # commands in one write of the log
STEPS = {"open_seconds": "the log is open and other servers are answered",
         "leader_seconds": "it leads",
         "applied_seconds": "its state machine has applied every command",
         "read_seconds": "for comparison, its segments are only read"}
Times = dict[str, float]  # the seconds until each step


def drop_from_page_cache(folder: pathlib.Path) -> None:
    for path in folder.rglob("*"):
        if path.is_file():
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


def report(entries: int, starts: list[Times]) -> Report:
    return Report([f"One server starts with {entries:,} entries of {ENTRY_BYTES} bytes, in batches of "
                   f"{BATCH}. It has no snapshot, its log is not in the page cache, and its state machine "
                   "only counts.",
                   table((f"Until, median of {len(starts)}", "Seconds"),
                         [(what, f"{statistics.median(start[step] for start in starts):.2f}")
                          for step, what in STEPS.items()])])


def measure(run: Run) -> Report:
    entries = 200_000 if run.quick else 10_000_000
    if (free := shutil.disk_usage(run.folder).free) < (needed := 2 * entries * ENTRY_BYTES):
        raise RuntimeError(f"the log needs {needed >> 20} MiB, and {run.folder.parent} has {free >> 20} MiB "
                           "free; choose another disk with --data")
    common = [str(run.binaries / "long_log"), "--data", str(run.folder / "n1"), "--entries", str(entries),
              "--address", f"127.0.0.1:{free_ports(1)[0]}"]
    subprocess.run([*common, "--batch-entries", str(BATCH), "write"], check=True)
    starts: list[Times] = []
    for _ in run.repeats(15):
        drop_from_page_cache(run.folder)
        done = subprocess.run([*common, "start"], check=True, stdout=subprocess.PIPE, text=True)
        starts.append(json.loads(done.stdout) | {"read_seconds": seconds_of_reading(run.folder)})
    return report(entries, starts)
