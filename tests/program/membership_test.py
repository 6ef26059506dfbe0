#!/usr/bin/env python3
"""Servers that move, join or lose data while an operator changes the members."""

import concurrent.futures
import contextlib
import json
import resource
import select
import shutil
import socket
import subprocess
import tempfile
import threading
import time
import unittest

from harness import FAILED, OK, PROGRAM, USAGE, main, until_answered
from servers import WAIT, Cluster, Process, RedisError, ask, free_ports

NO_QUORUM_WITHOUT_N3 = r"no quorum.*n3#\w+ (lags|cannot be reached|has other data)"


class MembershipTest(unittest.TestCase):
    def cluster(self, size: int = 3) -> Cluster:
        directory = tempfile.TemporaryDirectory(prefix="proa-test-")
        self.addCleanup(directory.cleanup)
        cluster = Cluster(PROGRAM, directory.name, size)
        self.addCleanup(cluster.close)
        return cluster

    def with_a_key(self, size: int = 3) -> Cluster:
        cluster = self.cluster(size)
        cluster.start_all()
        until_answered(cluster.client("n1"), "SET", "k", "v")
        for member in cluster.members:
            self.assertEqual(until_answered(cluster.client(member.name), "GET", "k"), "v")
        return cluster

    def change(self, cluster: Cluster, *words: str) -> None:
        cluster.wait_leader()
        done = cluster.change("member", *words)
        self.assertEqual(done.returncode, OK, done.stderr)

    @staticmethod
    def members(cluster: Cluster) -> dict[str, tuple[str, int]]:
        """The suffrage and the port of each member, by its name."""
        cluster.wait_leader()
        listed = json.loads(cluster.run("member", "list", "--json").stdout)["members"]
        return {member["name"]: (member["suffrage"], int(member["address"].split(":")[1]))
                for member in listed}

    @staticmethod
    def id_of(cluster: Cluster, name: str) -> str:
        """A removal can be repeated only with the whole id."""
        listed = json.loads(cluster.change("member", "list", "--json").stdout)["members"]
        return str(next(member["id"] for member in listed if member["name"] == name))

    @staticmethod
    def move(cluster: Cluster, name: str, port: int) -> None:
        cluster.members = [member._replace(peers=port) if member.name == name else member
                           for member in cluster.members]


class MovedWhileDown(MembershipTest):
    def restart_elsewhere_after(self, change: str) -> Cluster:
        cluster = self.with_a_key()
        self.assertEqual(cluster.stop("n3"), OK)
        self.change(cluster, change, self.id_of(cluster, "n3"))
        self.move(cluster, "n3", free_ports(1)[0])
        cluster.start("n3")
        return cluster

    def test_a_removed_server_stays_out_until_it_is_added(self) -> None:
        cluster = self.restart_elsewhere_after("remove")
        cluster.running["n3"].wait_line("was removed from the cluster")
        self.assertEqual(sorted(self.members(cluster)), ["n1", "n2"])
        port = cluster.member("n3").peers
        self.change(cluster, "add", f"127.0.0.1:{port}", "--nonvoter")
        cluster.running["n3"].wait_line("knows the new address")
        self.assertEqual(self.members(cluster)["n3"], ("Nonvoter", port))

    def test_a_demoted_server_gets_its_new_address_and_no_vote(self) -> None:
        cluster = self.restart_elsewhere_after("demote")
        cluster.running["n3"].wait_line("knows the new address")
        self.assertEqual(self.members(cluster)["n3"], ("Nonvoter", cluster.member("n3").peers))


