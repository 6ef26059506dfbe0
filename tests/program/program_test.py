#!/usr/bin/env python3
"""The program as people and scripts use it: output, error messages and exit codes.

    program_test.py PROGRAM [unittest arguments]
"""

import contextlib
import hashlib
import json
import os
import pathlib
import pty
import re
import resource
import select
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import time
import unittest

from servers import WAIT, Cluster, Process, RedisError, free_port_block, free_ports
from small_disk import NotPermitted, SmallDisk

PROGRAM = ""
OK, FAILED, USAGE, CANNOT_CONNECT, NO_LEADER, NOT_FOUND, REFUSED = 0, 1, 2, 3, 4, 5, 6


def snapshot_of(directory):
    """The paths below a directory, each with the hash of its content."""
    return {str(path.relative_to(directory)):
            hashlib.sha256(path.read_bytes()).hexdigest() if path.is_file() else "directory"
            for path in sorted(pathlib.Path(directory).rglob("*"))
            if path.name != "lock"}  # it has the process id of the last start


class ProgramTest(unittest.TestCase):
    def setUp(self):
        directory = tempfile.TemporaryDirectory(prefix="proa-test-")
        self.addCleanup(directory.cleanup)
        self.directory = pathlib.Path(directory.name)

    def cluster(self, size=3, flags=()):
        cluster = Cluster(PROGRAM, self.directory, size, flags)
        self.addCleanup(cluster.close)
        return cluster

    def run_program(self, *words, environment=None):
        return subprocess.run([PROGRAM, *map(str, words)], capture_output=True, text=True,
                              timeout=WAIT, check=False,
                              env=dict(os.environ, **(environment or {})))

    def refused(self, command, code, *texts, limits=()):
        """The command exits with `code` and an error message that contains `texts`."""
        process = Process(command, limits)
        self.addCleanup(process.kill)
        self.assertEqual(process.wait_exit(), code, process.output())
        for text in ("error: ", *texts):
            self.assertIn(text, process.output())
        return process.output()


class CommandLine(ProgramTest):
    def test_version_and_help_are_printed_to_standard_output(self):
        for word in ("version", "--version"):
            shown = self.run_program(word)
            self.assertEqual((shown.returncode, shown.stderr), (OK, ""))
            self.assertRegex(shown.stdout, r"^proa \d+\.\d+\.\d+\n$")
        for words in (["--help"], ["serve", "--help"], ["member", "add", "--help"]):
            shown = self.run_program(*words)
            self.assertEqual((shown.returncode, shown.stderr), (OK, ""))
        self.assertNotIn("test-disk", self.run_program("serve", "--help").stdout)

    def test_an_unknown_command_is_a_usage_error_with_a_hint(self):
        for words in ([], ["server"], ["serve", "--nmae", "n1"], ["member"], ["member", "add"]):
            refused = self.run_program(*words)
            self.assertEqual(refused.returncode, USAGE, words)
            self.assertIn("error: ", refused.stderr)
            self.assertIn("hint: ", refused.stderr)

    def test_a_setting_may_come_from_a_flag_the_environment_or_a_file(self):
        file = self.directory / "proa.toml"
        file.write_text('data = "/nowhere"\ncluster = ["n1=127.0.0.1:1"]\nheartbeat = "1ms"\n')
        refused = self.run_program("serve", "--config", file, environment={"PROA_NAME": "n1"})
        self.assertEqual(refused.returncode, USAGE)
        self.assertIn("heartbeat_timeout", refused.stderr)


    def test_a_mistyped_command_or_variable_is_named_with_the_one_that_was_meant(self):
        for words, meant in ((["server"], "serve"), (["member", "ad", "h:1"], "add"),
                             (["stauts"], "status")):
            refused = self.run_program(*words)
            self.assertEqual(refused.returncode, USAGE)
            self.assertIn(f"did you mean {meant}?", refused.stderr)
        cluster = self.cluster(size=1)
        server = Process(cluster.command("n1"), environment={"PROA_LOG_LEVL": "debug"})
        self.addCleanup(server.kill)
        server.wait_line("did you mean PROA_LOG_LEVEL?")

    def test_the_port_for_clients_is_named_when_a_command_gets_it_as_endpoint(self):
        cluster = self.cluster(size=1)
        cluster.start_all()
        clients = f"127.0.0.1:{cluster.member('n1').clients}"
        for refused in (self.run_program("status", "--endpoint", clients),
                        cluster.run("member", "add", clients)):
            self.assertEqual(refused.returncode, USAGE, refused.stderr)
            self.assertIn(f"{clients} is an address for Redis clients", refused.stderr)


class InvalidConfig(ProgramTest):
    def serve(self, *flags):
        return [PROGRAM, "serve", "--name", "n1", "--data", self.directory / "data", "--cluster",
                "n1=127.0.0.1:1", *flags]

    def test_an_error_names_the_flag_its_value_and_the_allowed_values(self):
        for flags, *texts in ((["--name", "a b"], "--name", "'a b'", "letters"),
                              (["--listen", "x"], "--listen", "'x'", "host:port"),
                              (["--heartbeat", "5"], "--heartbeat", "'5'", "250ms"),
                              (["--log-level", "loud"], "--log-level", "'loud'", "debug"),
                              (["--cluster", "n2=h:1"], "--cluster", "n1")):
            self.refused(self.serve(*flags), USAGE, *texts)
        self.assertFalse((self.directory / "data").exists())

    def test_an_error_of_the_library_names_the_field_and_its_bound(self):
        self.refused(self.serve("--heartbeat", "1ms"), USAGE, "heartbeat_timeout", "1ms", "5ms")
        self.refused(self.serve("--heartbeat", "900ms", "--election", "800ms"), USAGE,
                     "--election 800ms", "--heartbeat 900ms")
        self.assertFalse((self.directory / "data").exists())

    def test_a_log_level_may_be_in_capitals(self):
        self.refused(self.serve("--log-level", "WARN", "--heartbeat", "1ms"), USAGE, "heartbeat")

    def test_a_settings_file_that_cannot_be_used_stops_the_start(self):
        for content, *texts in ((None, "Is a directory"), ('name = "n1"'.encode("utf-16"), "UTF-16"),
                                (b'[serve]\nname = "n1"\n', "proa.toml:1", "[serve]")):
            file = self.directory / "proa.toml"
            if content is None:
                file.mkdir()
            else:
                file.write_bytes(content)
            command = self.serve("--config", file)
            self.refused(command, FAILED if content is None else USAGE, "proa.toml", *texts)
            if content is None:
                file.rmdir()
        self.assertFalse((self.directory / "data").exists())

    def test_an_unknown_key_in_the_file_is_named_with_the_most_similar_one(self):
        file = self.directory / "proa.toml"
        file.write_text('name = "n1"\npeer_lisen = "h:1"\n')
        self.refused([PROGRAM, "serve", "--config", file], USAGE, "proa.toml:2", "peer_listen")


