"""How long the disk of a virtual machine stalls while the machine returns freed memory to its host."""

import mmap
import os
import pathlib
import time

from tables import table


def longest_sync(file: int, seconds: float) -> float:
    longest, end = 0.0, time.monotonic() + seconds
    while (began := time.monotonic()) < end:
        os.pwrite(file, bytes(4096), 0)
        os.fdatasync(file)
        longest = max(longest, time.monotonic() - began)
    return longest


def measure(folder: pathlib.Path, mib: int, seconds: float) -> str:
    """`seconds`: with free page reporting, Linux returns memory 2 s after it was freed."""
    with (folder / "synced").open("wb") as file:
        with mmap.mmap(-1, mib << 20, flags=mmap.MAP_PRIVATE | mmap.MAP_POPULATE):
            longest_sync(file.fileno(), seconds)  # for what earlier programs have freed
            held = longest_sync(file.fileno(), seconds)
        freed = longest_sync(file.fileno(), seconds)
    return table(("One process syncs 4 KiB again and again", "Longest sync in ms"),
                 [(f"while it holds {mib} MiB of memory", f"{1000 * held:.0f}"),
                  ("after it has freed them", f"{1000 * freed:.0f}")])