class CopiedDirectory(MembershipTest):
    def test_a_copy_at_another_address_is_refused_and_never_replaces_a_running_member(self) -> None:
        cluster = self.with_a_key()
        self.assertEqual(cluster.stop("n3"), OK)
        copy = shutil.copytree(cluster.member("n3").data, cluster.directory / "copy")
        clients, peers = free_ports(2)
        former = f"127.0.0.1:{cluster.member('n3').peers}"

        def refusal(*flags: str) -> str:
            process = Process([PROGRAM, "serve", "--name", "n3", "--data", copy, "--cluster",
                               f"n3=127.0.0.1:{peers}", "--listen", f"127.0.0.1:{clients}", *flags])
            self.addCleanup(process.kill)
            self.assertEqual(process.wait_exit(), USAGE, process.output())
            return process.output()

        self.assertIn(f"--moved-from {former}", refusal())
        cluster.start("n3").wait_line("ready")
        self.assertIn("one of the two data directories is a copy", refusal("--moved-from", former))
        self.assertEqual(self.members(cluster)["n3"], ("Voter", cluster.member("n3").peers))

    def test_a_server_that_answers_at_its_old_address_too_gets_the_new_one(self) -> None:
        cluster = self.with_a_key()
        self.assertEqual(cluster.stop("n3"), OK)
        old, new = cluster.member("n3").peers, free_ports(1)[0]
        self.addCleanup(NarrowLink(old, new, bytes_max=1 << 30).close)
        self.move(cluster, "n3", new)
        cluster.start("n3").wait_line("knows the new address")

    def test_a_server_reports_that_its_directory_is_replaced(self) -> None:
        cluster = self.with_a_key(size=1)
        data = cluster.member("n1").data
        shutil.copytree(data, cluster.directory / "copy", ignore=shutil.ignore_patterns("log"))
        self.assertNotIn("take a backup", cluster.running["n1"].output())
        data.rename(cluster.directory / "aside")
        (cluster.directory / "copy").rename(data)
        cluster.running["n1"].wait_line("take a backup")

    def test_a_backup_saves_the_data_of_a_deleted_directory(self) -> None:
        cluster = self.cluster(size=1)
        server = cluster.start("n1", "--trailing", "0", "--snapshot-bytes", "1gb")
        server.wait_line("ready")
        for _ in range(70):  # more than a segment
            until_answered(cluster.client("n1"), "SET", "k", "x" * (1 << 20))
        shutil.rmtree(cluster.member("n1").data)
        server.wait_line("take a backup")
        done = cluster.run("backup", str(cluster.directory / "saved"))
        self.assertEqual(done.returncode, OK, done.stderr)
        self.assertEqual(cluster.client("n1")("STRLEN", "k"), 1 << 20)


class NarrowLink:
    """Passes connections on to a port, but ends each one that carries more than `bytes_max`."""

    def __init__(self, port: int, to: int, bytes_max: int) -> None:
        self.listener = socket.create_server(("127.0.0.1", port))
        self.to = to
        self.bytes_max = bytes_max
        self.cut = threading.Event()
        threading.Thread(target=self.accept, daemon=True).start()

    def close(self) -> None:
        self.listener.shutdown(socket.SHUT_RDWR)
        self.listener.close()

    def accept(self) -> None:
        with contextlib.suppress(OSError):
            while True:
                threading.Thread(target=self.carry, args=(self.listener.accept()[0],), daemon=True).start()

    def carry(self, near: socket.socket) -> None:
        with contextlib.suppress(OSError), near, socket.create_connection(("127.0.0.1", self.to)) as far:
            carried = 0
            while carried <= self.bytes_max:
                ready = select.select([near, far], [], [], WAIT)[0]
                piece = ready[0].recv(4096) if ready else b""
                if not piece:
                    return
                (far if ready[0] is near else near).sendall(piece)
                carried += len(piece)
            self.cut.set()


