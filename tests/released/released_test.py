#!/usr/bin/env python3
"""What an earlier release wrote and accepted goes on working with today's program.

    released_test.py PROGRAM COUNTER STORED_LOG [unittest arguments]
"""

import contextlib
import json
import lzma
import os
import pathlib
import shutil
import signal
import subprocess
import sys
import tarfile
import tempfile
import unittest
import urllib.request

HERE = pathlib.Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parent / "program"))
from servers import Client, Cluster, Process, free_ports  # noqa: E402

PROGRAM = COUNTER = STORED_LOG = ""


def directory_for(test):
    directory = tempfile.TemporaryDirectory(prefix="proa-released-")
    test.addCleanup(directory.cleanup)
    return pathlib.Path(directory.name)


class CommandLine(unittest.TestCase):
    def test_every_released_command_and_flag_is_there(self):
        for line in (HERE / "command_line.txt").read_text().splitlines():
            words = line.split()
            command = [word for word in words if word[0].islower()]
            shown = subprocess.run([PROGRAM, *command, "--help"], capture_output=True, text=True,
                                   check=True).stdout.split()
            for argument in words[len(command):]:
                with self.subTest(command=command, argument=argument):
                    self.assertIn(argument, shown)


class Settings(unittest.TestCase):
    """settings.txt has every key, with a value that shows in what the server does."""

    def setUp(self):
        self.directory = directory_for(self)
        clients, peers, http = (f"127.0.0.1:{port}" for port in free_ports(3))
        made = subprocess.run([PROGRAM, "tls", "init", self.directory, "--cluster", f"n1={peers}"],
                              capture_output=True, text=True, check=False)
        self.assertEqual(made.returncode, 0, made.stderr)
        rows = (HERE / "settings.txt").read_text().format(
            directory=self.directory, clients=clients, peers=peers, http=http)
        self.settings = dict(row.split(" ", 1) for row in rows.splitlines())

    def check(self, command, environment):
        server = Process(command, environment=environment)
        self.addCleanup(server.kill)
        server.wait_line("ready")
        clients, http = (self.settings[key] for key in ("listen", "http"))
        with contextlib.closing(Client(int(clients.split(":")[1]))) as client:
            self.assertEqual(client("PING"), "PONG")
        with urllib.request.urlopen(f"http://{http}/metrics", timeout=60) as page:
            self.assertIn(b"raft", page.read())
        self.assertTrue(pathlib.Path(self.settings["data"]).is_dir())
        server.signal(signal.SIGTERM)
        self.assertEqual(server.wait_exit(), 0)
        log = pathlib.Path(self.settings["log_file"]).read_text()
        self.assertIn("debug", log)
        self.assertNotIn("PROA_", log, "a variable is unknown")

    def test_every_released_variable_is_taken(self):
        variables = {f"PROA_{key.upper()}": value for key, value in self.settings.items()}
        self.check([PROGRAM, "serve"], variables)

    def test_every_released_key_of_the_settings_file_is_taken(self):
        file = self.directory / "proa.toml"
        file.write_text("".join(f'{key} = "{value}"\n' for key, value in self.settings.items()))
        self.check([PROGRAM, "serve"], {"PROA_CONFIG": str(file)})


class ExitCodes(unittest.TestCase):
    def setUp(self):
        self.cluster = Cluster(PROGRAM, directory_for(self))
        self.addCleanup(self.cluster.close)

    def run_program(self, *words):
        return subprocess.run([PROGRAM, *map(str, words)], capture_output=True, text=True,
                              check=False)

    def expect(self, code, done):
        self.assertEqual(done.returncode, code, f"{done.args}: {done.stdout}{done.stderr}")

    def test_mean_what_they_meant(self):
        cluster = self.cluster
        self.expect(0, self.run_program("version"))
        in_the_way = cluster.directory / "file"
        in_the_way.touch()
        self.expect(1, subprocess.run(cluster.command("n1", "--data", str(in_the_way)),
                                      capture_output=True, text=True, check=False))
        self.expect(2, self.run_program("serve", "--no-such-flag"))
        self.expect(3, cluster.run("status"))
        cluster.start_all()
        cluster.wait_leader()
        self.expect(0, cluster.run("status"))
        self.expect(5, cluster.run("leader", "transfer", "n9"))
        cluster.kill("n3")
        cluster.wait_leader()
        self.expect(6, cluster.run("member", "remove", "n2"))
        cluster.kill("n2")
        self.expect(4, cluster.run("status"))

    def test_the_endpoint_may_come_from_the_environment(self):
        self.cluster.start_all()
        self.cluster.wait_leader()
        shown = subprocess.run([PROGRAM, "status"], capture_output=True, text=True, check=False,
                               env=dict(os.environ, PROA_ENDPOINT=self.cluster.endpoints))
        self.assertEqual(shown.returncode, 0, shown.stderr)


