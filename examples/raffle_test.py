#!/usr/bin/env python3
"""Runs the raffle on three servers.

    raffle_test.py RAFFLE
"""

import concurrent.futures
import pathlib
import sys
import unittest

from line_servers import NAMES, Case, Server, free_addresses

PROGRAM = str(pathlib.Path(sys.argv.pop(1)).resolve())


def drawn(server: Server) -> list[int]:
    listed = server.ask_until("list", lambda answer: answer.startswith("drawn:"))
    return [int(word) for word in listed.split()[1:]]


def draw(server: Server, times: int) -> list[int]:
    answers = (server.ask_until("draw", lambda answer: answer.startswith("ticket ")) for _ in range(times))
    return [int(answer.split()[1]) for answer in answers]


class Raffle(Case):
    def test_servers_draw_at_once_and_agree_on_the_tickets_after_a_restart(self) -> None:
        addresses = free_addresses(3)
        self.start(PROGRAM, addresses, NAMES)
        with concurrent.futures.ThreadPoolExecutor() as pool:
            each = list(pool.map(lambda server: draw(server, 20), self.servers.values()))
        tickets = {ticket for of_one in each for ticket in of_one}
        self.assertEqual(len(tickets), 60)
        self.assertNotEqual(each[0], sorted(each[0]))
        before = drawn(self.servers["n1"])
        self.assertLessEqual(tickets, set(before))  # a draw with an unknown outcome is repeated

        self.kill_all()
        self.start(PROGRAM, addresses, NAMES)
        for server in self.servers.values():
            self.assertEqual(drawn(server), before)
        self.servers["n2"].ask_until("draw", lambda answer: answer == "no ticket is left")
        self.assertEqual(drawn(self.servers["n3"]), list(range(100)))


if __name__ == "__main__":
    unittest.main()