class Joining(MembershipTest):
    def start_n2_that_never_catches_up(self, cluster: Cluster) -> NarrowLink:
        until_answered(cluster.client("n1"), "SET", "k", "x" * (1 << 20))
        client = cluster.client("n1")
        for _ in range(1100):  # a lag of 1024 entries counts as caught up, and a pipeline is one entry
            client("INCR", "n")
        behind = free_ports(1)[0]
        link = NarrowLink(cluster.member("n2").peers, behind, bytes_max=256 << 10)
        self.addCleanup(link.close)
        keeps_its_leader = ("--heartbeat", "30s", "--election", "30s")
        cluster.start("n2", "--peer-listen", f"127.0.0.1:{behind}", *keeps_its_leader)
        return link

    def test_a_server_that_is_removed_before_it_has_caught_up_stays_out(self) -> None:
        cluster = self.cluster(size=2)
        joining = cluster.members.pop()
        cluster.start_all()
        cluster.members.append(joining)
        self.assertTrue(self.start_n2_that_never_catches_up(cluster).cut.wait(WAIT))
        self.change(cluster, "remove", self.id_of(cluster, "n2"))
        cluster.running["n2"].wait_line("was removed from the cluster")
        self.assertEqual(sorted(self.members(cluster)), ["n1"])

    def test_a_waiting_member_add_does_not_undo_a_removal(self) -> None:
        cluster = self.with_a_key(size=2)
        whole_id = self.id_of(cluster, "n2")
        self.change(cluster, "remove", whole_id)
        cluster.running["n2"].wait_line("was removed from the cluster")
        self.assertEqual(cluster.stop("n2"), OK)
        link = self.start_n2_that_never_catches_up(cluster)
        cluster.running["n2"].wait_line("ready")
        with concurrent.futures.ThreadPoolExecutor() as pool:
            added = pool.submit(cluster.run, "member", "add", f"127.0.0.1:{cluster.member('n2').peers}")
            self.assertTrue(link.cut.wait(WAIT))
            self.change(cluster, "remove", whole_id)
        self.assertEqual(added.result().returncode, FAILED, added.result().stderr)
        self.assertIn("was removed before it had caught up", added.result().stderr)
        self.assertEqual(sorted(self.members(cluster)), ["n1"])


class LostState(MembershipTest):
    """The file `identity` is left, but log, term, vote and snapshots are gone."""

    def refuses_without_its_state(self, cluster: Cluster, name: str) -> None:
        self.assertEqual(cluster.stop(name), OK)
        data = cluster.member(name).data
        for directory in ("log", "snapshots"):
            shutil.rmtree(data / directory)
        (data / "stable").unlink()
        identity = (data / "identity").read_bytes()
        for _ in range(2):  # the first start creates empty stores
            server = cluster.start(name)
            self.assertEqual(server.wait_exit(), 1, server.output())
            cluster.kill(name)
            for text in (str(data), "no log, term or snapshot", "hint: replace this server"):
                self.assertIn(text, server.output())
        self.assertEqual((data / "identity").read_bytes(), identity)

    def test_a_single_server_founds_no_empty_cluster(self) -> None:
        self.refuses_without_its_state(self.with_a_key(size=1), "n1")

    def test_a_founding_member_does_not_start(self) -> None:
        self.refuses_without_its_state(self.with_a_key(), "n3")

    def test_a_server_that_replaced_another_does_not_start(self) -> None:
        cluster = self.with_a_key()
        cluster.kill("n3")
        shutil.rmtree(cluster.member("n3").data)
        cluster.start("n3").wait_line("waiting for the cluster to add")
        self.change(cluster, "add", f"127.0.0.1:{cluster.member('n3').peers}")
        cluster.running["n3"].wait_line("this server has caught up")
        self.refuses_without_its_state(cluster, "n3")


