"""What the tests of the program share. Each test file is run as

    NAME_test.py PROGRAM [unittest arguments]
"""

import hashlib
import os
import pathlib
import subprocess
import sys
import tempfile
import time
import unittest
from collections.abc import Iterable, Mapping, Sequence
from typing import Any

from servers import WAIT, Client, Cluster, Process, RedisError

PROGRAM = sys.argv[1]
OK, FAILED, USAGE, CANNOT_CONNECT, NOT_FOUND, REFUSED = 0, 1, 2, 3, 5, 6  # servers.py has 4 and 8
SKIPPED = 77  # for ctest


class ProgramTest(unittest.TestCase):
    def setUp(self) -> None:
        directory = tempfile.TemporaryDirectory(prefix="proa-test-")
        self.addCleanup(directory.cleanup)
        self.directory = pathlib.Path(directory.name)

    def cluster(self, size: int = 3, flags: Iterable[str] = ()) -> Cluster:
        cluster = Cluster(PROGRAM, self.directory, size, flags)
        self.addCleanup(cluster.close)
        return cluster

    def run_program(self, *words: object,
                    environment: Mapping[str, str] | None = None) -> subprocess.CompletedProcess[str]:
        return subprocess.run([PROGRAM, *map(str, words)], capture_output=True, text=True,
                              timeout=WAIT, check=False,
                              env=dict(os.environ, **(environment or {})))

    def refused(self, command: Iterable[object], code: int, *texts: str,
                limits: Sequence[tuple[int, int]] = ()) -> str:
        """The command exits with `code` and an error message that contains `texts`."""
        process = Process(command, limits)
        self.addCleanup(process.kill)
        self.assertEqual(process.wait_exit(), code, process.output())
        for text in ("error: ", *texts):
            self.assertIn(text, process.output())
        return process.output()


def snapshot_of(directory: pathlib.Path) -> dict[str, str]:
    """The paths below a directory, each with the hash of its content."""
    return {str(path.relative_to(directory)):
            hashlib.sha256(path.read_bytes()).hexdigest() if path.is_file() else "directory"
            for path in sorted(directory.rglob("*"))
            if path.name != "lock"}  # it has the process id of the last start


def until_answered(client: Client, *words: object) -> Any:
    """Repeats a command while it gets errors, as it does without a leader."""
    deadline = time.monotonic() + WAIT
    while True:
        try:
            return client(*words)
        except RedisError:
            if time.monotonic() > deadline:
                raise


def outcomes(client: Client, commands: Sequence[Iterable[object]]) -> list[Any]:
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


def write_until_refused(client: Client) -> list[str]:
    """The keys of the acknowledged writes."""
    acknowledged: list[str] = []
    while True:
        keys = [f"key{len(acknowledged) + number}" for number in range(16)]
        answers = outcomes(client, [("SET", key, "x" * 8000) for key in keys])
        acknowledged += [key for key, answer in zip(keys, answers) if answer == "OK"]
        if answers != ["OK"] * len(keys):
            return acknowledged


def main() -> None:
    """Exits with SKIPPED if no test failed and this machine could not run one of them."""
    result = unittest.main(argv=[sys.argv[0], *sys.argv[2:]], verbosity=2, exit=False).result
    if not result.wasSuccessful() or not (result.testsRun or result.skipped):
        sys.exit(FAILED)
    sys.exit(SKIPPED if result.skipped else OK)