class RefusedStarts(ProgramTest):
    """The start fails with a message and a hint and changes no data."""

    def server_with_a_key(self):
        cluster = self.cluster(size=1)
        cluster.start_all()
        client = cluster.client("n1")
        cluster.running["n1"].wait_line("now Leader")
        self.assertEqual(client("SET", "k", "v"), "OK")
        return cluster

    def test_a_second_server_on_the_same_data_directory(self):
        cluster = self.server_with_a_key()
        ports = free_ports(2)
        second = [PROGRAM, "serve", "--name", "n1", "--data", cluster.member("n1").data,
                  "--cluster", f"n1=127.0.0.1:{ports[0]}", "--listen", f"127.0.0.1:{ports[1]}"]
        self.refused(second, FAILED, str(cluster.member("n1").data), "another process")
        self.assertEqual(cluster.client("n1")("GET", "k"), "v")

    def test_a_port_in_use(self):
        with socket.create_server(("127.0.0.1", 0)) as taken:
            port = taken.getsockname()[1]
            cluster = self.cluster(size=1)
            for flags in (["--listen", f"127.0.0.1:{port}"],
                          ["--peer-listen", f"127.0.0.1:{port}"]):
                output = self.refused(cluster.command("n1", *flags), FAILED,
                                      f"127.0.0.1:{port}", "in use")
                self.assertIn("hint: ", output)
        self.assertFalse(cluster.member("n1").data.exists())

    def test_a_directory_that_cannot_be_created(self):
        cluster = self.cluster(size=1)
        file = self.directory / "file"
        file.write_text("in the way")
        command = cluster.command("n1", "--data", file / "data")
        output = self.refused(command, FAILED, str(file))
        self.assertIn("hint: ", output)
        self.assertEqual(file.read_text(), "in the way")

    def test_a_full_disk(self):
        cluster = self.cluster(size=1)
        output = self.refused(cluster.command("n1"), FAILED, str(cluster.member("n1").data),
                              limits=[(resource.RLIMIT_FSIZE, 16 << 10)])
        self.assertIn("hint: ", output)
        cluster.start_all()  # without the limit
        cluster.running["n1"].wait_line("now Leader")
        self.assertEqual(cluster.client("n1")("SET", "k", "v"), "OK")

    def test_the_directory_of_another_server(self):
        cluster = self.server_with_a_key()
        self.assertEqual(cluster.stop("n1"), OK)
        before = snapshot_of(self.directory)
        ports = free_ports(2)
        other = [PROGRAM, "serve", "--name", "n2", "--data", cluster.member("n1").data,
                 "--cluster", f"n2=127.0.0.1:{ports[0]}", "--listen", f"127.0.0.1:{ports[1]}"]
        output = self.refused(other, USAGE, "belongs to server n1")
        self.assertIn("hint: ", output)
        self.assertEqual(snapshot_of(self.directory), before)

    def test_a_directory_with_other_files(self):
        cluster = self.cluster(size=1)
        cluster.member("n1").data.mkdir()
        (cluster.member("n1").data / "thesis.tex").write_text("chapter one")
        before = snapshot_of(self.directory)
        self.assertIn("hint: ", self.refused(cluster.command("n1"), USAGE, "thesis.tex"))
        self.assertEqual(snapshot_of(self.directory), before)

    def test_a_file_of_a_newer_format(self):
        cluster = self.server_with_a_key()
        self.assertEqual(cluster.stop("n1"), OK)
        data = cluster.member("n1").data
        for name, text in (("identity", "proa server identity, format 9\nname n1\n"),
                           ("proa-format", "proa data directory, format 9\n")):
            kept = (data / name).read_bytes()
            (data / name).write_text(text)
            before = snapshot_of(self.directory)
            output = self.refused(cluster.command("n1"), CANNOT_CONNECT, name, "format 9")
            self.assertIn("hint: ", output)
            self.assertEqual(snapshot_of(self.directory), before)
            (data / name).write_bytes(kept)

    def test_a_log_that_is_missing(self):
        cluster = self.server_with_a_key()
        self.assertEqual(cluster.stop("n1"), OK)
        log = cluster.member("n1").data / "log"
        kept = log.rename(self.directory / "kept")
        for make_empty in (lambda: None, log.mkdir):
            make_empty()
            before = snapshot_of(self.directory)
            output = self.refused(cluster.command("n1"), FAILED, "the log of this server is missing")
            self.assertIn("hint: replace this server", output)
            self.assertNotIn("bring the log back", output)
            shutil.rmtree(log)  # the failed start created it
            self.assertEqual(snapshot_of(self.directory) | {"n1/log": "directory"},
                             before | {"n1/log": "directory"})
        kept.rename(log)
        cluster.start_all()
        cluster.running["n1"].wait_line("now Leader")
        self.assertEqual(cluster.client("n1")("GET", "k"), "v")

    def test_the_advice_for_a_lost_marker_or_snapshot_keeps_all_keys(self):
        cluster = self.server_with_a_key()
        self.assertEqual(cluster.client("n1")("SAVE"), "OK")
        self.assertEqual(cluster.client("n1")("SET", "later", "w"), "OK")
        self.assertEqual(cluster.stop("n1"), OK)
        data = cluster.member("n1").data
        line = "proa data directory, format 1"
        (data / "proa-format").unlink()
        self.refused(cluster.command("n1"), USAGE, "hint: delete nothing", line)
        (data / "proa-format").write_text("")
        self.refused(cluster.command("n1"), FAILED, line)
        (data / "proa-format").write_text(line + "\n")
        (state,) = data.glob("snapshots/*/state.bin")
        state.write_bytes(bytes(state.stat().st_size))
        self.refused(cluster.command("n1"), FAILED, "hint: the log has all their entries")
        state.parent.rename(self.directory / "aside")
        cluster.start_all()
        cluster.running["n1"].wait_line("now Leader")
        self.assertEqual(cluster.client("n1")("MGET", "k", "later"), ["v", "w"])

    def test_a_damaged_identity(self):
        cluster = self.server_with_a_key()
        self.assertEqual(cluster.stop("n1"), OK)
        identity = cluster.member("n1").data / "identity"
        identity.write_text(identity.read_text().replace("name n1", "name n7"))
        before = snapshot_of(self.directory)
        self.assertIn("hint: ", self.refused(cluster.command("n1"), FAILED, "identity is damaged"))
        identity.unlink()
        self.assertIn("hint: ", self.refused(cluster.command("n1"), FAILED, "not the file identity"))
        del before["n1/identity"]
        self.assertEqual(snapshot_of(self.directory), before)


