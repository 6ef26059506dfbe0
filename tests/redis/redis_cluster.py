"""Three servers of the replicated store as processes on loopback, for tests with real clients."""

import contextlib
import os
import pathlib
import shutil
import signal
import subprocess
import sys
import tempfile
import time

import redis

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))
from ports import free_ports  # noqa: E402

WAIT_S = 60  # limit for each wait
# Redis 8.8 and its tools, if tools/setup has installed them.
PEERS = pathlib.Path(os.environ.get("XDG_CACHE_HOME", "~/.cache")).expanduser() / "proa/peers/bin"


@contextlib.contextmanager
def reference_server():
    """Yields the Unix socket of a redis-server with a directory of its own."""
    with tempfile.TemporaryDirectory(prefix="proa-redis-") as directory:
        path = f"{directory}/socket"
        process = subprocess.Popen(
            [PEERS / "redis-server", "--port", "0", "--unixsocket", path, "--save", "", "--dir", directory,
             "--slowlog-log-slower-than", "-1"], stdout=subprocess.PIPE, text=True)
        for line in process.stdout:
            if "ready to accept connections" in line.lower():
                break
        try:
            yield path
        finally:
            process.kill()
            process.wait(WAIT_S)
            process.stdout.close()


class Cluster:
    """Three processes of redis_node, each with a directory of its own."""

    def __init__(self, binaries):
        self.binaries = binaries
        self.directory = pathlib.Path(tempfile.mkdtemp(prefix="proa-redis-"))
        ports = free_ports(6)
        self.client_ports = ports[:3]
        self.peers = [f"127.0.0.1:{port}" for port in ports[3:]]
        self.processes = [None] * 3
        for server in range(3):
            self.start(server)

    def start(self, server):
        log = open(self.directory / f"n{server + 1}.log", "ab")
        process = subprocess.Popen(
            [self.binaries / "redis_node", str(server + 1), self.directory / f"n{server + 1}",
             f"127.0.0.1:{self.client_ports[server]}", *self.peers],
            stdout=subprocess.PIPE, stderr=log)
        log.close()
        if not process.stdout.readline().startswith(b"ready"):
            raise RuntimeError(f"n{server + 1} did not start, see {self.directory}")
        self.processes[server] = process

    def kill(self, server, how=signal.SIGKILL):
        self.processes[server].send_signal(how)
        code = self.processes[server].wait(WAIT_S)
        self.processes[server].stdout.close()
        self.processes[server] = None
        return code

    def client(self, server, **options):
        # The programs in programs/ speak RESP3, the default of this library.
        return redis.Redis(port=self.client_ports[server], socket_timeout=WAIT_S, protocol=2, **options)

    def leader(self):
        """The number of the leader; waits until there is one."""
        until = time.monotonic() + WAIT_S
        while time.monotonic() < until:
            for server, process in enumerate(self.processes):
                if process is not None and self.client(server).role()[0] == b"master":
                    return server
            self.dbsize_of_any()  # a read waits for a leader
        raise AssertionError(f"no leader within {WAIT_S} s, see {self.directory}")

    def dbsize_of_any(self):
        for server, process in enumerate(self.processes):
            if process is not None:
                try:
                    return self.client(server).dbsize()
                except redis.RedisError:
                    pass
        return None

    def stop(self):
        for server, process in enumerate(self.processes):
            if process is not None:
                self.kill(server)
        shutil.rmtree(self.directory)
