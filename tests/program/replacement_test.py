#!/usr/bin/env python3
"""New servers that the cluster cannot reach, that wait for their data, or that have other data."""

import concurrent.futures
import json
import shutil
import signal
import subprocess
import time

import membership_test
from harness import OK, REFUSED, main, until_answered
from servers import WAIT, Cluster, free_ports


def address(cluster: Cluster, name: str) -> str:
    return f"127.0.0.1:{cluster.member(name).peers}"


def wipe(cluster: Cluster, name: str) -> None:
    cluster.kill(name)
    shutil.rmtree(cluster.member(name).data)


def recover(cluster: Cluster, name: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run([cluster.program, "recover", cluster.member(name).data, "--yes"],
                          capture_output=True, text=True, timeout=WAIT, check=False)


class Replacement(membership_test.MembershipTest):
    def test_gets_its_vote_only_when_it_has_the_log(self) -> None:
        cluster = self.with_a_key()
        wipe(cluster, "n3")
        cluster.start("n3").wait_line("waiting for the cluster to add")
        self.change(cluster, "add", address(cluster, "n3"))
        cluster.running["n2"].signal(signal.SIGSTOP)
        self.assertEqual(until_answered(cluster.client("n1"), "SET", "k", "w"), "OK")

    def with_n3_that_does_not_start(self) -> Cluster:
        cluster = self.with_a_key()
        wipe(cluster, "n3")
        members = cluster.members
        cluster.members = [members[0]._replace(peers=free_ports(1)[0]), members[2]]
        cluster.start("n3").wait_line("waiting for")  # its list leads to no member
        cluster.members = members
        self.change(cluster, "remove", self.id_of(cluster, "n3"))
        return cluster

    def wait_until_listed(self, cluster: Cluster) -> None:
        deadline = time.monotonic() + WAIT
        while "n3" not in self.members(cluster):
            self.assertLess(time.monotonic(), deadline)

    def test_gets_no_vote_while_it_does_not_start(self) -> None:
        cluster = self.with_n3_that_does_not_start()
        with concurrent.futures.ThreadPoolExecutor() as pool:
            added = pool.submit(self.change, cluster, "add", address(cluster, "n3"))
            self.wait_until_listed(cluster)
            self.assertEqual(self.members(cluster)["n3"][0], "Nonvoter")
            self.assertFalse(added.done())
            cluster.kill("n3")
            cluster.start("n3")
        added.result()
        self.assertEqual(self.members(cluster)["n3"][0], "Voter")

    def test_stays_out_if_it_is_removed_while_it_waits(self) -> None:
        cluster = self.with_n3_that_does_not_start()
        with concurrent.futures.ThreadPoolExecutor() as pool:
            added = pool.submit(cluster.change, "member", "add", address(cluster, "n3"))
            self.wait_until_listed(cluster)
            self.change(cluster, "remove", self.id_of(cluster, "n3"))
        self.assertIn("was removed before it had caught up", added.result().stderr)
        self.assertEqual(sorted(self.members(cluster)), ["n1", "n2"])

    def test_is_promoted_only_when_it_has_the_log(self) -> None:
        cluster = self.with_a_key()
        wipe(cluster, "n3")
        cluster.start("n3").wait_line("waiting for the cluster to add")
        self.change(cluster, "add", address(cluster, "n3"), "--nonvoter")
        self.change(cluster, "promote", "n3")
        cluster.running["n2"].signal(signal.SIGSTOP)
        self.assertEqual(until_answered(cluster.client("n1"), "SET", "k", "w"), "OK")

    def test_keeps_a_former_member_from_a_recovery(self) -> None:
        cluster = self.with_a_key(size=2)
        self.assertEqual(cluster.stop("n1"), OK)
        former = shutil.copytree(cluster.member("n1").data, cluster.directory / "former")
        cluster.start("n1").wait_line("ready")
        until_answered(cluster.client("n1"), "SET", "k", "w")
        self.change(cluster, "remove", self.id_of(cluster, "n2"))
        wipe(cluster, "n2")
        cluster.start("n2").wait_line("is a voter")
        cluster.members[0] = cluster.members[0]._replace(data=former)
        refused = recover(cluster, "n1")
        self.assertEqual(refused.returncode, REFUSED, refused.stdout)
        self.assertIn(f"other members still run: {self.id_of(cluster, 'n2')}", refused.stderr)


class WrongAddress(membership_test.MembershipTest):
    def test_a_server_that_was_never_reached_tells_its_corrected_address(self) -> None:
        cluster = self.cluster(size=2)
        joining = cluster.members.pop()
        cluster.start_all()
        until_answered(cluster.client("n1"), "SET", "k", "v")
        cluster.members.append(joining._replace(peers=free_ports(1)[0]))
        cluster.start("n2", "--peer-listen", f"127.0.0.1:{joining.peers}").wait_line("ready")
        self.assertEqual(cluster.stop("n2"), OK)
        self.move(cluster, "n2", joining.peers)
        cluster.start("n2").wait_line("is a voter")
        self.assertEqual(self.members(cluster)["n2"], ("Voter", joining.peers))


class OtherData(membership_test.MembershipTest):
    def test_a_server_that_has_founded_its_own_cluster_is_not_added(self) -> None:
        cluster = self.with_a_key()
        before = self.id_of(cluster, "n3")
        wipe(cluster, "n3")
        cluster.close()  # otherwise n3 would notice them
        members, cluster.members = cluster.members, cluster.members[2:]
        cluster.start("n3").wait_line("ready")
        until_answered(cluster.client("n3"), "SET", "k", "its own")
        cluster.members = members[:2]
        cluster.start_all()
        refused = cluster.change("member", "add", f"127.0.0.1:{members[2].peers}")
        self.assertEqual(refused.returncode, REFUSED, refused.stdout)
        self.assertIn("belongs to another cluster", refused.stderr)
        self.assertEqual(self.id_of(cluster, "n3"), before)
        cluster.kill("n1")
        cluster.kill("n2")
        self.assertIn(f"runs at the address of {before}", recover(cluster, "n1").stderr)

    def test_a_member_that_was_recovered_alone_does_not_speak_for_the_others(self) -> None:
        cluster = self.with_a_key()
        cluster.close()
        self.assertEqual(recover(cluster, "n3").returncode, OK)
        for _ in range(4):  # each start raises its term
            cluster.close()
            cluster.start("n3").wait_line("ready")
            until_answered(cluster.client("n3"), "SET", "k", "its own")
        for name in ("n1", "n2"):
            cluster.start(name).wait_line("ready")
        until_answered(cluster.client("n1"), "SET", "k", "w")
        cluster.members.pop()  # no endpoint
        shown = json.loads(cluster.change("status", "--json").stdout)
        self.assertEqual(shown["cluster"]["verdict"], "DEGRADED")
        self.assertEqual(shown["servers"][2]["state"], "diverged")
        self.change(cluster, "remove", self.id_of(cluster, "n3"))
        self.assertEqual(sorted(self.members(cluster)), ["n1", "n2"])


if __name__ == "__main__":
    main()