class Signals(ProgramTest):
    def test_sighup_opens_the_log_file_again(self):
        log = self.directory / "log"
        cluster = self.cluster(size=1, flags=["--log-file", log])
        cluster.start_all()
        log.rename(self.directory / "log.1")
        cluster.running["n1"].signal(signal.SIGHUP)
        while not log.exists() or "SIGHUP" not in log.read_text():
            self.assertIsNone(cluster.running["n1"].child.poll())
        self.assertEqual(cluster.stop("n1"), OK)

    def test_the_log_file_may_be_in_a_new_data_directory(self):
        cluster = self.cluster(size=1)
        log = cluster.member("n1").data / "proa.log"
        cluster.start("n1", "--log-file", log).wait_line("ready")
        self.assertEqual(cluster.stop("n1"), OK)
        self.assertNotEqual(log.read_text(), "")

    def test_a_signal_ends_a_server_that_still_reads_its_files(self):
        settings = self.directory / "settings"
        os.mkfifo(settings)
        for number in (signal.SIGTERM, signal.SIGINT):
            server = Process(self.cluster(size=1).command("n1", "--config", settings))
            self.addCleanup(server.kill)
            with settings.open("w"):  # returns when the server has opened it
                server.signal(signal.SIGHUP)
                server.signal(number)
                self.assertEqual(server.wait_exit(), OK, server.output())

    def test_a_signal_ends_a_server_that_restores_its_snapshot(self):
        cluster = self.cluster(size=1)
        cluster.start_all()
        FailingDisk.write_until_acknowledged(cluster.client("n1"), "k", "v")
        self.assertEqual(cluster.run("snapshot").returncode, OK)
        self.assertEqual(cluster.stop("n1"), OK)
        [state] = cluster.member("n1").data.glob("snapshots/*/state.bin")
        state.unlink()
        os.mkfifo(state)  # the server waits when it opens it
        server = cluster.start("n1")
        status = pathlib.Path(f"/proc/{server.child.pid}/status")
        deadline = time.monotonic() + WAIT
        while not int(re.search(r"SigCgt:\s*(\w+)", status.read_text())[1], 16) & 1 << signal.SIGHUP - 1:
            self.assertIsNone(server.child.poll())  # it catches SIGHUP just before it starts Raft
            self.assertLess(time.monotonic(), deadline)
        self.assertEqual(cluster.stop("n1"), OK)

    def test_systemd_is_told_when_a_server_is_ready_and_when_it_stops(self):
        path = self.directory / "notify"
        manager = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
        self.addCleanup(manager.close)
        manager.settimeout(WAIT)
        manager.bind(str(path))
        cluster = self.cluster(size=1)
        server = Process(cluster.command("n1"), environment={"NOTIFY_SOCKET": str(path)})
        self.addCleanup(server.kill)
        self.assertEqual(manager.recv(64), b"READY=1")
        self.assertEqual(cluster.run("leader", "show").returncode, OK, "it has caught up, so it leads")
        server.signal(signal.SIGTERM)
        self.assertEqual(manager.recv(64), b"STOPPING=1")
        self.assertEqual(server.wait_exit(), OK)

    def test_sigterm_ends_a_server_whose_standard_error_is_not_read(self):
        cluster = self.cluster(size=1, flags=["--stop-timeout", "1s"])
        reader, writer = os.pipe()
        self.addCleanup(os.close, reader)
        self.addCleanup(os.close, writer)
        os.set_blocking(writer, False)
        for size in (4096, 1):
            try:
                while True:
                    os.write(writer, b"x" * size)
            except BlockingIOError:
                pass
        os.set_blocking(writer, True)
        server = subprocess.Popen(list(map(str, cluster.command("n1"))), stdout=subprocess.PIPE,
                                  stderr=writer, text=True)
        self.addCleanup(server.stdout.close)
        self.addCleanup(server.wait)
        self.addCleanup(server.kill)
        while server.stdout.readline() != "ready\n":
            self.assertIsNone(server.poll())
        server.terminate()
        self.assertEqual(server.wait(timeout=WAIT), OK)

    def test_sigterm_ends_a_server_whose_standard_output_is_full(self):
        cluster = self.cluster(size=1, flags=["--stop-timeout", "5s"])
        output = self.directory / "output"
        os.mkfifo(output)
        filler = os.open(output, os.O_RDWR | os.O_NONBLOCK)
        self.addCleanup(os.close, filler)
        with output.open("w") as writer:
            server = subprocess.Popen(list(map(str, cluster.command("n1"))), stdout=writer)
        self.addCleanup(server.wait)
        self.addCleanup(server.kill)
        printed = b""
        while not printed.endswith(b"ready\n"):
            self.assertTrue(select.select([filler], [], [], WAIT)[0], printed)
            printed += os.read(filler, 4096)
        with contextlib.suppress(BlockingIOError):
            while True:
                os.write(filler, b"x" * 4096)
        server.terminate()
        self.assertEqual(server.wait(timeout=WAIT), OK)

    def test_sigterm_ends_a_server_whose_parent_blocked_it(self):
        cluster = self.cluster(size=1)
        before = signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTERM])
        self.addCleanup(signal.pthread_sigmask, signal.SIG_SETMASK, before)
        cluster.start_all()
        self.assertEqual(cluster.stop("n1"), OK)

    def test_sigterm_hands_leadership_over_although_a_client_does_not_read(self):
        cluster = self.cluster(flags=["--stop-timeout", "4s"])
        cluster.start_all()
        client = cluster.client("n1")
        FailingDisk.write_until_acknowledged(client, "k", "x" * (8 << 20))
        cluster.run("leader", "transfer", "n1")
        client.socket.sendall(client.encode(["GET", "k"]) * 20)
        self.assertEqual(cluster.stop("n1"), OK)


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
        answers = self.outcomes(client, [("SET", f"key{number}", "x") for number in range(50)])
        self.assertEqual(len(answers), 50)  # every command is answered before the connection ends
        self.assertEqual(failing.wait_exit(), FAILED, failing.output())
        self.assertIn("error: ", failing.output())
        self.assertIn(str(cluster.member(leader).data), failing.output())
        self.assertIn("hint: ", failing.output())
        cluster.running.pop(leader).kill()

        other = next(member.name for member in cluster.members if member.name != leader)
        self.assertEqual(self.write_until_acknowledged(cluster.client(other), "after", "2"), "OK")
        cluster.start(leader).wait_line("ready")
        back = cluster.client(leader)
        self.assertEqual(self.read_until_answered(back, "before"), "1")
        self.assertEqual(self.read_until_answered(back, "after"), "2")
        for number, answer in enumerate(answers):
            if answer == "OK":  # the followers have committed it before the leader saw its error
                self.assertEqual(self.read_until_answered(back, f"key{number}"), "x")

    def test_a_failed_write_is_not_acknowledged_if_the_majority_needs_that_disk(self):
        cluster = self.cluster(size=2)
        cluster.start_all()
        leader = cluster.wait_leader()
        client = cluster.client(leader)
        self.write_until_acknowledged(client, "before", "1")
        cluster.running[leader].limit_file_size(4096)
        answers = self.outcomes(client, [("SET", f"key{number}", "x") for number in range(50)])
        self.assertEqual(len(answers), 50)
        self.assertNotIn("OK", answers)

    def test_a_failed_sync_stops_the_server_and_loses_no_acknowledged_write(self):
        cluster = self.cluster(size=1, flags=["--test-disk", "log-fails"])
        cluster.start_all()
        client = cluster.client("n1")
        self.write_until_acknowledged(client, "key", "0")
        replies = ["OK"]
        while replies[-1] == "OK":
            replies += self.outcomes(client, [("SET", "key", len(replies))])
        self.assertRegex(replies[-1], "^TIMEOUT outcome unknown")
        failing = cluster.running.pop("n1")
        self.assertEqual(failing.wait_exit(), FAILED, failing.output())
        self.assertIn("error: cannot sync", failing.output())
        failing.kill()
        cluster.flags = []
        cluster.start("n1").wait_line("ready")
        value = self.read_until_answered(cluster.client("n1"), "key")
        self.assertIn(int(value), (len(replies) - 2, len(replies) - 1))

    def wait_until_synced(self, cluster):
        deadline = time.monotonic() + WAIT
        while any(one["durable_index"] < one["last_index"]
                  for one in json.loads(cluster.run("status", "--json").stdout)["servers"] if "role" in one):
            self.assertLess(time.monotonic(), deadline)

    @staticmethod
    def outcomes(client, commands):
        """The reply or error to each command, up to the end of the connection."""
        answers = []
        try:
            client.socket.sendall(b"".join(client.encode(words) for words in commands))
            for _ in commands:
                try:
                    answers.append(client.reply())
                except RedisError as error:
                    answers.append(str(error))
        except OSError:
            pass
        return answers

    @staticmethod
    def write_until_acknowledged(client, key, value):
        while True:
            try:
                return client("SET", key, value)
            except RedisError:
                pass  # there is no leader yet

    @staticmethod
    def read_until_answered(client, key):
        while True:
            try:
                return client("GET", key)
            except RedisError:
                pass


