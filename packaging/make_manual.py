#!/usr/bin/env python3
"""Prints the manual page proa(1), made from what `proa --help` and `proa COMMAND --help` say.

    make_manual.py PROGRAM SETTINGS_FILE
"""

import sys

from program_help import Help, commands, exit_codes, output

PROGRAM, SETTINGS = sys.argv[1:3]


def escaped(text: str) -> str:
    text = text.replace("\\", "\\e").replace("-", "\\-")
    return "\\&" + text if text.startswith((".", "'")) else text


def command_page(shown: Help) -> list[str]:
    page = [f".SS {escaped(shown.usage)}", escaped(shown.summary)]
    for name, text in shown.arguments():
        page += [".TP", f".B {escaped(name)}", escaped(text)]
    return page + ([".PP", *map(escaped, shown.footer)] if shown.footer else [])


def main() -> None:
    summary = Help(PROGRAM).summary
    page = [f'.TH PROA 1 "" "{output(PROGRAM, "version")[0]}"',
            ".SH NAME", "proa \\- " + escaped(summary.removeprefix("A ").rstrip(".")),
            ".SH SYNOPSIS", ".B proa", ".I COMMAND", "[OPTIONS]",
            ".SH DESCRIPTION", escaped(summary),
            ".SH COMMANDS", *(line for shown in commands(PROGRAM) for line in command_page(shown)),
            ".SH FILES", ".TP", f".I {escaped(SETTINGS)}",
            "Settings of the systemd service proa.service.",
            ".TP", ".I /var/lib/proa", "Its data. It belongs to the user proa.",
            ".SH EXIT STATUS"]
    for code, meaning in exit_codes():
        page += [".TP", f".B {code}", meaning]
    print("\n".join(page))


if __name__ == "__main__":
    main()
