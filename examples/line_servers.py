"""Servers for the tests of the examples: programs that answer each line of their input with one line.

Nothing here has a time limit of its own; that is the test runner's.
"""

import pathlib
import subprocess
import sys
import tempfile
import unittest
from collections.abc import Callable, Sequence

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "tests"))
from ports import free_ports  # noqa: E402

NAMES = ["n1", "n2", "n3"]


def free_addresses(count: int) -> list[str]:
    return [f"127.0.0.1:{port}" for port in free_ports(count)]


class Server:
    """A program that runs until its input ends."""

    def __init__(self, program: str, arguments: Sequence[str]) -> None:
        self.process = subprocess.Popen([program, *arguments], stdin=subprocess.PIPE,
                                        stdout=subprocess.PIPE, encoding="utf-8", errors="surrogateescape")
        assert self.process.stdin is not None and self.process.stdout is not None
        self.input, self.output = self.process.stdin, self.process.stdout

    def ask(self, line: object) -> str:
        self.input.write(f"{line}\n")
        self.input.flush()
        return self.output.readline().strip()

    def ask_until(self, line: object, accepted: Callable[[str], bool]) -> str:
        """Repeats the line until the answer is accepted."""
        while True:
            answer = self.ask(line)
            if accepted(answer):
                return answer
            if not answer and self.process.poll() is not None:
                raise AssertionError(f"the server has ended with {self.process.returncode}")

    def end(self) -> int:
        self.input.close()
        self.output.read()
        self.output.close()
        return self.process.wait()

    def kill(self) -> None:
        self.process.kill()
        for pipe in (self.input, self.output):
            try:
                pipe.close()
            except BrokenPipeError:
                pass
        self.process.wait()


class Case(unittest.TestCase):
    """Has a folder for data and kills the servers that are left at the end."""

    def setUp(self) -> None:
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.root = pathlib.Path(folder.name)
        self.servers: dict[str, Server] = {}
        self.addCleanup(self.kill_all)

    def kill_all(self) -> None:
        for server in self.servers.values():
            server.kill()

    def arguments(self, name: str, addresses: Sequence[str]) -> list[str]:
        cluster = ",".join(f"{n}={a}" for n, a in zip(NAMES, addresses))
        return ["--name", name, "--cluster", cluster, "--data", str(self.root / name)]

    def start(self, program: str, addresses: Sequence[str], names: Sequence[str]) -> None:
        for name in names:
            self.servers[name] = Server(program, self.arguments(name, addresses))
