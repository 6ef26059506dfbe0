#!/usr/bin/env python3
"""Recoveries that are repeated, and the servers that they leave out.

    recovery_test.py PROGRAM [unittest arguments]
"""

import json
import shutil
import subprocess
import sys
import unittest

import membership_test
from replacement_test import OK, REFUSED, address, recover, wipe
from servers import WAIT, Cluster


class RepeatedRecovery(membership_test.MembershipTest):
    def recover_with(self, cluster: Cluster, name: str, second: str) -> str:
        """Recovers n1 and n2, which the file calls `second`. Returns the warnings."""
        file = cluster.directory / "peers.json"
        file.write_text(json.dumps([{"id": "n1", "address": address(cluster, "n1")},
                                    {"id": second, "address": address(cluster, "n2")}]))
        done = subprocess.run([cluster.program, "recover", cluster.member(name).data, "--yes",
                               "--peers", file],
                              capture_output=True, text=True, timeout=WAIT, check=False)
        self.assertEqual(done.returncode, OK, done.stderr)
        return done.stderr

    def test_is_refused_while_members_from_before_the_first_one_run(self) -> None:
        cluster = self.with_a_key()
        cluster.close()
        self.assertEqual(recover(cluster, "n1").returncode, OK)
        self.assertIn("The data of n2#", recover(cluster, "n1").stdout)
        cluster.start("n2").wait_line("ready")
        refused = recover(cluster, "n1")
        self.assertEqual(refused.returncode, REFUSED, refused.stdout)
        self.assertIn("other members still run: n2#", refused.stderr)

    def test_forgets_these_members_once_the_new_cluster_has_run(self) -> None:
        cluster = self.with_a_key()
        cluster.close()
        self.assertEqual(recover(cluster, "n1").returncode, OK)
        cluster.start("n1").wait_line("ready")
        self.until_answered(cluster.client("n1"), "SET", "k", "w")
        cluster.close()
        again = recover(cluster, "n1")
        self.assertEqual(again.returncode, OK, again.stderr)
        self.assertNotIn("n2#", again.stdout)

    def test_corrects_a_mistyped_id(self) -> None:
        cluster = self.with_a_key(size=2)
        mistyped = self.id_of(cluster, "n2")[:-1]
        cluster.close()
        self.assertIn(f"{mistyped} is no member", self.recover_with(cluster, "n1", mistyped))
        for name in ("n1", "n2"):
            self.assertEqual(self.recover_with(cluster, name, "n2"), "")
        cluster.start_all()
        self.assertEqual(self.until_answered(cluster.client("n2"), "GET", "k"), "v")

    def test_from_a_copy_makes_another_cluster_than_the_first_one(self) -> None:
        cluster = self.with_a_key(size=2)
        wipe(cluster, "n2")
        cluster.close()
        copy = shutil.copytree(cluster.member("n1").data, cluster.directory / "copy")
        self.assertEqual(recover(cluster, "n1").returncode, OK)
        cluster.start("n1")
        cluster.start("n2").wait_line("is a voter")
        cluster.close()
        cluster.members[0] = cluster.members[0]._replace(data=copy)
        self.assertEqual(recover(cluster, "n1").returncode, OK)
        cluster.start_all()
        cluster.running["n1"].wait_line("its requests are refused")


class LeftOutServer(membership_test.MembershipTest):
    def test_is_named_by_a_new_server_that_it_keeps_waiting(self) -> None:
        cluster = self.with_a_key()
        left_out = self.id_of(cluster, "n3")
        wipe(cluster, "n2")
        cluster.close()
        self.assertEqual(recover(cluster, "n1").returncode, OK)
        for name in ("n1", "n3"):
            cluster.start(name).wait_line("ready")
        self.assertIn(f"says {left_out}", cluster.start("n2").wait_line("It still lists n2#"))


if __name__ == "__main__":
    membership_test.PROGRAM = sys.argv.pop(1)
    unittest.main(verbosity=2)