class FullDisk(ProgramTest):
    """On a full disk the server refuses writes and answers reads, also after a new start. With free
    space it takes writes again."""

    def setUp(self):
        super().setUp()
        try:
            self.disk = SmallDisk(160 << 20)  # two segments of the log and something to fill
        except NotPermitted as error:
            self.skipTest(f"no file system of its own here: {error}")
        self.addCleanup(self.disk.close)
        self.one = Cluster(PROGRAM, self.disk.path, size=1)
        self.addCleanup(self.one.close)

    def start_and_lead(self):
        self.one.start_all()
        self.one.running["n1"].wait_line("now Leader")
        return self.one.client("n1")

    def refused_without_space(self):
        output = self.refused(self.one.command("n1"), FAILED, str(self.one.member("n1").data),
                              "No space left on device")
        self.assertIn("hint: the file system is full: free space there", output)

    def test_a_first_start_fails_whenever_the_disk_fills(self):
        for bytes_left in (0, 8 << 10, 200 << 10, 1 << 20):
            self.disk.fill(bytes_left)
            self.refused_without_space()
            # The failed start left no log.
            self.assertLessEqual(bytes_left - self.disk.bytes_free(), 192 << 10)
            self.disk.empty()
        self.assertEqual(self.start_and_lead()("SET", "k", "v"), "OK")

    def test_a_running_server_refuses_writes_and_answers_reads(self):
        client = self.start_and_lead()
        self.disk.fill()
        acknowledged = self.write_until_refused(client)
        self.assertGreater(len(acknowledged), 100)
        with self.assertRaisesRegex(RedisError, "disk of the leader is full"):
            client("SET", "k", "v")
        self.assertEqual(client("STRLEN", acknowledged[-1]), 8000)
        self.assertEqual(self.verdict_and_state(), ("DEGRADED", "full"))

        self.assertEqual(self.one.stop("n1"), OK)
        client = self.start_and_lead()
        self.assertEqual(client("STRLEN", acknowledged[-1]), 8000)

        self.disk.empty()
        self.assertEqual(FailingDisk.write_until_acknowledged(client, "k", "v"), "OK")
        self.assertEqual(self.verdict_and_state(), ("HEALTHY", "healthy"))
        for key in acknowledged:
            self.assertEqual(client("STRLEN", key), 8000)

    def test_a_command_that_does_not_fit_into_the_log_is_refused(self):
        client = self.start_and_lead()
        self.disk.fill()
        self.assertEqual(client("SET", "first", "x" * 1_200_000), "OK")  # almost half of the segment
        with self.assertRaisesRegex(RedisError, "disk of the leader is full"):
            client("SET", "second", "x" * 1_500_000)
        self.assertEqual(client("SET", "k", "v"), "OK")

    def verdict_and_state(self):
        facts = json.loads(self.one.run("status", "--json").stdout)
        return facts["cluster"]["verdict"], facts["servers"][0]["state"]

    @staticmethod
    def write_until_refused(client):
        """The keys of the acknowledged writes."""
        acknowledged = []
        while True:
            keys = [f"key{len(acknowledged) + number}" for number in range(16)]
            answers = FailingDisk.outcomes(client, [("SET", key, "x" * 8000) for key in keys])
            acknowledged += [key for key, answer in zip(keys, answers) if answer == "OK"]
            if answers != ["OK"] * len(keys):
                return acknowledged


