"""Runs one command for each of many files and keeps which passed, between runs and clones.

What is kept is a digest of the file, every header of ours below it and the command: if one of them
changes, the file is looked at again.
"""

import concurrent.futures
import dataclasses
import hashlib
import os
import pathlib
import re
import subprocess
import time

ROOT = pathlib.Path(__file__).resolve().parent.parent
CACHE = pathlib.Path(os.environ.get("XDG_CACHE_HOME") or pathlib.Path.home() / ".cache") / "proa"
DAYS_KEPT = 60
OURS = ("proa/", "kv/", "server/", "cli/", "app/", "tests/", "bench/", "interop/", "examples/")
INCLUDE = re.compile(r'^\s*#\s*include\s*[<"]([^>"]+)[>"]', re.MULTILINE)


@dataclasses.dataclass(frozen=True)
class Job:
    name: str
    digest: str
    command: list[str]


class Digests:
    """Of a file's content together with that of every header of ours below it."""

    def __init__(self) -> None:
        self.texts: dict[str, str] = {}

    def text(self, name: str) -> str:
        if name not in self.texts:
            path = ROOT / name
            self.texts[name] = path.read_text(encoding="utf-8") if path.is_file() else ""
        return self.texts[name]

    def closure(self, name: str) -> list[str]:
        seen: set[str] = set()
        waiting = [name]
        while waiting:
            current = waiting.pop()
            if current not in seen:
                seen.add(current)
                waiting += [i for i in INCLUDE.findall(self.text(current)) if i.startswith(OURS)]
        return sorted(seen)

    def of(self, name: str, settings: str) -> str:
        digest = hashlib.sha256(settings.replace(str(ROOT), "").encode())
        for part in self.closure(name):
            digest.update(part.encode() + b"\0" + self.text(part).encode() + b"\0")
        return digest.hexdigest()


def newest_first(names: list[str]) -> list[str]:
    """Files that differ from the last commit, then by the time of the commit that changed them last."""
    def git(*arguments: str) -> list[str]:
        done = subprocess.run(["git", *arguments], cwd=ROOT, capture_output=True, text=True, check=False)
        return done.stdout.splitlines()

    order: dict[str, int] = {}
    for name in git("diff", "--name-only", "HEAD") + git("log", "--format=", "--name-only"):
        order.setdefault(name, len(order))
    return sorted(names, key=lambda name: order.get(name, -1))


@dataclasses.dataclass(frozen=True)
class Outcome:
    """`left` is how many jobs the time was too short for."""

    run: int
    left: int
    failures: list[str]

    def __str__(self) -> str:
        return f"{self.run} of them new" + (f", {self.left} LEFT for want of time" if self.left else "")


def run_each(step: str, jobs: list[Job], minutes: float | None = None) -> Outcome:
    """Runs what has not passed yet, in this order, as many at once as there are cores."""
    folder = CACHE / step
    folder.mkdir(parents=True, exist_ok=True)
    forget_old(folder)
    waiting = [job for job in jobs if not has_passed(folder / job.digest)]
    end = time.monotonic() + 60 * minutes if minutes is not None else None

    def run(job: Job) -> str | None:
        """The failure; empty: passed; None: not run."""
        if end is not None and time.monotonic() > end:
            return None
        done = subprocess.run(job.command, cwd=ROOT, capture_output=True, text=True, check=False)
        if done.returncode == 0:
            (folder / job.digest).touch()
            return ""
        return f"{job.name}\n{done.stdout}{done.stderr}"

    workers = int(os.environ.get("JOBS") or os.cpu_count() or 1)
    with concurrent.futures.ThreadPoolExecutor(workers) as pool:
        said = list(pool.map(run, waiting))
    left = said.count(None)
    return Outcome(len(waiting) - left, left, [failure for failure in said if failure])


def has_passed(record: pathlib.Path) -> bool:
    if not record.exists():
        return False
    record.touch()
    return True


def forget_old(folder: pathlib.Path) -> None:
    oldest = time.time() - DAYS_KEPT * 24 * 3600
    for record in folder.iterdir():
        if record.stat().st_mtime < oldest:
            record.unlink(missing_ok=True)
