#!/usr/bin/env python3
"""Servers that move, join or lose data while an operator changes the members.

    membership_test.py PROGRAM [unittest arguments]
"""

import json
import sys
import time
import unittest

import program_test
from program_test import OK, ProgramTest
from servers import WAIT, RedisError, free_ports


class MembershipTest(ProgramTest):
    def until_answered(self, client, *words):
        deadline = time.monotonic() + WAIT
        while True:
            try:
                return client(*words)
            except RedisError as error:
                self.assertLess(time.monotonic(), deadline, error)

    def with_a_key(self, size=3):
        cluster = self.cluster(size)
        cluster.start_all()
        self.until_answered(cluster.client("n1"), "SET", "k", "v")
        for member in cluster.members:
            self.assertEqual(self.until_answered(cluster.client(member.name), "GET", "k"), "v")
        return cluster

    def change(self, cluster, *words):
        cluster.wait_leader()
        done = cluster.run("member", *words)
        self.assertEqual(done.returncode, OK, done.stderr)

    @staticmethod
    def members(cluster):
        """The suffrage and the port of each member, by its name."""
        cluster.wait_leader()
        listed = json.loads(cluster.run("member", "list", "--json").stdout)["members"]
        return {member["name"]: (member["suffrage"], int(member["address"].split(":")[1]))
                for member in listed}

    @staticmethod
    def move(cluster, name, port):
        cluster.members = [member._replace(peers=port) if member.name == name else member
                           for member in cluster.members]


class MovedWhileDown(MembershipTest):
    def restart_elsewhere_after(self, change):
        cluster = self.with_a_key()
        self.assertEqual(cluster.stop("n3"), OK)
        self.change(cluster, change, "n3")
        self.move(cluster, "n3", free_ports(1)[0])
        cluster.start("n3")
        return cluster

    def test_a_removed_server_stays_out_until_it_is_added(self):
        cluster = self.restart_elsewhere_after("remove")
        cluster.running["n3"].wait_line("was removed from the cluster")
        self.assertEqual(sorted(self.members(cluster)), ["n1", "n2"])
        port = cluster.member("n3").peers
        self.change(cluster, "add", f"127.0.0.1:{port}", "--nonvoter")
        cluster.running["n3"].wait_line("knows the new address")
        self.assertEqual(self.members(cluster)["n3"], ("Nonvoter", port))

    def test_a_demoted_server_gets_its_new_address_and_no_vote(self):
        cluster = self.restart_elsewhere_after("demote")
        cluster.running["n3"].wait_line("knows the new address")
        self.assertEqual(self.members(cluster)["n3"], ("Nonvoter", cluster.member("n3").peers))


if __name__ == "__main__":
    program_test.PROGRAM = sys.argv.pop(1)
    unittest.main(verbosity=2)
