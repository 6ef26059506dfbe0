#!/usr/bin/env python3
"""Servers whose writes or syncs fail."""

import json
import time

from harness import FAILED, ProgramTest, main, outcomes, until_answered
from servers import WAIT


class FailingDisk(ProgramTest):
    def test_a_failed_write_stops_the_server_but_not_the_cluster(self):
        cluster = self.cluster()
        cluster.start_all()
        status = json.loads(cluster.run("leader", "show", "--json").stdout or "{}")
        while "name" not in status:
            status = json.loads(cluster.run("leader", "show", "--json").stdout or "{}")
        leader = status["name"]
        client = cluster.client(leader)
        self.assertEqual(client("SET", "before", "1"), "OK")
        self.wait_until_synced(cluster)  # or this write would be the one that fails
        failing = cluster.running[leader]
        failing.limit_file_size(4096)
        answers = outcomes(client, [("SET", f"key{number}", "x") for number in range(50)])
        self.assertEqual(len(answers), 50)  # every command is answered before the connection ends
        self.assertEqual(failing.wait_exit(), FAILED, failing.output())
        self.assertIn("error: ", failing.output())
        self.assertIn(str(cluster.member(leader).data), failing.output())
        self.assertIn("hint: ", failing.output())
        cluster.running.pop(leader).kill()

        other = next(member.name for member in cluster.members if member.name != leader)
        self.assertEqual(until_answered(cluster.client(other), "SET", "after", "2"), "OK")
        cluster.start(leader).wait_line("ready")
        back = cluster.client(leader)
        self.assertEqual(until_answered(back, "GET", "before"), "1")
        self.assertEqual(until_answered(back, "GET", "after"), "2")
        for number, answer in enumerate(answers):
            if answer == "OK":  # the followers have committed it before the leader saw its error
                self.assertEqual(until_answered(back, "GET", f"key{number}"), "x")

    def test_a_failed_write_is_not_acknowledged_if_the_majority_needs_that_disk(self):
        cluster = self.cluster(size=2)
        cluster.start_all()
        leader = cluster.wait_leader()
        client = cluster.client(leader)
        until_answered(client, "SET", "before", "1")
        cluster.running[leader].limit_file_size(4096)
        answers = outcomes(client, [("SET", f"key{number}", "x") for number in range(50)])
        self.assertEqual(len(answers), 50)
        self.assertNotIn("OK", answers)

    def test_a_failed_sync_stops_the_server_and_loses_no_acknowledged_write(self):
        cluster = self.cluster(size=1, flags=["--test-disk", "log-fails"])
        cluster.start_all()
        client = cluster.client("n1")
        until_answered(client, "SET", "key", "0")
        replies = ["OK"]
        while replies[-1] == "OK":
            replies += outcomes(client, [("SET", "key", len(replies))])
        self.assertRegex(replies[-1], "^TIMEOUT outcome unknown")
        failing = cluster.running.pop("n1")
        self.assertEqual(failing.wait_exit(), FAILED, failing.output())
        self.assertIn("error: cannot sync", failing.output())
        failing.kill()
        cluster.flags = []
        cluster.start("n1").wait_line("ready")
        value = until_answered(cluster.client("n1"), "GET", "key")
        self.assertIn(int(value), (len(replies) - 2, len(replies) - 1))

    def wait_until_synced(self, cluster):
        deadline = time.monotonic() + WAIT
        while any(one["durable_index"] < one["last_index"]
                  for one in json.loads(cluster.run("status", "--json").stdout)["servers"] if "role" in one):
            self.assertLess(time.monotonic(), deadline)


if __name__ == "__main__":
    main()
