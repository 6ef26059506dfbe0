"""A part of the measurements: its input and its result."""

import dataclasses
import pathlib
import time
from collections.abc import Callable, Iterator, Sequence
from typing import NamedTuple

from harness import programs

CLIENTS = (1, 16, 256, 1024)


@dataclasses.dataclass(frozen=True)
class Run:
    binaries: pathlib.Path
    folder: pathlib.Path  # empty, on the disk to measure
    quick: bool = False
    clients: Sequence[int] = CLIENTS
    longer: float = 1

    def has(self, program: str) -> bool:
        return programs.find(self.binaries, program) is not None

    def repeats(self, seconds: float) -> Iterator[int]:
        """Counts from 1 while one more repetition fits into the time. So a slow machine takes no longer."""
        began, done = time.monotonic(), 1
        yield done
        while not self.quick and (time.monotonic() - began) / done * (done + 1) <= seconds * self.longer:
            done += 1
            yield done


class Report(NamedTuple):
    """Markdown, except for the picture."""

    blocks: list[str]  # all tables, for the terminal and bench/RESULTS.md
    page: str = ""  # for docs/performance.md
    picture: str = ""  # the SVG of that page
    headline: str = ""  # for README.md


class Part(NamedTuple):
    measure: Callable[[Run], Report]
    needs: tuple[str, ...]  # programs; the first one has the code of Proa
    peers: tuple[str, ...] = ()  # without one of these programs, its figures are left out
    compare: Callable[[Run, pathlib.Path], Report] | None = None  # with the programs of another build