class UnequalLogs(MembershipTest):
    def test_a_server_that_was_recovered_with_more_entries_answers_no_read_from_them(self) -> None:
        cluster = self.with_a_key()
        cluster.close()
        for member in cluster.members[:2]:
            shutil.copytree(member.data, member.data.with_suffix(".short"))
        cluster.start_all()
        for _ in range(50):
            until_answered(cluster.client("n3"), "SET", "k", "lost")
        until_answered(cluster.client("n3"), "GET", "k")
        cluster.close()
        for member in cluster.members[:2]:
            shutil.rmtree(member.data)
            member.data.with_suffix(".short").rename(member.data)
        peers = cluster.directory / "peers.json"
        peers.write_text(json.dumps([{"id": member.name, "address": f"127.0.0.1:{member.peers}"}
                                     for member in cluster.members]))
        for member in cluster.members:
            subprocess.run([PROGRAM, "recover", member.data, "--yes", "--peers", peers],
                           capture_output=True, timeout=WAIT, check=True)
        for name in ("n1", "n2"):
            cluster.start(name)
        diverged = cluster.start("n3", "--heartbeat", "1m", "--election", "1m", "--http", "127.0.0.1:0")
        http = diverged.wait_line("http  ").split()[-1]
        diverged.wait_line("ready")
        deadline = time.monotonic() + WAIT
        while time.monotonic() < deadline:
            with self.assertRaises(RedisError) as refusal:
                cluster.client("n3")("GET", "k")
            if "has other data than the leader" in str(refusal.exception):
                break
        else:
            self.fail(refusal.exception)
        self.assertRegex(cluster.change("status").stdout, r"(?s)DEGRADED +2/3 voters.*n3 +follower +diverged")
        self.assertLess(json.loads(cluster.change("status", "--json").stdout)["cluster"]["commit_index"], 50)
        while "other data than the leader" not in (answer := ask(http, "/readyz"))[1]:
            self.assertEqual(answer[0], 503)
            self.assertLess(time.monotonic(), deadline)
        self.assertRegex(cluster.change("member", "remove", "n1").stderr, NO_QUORUM_WITHOUT_N3)
        self.change(cluster, "remove", "n3")


class Repeated(MembershipTest):
    def test_only_a_leader_confirms_that_a_change_is_done(self) -> None:
        cluster = self.with_a_key()
        self.assertIn("already removed", cluster.change("member", "remove", "n4#1").stdout)
        cluster.close()
        cluster.start("n1").wait_line("ready")
        self.assertIn("no leader confirms", cluster.run("member", "remove", "n4#1").stderr)
        address = f"127.0.0.1:{cluster.member('n1').peers}"
        self.assertIn("no leader confirms", cluster.run("member", "add", address).stderr)

    def test_a_change_that_a_former_leader_never_committed_is_not_done(self) -> None:
        cluster = self.cluster()
        slow = ("--heartbeat", "1m", "--election", "1m")
        cluster.start("n1", "--heartbeat", "2s", "--election", "2s")
        for name in ("n2", "n3"):
            cluster.start(name, *slow)
        for name, server in cluster.running.items():
            server.wait_line("ready")
            self.assertEqual(until_answered(cluster.client(name), "SET", "k", "w"), "OK")
        listed = json.loads(cluster.change("member", "list", "--json").stdout)["members"]
        for name in ("n2", "n3"):
            cluster.kill(name)
        n3 = next(member["id"] for member in listed if member["name"] == "n3")
        self.assertNotEqual(cluster.run("member", "remove", n3, "--force").returncode, OK)
        cluster.kill("n1")
        for name in ("n2", "n3"):  # each may lack the last write, so each must be able to win
            cluster.start(name).wait_line("ready")
        until_answered(cluster.client("n2"), "SET", "k", "x")
        apart = f"127.0.0.1:{free_ports(1)[0]}"  # where the leader does not look for it
        cluster.start("n1", "--peer-listen", apart, *slow).wait_line("ready")
        for leader in ("n2", "n3"):  # n1 does not list n3
            moved = cluster.change("leader", "transfer", leader)
            self.assertEqual(moved.returncode, OK, moved.stderr)
            shown = subprocess.run([PROGRAM, "member", "list", "--endpoint", apart],
                                   capture_output=True, text=True, timeout=WAIT, check=True)
            self.assertIn(n3, shown.stdout)