class UnusualDisk(ProgramTest):
    def disk(self, *sizes, **places):
        try:
            disk = SmallDisk(*sizes, **places)
        except NotPermitted as error:
            self.skipTest(f"this user cannot mount it: {error}")
        self.addCleanup(disk.close)
        return disk

    def test_btrfs_overwrites_the_log_in_place(self):
        disk = self.disk(300 << 20, btrfs_image=self.directory / "image")
        cluster = self.cluster(size=1)
        cluster.start("n1", "--data", disk.path / "data").wait_line("now Leader")
        self.assertEqual(cluster.client("n1")("SET", "k", "v"), "OK")
        for path in [disk.path / "data" / "log", *(disk.path / "data" / "log").glob("*.wal")]:
            shown = subprocess.run(["lsattr", "-d", path], capture_output=True, text=True, check=True)
            self.assertIn("C", shown.stdout.split()[0], path)  # no copy on write
        cluster.kill("n1")

    def test_a_full_btrfs_refuses_writes_and_answers_reads(self):
        disk = self.disk(300 << 20, btrfs_image=self.directory / "image")
        one = Cluster(PROGRAM, disk.path, size=1)
        self.addCleanup(one.close)
        one.start("n1").wait_line("now Leader")
        disk.fill()
        last = FullDisk.write_until_refused(one.client("n1"))[-1]
        self.assertEqual(one.client("n1")("STRLEN", last), 8000)
        self.assertEqual(one.stop("n1"), OK)
        one.start("n1").wait_line("now Leader")
        self.assertEqual(one.client("n1")("STRLEN", last), 8000)
        disk.empty()
        self.assertEqual(FailingDisk.write_until_acknowledged(one.client("n1"), "k", "v"), "OK")

    def test_a_file_system_that_reports_no_size_is_not_full(self):
        disk = self.disk(0)
        cluster = self.cluster(size=1)
        cluster.start("n1", "--data", disk.path).wait_line("now Leader")
        client = cluster.client("n1")
        for _ in range(80):  # more than a segment
            self.assertEqual(client("SET", "k", "x" * 1_000_000), "OK")

    def test_the_directory_above_the_data_cannot_be_synced(self):
        disk = self.disk(160 << 20, at="/proc/sys/fs/binfmt_misc")
        cluster = self.cluster(size=1)
        cluster.start("n1", "--data", disk.path).wait_line("now Leader")
        self.assertEqual(cluster.client("n1")("SET", "k", "v"), "OK")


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
        self.assertEqual(FailingDisk.write_until_acknowledged(client, "k", "v"), "OK")

    def test_a_server_with_a_new_name_joins_and_becomes_a_voter(self):
        cluster = self.cluster(size=4)
        added = cluster.members.pop()
        cluster.start_all()
        self.assertEqual(FailingDisk.write_until_acknowledged(cluster.client("n2"), "k", "v"), "OK")
        cluster.members.append(added)  # only in the list of n4
        cluster.start("n4").wait_line("has caught up and is a voter")
        self.assertIn("4/4 voters", cluster.run("status").stdout)
        self.assertEqual(FailingDisk.read_until_answered(cluster.client("n4"), "k"), "v")
        self.assertEqual(cluster.run("member", "demote", "n4").returncode, OK)
        self.assertEqual(cluster.stop("n4"), OK)
        cluster.start("n4").wait_line("ready")  # it stays a nonvoter
        self.assertEqual(FailingDisk.read_until_answered(cluster.client("n4"), "k"), "v")
        self.assertIn("3/3 voters", cluster.run("status").stdout)


class Backup(ProgramTest):
    def test_a_terminal_shows_the_progress(self):
        cluster = self.cluster(size=1)
        cluster.start_all()
        FailingDisk.write_until_acknowledged(cluster.client("n1"), "k", "v")
        for words in (["backup"], ["restore", "--yes"]):
            screen, terminal = pty.openpty()
            self.addCleanup(os.close, screen)
            subprocess.run([PROGRAM, *words, self.directory / "backup", "--endpoint", cluster.endpoints],
                           stdout=subprocess.DEVNULL, stderr=terminal, timeout=WAIT, check=True)
            os.close(terminal)
            self.assertIn(b"100 % of", os.read(screen, 4096))

    def test_a_backup_of_a_live_cluster_becomes_the_data_of_a_new_one(self):
        first = self.cluster()
        first.start_all()
        client = first.client("n2")
        FailingDisk.write_until_acknowledged(client, "last", "0")
        big = "x" * (3 << 20)
        self.assertEqual(client.pipeline([("SET", f"big{n}", big) for n in range(3)]), ["OK"] * 3)
        self.assertEqual(client("SET", "last", "1"), "OK")
        file = self.directory / "backup"
        written = first.run("backup", file)
        self.assertEqual(written.returncode, OK, written.stderr)
        self.assertEqual(client("SET", "last", "2"), "OK")
        first.close()

        second = Cluster(PROGRAM, self.directory / "second")
        self.addCleanup(second.close)
        second.start_all()
        FailingDisk.write_until_acknowledged(second.client("n1"), "other", "x")
        content = file.read_bytes()
        for damaged in (content[:-1], content[:5000], content.replace(b"xx", b"xy", 1), b""):
            file.write_bytes(damaged)
            refused = second.run("restore", file, "--yes")
            self.assertEqual(refused.returncode, FAILED, refused.stderr)
            self.assertIn("not a complete backup", refused.stderr)
        file.write_bytes(content)
        self.assertEqual(second.run("restore", file).returncode, REFUSED)  # not confirmed
        self.assertEqual(second.client("n1")("GET", "other"), "x")
        restored = second.run("restore", file, "--yes")
        self.assertEqual(restored.returncode, OK, restored.stderr)
        for name in ("n1", "n2", "n3"):
            client = second.client(name)
            self.assertEqual(client("MGET", "last", "other"), ["1", None])
            self.assertEqual(client("STRLEN", "big2"), len(big))

    def test_a_backup_that_changes_before_the_confirmation_is_not_restored(self):
        cluster = self.cluster(size=1)
        cluster.start_all()
        client = cluster.client("n1")
        FailingDisk.write_until_acknowledged(client, "k", "x" * (3 << 20))
        file = self.directory / "backup"
        self.assertEqual(cluster.run("backup", file).returncode, OK)
        self.assertEqual(client("SET", "k", "new"), "OK")
        command = [PROGRAM, "restore", file, "--endpoint", cluster.endpoints]
        with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE,
                              text=True) as restore:
            self.assertIn("backup", restore.stdout.readline())  # the file is checked
            with file.open("r+b") as changed:
                changed.seek(1 << 20)
                changed.write(b"y")
            _, said = restore.communicate("yes\n", timeout=WAIT)
        self.assertEqual(restore.returncode, FAILED, said)
        self.assertIn("it has changed since it was checked", said)
        self.assertEqual(client("GET", "k"), "new")

    def test_an_older_snapshot_does_not_stand_in_for_a_damaged_one(self):
        cluster = self.cluster(size=1)
        cluster.start_all()
        for value in ("old", "new"):
            FailingDisk.write_until_acknowledged(cluster.client("n1"), "k", value)
            self.assertEqual(cluster.run("snapshot").returncode, OK)
        metas = cluster.member("n1").data.glob("snapshots/*/meta.json")
        max(metas, key=lambda meta: json.loads(meta.read_text())["Index"]).write_text("damaged")
        file = self.directory / "backup"
        self.assertIn("is damaged or missing", cluster.run("backup", file).stderr)
        self.assertFalse(file.exists())
        self.assertEqual(cluster.client("n1")("SET", "other", "v"), "OK")
        self.assertEqual(cluster.run("backup", file).returncode, OK)

    def test_a_server_takes_a_snapshot_on_request(self):
        cluster = self.cluster(size=1)
        cluster.start_all()
        FailingDisk.write_until_acknowledged(cluster.client("n1"), "k", "v")
        for said in ("has a snapshot up to index", "has everything"):
            taken = cluster.run("snapshot", "n1")
            self.assertEqual(taken.returncode, OK, taken.stderr)
            self.assertIn(said, taken.stdout)
        server = json.loads(cluster.run("status", "--json").stdout)["servers"][0]
        self.assertGreater(server["snapshot_index"], 0)

    def test_a_server_takes_a_snapshot_when_its_log_has_a_given_size(self):
        cluster = self.cluster(size=1, flags=["--snapshot-bytes", "200kb"])
        cluster.start_all()
        for number in range(20):
            FailingDisk.write_until_acknowledged(cluster.client("n1"), "k", str(number) * 30_000)
        cluster.running["n1"].wait_line("is stored")

    def test_the_size_of_a_log_counts_the_blocks_of_small_writes(self):
        cluster = self.cluster(size=1, flags=["--snapshot-bytes", "1mb"])
        cluster.start_all()
        client = cluster.client("n1")
        for _ in range(400):
            FailingDisk.write_until_acknowledged(client, "k", "v")
        cluster.running["n1"].wait_line("is stored")


