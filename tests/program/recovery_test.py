#!/usr/bin/env python3
"""Recoveries, also repeated ones, and the servers that they leave out."""

import json
import shutil
import signal
import subprocess

import membership_test
from harness import FAILED, OK, PROGRAM, REFUSED, USAGE, ProgramTest, main, snapshot_of, until_answered
from replacement_test import address, recover, wipe
from servers import WAIT, Cluster


class Recovery(ProgramTest):
    def test_one_server_of_three_becomes_a_new_cluster_that_the_others_join(self):
        cluster = self.cluster()
        cluster.start_all()
        until_answered(cluster.client("n1"), "SET", "k", "v")
        self.assertEqual(until_answered(cluster.client("n1"), "GET", "k"), "v")
        data = cluster.member("n1").data
        self.refused([PROGRAM, "recover", data, "--yes"], FAILED, "another process")
        self.assertEqual(cluster.stop("n1"), OK)
        self.refused([PROGRAM, "recover", data, "--yes"], REFUSED, "other members still run")
        for name in ("n2", "n3"):
            cluster.kill(name)
            shutil.rmtree(cluster.member(name).data)
        self.tear_the_log(data)
        before = snapshot_of(data) | {"lock": (data / "lock").read_bytes()}
        self.refused([PROGRAM, "recover", data], REFUSED, "nothing was changed")
        self.assertEqual(snapshot_of(data) | {"lock": (data / "lock").read_bytes()}, before)
        self.refused([PROGRAM, "recover", self.directory / "typo", "--yes"], USAGE, "typo")
        self.assertFalse((self.directory / "typo").exists())

        recovered = self.run_program("recover", data, "--yes")
        self.assertEqual(recovered.returncode, OK, recovered.stderr)
        self.assertRegex(recovered.stdout, r"cannot be reached.*\n\nn2.*refused.*\nn3.*refused")
        cluster.start("n1").wait_line("ready")
        self.assertEqual(until_answered(cluster.client("n1"), "GET", "k"), "v")
        for name in ("n2", "n3"):
            cluster.start(name).wait_line("is a voter")
        self.assertIn("3/3 voters", cluster.run("status").stdout)

    def test_a_member_that_is_frozen_or_starts_during_the_question_prevents_it(self):
        cluster = self.cluster()
        cluster.start_all()
        until_answered(cluster.client("n1"), "SET", "k", "v")
        cluster.kill("n1")
        cluster.kill("n3")
        command = [PROGRAM, "recover", cluster.member("n1").data]
        cluster.running["n2"].signal(signal.SIGSTOP)
        self.refused([*command, "--yes"], USAGE, "may be a member that still runs")
        address = f"127.0.0.1:{cluster.member('n2').peers}"
        self.refused([*command, "--assume-stopped", address], REFUSED, "not confirmed")
        cluster.kill("n2")
        with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE,
                              text=True) as recover:
            self.assertIn("server", recover.stdout.readline())
            cluster.start("n2").wait_line("ready")
            _, said = recover.communicate("yes\n", timeout=WAIT)
        self.assertEqual(recover.returncode, REFUSED, said)
        self.assertIn("other members still run: n2", said)

    def test_a_peers_json_keeps_the_data_of_several_servers(self):
        cluster = self.cluster()
        cluster.start_all()
        until_answered(cluster.client("n1"), "SET", "k", "v")
        for name in ("n1", "n2", "n3"):
            self.assertEqual(until_answered(cluster.client(name), "GET", "k"), "v")
        for name in ("n1", "n2", "n3"):
            cluster.kill(name)
        members = [{"id": member.name, "address": f"127.0.0.1:{member.peers}"}
                   for member in cluster.members]
        file = self.directory / "peers.json"
        commands = {member.name: [PROGRAM, "recover", member.data, "--yes", "--peers", file]
                    for member in cluster.members}
        for content, text in (("[]", "at least one voter"), (json.dumps(members[1:]), "does not list"),
                              (json.dumps([{**members[0], "id": "n7"}]), "'n7' is no member")):
            file.write_text(content)
            self.refused(commands["n1"], USAGE, text)

        file.write_text(json.dumps(members[:2]))
        for name in ("n1", "n2"):
            recovered = self.run_program(*commands[name][1:])
            self.assertEqual(recovered.returncode, OK, recovered.stderr)
            self.assertIn("a member of a new cluster", recovered.stdout)
        for name in ("n1", "n2"):
            cluster.start(name)
        for name in ("n1", "n2"):
            cluster.running[name].wait_line("ready")
        self.assertEqual(until_answered(cluster.client("n1"), "GET", "k"), "v")
        self.assertIn("2/2 voters", cluster.run("status").stdout)

    @staticmethod
    def tear_the_log(data):
        """Leaves an incomplete batch and unfinished files, as a power cut does."""
        segment = max((data / "log").glob("*.wal"))
        end = len(segment.read_bytes().rstrip(b"\0"))
        with open(segment, "r+b") as file:
            file.seek((end // 4096 + 1) * 4096)
            file.write(b"torn")
        (data / "log" / "7.spare").write_bytes(b"")
        (data / "snapshots" / "1-2-3.tmp").mkdir()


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
        until_answered(cluster.client("n1"), "SET", "k", "w")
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
        self.assertEqual(until_answered(cluster.client("n2"), "GET", "k"), "v")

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

    def test_from_copies_with_one_file_makes_servers_that_refuse_those_of_the_first_one(self) -> None:
        cluster = self.with_a_key(size=2)
        cluster.close()
        first = cluster.members
        second = [member._replace(data=shutil.copytree(member.data, member.data.with_suffix(".copy")))
                  for member in first]
        for members, value in ((first, "first"), (second, "second")):
            cluster.members = members
            for name in ("n1", "n2"):
                self.recover_with(cluster, name, "n2")
            if members is second:
                cluster.members = [first[0], second[1]]
                cluster.start("n1")
                cluster.start("n2").wait_line("belongs to another recovery")
                cluster.close()
                cluster.members = second
            cluster.start_all()
            self.assertEqual(until_answered(cluster.client("n2"), "GET", "k"), "v")
            until_answered(cluster.client("n2"), "SET", "k", value)
            cluster.close()
        cluster.members = [second[0], first[1]]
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
    main()