class StoredData(unittest.TestCase):
    """The stored servers know each other by these addresses."""

    CLUSTER = "n1=127.0.0.1:27401,n2=127.0.0.1:27411,n3=127.0.0.1:27421"

    def test_format_1_opens_whole_on_every_server(self):
        self.check_three_servers("format-1")

    def test_format_2_opens_whole_on_every_server(self):
        self.check_three_servers("format-2")

    def test_the_backup_of_format_2_restores_whole_on_every_server(self):
        cluster = Cluster(PROGRAM, directory_for(self))
        self.addCleanup(cluster.close)
        backup = cluster.directory / "data.backup"
        backup.write_bytes(lzma.decompress((HERE / "format-2" / "data.backup.xz").read_bytes()))
        cluster.start_all()
        cluster.wait_leader()
        restored = cluster.change("restore", str(backup), "--yes")
        self.assertEqual(restored.returncode, 0, restored.stderr)
        self.check_contents("format-2", {member.name: member.clients for member in cluster.members})

    def check_three_servers(self, folder):
        directory = directory_for(self)
        with tarfile.open(HERE / folder / "three-servers.tar.xz") as archive:
            archive.extractall(directory)
        ports = dict(zip(("n1", "n2", "n3"), free_ports(3)))
        servers = []
        for name, port in ports.items():
            data = next(directory.rglob(name))
            servers.append(Process([PROGRAM, "serve", "--name", name, "--data", data, "--cluster",
                                    self.CLUSTER, "--listen", f"127.0.0.1:{port}"]))
            self.addCleanup(servers[-1].kill)
        for server in servers:
            server.wait_line("ready")
        self.check_contents(folder, ports)

    def check_contents(self, folder, ports):
        for name, port in ports.items():
            done = subprocess.run([sys.executable, HERE / folder / "contents.py", "127.0.0.1",
                                   str(port)], capture_output=True, text=True, check=False)
            self.assertEqual(done.returncode, 0, f"{name}: {done.stdout}{done.stderr}")

    def test_version_2_of_the_key_value_store_opens_whole(self):
        server = self.check_one_server("kv-2")
        server.signal(signal.SIGTERM)
        server.wait_exit()
        self.assertIn("restored a snapshot", server.output(), "the log alone gives the same keys")

    def test_format_2_of_the_log_opens_whole(self):
        self.check_one_server("log-2")

    def check_one_server(self, folder):
        directory = directory_for(self)
        with tarfile.open(HERE / folder / "one-server.tar.xz") as archive:
            archive.extractall(directory)
        port, = free_ports(1)
        server = Process([PROGRAM, "serve", "--name", "n1", "--data",
                          directory / "n1", "--cluster", "n1=127.0.0.1:27431",
                          "--listen", f"127.0.0.1:{port}"])
        self.addCleanup(server.kill)
        server.wait_line("ready")
        done = subprocess.run([sys.executable, HERE / folder / "contents.py", "check", str(port)],
                              capture_output=True, text=True, check=False)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return server

    def start_level_2(self, with_snapshot):
        directory = directory_for(self)
        with tarfile.open(HERE / "level-2" / "one-server.tar.xz") as archive:
            archive.extractall(directory)
        if not with_snapshot:
            shutil.rmtree(directory / "n1" / "snapshots")
        cluster = Cluster(PROGRAM, directory, size=1)
        self.addCleanup(cluster.close)
        cluster.members[0] = cluster.members[0]._replace(peers=27451)
        cluster.start_all()
        cluster.wait_leader()
        return cluster

    def test_level_2_has_its_digest_from_the_snapshot_and_from_the_log_alone(self):
        for with_snapshot in (True, False):
            cluster = self.start_level_2(with_snapshot)
            server = cluster.running["n1"]
            shown, = json.loads(cluster.change("verify", "--json").stdout)["servers"]
            cluster.stop("n1")
            self.assertEqual(shown["digest"], (HERE / "level-2" / "digest.txt").read_text().strip())
            self.assertEqual("restored a snapshot" in server.output(), with_snapshot)

    def test_the_log_of_level_2_has_every_write_command(self):
        client = self.start_level_2(with_snapshot=True).client("n1")
        lines = (HERE / "level-2" / "commands.txt").read_text().lower().splitlines()
        stored = {"|".join(line.split()[:words]) for line in lines for words in (1, 2)}
        writes = set(client("COMMAND", "LIST", "FILTERBY", "ACLCAT", "write"))
        self.assertGreater(len(writes), 100)
        self.assertEqual(writes - stored, set())

    def test_logs_with_every_kind_of_batch_open_whole(self):
        directory = directory_for(self)
        with tarfile.open(HERE / "log-kinds" / "logs.tar.xz") as archive:
            archive.extractall(directory)
        for commit in ("dea864a", "62432bd"):
            subprocess.run([STORED_LOG, "check", directory / commit], check=True)

    def test_what_a_program_with_the_library_stored_opens_whole(self):
        directory = directory_for(self)
        for name in ("counters.tar.xz", "counter-108ce29.tar.xz", "counter-d2d5f81.tar.xz"):
            with tarfile.open(HERE / "library" / name) as archive:
                archive.extractall(directory)
        for commit in ("dea864a", "f67d5c6", "108ce29", "d2d5f81"):
            for total in ("6", "7"):
                done = subprocess.run([COUNTER, "--name", "n1", "--data", directory / commit,
                                       "--cluster", "n1=127.0.0.1:27441"], capture_output=True,
                                      text=True, check=False)
                self.assertEqual((done.stdout.strip(), done.returncode), (total, 0),
                                 f"{commit}: {done.stderr}")


if __name__ == "__main__":
    PROGRAM, COUNTER, STORED_LOG = (str(pathlib.Path(sys.argv.pop(1)).resolve()) for _ in range(3))
    unittest.main()
