#!/usr/bin/env python3
"""Prints the manual page proa(1), made from what `proa --help` and `proa COMMAND --help` say.

    make_manual.py PROGRAM SETTINGS_FILE
"""

import re
import subprocess
import sys

PROGRAM, SETTINGS = sys.argv[1:3]
ITEM = re.compile(r"^  (\S.*?)(?:  +(.*))?$")  # a name and what it does, if that is on the same line
EXIT_CODES = ["done", "failed", "wrong usage or settings", "no server can be reached",
              "no leader, or no quorum", "no such member", "refused by a safety check", None,
              "the outcome is not known"]


def output(*words: str) -> list[str]:
    return subprocess.run([PROGRAM, *words], capture_output=True, text=True, check=True).stdout.splitlines()


def escaped(text: str) -> str:
    text = text.replace("\\", "\\e").replace("-", "\\-")
    return "\\&" + text if text.startswith((".", "'")) else text


class Help:
    """The parts of one help text: items by the headline above them, and the paragraphs around them."""

    def __init__(self, *words: str) -> None:
        self.items: dict[str, list[tuple[str, str]]] = {}
        self.summary, self.usage, *rest = output(*words, "--help")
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


def command_page(*words: str) -> list[str]:
    """The command and the commands below it."""
    shown = Help(*words)
    commands = [name for name, _ in shown.items.get("Subcommands", [])]
    if commands:
        return [line for name in commands for line in command_page(*words, name)]
    page = [f".SS {escaped(shown.usage.removeprefix('Usage: '))}", escaped(shown.summary)]
    for name, text in shown.items.get("Positionals", []) + shown.items.get("Options", []):
        if not name.startswith("-h,"):
            page += [".TP", f".B {escaped(name)}", escaped(text)]
    return page + ([".PP", *map(escaped, shown.footer)] if shown.footer else [])


def main() -> None:
    summary = Help().summary
    page = [f'.TH PROA 1 "" "{output("version")[0]}"',
            ".SH NAME", "proa \\- " + escaped(summary.removeprefix("A ").rstrip(".")),
            ".SH SYNOPSIS", ".B proa", ".I COMMAND", "[OPTIONS]",
            ".SH DESCRIPTION", escaped(summary),
            ".SH COMMANDS", *command_page(),
            ".SH FILES", ".TP", f".I {escaped(SETTINGS)}",
            "Settings of the systemd service proa.service.",
            ".TP", ".I /var/lib/proa", "Its data. It belongs to the user proa.",
            ".SH EXIT STATUS"]
    for code, meaning in enumerate(EXIT_CODES):
        if meaning:
            page += [".TP", f".B {code}", meaning]
    print("\n".join(page))


if __name__ == "__main__":
    main()
