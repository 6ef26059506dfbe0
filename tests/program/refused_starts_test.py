#!/usr/bin/env python3
"""Starts that a server refuses, because of its data directory or its ports."""

import resource
import shutil
import socket

from harness import CANNOT_CONNECT, FAILED, OK, PROGRAM, USAGE, ProgramTest, main, snapshot_of
from servers import free_ports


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

    def test_the_advice_for_a_lost_marker_and_the_repair_of_a_snapshot_keep_all_keys(self):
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
        cluster.start("n1").wait_line("repairs itself from its log")
        cluster.running["n1"].wait_line("ready")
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


if __name__ == "__main__":
    main()