class MalformedBytes(ProgramTest):
    def test_close_their_connection_with_a_reason_and_no_other(self):
        cluster = self.cluster(size=1)
        cluster.start_all()
        server = cluster.running["n1"]
        server.wait_line("now Leader")
        client = cluster.client("n1")
        self.assertEqual(client("SET", "k", "v"), "OK")
        member = cluster.member("n1")
        for port, nonsense in ((member.clients, b"*1\r\n$-7\r\n"),
                               (member.peers, b"\xf0PROX nonsense"),
                               (member.peers, b"\xf0PROA\x09\x09\x00\x18" + bytes(24)),
                               (member.peers, b"GET / HTTP/1.1\r\n\r\n")):
            with socket.create_connection(("127.0.0.1", port), timeout=WAIT) as connection:
                connection.sendall(nonsense)
                while connection.recv(4096):
                    pass  # an error reply may come first
            server.wait_line("is closed")
        self.assertEqual(client("GET", "k"), "v")


class Jemalloc(ProgramTest):
    def test_it_allocates_for_the_program_with_the_options_of_the_program(self):
        as_json = {"MALLOC_CONF": "stats_print:true,stats_print_opts:J"}
        jemalloc = json.loads(self.run_program("version", environment=as_json).stderr)["jemalloc"]
        self.assertGreater(jemalloc["stats.arenas"]["0"]["small"]["nrequests"], 100)
        self.assertTrue(jemalloc["opt"]["background_thread"])
        self.assertEqual(jemalloc["opt"]["dirty_decay_ms"], 1000)


class Connections(ProgramTest):
    def test_localhost_is_both_loopback_addresses(self):
        cluster = self.cluster(size=1)
        port = cluster.member("n1").clients
        cluster.start("n1", "--listen", f"localhost:{port}").wait_line("ready")
        addresses = ["127.0.0.1"]
        with contextlib.suppress(OSError), socket.create_server(("::1", 0), family=socket.AF_INET6):
            addresses.append("::1")  # this machine has it
        for name in addresses:
            with socket.create_connection((name, port), timeout=WAIT) as client:
                client.sendall(b"PING\r\n")
                self.assertEqual(client.recv(7), b"+PONG\r\n")

    def own_network(self):
        namespace = ["unshare", "--map-root-user", "--net"]
        if not shutil.which("unshare") or subprocess.run([*namespace, "true"], check=False,
                                                         capture_output=True).returncode != 0:
            self.skipTest("no network of its own here")
        return namespace

    def test_a_port_in_use_is_named_also_without_ipv6(self):
        occupy = ("import socket, subprocess, sys; port = socket.create_server(('127.0.0.1', 7400)); "
                  "sys.exit(subprocess.call(sys.argv[1:]))")
        serve = self.cluster(size=1).command("n1", "--listen", "localhost:7400")
        self.refused([*self.own_network(), "sh", "-c", 'ip link set lo up; ip -6 addr flush lo; exec "$@"',
                      "sh", sys.executable, "-c", occupy, *serve], FAILED, "Address already in use")

    def test_a_client_that_vanished_is_let_go_and_one_that_pauses_is_not(self):
        script = pathlib.Path(__file__).parent / "vanished_client.py"
        done = subprocess.run([*self.own_network(), sys.executable, script, PROGRAM, self.directory],
                              capture_output=True, text=True, timeout=4 * WAIT, check=False)
        self.assertEqual(done.returncode, 0, done.stderr)

    def test_clients_leave_files_for_other_servers_and_tools(self):
        cluster = self.cluster(size=1)
        server = Process(cluster.command("n1"), limits=[(resource.RLIMIT_NOFILE, 600)])
        self.addCleanup(server.kill)
        server.wait_line("now Leader")
        clients = [cluster.client("n1") for _ in range(340)]
        for client in clients[:300]:
            self.assertEqual(client("PING"), "PONG")
        with self.assertRaisesRegex(RedisError, "max number of clients"):
            clients[-1].reply()
        self.assertEqual(cluster.run("status").returncode, OK)

    def test_writes_beyond_the_memory_limit_are_refused_and_idle_clients_disconnected(self):
        cluster = self.cluster(size=1, flags=["--memory-limit", "100kb", "--client-idle", "500ms"])
        cluster.start_all()
        client = cluster.client("n1")
        self.assertEqual(FailingDisk.write_until_acknowledged(client, "k", "x" * 60_000), "OK")
        with self.assertRaisesRegex(RedisError, "OOM command not allowed"):
            client("SET", "l", "x" * 60_000)
        self.assertEqual(client("DEL", "k"), 1)
        self.assertEqual(client.socket.recv(1), b"")

    @unittest.skipIf("undefined" in os.environ.get("SANITIZERS", ""), "that sanitizer opens files itself")
    def test_a_lack_of_files_is_logged_once_a_minute(self):
        cluster = self.cluster(size=1)
        cluster.start_all()
        server = cluster.running["n1"]
        self.assertEqual(FailingDisk.write_until_acknowledged(cluster.client("n1"), "k", "v"), "OK")
        for _ in range(2):
            server.leave_files(0)
            waiting = cluster.client("n1")
            if "ulimit" not in server.output():
                server.wait_line("raise the limit (ulimit -n)")
            server.leave_files(1)
            self.assertEqual(waiting("PING"), "PONG")
        self.assertEqual(cluster.stop("n1"), OK)
        self.assertEqual(server.output().count("ulimit"), 1, server.output())


