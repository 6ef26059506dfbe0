#!/usr/bin/env python3
"""Servers that found a cluster or join one."""

import shutil

from harness import OK, ProgramTest, main, until_answered
from servers import NO_LEADER, RedisError, free_ports


class Bootstrap(ProgramTest):
    def test_the_reason_for_waiting_names_the_mistake(self):
        cluster = self.cluster(size=2)
        own = cluster.list
        other = ",".join(reversed(own.split(",")))
        second = cluster.member("n2")
        for flags, said in (
                (["--cluster", other], f"n2 (was started with the list in another order: {other})"),
                (["--cluster", own.replace("n1=", "n7=")], "n2 (was started with another list: n7="),
                (["--name", "n1", "--peer-listen", f"127.0.0.1:{second.peers}"], "wrong --name")):
            cluster.start("n2", *flags)
            cluster.start("n1").wait_line(said)
            for name in ("n1", "n2"):
                cluster.kill(name)
                shutil.rmtree(cluster.member(name).data, ignore_errors=True)

    def test_a_later_start_with_another_list_names_the_members(self):
        cluster = self.cluster(size=1)
        cluster.start_all()
        cluster.running["n1"].wait_line("now Leader")
        self.assertEqual(cluster.stop("n1"), OK)
        port = free_ports(1)[0]
        cluster.start("n1", "--cluster", f"{cluster.list},n2=127.0.0.1:{port}").wait_line(
            "proa member")

    def test_clients_and_status_get_the_reason_for_waiting(self):
        cluster = self.cluster()
        for name in ("n1", "n2"):
            cluster.start(name)
        cluster.running["n1"].wait_line("waiting for n3")
        client = cluster.client("n1")
        self.assertEqual(client("PING"), "PONG")
        for command in (("SET", "k", "v"), ("GET", "k")):
            with self.assertRaisesRegex(RedisError, "CLUSTERDOWN not executed: .*n3"):
                client(*command)
        shown = cluster.run("status")
        self.assertEqual(shown.returncode, NO_LEADER)
        self.assertIn("NOT BOOTSTRAPPED   waiting for n3", shown.stdout)
        self.assertEqual(cluster.stop("n2"), OK)
        cluster.start("n2")
        cluster.start("n3")
        for name in ("n1", "n2", "n3"):
            cluster.running[name].wait_line("ready")
        self.assertEqual(until_answered(client, "SET", "k", "v"), "OK")

    def test_a_server_with_a_new_name_joins_and_becomes_a_voter(self):
        cluster = self.cluster(size=4)
        added = cluster.members.pop()
        cluster.start_all()
        self.assertEqual(until_answered(cluster.client("n2"), "SET", "k", "v"), "OK")
        cluster.members.append(added)  # only in the list of n4
        cluster.start("n4").wait_line("has caught up and is a voter")
        self.assertIn("4/4 voters", cluster.run("status").stdout)
        self.assertEqual(until_answered(cluster.client("n4"), "GET", "k"), "v")
        self.assertEqual(cluster.run("member", "demote", "n4").returncode, OK)
        self.assertEqual(cluster.stop("n4"), OK)
        cluster.start("n4").wait_line("ready")  # it stays a nonvoter
        self.assertEqual(until_answered(cluster.client("n4"), "GET", "k"), "v")
        self.assertIn("3/3 voters", cluster.run("status").stdout)


if __name__ == "__main__":
    main()
