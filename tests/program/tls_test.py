#!/usr/bin/env python3
"""Servers and commands with TLS, as an operator uses them."""

import shutil
import stat

from harness import CANNOT_CONNECT, FAILED, OK, PROGRAM, USAGE, ProgramTest, main, until_answered
from servers import NO_LEADER, Process


class Tls(ProgramTest):
    def setUp(self):
        super().setUp()
        self.made = self.directory / "tls"

    def cluster_with_certificates(self):
        cluster = self.cluster()
        cluster.certificates = self.made
        self.init(cluster)
        return cluster

    def init(self, cluster, *flags):
        made = self.run_program("tls", "init", self.made, "--cluster", cluster.list, *flags)
        self.assertEqual(made.returncode, OK, made.stderr)
        return made.stdout

    def test_three_servers_elect_a_leader_and_replace_it(self):
        cluster = self.cluster_with_certificates()
        cluster.start_all()
        self.assertEqual(until_answered(cluster.client("n1"), "SET", "k", "v"), "OK")
        leader = cluster.run("leader", "show").stdout.split()[1]
        cluster.kill(leader)
        others = [member.name for member in cluster.members if member.name != leader]
        self.assertEqual(until_answered(cluster.client(others[0]), "SET", "k", "w"), "OK")
        cluster.start(leader).wait_line("ready")
        self.assertEqual(until_answered(cluster.client(leader), "GET", "k"), "w")
        self.assertIn("3/3 voters", cluster.run("status").stdout)

    def test_a_large_value_passes_in_entries_calls_and_a_snapshot(self):
        cluster = self.cluster_with_certificates()
        cluster.flags += ["--trailing", "0"]
        cluster.start_all()
        cluster.kill("n3")
        value = " ".join(map(str, range(1_000_000)))  # more than a stream moves in three turns
        for name in ("n1", "n2"):
            self.assertEqual(until_answered(cluster.client(name), "SET", name, value), "OK")
        for name in ("n1", "n2"):
            self.assertEqual(cluster.client(name)("SAVE"), "OK")
        cluster.start("n3").wait_line("restored a snapshot up to")
        for key in ("n1", "n2"):
            self.assertTrue(until_answered(cluster.client("n3"), "GET", key) == value)

    def test_commands_without_a_certificate_are_told_what_is_missing(self):
        cluster = self.cluster_with_certificates()
        cluster.start_all()
        self.assertEqual(until_answered(cluster.client("n1"), "SET", "k", "v"), "OK")
        cluster.kill("n1")
        # The others have a leader.
        self.assertEqual(until_answered(cluster.client("n2"), "SET", "k", "w"), "OK")
        plain = self.run_program("status", "--endpoint", cluster.endpoints)
        self.assertEqual(plain.returncode, CANNOT_CONNECT)
        self.assertIn("as servers with TLS or of hashicorp/raft do", plain.stderr)
        # It cannot see whether the members still run, so it must not make a new cluster.
        self.refused([PROGRAM, "recover", cluster.member("n1").data, "--yes"], USAGE,
                     "does not say who it is", "--tls")
        by_environment = self.run_program("status", "--endpoint", cluster.endpoints,
                                          environment={"PROA_TLS": str(self.made / "n2")})
        self.assertEqual(by_environment.returncode, OK, by_environment.stderr)

    def test_recover_does_not_take_members_with_other_certificates_for_stopped(self):
        cluster = self.cluster_with_certificates()
        cluster.start_all()
        self.assertEqual(until_answered(cluster.client("n1"), "SET", "k", "v"), "OK")
        cluster.kill("n1")
        other = self.directory / "other"
        self.assertEqual(self.run_program("tls", "init", other, "--cluster", cluster.list).returncode, OK)
        recover = ["recover", cluster.member("n1").data, "--yes", "--tls", other / "n1"]
        self.refused([PROGRAM, *recover], USAGE, "may be a member that still runs",
                     "is not signed by a CA in ")
        cluster.kill("n2")
        cluster.kill("n3")
        self.assertEqual(self.run_program(*recover).returncode, OK)

    def test_recover_with_certificates_finds_members_without_tls(self):
        cluster = self.cluster()
        self.init(cluster)
        cluster.start_all()
        self.assertEqual(until_answered(cluster.client("n1"), "SET", "k", "v"), "OK")
        cluster.kill("n1")
        self.refused([PROGRAM, "recover", cluster.member("n1").data, "--yes", "--tls",
                      self.made / "n1"], USAGE, "may be a member that still runs")

    def test_the_ca_is_replaced_in_the_steps_of_the_manual(self):
        cluster = self.cluster_with_certificates()
        cluster.start_all()
        new = self.directory / "new"
        self.assertEqual(self.run_program("tls", "init", new, "--cluster", cluster.list).returncode, OK)
        both = (self.made / "ca.crt").read_text() + (new / "ca.crt").read_text()
        steps = [lambda name: (self.made / name / "ca.crt").write_text(both),
                 lambda name: [shutil.copy(file, self.made / name) for file in (new / name).glob("tls.*")],
                 lambda name: shutil.copy(new / name / "ca.crt", self.made / name)]
        for step in steps:
            for name in ("n1", "n2", "n3"):
                step(name)
                cluster.kill(name)  # so that it needs new connections
                cluster.start(name).wait_line("ready")
                self.assertEqual(until_answered(cluster.client(name), "SET", "k", name), "OK")

    def test_running_servers_use_renewed_certificates(self):
        cluster = self.cluster_with_certificates()
        cluster.start_all()
        shutil.rmtree(self.made)  # with the CA, so that old and new certificates do not fit
        self.init(cluster)
        for member in cluster.members:
            cluster.running[member.name].wait_line("new connections use the changed ")
        cluster.kill("n3")
        cluster.start("n3").wait_line("ready")
        self.assertEqual(until_answered(cluster.client("n3"), "SET", "k", "v"), "OK")

    def test_a_server_of_another_ca_stays_out_and_both_sides_say_why(self):
        cluster = self.cluster_with_certificates()
        shutil.rmtree(self.made / "n3")
        for name in ("ca.crt", "ca.key"):
            (self.made / name).unlink()
        self.init(cluster)  # a new CA, and only n3 gets a certificate of it
        for name in ("n1", "n2", "n3"):
            cluster.start(name)
        cluster.running["n1"].wait_line("the certificate 'n3' is not signed by a CA in ")
        cluster.running["n3"].wait_line("the certificate 'n1' is not signed by a CA in ")
        self.assertEqual(cluster.run("status").returncode, NO_LEADER)

    def test_init_keeps_what_it_has_made_and_hides_the_keys(self):
        cluster = self.cluster()
        self.init(cluster)
        keys = [self.made / "ca.key", *(self.made / name / "tls.key" for name in ("n1", "n2", "n3"))]
        for key in keys:
            self.assertEqual(stat.S_IMODE(key.stat().st_mode), 0o600, key)
        before = [key.read_text() for key in keys]
        self.assertEqual(self.init(cluster).count("kept"), 3)
        self.assertEqual([key.read_text() for key in keys], before)
        self.assertEqual(self.init(cluster, "--renew").count("new "), 3)
        after = [key.read_text() for key in keys]
        self.assertEqual(after[0], before[0])
        self.assertFalse(set(after[1:]) & set(before[1:]))

    def test_init_names_kept_certificates_of_another_ca(self):
        cluster = self.cluster()
        self.init(cluster)
        again = ("tls", "init", self.made, "--cluster", cluster.list)
        self.assertEqual(self.run_program(*again).stderr, "")
        for name in ("ca.crt", "ca.key"):
            (self.made / name).unlink()
        self.assertIn("n1 refuses new certificates", self.run_program(*again).stderr)
        self.assertIn("n1/ca.crt, in place of", self.init(cluster, "--renew"))
        self.assertEqual((self.made / "n1/ca.crt").read_text(), (self.made / "ca.crt").read_text())

    def test_renewing_keeps_a_second_ca_that_a_server_trusts(self):
        cluster = self.cluster()
        self.init(cluster)
        self.run_program("tls", "init", self.directory / "other", "--cluster", cluster.list)
        both = (self.made / "ca.crt").read_text() + (self.directory / "other/ca.crt").read_text()
        (self.made / "n1/ca.crt").write_text(both)
        self.init(cluster, "--renew")
        self.assertEqual((self.made / "n1/ca.crt").read_text(), both)

    def test_a_start_with_missing_files_names_them(self):
        cluster = self.cluster(size=1)
        process = Process(cluster.command("n1", "--tls", self.made))
        self.addCleanup(process.kill)
        self.assertEqual(process.wait_exit(), FAILED, process.output())
        self.assertIn(f"cannot read {self.made}/ca.crt", process.output())
        self.assertFalse(cluster.member("n1").data.exists())


if __name__ == "__main__":
    main()