class Administration(ProgramTest):
    def healthy(self):
        cluster = self.cluster()
        cluster.start_all()
        while cluster.run("leader", "show").returncode == NO_LEADER:
            pass
        return cluster

    def test_status_shows_every_server_as_text_and_as_json(self):
        cluster = self.healthy()
        shown = cluster.run("status")
        self.assertEqual(shown.returncode, OK, shown.stderr)
        self.assertRegex(shown.stdout, r"(?m)^cluster  HEALTHY   3/3 voters, survives 1 failure ")
        facts = json.loads(cluster.run("status", "--json").stdout)
        self.assertEqual([server["name"] for server in facts["servers"]], ["n1", "n2", "n3"])
        self.assertTrue(facts["cluster"]["quorum"])

    def test_status_shows_unreachable_servers(self):
        cluster = self.healthy()
        cluster.kill("n3")
        while cluster.run("leader", "show").returncode == NO_LEADER:
            pass
        shown = cluster.run("status")
        self.assertEqual(shown.returncode, OK)
        self.assertIn("DEGRADED   2/3 voters, survives 0 failures", shown.stdout)
        cluster.kill("n2")
        shown = cluster.run("status")
        self.assertEqual(shown.returncode, NO_LEADER, shown.stdout)
        self.assertIn("NO QUORUM", shown.stdout)
        cluster.kill("n1")
        shown = cluster.run("status")
        self.assertEqual(shown.returncode, CANNOT_CONNECT)
        self.assertEqual(shown.stderr.count("tried: "), 3, shown.stderr)

    def test_leader_commands_show_and_transfer_the_leadership(self):
        cluster = self.healthy()
        for name in ("n2", "n3", "n1"):
            moved = cluster.run("leader", "transfer", name)
            self.assertEqual(moved.returncode, OK, moved.stderr)
            self.assertRegex(moved.stdout, rf"^leader {name} ")
            shown = json.loads(cluster.run("leader", "show", "--json").stdout)
            self.assertEqual(shown["name"], name)
        self.assertEqual(cluster.run("leader", "transfer", "n9").returncode, NOT_FOUND)

    def test_a_server_that_lost_its_disk_waits_until_it_is_replaced(self):
        cluster = self.healthy()
        client = cluster.client("n1")
        while True:
            try:
                self.assertEqual(client("SET", "k", "v"), "OK")
                break
            except RedisError:
                pass
        # n3 leads, so the others still name it as the leader when it restarts without its data.
        moved = cluster.run("leader", "transfer", "n3")
        self.assertEqual(moved.returncode, OK, moved.stderr)
        cluster.kill("n3")
        subprocess.run(["rm", "-rf", cluster.member("n3").data], check=True)
        line = cluster.start("n3").wait_line("proa member remove")
        self.assertIn("proa member add", line)
        refused = cluster.run("member", "remove", "n2")
        self.assertEqual(refused.returncode, REFUSED, refused.stdout)
        self.assertIn("no quorum", refused.stderr)
        removed = cluster.run("member", "remove", "n3")
        self.assertEqual(removed.returncode, OK, removed.stderr)
        address = f"127.0.0.1:{cluster.member('n3').peers}"
        added = cluster.run("member", "add", address)
        self.assertEqual(added.returncode, OK, added.stderr)
        cluster.running["n3"].wait_line("ready")
        self.assertEqual(FailingDisk.read_until_answered(cluster.client("n3"), "k"), "v")
        members = json.loads(cluster.run("member", "list", "--json").stdout)["members"]
        self.assertEqual(sorted(member["name"] for member in members), ["n1", "n2", "n3"])

    def test_a_lost_server_is_replaced_by_either_command_first_and_by_one_alone(self):
        cluster = self.healthy()
        FailingDisk.write_until_acknowledged(cluster.client("n1"), "k", "v")
        address = f"127.0.0.1:{cluster.member('n3').peers}"
        for order in (("add",), ("add", "remove"), ("remove", "add")):
            old = next(member["id"] for member in self.members(cluster) if member["name"] == "n3")
            cluster.kill("n3")
            shutil.rmtree(cluster.member("n3").data)
            cluster.start("n3").wait_line("waiting for the cluster to add")
            for word in order:
                done = cluster.run("member", word, address if word == "add" else old)
                self.assertEqual(done.returncode, OK, done.stderr)
            cluster.running["n3"].wait_line("ready")
            self.assertEqual(FailingDisk.read_until_answered(cluster.client("n3"), "k"), "v")
            self.assertEqual(len(self.members(cluster)), 3)

    def test_a_server_that_moved_gets_its_new_address(self):
        cluster = self.healthy()
        old = cluster.member("n3")
        self.assertEqual(cluster.stop("n3"), OK)
        cluster.members[2] = old._replace(peers=free_ports(1)[0])
        address = f"127.0.0.1:{cluster.member('n3').peers}"
        line = cluster.start("n3").wait_line(f"knows it as 127.0.0.1:{old.peers}")
        self.assertIn(f"proa member add {address}", line)
        cluster.running["n3"].wait_line("knows the new address")
        added = cluster.run("member", "add", address)
        self.assertEqual(added.returncode, OK, added.stderr)
        self.assertIn(address, [member["address"] for member in self.members(cluster)])

    def test_a_server_that_moved_asks_no_other_cluster_to_list_it(self):
        cluster = self.cluster(size=2)
        cluster.start_all()
        FailingDisk.write_until_acknowledged(cluster.client("n2"), "k", "v")
        self.assertEqual(cluster.run("leader", "transfer", "n2").returncode, OK)
        FailingDisk.write_until_acknowledged(cluster.client("n2"), "k", "w")
        cluster.close()
        other = Cluster(PROGRAM, self.directory / "other", size=1)
        self.addCleanup(other.close)
        other.members[0] = other.members[0]._replace(peers=cluster.member("n1").peers)
        other.start_all()
        FailingDisk.write_until_acknowledged(other.client("n1"), "k", "x")
        cluster.members[1] = cluster.members[1]._replace(peers=free_ports(1)[0])
        line = cluster.start("n2").wait_line("asks again to be listed")
        self.assertIn("a server of another cluster answers", line)
        self.assertEqual(len(self.members(other)), 1)

    def test_a_cluster_goes_on_after_all_servers_have_moved(self):
        cluster = self.healthy()
        FailingDisk.write_until_acknowledged(cluster.client("n1"), "k", "v")
        for number, port in enumerate(free_ports(3)):
            self.assertEqual(cluster.stop(f"n{number + 1}"), OK)
            cluster.members[number] = cluster.members[number]._replace(peers=port)
        cluster.start_all()
        self.assertEqual(FailingDisk.write_until_acknowledged(cluster.client("n1"), "k", "w"), "OK")
        for member in cluster.members:
            cluster.running[member.name].wait_line("knows the new address")
        while "3/3 voters" not in cluster.run("status").stdout:
            pass

    def test_a_removed_leader_says_so_and_takes_part_when_it_is_added_again(self):
        cluster = self.healthy()
        self.assertEqual(cluster.run("leader", "transfer", "n1").returncode, OK)
        self.assertEqual(cluster.run("member", "remove", "n1").returncode, OK)
        cluster.running["n1"].wait_line("was removed from the cluster")
        address = f"127.0.0.1:{cluster.member('n1').peers}"
        added = cluster.run("member", "add", address)
        self.assertEqual(added.returncode, OK, added.stderr)
        cluster.kill("n2")  # now n1 is needed for a majority
        self.assertEqual(FailingDisk.write_until_acknowledged(cluster.client("n3"), "k", "v"), "OK")

    @staticmethod
    def members(cluster):
        return json.loads(cluster.run("member", "list", "--json").stdout)["members"]

    def test_sigterm_stops_the_leader_and_another_server_leads(self):
        cluster = self.healthy()
        leader = json.loads(cluster.run("leader", "show", "--json").stdout)["name"]
        self.assertEqual(cluster.stop(leader), OK)
        while cluster.run("leader", "show").returncode == NO_LEADER:
            pass


