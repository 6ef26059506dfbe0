"""What the program says about its commands and exit codes, for the manual page and docs/reference/."""

import pathlib
import re
import subprocess
from collections.abc import Iterator

ROOT = pathlib.Path(__file__).resolve().parent.parent
ITEM = re.compile(r"^  (\S.*?)(?:  +(.*))?$")  # a name and what it does, if that is on the same line


def output(program: str, *words: str) -> list[str]:
    return subprocess.run([program, *words], capture_output=True, text=True, check=True,
                          timeout=60).stdout.splitlines()


class Help:
    """The parts of one help text: items by the headline above them, and the paragraphs around them."""

    def __init__(self, program: str, *words: str) -> None:
        self.words = words
        self.items: dict[str, list[tuple[str, str]]] = {}
        self.summary, usage, *rest = output(program, *words, "--help")
        self.usage = usage.removeprefix("Usage: ")
        self.footer: list[str] = []
        section: list[tuple[str, str]] = []
        for line in rest:
            if re.fullmatch(r"[A-Z]\w+:", line):
                section = self.items.setdefault(line[:-1], [])
            elif found := ITEM.match(line):
                section.append((found[1], found[2] or ""))
            elif line.startswith("   "):
                name, text = section.pop()
                section.append((name, f"{text} {line.strip()}".strip()))
            elif line:
                self.footer.append(line)

    def arguments(self) -> list[tuple[str, str]]:
        """Positional arguments and flags, without --help."""
        items = self.items.get("Positionals", []) + self.items.get("Options", [])
        return [(name, text) for name, text in items if not name.startswith("-h,")]


def commands(program: str, *words: str) -> Iterator[Help]:
    """The help of each command that has no subcommands."""
    shown = Help(program, *words)
    if "Subcommands" not in shown.items:
        yield shown
    for name, _ in shown.items.get("Subcommands", []):
        yield from commands(program, *words, name)


def exit_codes() -> list[tuple[str, str]]:
    """Each code and its meaning."""
    header = ROOT / "cli/terminal/exit.hpp"
    codes = re.findall(r"^  \w+ = (\d+),(?: +///< (.*))?$", header.read_text(encoding="utf-8"), re.MULTILINE)
    if not codes or not all(meaning for _, meaning in codes):
        raise SystemExit(f"{header}: write each exit code as `name = N,  ///< meaning`, on one line")
    return codes
