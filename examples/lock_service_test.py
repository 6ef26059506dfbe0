#!/usr/bin/env python3
"""Runs the lock service on three servers.

    lock_service_test.py LOCK_SERVICE
"""

import pathlib
import re
import sys
import unittest

from line_servers import NAMES, Case, free_addresses

PROGRAM = str(pathlib.Path(sys.argv.pop(1)).resolve())


def token_of(answer: str) -> int:
    found = re.fullmatch(r"\w+ is locked with token (\d+)", answer)
    if not found:
        raise AssertionError(answer)
    return int(found[1])


class LockService(Case):
    def start_all(self, addresses: list[str]) -> None:
        self.start(PROGRAM, addresses, NAMES)

    def answer(self, server: str, command: str) -> str:
        """Repeats the command until a leader has executed it; then once more changes nothing."""
        return self.servers[server].ask_until(command, lambda answer: answer.startswith("printer "))

    def lock(self, server: str, command: str) -> int:
        """Repeats the command until the lock is free."""
        return token_of(self.servers[server].ask_until(command, lambda answer: "locked" in answer))

    def test_each_server_takes_commands_and_knows_the_owner(self) -> None:
        self.start_all(free_addresses(3))
        token = self.lock("n1", "lock printer alice 3600")
        for name in self.servers:
            with self.subTest(server=name):
                self.assertEqual(self.answer(name, "lock printer bob 3600"), "printer belongs to alice")
                self.assertEqual(self.answer(name, "unlock printer bob"), "printer belongs to alice")
                self.assertEqual(self.lock(name, "lock printer alice 3600"), token)
        self.assertEqual(self.answer("n2", "unlock printer alice"), "printer is free")
        self.assertGreater(self.lock("n3", "lock printer bob 3600"), token)

    def test_a_lock_that_is_not_renewed_ends(self) -> None:
        self.start_all(free_addresses(3))
        token = self.lock("n1", "lock printer alice 1")
        self.assertGreater(self.lock("n2", "lock printer bob 3600"), token)

    def test_a_time_with_a_unit_is_refused(self) -> None:
        self.start(PROGRAM, free_addresses(1), ["n1"])
        self.lock("n1", "lock printer alice 60 ")
        for time in ("1h", "10 minutes"):
            self.assertIn("number of seconds", self.servers["n1"].ask(f"lock scanner alice {time}"))

    def test_delayed_commands_do_not_end_a_later_lock(self) -> None:
        self.start(PROGRAM, free_addresses(1), ["n1"])
        first = self.lock("n1", "lock printer alice 1")
        self.assertEqual(self.answer("n1", f"unlock printer alice {first}"), "printer is free")
        self.lock("n1", "lock printer alice 3600")
        for token in (first, "mistyped"):
            self.assertEqual(self.answer("n1", f"unlock printer alice {token}"), "printer has another token")
        self.lock("n1", "lock printer alice 1")
        self.lock("n1", "lock scanner alice 1")
        self.lock("n1", "lock scanner bob 1")  # that second has passed
        self.assertEqual(self.answer("n1", "lock printer bob 1"), "printer belongs to alice")

    def test_locks_survive_in_snapshots_when_all_servers_restart(self) -> None:
        addresses = free_addresses(3)
        self.start_all(addresses)
        token = self.lock("n1", "lock printer alice 3600")
        for server in self.servers.values():
            server.ask_until("snapshot", lambda answer: answer.startswith("stored up to entry"))
        for server in self.servers.values():
            self.assertEqual(server.end(), 0)
        self.start_all(addresses)
        self.assertEqual(self.lock("n3", "lock printer alice 3600"), token)
        self.assertEqual(self.answer("n2", "lock printer bob 3600"), "printer belongs to alice")

    def test_a_wrong_command_is_answered_with_the_right_ones(self) -> None:
        self.start(PROGRAM, free_addresses(1), ["n1"])
        self.lock("n1", "lock printer alice 3600")
        for command in ("", "lock printer", "lock printer alice", "lock printer alice 0",
                        "lock printer alice 86401", "open printer alice"):
            with self.subTest(command=command):
                self.assertIn("write: lock NAME OWNER SECONDS", self.servers["n1"].ask(command))


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1])
