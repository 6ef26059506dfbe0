#!/usr/bin/env python3
"""A server with a file or an output that blocks. Pipes stand for them."""

import contextlib
import os
import pathlib
import resource
import signal
import subprocess
import time

from harness import ProgramTest, main
from servers import WAIT, Cluster, Process


class BlockedFiles(ProgramTest):
    def cluster(self, size: int) -> Cluster:
        return super().cluster(size, flags=["--stop-timeout", "5s"])

    def wait_until_it_opens_a_pipe(self, server: Process) -> None:
        deadline = time.monotonic() + WAIT
        while time.monotonic() < deadline:
            for thread in pathlib.Path(f"/proc/{server.child.pid}/task").iterdir():
                with contextlib.suppress(OSError):
                    if (thread / "wchan").read_text() in ("wait_for_partner", "fifo_open", "pipe_wait"):
                        return
        if pathlib.Path(f"/proc/{server.child.pid}/wchan").read_text() == "0":
            self.skipTest("this kernel does not tell where a thread waits")
        self.fail("the server has not opened the pipe")

    def test_a_server_starts_with_a_full_standard_output(self) -> None:
        cluster = self.cluster(1)
        reader, writer = os.pipe()
        self.addCleanup(os.close, reader)
        self.addCleanup(os.close, writer)
        os.set_blocking(writer, False)
        with contextlib.suppress(BlockingIOError):
            while True:
                os.write(writer, b"x" * 4096)
        os.set_blocking(writer, True)
        server = subprocess.Popen([str(word) for word in cluster.command("n1")], stdout=writer)
        self.addCleanup(server.wait)
        self.addCleanup(server.kill)
        self.assertEqual(cluster.wait_leader(), "n1")
        server.terminate()
        self.assertEqual(server.wait(timeout=WAIT), 0)

    def test_sigterm_ends_a_server_whose_new_log_file_blocks(self) -> None:
        cluster = self.cluster(1)
        log = self.directory / "log"
        server = cluster.start("n1", "--log-file", str(log))
        server.wait_line("ready")
        log.unlink()
        os.mkfifo(log)
        server.signal(signal.SIGHUP)
        self.wait_until_it_opens_a_pipe(server)
        server.signal(signal.SIGTERM)
        server.wait_line("stopping")
        self.assertEqual(server.wait_exit(), 1)

    def test_a_server_with_few_files_warns(self) -> None:
        server = Process(self.cluster(1).command("n1"), limits=[(resource.RLIMIT_NOFILE, 200)])
        self.addCleanup(server.kill)
        server.wait_line("may open fewer than 256 files")

    def test_sigterm_ends_a_new_server_whose_disk_blocks_when_raft_starts(self) -> None:
        cluster = self.cluster(2)
        server = cluster.start("n2")
        server.wait_line("waiting for n1")
        # Raft lists the snapshots when it starts.
        snapshot = cluster.member("n2").data / "snapshots" / "1-1-1"
        snapshot.mkdir(parents=True)
        os.mkfifo(snapshot / "meta.json")
        cluster.start("n1", "--cluster", cluster.list.split(",")[0])  # n2 joins it
        self.wait_until_it_opens_a_pipe(server)
        self.assertEqual(cluster.stop("n2"), 0)


if __name__ == "__main__":
    main()