class Recovery(ProgramTest):
    def test_one_server_of_three_becomes_a_new_cluster_that_the_others_join(self):
        cluster = self.cluster()
        cluster.start_all()
        FailingDisk.write_until_acknowledged(cluster.client("n1"), "k", "v")
        self.assertEqual(FailingDisk.read_until_answered(cluster.client("n1"), "k"), "v")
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
        self.assertEqual(FailingDisk.read_until_answered(cluster.client("n1"), "k"), "v")
        for name in ("n2", "n3"):
            cluster.start(name).wait_line("is a voter")
        self.assertIn("3/3 voters", cluster.run("status").stdout)

    def test_a_member_that_is_frozen_or_starts_during_the_question_prevents_it(self):
        cluster = self.cluster()
        cluster.start_all()
        FailingDisk.write_until_acknowledged(cluster.client("n1"), "k", "v")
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
        FailingDisk.write_until_acknowledged(cluster.client("n1"), "k", "v")
        for name in ("n1", "n2", "n3"):
            self.assertEqual(FailingDisk.read_until_answered(cluster.client(name), "k"), "v")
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
        self.assertEqual(FailingDisk.read_until_answered(cluster.client("n1"), "k"), "v")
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


class Demo(ProgramTest):
    def script(self, *flags):
        port = free_port_block([0, 1, 10, 11, 20, 21])
        process = Process([PROGRAM, "demo", "--script", "--data", self.directory / "demo", "--port",
                           port, *flags])
        self.addCleanup(process.kill)
        return process

    def test_the_script_finds_every_acknowledged_write_on_all_servers(self):
        process = self.script()
        self.assertEqual(process.wait_exit(), OK, process.output())
        for line in ("SIGKILL n", "from the kill to the next accepted write", "has caught up after",
                     "all of them on all 3 servers"):
            self.assertIn(line, process.output())
        self.assertFalse((self.directory / "demo").exists())

    def test_keys_kill_and_restart_servers_under_load(self):
        port = free_port_block([0, 1, 10, 11, 20, 21])
        terminal, side = pty.openpty()
        self.addCleanup(os.close, terminal)
        demo = subprocess.Popen([PROGRAM, "demo", "--data", self.directory / "demo", "--port",
                                 str(port)], stdin=side, stdout=side, stderr=side)
        os.close(side)
        self.addCleanup(demo.wait)
        self.addCleanup(demo.kill)
        shown = ""

        def wait_for(text):
            nonlocal shown
            while text not in shown:
                self.assertTrue(select.select([terminal], [], [], WAIT)[0], shown)
                shown += os.read(terminal, 4096).decode()
            shown = shown[shown.index(text) + len(text):]

        wait_for("keys: ")
        for key, answer in (("l", "clients write through each server"), ("", "writes acknowledged"),
                            ("2", "SIGKILL n2"), ("2", "n2 is back"), ("p", "SIGSTOP n"),
                            ("p", "is resumed"), ("t", "is the leader"), ("s", "3/3 voters"),
                            ("l", "load stopped after"), ("1", "SIGKILL n1"), ("2", "SIGKILL n2"),
                            ("3", "SIGKILL n3"), ("p", "there is no leader")):
            os.write(terminal, key.encode())
            wait_for(answer)
        os.write(terminal, b"q")
        self.assertEqual(demo.wait(timeout=WAIT), OK)
        self.assertFalse((self.directory / "demo").exists())

    def test_a_signal_ends_the_demo_and_leaves_no_data(self):
        process = self.script()
        process.wait_line("demo cluster ready")
        process.signal(signal.SIGTERM)
        self.assertIn(process.wait_exit(), (FAILED, OK), process.output())  # OK: it was faster
        self.assertFalse((self.directory / "demo").exists())

    def test_a_directory_that_exists_is_refused_however_it_is_named(self):
        (self.directory / "file").write_text("x")
        for path in (self.directory, f"{self.directory}/new/.."):
            self.refused([PROGRAM, "demo", "--script", "--data", path], USAGE, "exists")
        self.assertEqual(os.listdir(self.directory), ["file"])

    def test_a_port_in_use_is_named(self):
        port = free_port_block([0, 1, 10, 11, 20, 21])
        with socket.create_server(("127.0.0.1", port + 10)):
            self.refused([PROGRAM, "demo", "--script", "--data", self.directory / "demo", "--port", port],
                         FAILED, "n2 did not start", f"127.0.0.1:{port + 10}", "in use")

    def test_the_script_fails_when_a_write_is_missing(self):
        process = self.script("--test-lose-a-write")
        self.assertEqual(process.wait_exit(), FAILED, process.output())
        for name in ("n1", "n2", "n3"):
            self.assertIn(f"error: 1 acknowledged writes are missing on {name}", process.output())


if __name__ == "__main__":
    PROGRAM = sys.argv.pop(1)
    unittest.main(verbosity=2)
