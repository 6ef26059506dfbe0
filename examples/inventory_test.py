#!/usr/bin/env python3
"""Runs the inventory on three servers with TLS and metrics, as docs/library/start.md describes.

    inventory_test.py INVENTORY PROA
"""

import pathlib
import re
import subprocess
import sys
import unittest
import urllib.request

from line_servers import NAMES, Case, Server, free_addresses

PROGRAM, PROA = (str(pathlib.Path(path).resolve()) for path in sys.argv[1:3])


def change(server: Server, pieces: int) -> str:
    """What is left. Repeats a change only if it did not happen: the leader may just have changed."""
    before = server.ask_until(0, str.isdigit)
    while not (left := server.ask(pieces)).isdigit() and not left.startswith("refused: "):
        left = server.ask_until(0, str.isdigit)
        if left != before:
            break
    return left


class Inventory(Case):
    def test_three_servers_with_certificates_count_and_tell_their_metrics(self) -> None:
        free = free_addresses(6)
        addresses, http = free[:3], free[3:]
        cluster = ",".join(f"{name}={address}" for name, address in zip(NAMES, addresses))
        subprocess.run([PROA, "tls", "init", "--cluster", cluster], check=True, cwd=self.root,
                       stdout=subprocess.DEVNULL)
        for name, address in zip(NAMES, http):
            certificates = ["--tls", str(self.root / "proa-tls" / name)]
            self.servers[name] = Server(PROGRAM, [address, *self.arguments(name, addresses), *certificates])
        n1, n2, n3 = (self.servers[name] for name in NAMES)
        self.assertEqual(n1.ask("1,000"), "1,000 is no whole number")
        left = [change(n1, 10), change(n2, -3), change(n3, -8), change(n1, 1000000), change(n2, -7)]
        self.assertEqual(left, ["10", "7", "refused: 7 are in stock", "refused: 7 are in stock", "0"])
        leaders = 0
        for address in http:
            with urllib.request.urlopen(f"http://{address}/metrics") as reply:
                text = reply.read().decode()
            self.assertRegex(text, r"\nraft_peers 3\n")
            leaders += len(re.findall(r"\nraft_state_leader [1-9]", text))
        self.assertGreaterEqual(leaders, 1)


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1])
