#!/usr/bin/env python3
"""Compares what a write costs with the figures stored in costs.json.

    bench/cost/costs_test.py WRITE_COSTS [--store]

None of the figures is a time, so a busy machine does not change them. A figure that is higher than the
stored one by more than its tolerance fails the test. --store writes new figures, after a change that
explains them.
"""

import json
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile

STORED = pathlib.Path(__file__).with_name("costs.json")
ROUNDS = 1024
# How much higher a figure may be, in percent. Calls of the system depend a little on what arrives
# together.
TOLERANCES = {
    "disk_bytes_per_payload_byte": 10,
    "allocations_per_command": 25,
    "allocations_if_forwarded": 25,
    "system_calls_per_command": 25,
    "syncs_per_command": 25,
    "instructions_per_command": 15,
}
# Rounds of two runs under valgrind. Their difference is free of the instructions of the start.
COUNTED_ROUNDS = {1: (100, 1100), 256: (20, 120)}
TRIES = 5


def count_run(program, clients, rounds):
    """On a busy machine a leader under valgrind may lose its followers, so a failed run is repeated."""
    for attempt in range(TRIES):
        with tempfile.TemporaryDirectory(prefix="proa-costs-") as folder:
            done = subprocess.run(["valgrind", "--tool=callgrind", "--callgrind-out-file=/dev/null", program,
                                   "--clients", str(clients), "--rounds", str(rounds), "--data", folder],
                                  check=attempt == TRIES - 1, capture_output=True, text=True)
        if done.returncode == 0:
            break
    return int(re.search(r"Collected : (\d+)", done.stderr)[1])


def instructions(program, clients):
    """Those of the three servers for a command, without the kernel's."""
    fewer, more = COUNTED_ROUNDS[clients]
    counts = [count_run(program, clients, rounds) for rounds in (fewer, more)]
    return round((counts[1] - counts[0]) / (more - fewer) / clients)


def rows_of(program, *options):
    with tempfile.TemporaryDirectory(prefix="proa-costs-") as folder:
        done = subprocess.run([program, "--rounds", str(ROUNDS), "--data", folder, *options], check=True,
                              stdout=subprocess.PIPE, text=True)
    return [json.loads(line) for line in done.stdout.splitlines()]


def measured(program):
    figures = {}
    for row in rows_of(program):
        clients = str(row["clients"])
        figures[clients] = {name: round(row[name], 3) for name in TOLERANCES if name in row}
    [forwarded] = rows_of(program, "--at-follower", "--clients", "256")
    figures["256"]["allocations_if_forwarded"] = round(forwarded["allocations_per_command"], 3)
    if shutil.which("valgrind"):
        for clients in COUNTED_ROUNDS:
            figures[str(clients)]["instructions_per_command"] = instructions(program, clients)
    return figures


def main():
    program, *options = sys.argv[1:]
    now = measured(program)
    if "--store" in options:
        STORED.write_text(json.dumps(now, indent=2) + "\n", encoding="utf-8")
        return 0
    failures = 0
    for clients, stored in json.loads(STORED.read_text(encoding="utf-8")).items():
        for name, before in stored.items():
            if name not in now[clients]:
                print(f"{clients:>4} clients  {name:<28} needs valgrind")
                continue
            value, limit = now[clients][name], before * (1 + TOLERANCES[name] / 100)
            failures += value > limit
            verdict = f"   HIGHER THAN {limit:.3f}" if value > limit else ""
            print(f"{clients:>4} clients  {name:<28} {value:10.3f}   stored {before:10.3f}{verdict}")
    if failures:
        print(f"{failures} figures are too high. Find the change that costs more, or store the new "
              f"figures: bench/cost/costs_test.py {' '.join(sys.argv[1:])} --store")
    return 1 if failures else 0


if __name__ == "__main__":
    sys.exit(main())
