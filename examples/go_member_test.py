#!/usr/bin/env python3
"""Lets two servers of Proa join a server of hashicorp/raft, which then ends.

    go_member_test.py GO_MEMBER GO_SERVER_SOURCE GO_MODULE

Exits with 77, skipped, where Go or its modules are missing. GO_MODULE is the folder whose go.mod names the
version of hashicorp/raft.
"""

import pathlib
import shutil
import subprocess
import sys
import tempfile
import unittest

from line_servers import NAMES, Case, Server, free_addresses

SKIPPED = 77
PROGRAM, SOURCE, MODULE = (str(pathlib.Path(path).resolve()) for path in sys.argv[1:4])


def skip(why: str) -> None:
    print(f"SKIPPED: {why}")
    sys.exit(SKIPPED)


def build(program: str) -> None:
    if not shutil.which("go"):
        skip("Go is not installed, which builds the server of hashicorp/raft")
    modules = subprocess.run(["go", "mod", "download"], cwd=MODULE, check=False)
    if modules.returncode != 0:
        skip("the Go modules of hashicorp/raft cannot be downloaded")
    subprocess.run(["go", "build", "-o", program, SOURCE], cwd=MODULE, check=True)


class GoMember(Case):
    go_server: str

    def join(self, name: str, address: str) -> None:
        arguments = ["--join", "--name", name, "--cluster", f"{name}={address}", "--data",
                     str(self.root / name)]
        self.servers[name] = Server(PROGRAM, arguments)
        self.assertEqual(self.servers["n1"].ask(f"add {name} {address}"), "ok")
        self.servers[name].ask_until("colour", lambda answer: answer == "blue")  # from the snapshot
        self.assertEqual(self.servers["n1"].ask(f"promote {name} {address}"), "ok")

    def test_it_follows_a_go_leader_and_goes_on_without_it(self) -> None:
        addresses = dict(zip(NAMES, free_addresses(3)))
        go = self.servers["n1"] = Server(self.go_server, ["n1", addresses["n1"]])
        go.ask_until("colour=blue", lambda answer: answer == "ok")
        self.assertEqual(go.ask("snapshot"), "ok")
        for name in NAMES[1:]:
            self.join(name, addresses[name])
        self.assertEqual(go.ask("colour=caf\udce9"), "ok")  # a byte that no snapshot can hold
        self.assertEqual(go.ask("shape=a = b"), "ok")
        for name in NAMES[1:]:
            self.servers[name].ask_until("shape", lambda answer: answer == "a = b")
        self.assertEqual({server.ask("colour") for server in self.servers.values()}, {"blue"})
        self.assertIn(addresses["n1"], self.servers["n2"].ask("colour=red"))

        self.servers.pop("n1").kill()
        answers: dict[str, str] = {}
        while "ok" not in answers.values():
            answers = {name: server.ask("colour=green") for name, server in self.servers.items()}
        for server in self.servers.values():
            server.ask_until("colour", lambda answer: answer == "green")


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as folder:
        GoMember.go_server = folder + "/go_server"
        build(GoMember.go_server)
        unittest.main(argv=sys.argv[:1])
