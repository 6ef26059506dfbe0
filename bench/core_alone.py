"""The protocol alone: three `Consensus` objects in one thread."""

import pathlib
import subprocess

from tables import Bar, table

COMMANDS = (1, 64)  # in each step; the bar is for the last


def rate_of(program: pathlib.Path, commands: int, seconds: float) -> float:
    words = [str(program), "--commands", str(commands), "--seconds", str(seconds)]
    return float(subprocess.run(words, check=True, stdout=subprocess.PIPE).stdout)


def measure(program: pathlib.Path, seconds: float) -> tuple[list[str], list[Bar]]:
    rates = {commands: rate_of(program, commands, seconds) for commands in COMMANDS}
    rows = [(str(commands), f"{rate:,.0f}", f"{1e6 * commands / rate:.2f}")
            for commands, rate in rates.items()]
    return ([table(("Commands in a step", "Commits/s", "µs for a round, three servers"), rows)],
            [Bar(f"protocol alone, {COMMANDS[-1]} commands in a step: million commits/s", 5,
                 rates[COMMANDS[-1]] / 1e6)])
