"""What the disk does without a server: a copy of a file, and three logs that are only written.

As a program it takes turns (turns.py): disk_alone.py FOLDER TURNS SECONDS
"""

import concurrent.futures
import contextlib
import ctypes
import io
import json
import mmap
import os
import pathlib
import sys
import time

from turns import Row

HUGE_PAGE_BYTES = 2 << 20
WRITE_BYTES = 4 << 20  # of a log between two syncs
LOG_BYTES = 64 << 20
LOGS = 3


def huge_pages(size: int) -> memoryview:
    """Proa writes from such memory. A virtual disk can take twice as long for scattered pages."""
    memory = mmap.mmap(-1, size + HUGE_PAGE_BYTES, flags=mmap.MAP_PRIVATE)
    with contextlib.suppress(OSError):  # a kernel without huge pages has none for Proa either
        memory.madvise(mmap.MADV_HUGEPAGE)
    begin = -ctypes.addressof(ctypes.c_char.from_buffer(memory)) % HUGE_PAGE_BYTES
    pages = memoryview(memory)[begin:begin + size]
    pages[:] = b"x" * size
    return pages


def create_direct(path: pathlib.Path) -> io.FileIO:
    """Its writes go past the page cache."""
    return io.FileIO(os.open(path, os.O_WRONLY | os.O_CREAT | os.O_EXCL | os.O_DIRECT, 0o600), "w")


def write(file: io.FileIO, pages: memoryview) -> None:
    if file.write(pages) != len(pages):
        raise OSError("the disk of the benchmark is full; name another one with --data")


def seconds_of_copy(source: pathlib.Path, target: pathlib.Path, is_cached: bool = True) -> float:
    """With one sync. The copy lacks the last bytes, which do not fill a huge page."""
    pages = huge_pages(HUGE_PAGE_BYTES)
    with io.FileIO(source) as old, create_direct(target) as new:
        os.posix_fadvise(old.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
        while is_cached and old.readinto(pages):
            pass
        old.seek(0)
        began = time.monotonic()
        while old.readinto(pages) == len(pages):
            write(new, pages)
            if not is_cached:  # as a leader does: fresh pages can be slow
                os.posix_fadvise(old.fileno(), old.tell() - len(pages), len(pages), os.POSIX_FADV_DONTNEED)
        os.fsync(new.fileno())
        took = time.monotonic() - began
    target.unlink()
    return took


def overwrite(log: io.FileIO, pages: memoryview, until: float) -> list[float]:
    """Returns the seconds of each write with its sync."""
    times: list[float] = []
    while (began := time.monotonic()) < until or not times:
        log.seek(log.tell() % LOG_BYTES)
        write(log, pages)
        os.fdatasync(log.fileno())
        times.append(time.monotonic() - began)
    return times


def one_turn(logs: list[io.FileIO], pages: memoryview, seconds: float) -> Row:
    """No log waits for another one. A commit stands for one write of each log."""
    began, cpu = time.monotonic(), time.process_time()
    with concurrent.futures.ThreadPoolExecutor(len(logs)) as threads:
        of_logs = threads.map(lambda log: overwrite(log, pages, began + seconds), logs)
        times = sorted(took for of_log in of_logs for took in of_log)
    commits = len(times) / len(logs)
    return {"commits": commits, "commits_per_second": commits / (time.monotonic() - began),
            "cpu_us_per_commit": 1e6 * (time.process_time() - cpu) / commits,
            "permilles_us": [1e6 * times[permille * len(times) // 1000] for permille in range(1000)]}


def command(folder: pathlib.Path, turns: int, seconds: float) -> list[str]:
    return [sys.executable, __file__, str(folder), str(turns), str(seconds)]


def main(folder: pathlib.Path, turns: int, seconds: float) -> None:
    pages = huge_pages(WRITE_BYTES)
    with contextlib.ExitStack() as files:
        logs = [files.enter_context(create_direct(folder / f"alone{number}.log")) for number in range(LOGS)]
        for log in logs * (LOG_BYTES // WRITE_BYTES):
            write(log, pages)
        for _ in range(turns):
            one_turn(logs, pages, seconds / 10)  # the warm-up
            print(json.dumps(one_turn(logs, pages, seconds)), flush=True)
            input()


if __name__ == "__main__":
    main(pathlib.Path(sys.argv[1]), int(sys.argv[2]), float(sys.argv[3]))