class Lagging(MembershipTest):
    def test_a_voter_that_cannot_store_its_snapshot_does_not_count_for_a_removal(self) -> None:
        cluster = self.cluster()
        cluster.flags = ["--trailing", "1"]
        cluster.start_all()
        cluster.wait_leader()
        cluster.stop("n3")
        for key in range(20):
            until_answered(cluster.client("n1"), "SET", str(key), "v" * 100_000)
        for name in ("n1", "n2"):
            until_answered(cluster.client(name), "KEYS", "*")
            self.assertEqual(cluster.change("snapshot", name).returncode, OK)
        cluster.running["n3"] = Process(cluster.command("n3"), limits=[(resource.RLIMIT_FSIZE, 1 << 20)])
        cluster.running["n3"].wait_line("a snapshot was not received")
        self.assertRegex(cluster.change("member", "remove", "n2").stderr, NO_QUORUM_WITHOUT_N3)
        status = cluster.run("status").stdout
        self.assertIn("DEGRADED   2/3 voters, survives 0 failures", status)
        self.assertRegex(status, r"n3 +follower +behind")

        for name in ("n1", "n2"):
            cluster.kill(name)
        for name in ("n1", "n2"):  # the command begins before their election
            cluster.start(name, "--heartbeat", "2s", "--election", "2s").wait_line("ready")
        self.assertRegex(cluster.change("member", "remove", "n2").stderr, NO_QUORUM_WITHOUT_N3)

    def test_info_counts_only_the_followers_that_answer(self) -> None:
        cluster = self.cluster()
        cluster.start_all()

        def wait_for(followers: int) -> None:
            deadline = time.monotonic() + WAIT
            line = f"connected_slaves:{followers}"
            while not any(line in client("INFO", "replication") for client in clients):
                self.assertLess(time.monotonic(), deadline)
                until_answered(clients[0], "SET", "k", "v")

        clients = [cluster.client(name) for name in ("n1", "n2", "n3")]
        wait_for(2)
        cluster.kill("n3")
        clients.pop()
        wait_for(1)


class ListOfOne(MembershipTest):
    def test_the_first_server_of_a_grown_cluster_founds_no_second_one_and_is_replaced(self) -> None:
        cluster = self.cluster()
        later = [cluster.members.pop(), cluster.members.pop()]
        cluster.start_all()
        until_answered(cluster.client("n1"), "SET", "k", "v")
        for member in later:
            cluster.members.append(member)
            cluster.start(member.name).wait_line("is a voter")
        cluster.running["n1"].wait_line("--cluster lists only this server")
        cluster.kill("n1")
        shutil.rmtree(cluster.member("n1").data)
        cluster.start("n1", "--cluster", cluster.list.split(",")[0]).wait_line("It still lists n1#")
        with self.assertRaisesRegex(RedisError, "CLUSTERDOWN not executed"):
            cluster.client("n1")("SET", "k", "w")
        cluster.members.reverse()  # commands ask a member first
        self.change(cluster, "add", f"127.0.0.1:{cluster.member('n1').peers}")
        self.assertEqual(until_answered(cluster.client("n1"), "GET", "k"), "v")


