"""Writes the figures of a part to the pages, between the lines that mark their places."""

import datetime
import os
import pathlib
import platform
import re
import subprocess

from harness.part import Report

ROOT = pathlib.Path(__file__).resolve().parents[2]
RESULTS, PAGE, README = "bench/RESULTS.md", "docs/performance.md", "README.md"
PICTURE = "docs/images/performance.svg"
END = "<!-- /bench -->"


def with_text(page: str, place: str, text: str) -> str:
    begin = f"<!-- bench: {place} -->"
    before, _, rest = page.partition(begin)
    old, end, after = rest.partition(END)
    if not end or "<!-- bench: " in old:
        raise ValueError(f"the page has no place for the figures; add the lines {begin} and {END}")
    return f"{before}{begin}\n\n{text}\n\n{END}{after}"


def cores() -> str:
    count = os.process_cpu_count()
    return {1: "one core", 2: "two cores"}.get(count or 1, f"{count} cores")


def machine(binaries: pathlib.Path, data: pathlib.Path) -> str:
    """One sentence."""
    model = re.search(r"model name\s*: (.+)", pathlib.Path("/proc/cpuinfo").read_text(encoding="utf-8"))
    file_system = subprocess.check_output(["df", "--output=fstype", data], text=True).split()[-1]
    return (f"Measured on {datetime.date.today()} with the build `{binaries.resolve().parent.name}`, on "
            f"{cores()} ({model[1] if model else platform.machine()}) and one disk with {file_system}.")


def write(part: str, report: Report, measured_on: str, root: pathlib.Path = ROOT) -> None:
    """The figures of other parts stay as they are."""
    if report.picture:
        (root / PICTURE).write_text(report.picture, encoding="utf-8")
    for name, place, text in ((RESULTS, part, "\n\n".join([*report.blocks, measured_on])),
                              (PAGE, part, report.page), (PAGE, "machine", report.page and measured_on),
                              (README, "headline", report.headline)):
        if not text:
            continue
        try:
            page = with_text((root / name).read_text(encoding="utf-8"), place, text)
        except ValueError as error:
            raise ValueError(f"{name}: {error}") from None
        (root / name).write_text(page, encoding="utf-8")