class OtherClusterAtAnAddress(MembershipTest):
    def setUp(self) -> None:
        self.ours = self.with_a_key()
        self.ours.kill("n3")
        self.theirs = self.cluster(size=1)
        self.move(self.theirs, "n1", self.ours.member("n3").peers)
        self.endpoint = f"127.0.0.1:{self.ours.member('n1').peers}"
        for _ in range(6):  # each start raises its term
            self.theirs.close()
            self.theirs.start_all()
            until_answered(self.theirs.client("n1"), "SET", "k", "theirs")

    def ask(self, *words: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run([PROGRAM, *words, "--endpoint", self.endpoint], capture_output=True, text=True,
                              timeout=WAIT, check=False)

    def test_the_status_is_that_of_the_endpoint(self) -> None:
        until_answered(self.ours.client("n1"), "SET", "k", "w")
        self.assertIn("DEGRADED   2/3 voters", self.ask("status").stdout)

    def test_a_backup_without_a_leader_is_not_taken_from_it(self) -> None:
        self.ours.close()
        self.ours.start("n1").wait_line("ready")
        file = self.ours.directory / "backup"
        self.assertIn("no leader", self.ask("backup", str(file)).stderr)
        self.assertFalse(file.exists())

    def test_a_restore_does_not_go_to_it_when_the_first_endpoint_has_stopped(self) -> None:
        file = str(self.ours.directory / "backup")
        self.assertEqual(self.ask("backup", file).returncode, OK)
        endpoints = f"{self.endpoint},127.0.0.1:{self.ours.member('n3').peers}"
        command = [PROGRAM, "restore", file, "--endpoint", endpoints]
        with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE,
                              text=True) as restore:
            assert restore.stdout is not None
            restore.stdout.readline()
            shown = restore.stdout.readline()
            self.assertTrue(shown.startswith("cluster"), shown)
            if "n2#" not in shown:
                restore.kill()
                self.skipTest("n1 answered late, so the command shows the other cluster")
            self.ours.close()
            _, said = restore.communicate("yes\n", timeout=WAIT)
        self.assertIn("of another cluster answers", said)
        self.assertEqual(self.theirs.client("n1")("GET", "k"), "theirs")


class OutdatedEndpoint(MembershipTest):
    def test_a_leader_that_it_does_not_know_is_found(self) -> None:
        cluster = self.cluster(size=4)
        later = cluster.members.pop()
        cluster.start_all()
        self.change(cluster, "remove", self.id_of(cluster, "n3"))
        removed = cluster.members.pop()
        cluster.members.append(later)
        cluster.start("n4").wait_line("is a voter")
        self.assertEqual(cluster.change("leader", "transfer", "n4").returncode, OK)
        shown = subprocess.run([PROGRAM, "status", "--endpoint", f"127.0.0.1:{removed.peers}"],
                               capture_output=True, text=True, timeout=WAIT, check=False)
        self.assertIn("3/3 voters", shown.stdout)

        file = str(cluster.directory / "backup")
        self.assertEqual(cluster.run("backup", file).returncode, OK)
        endpoints = f"127.0.0.1:{removed.peers},127.0.0.1:{later.peers}"
        command = [PROGRAM, "restore", file, "--endpoint", endpoints]
        with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE,
                              text=True) as restore:
            assert restore.stdout is not None
            restore.stdout.readline()
            cluster.kill("n3")  # neither it nor n4 lists the other
            _, said = restore.communicate("yes\n", timeout=WAIT)
        self.assertEqual(restore.returncode, OK, said)


class ExchangedAddresses(MembershipTest):
    def restart_at(self, cluster: Cluster, ports: list[int]) -> None:
        for member, port in zip(cluster.members, ports):
            self.assertEqual(cluster.stop(member.name), OK)
            self.move(cluster, member.name, port)
        for member in cluster.members:
            cluster.start(member.name)

    def test_servers_exchange_their_addresses_by_way_of_unused_ones(self) -> None:
        cluster = self.with_a_key()
        first, second, third = (member.peers for member in cluster.members)
        exchanged = [second, third, first]
        self.restart_at(cluster, exchanged)
        for server in cluster.running.values():
            server.wait_line("an address that no member has")
        shown = json.loads(cluster.run("status", "--json").stdout)["servers"]
        self.assertEqual({(row["state"], row.get("role")) for row in shown}, {("displaced", None)})
        for ports in (free_ports(3), exchanged):
            self.restart_at(cluster, ports)
            for server in cluster.running.values():
                server.wait_line("knows the new address")
            until_answered(cluster.client("n1"), "SET", "other", "w")
        self.assertEqual([port for _, port in self.members(cluster).values()], exchanged)
        self.assertEqual(until_answered(cluster.client("n2"), "GET", "k"), "v")


if __name__ == "__main__":
    main()
