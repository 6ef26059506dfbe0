#!/usr/bin/env python3
"""Replaces the servers of a cluster under load, one by one, by those of today's program.

    rolling_upgrade.py OLD_PROGRAM NEW_PROGRAM     OLD_PROGRAM is `proa` of commit 69f33143

After each step every server leads once, and takes writes and a read through each server. While old and new
servers run together, a new server gets a snapshot from an old leader, and an old server gets one from a new
leader. A hash is refused until the last server is upgraded and the level has risen. At the end every
acknowledged write must be on every server.
"""

import contextlib
import itertools
import json
import pathlib
import shutil
import sys
import tempfile
import threading
import time
from collections.abc import Callable
from typing import Any

HERE = pathlib.Path(__file__).resolve().parent
sys.path[:0] = [str(HERE.parent), str(HERE.parent / "program")]
from ports import free_ports  # noqa: E402
from servers import Client, Cluster, Member, RedisError  # noqa: E402

OK = 0
LIMIT = 60.0  # seconds for each step of a healthy cluster
LAG_MAX = 1000  # entries that a server may be behind the leader under load
WRITES_MIN = 400  # with each mix of old and new servers
ADDED = "n4"


class Writer:
    """Writes new keys through all servers in turn, and remembers which writes were acknowledged."""

    def __init__(self, cluster: Cluster) -> None:
        self.ports = [member.clients for member in cluster.members]
        self.acknowledged: dict[str, str] = {}
        self._ends = threading.Event()
        self._thread = threading.Thread(target=self._run, daemon=True)
        self._thread.start()

    def _run(self) -> None:
        for hundred in itertools.count():
            if self._ends.is_set():
                return
            port = self.ports[hundred % len(self.ports)]
            with contextlib.suppress(OSError), contextlib.closing(Client(port, timeout=5)) as client:
                for number in range(100):
                    self._write(client, 100 * hundred + number)

    def _write(self, client: Client, number: int) -> None:
        with contextlib.suppress(RedisError):
            if client("SET", f"key:{number}", number) == "OK":
                self.acknowledged[f"key:{number}"] = str(number)

    def wait_for_more(self) -> None:
        wanted = len(self.acknowledged) + WRITES_MIN
        wait_until(lambda: len(self.acknowledged) >= wanted, f"{WRITES_MIN} more writes are acknowledged")

    def end(self) -> dict[str, str]:
        self._ends.set()
        self._thread.join()
        return self.acknowledged


class Upgrade:
    def __init__(self, old: str, new: str, directory: str) -> None:
        self.old, self.new = old, new
        self.cluster = Cluster(old, directory, flags=["--snapshot-entries", "1000", "--trailing", "50"])
        self.pipelined: dict[str, str] = {}
        self.upgraded: list[str] = []

    def run(self) -> None:
        cluster = self.cluster
        cluster.start_all()
        cluster.wait_leader()
        writer = Writer(cluster)
        self.replace("n1")
        self.lead_in_turn()
        writer.wait_for_more()
        self.check_that_a_hash_is_refused()
        self.add(self.new, from_leader="n3")
        self.remove_added()
        self.lead("n2")
        self.cluster.kill("n2")  # an old and a new server elect the next leader
        self.run_new("n2")
        self.lead_in_turn()
        writer.wait_for_more()
        self.add(self.old, from_leader="n1")
        self.replace("n3")
        self.check_that_a_hash_is_refused()
        self.replace(ADDED)
        self.check_that_a_hash_is_stored()
        self.lead_in_turn()
        writer.wait_for_more()
        written = writer.end()
        self.check(written | self.pipelined)
        print(f"{len(written)} acknowledged writes: every one of them is on all servers")

    def replace(self, name: str) -> None:
        code = self.cluster.stop(name)
        expect(code == OK, f"the old {name} ended with {code}")
        self.run_new(name)

    def run_new(self, name: str) -> None:
        self.start(name, self.new)
        self.upgraded.append(name)
        self.wait_until_healthy()
        print(f"{name} runs the new program", flush=True)

    def start(self, name: str, program: str) -> None:
        self.cluster.program = program
        process = self.cluster.start(name)
        self.cluster.program = self.new  # for commands
        process.wait_line("ready")

    def status(self) -> dict[str, Any]:
        shown = self.cluster.run("status", "--json")
        return dict(json.loads(shown.stdout)) if shown.returncode == OK else {}

    def wait_until_healthy(self) -> None:
        def is_healthy() -> bool:
            servers = self.status().get("servers", [])
            return len(servers) == len(self.cluster.members) and all(
                server.get("lag", LAG_MAX) < LAG_MAX and server["suffrage"] == "Voter"
                for server in servers)

        wait_until(is_healthy, "every member has a vote and has caught up")

    def lead_in_turn(self) -> None:
        """Each server forwards writes and a read to each leader."""
        for leader in self.cluster.members:
            self.lead(leader.name)
            for member in self.cluster.members:
                with contextlib.closing(Client(member.clients)) as client:
                    write_and_read(client, "leader", f"{leader.name} through {member.name}")
                    key = f"pipeline:{len(self.pipelined)}"
                    self.pipelined[key] = write_in_pipeline(client, key)

    def lead(self, name: str) -> None:
        """Hands leadership over. A leader refuses this while another transfer is under way."""
        def leads() -> bool:
            if self.cluster.wait_leader() == name:
                return True
            self.cluster.run("leader", "transfer", name)
            return False

        wait_until(leads, f"{name} leads")

    def add(self, program: str, from_leader: str) -> None:
        """The new server needs a snapshot, because the leader's log does not reach back."""
        self.lead(from_leader)
        wait_until(lambda: self.cluster.run("snapshot", from_leader).returncode == OK,
                   f"{from_leader} takes a snapshot")
        clients, peers = free_ports(2)
        self.cluster.members.append(
            Member(ADDED, clients, peers, self.cluster.directory / ADDED))
        self.start(ADDED, program)
        self.wait_until_healthy()
        added = next(server for server in self.status()["servers"] if server["name"] == ADDED)
        expect(added["snapshot_index"] > 0, f"{ADDED} got a snapshot: {added}")
        print(f"{ADDED} was added and got a snapshot from {from_leader}", flush=True)

    def remove_added(self) -> None:
        removed = self.cluster.run("member", "remove", ADDED, "--force")  # an old leader checks no quorum
        expect(removed.returncode == OK, removed.stderr)
        self.cluster.kill(ADDED)
        shutil.rmtree(self.cluster.members.pop().data)

    def check_that_a_hash_is_refused(self) -> None:
        for name in self.upgraded:
            client = self.cluster.client(name)
            write_and_read(client, "string", name)
            try:
                reply = str(client("HSET", "hash", name, "early"))
            except RedisError as error:
                reply = str(error)
            expect("needs level 2" in reply and "upgrade all servers" in reply, f"{name}: {reply}")
        expect(self.status()["cluster"]["level"] == 1, "the cluster is at level 1")

    def check_that_a_hash_is_stored(self) -> None:
        wait_until(lambda: self.status().get("cluster", {}).get("level") == 2, "the level is 2")
        clients = {name: self.cluster.client(name) for name in self.upgraded}
        for name, client in clients.items():
            write_and_read(client, "string", name)  # its server has then applied the new level
            expect(client("HSET", "hash", name, "late") == 1, f"{name} adds a field")
        for name, client in clients.items():
            expect(client("HVALS", "hash") == ["late"] * len(clients), f"{name} has the hash")
        print("the cluster is at level 2 and stores a hash", flush=True)

    def check(self, written: dict[str, str]) -> None:
        for member in self.cluster.members:
            with contextlib.closing(Client(member.clients)) as client:
                wrong = [key for keys in in_parts(list(written))
                         for key, value in zip(keys, client("MGET", *keys), strict=True)
                         if value != written[key]]
                expect(not wrong, f"{member.name} lacks {len(wrong)} writes, the first is {wrong[:1]}")


def in_parts(keys: list[str], size: int = 1000) -> list[list[str]]:
    return [keys[first:first + size] for first in range(0, len(keys), size)]


def write_and_read(client: Client, key: str, value: str) -> None:
    """A new leader refuses writes for a moment."""
    def is_acknowledged() -> bool:
        with contextlib.suppress(RedisError):
            return bool(client("SET", key, value) == "OK" and client("GET", key) == value)
        return False

    wait_until(is_acknowledged, f"{key}={value} is acknowledged and read")


def write_in_pipeline(client: Client, key: str) -> str:
    """A server combines these commands, also the first two reads. Returns the value."""
    mixed = [("SET", key, 1), ("GETSET", key, 2), ("DEL", key), ("EXISTS", key), ("INCR", key),
             ("APPEND", key, 0), ("GET", key)]
    replies = client.pipeline([("GET", key), ("EXISTS", key), *mixed * 25])
    expected = [None, 0, *["OK", "1", 1, 0, 1, 2, "10"] * 25]
    expect(replies == expected, f"a pipeline has its replies: {replies}")
    return "10"


def wait_until(holds: Callable[[], bool], what: str) -> None:
    deadline = time.monotonic() + LIMIT
    while not holds():
        expect(time.monotonic() < deadline, f"within {LIMIT} s {what}")


def expect(holds: bool, what: str) -> None:
    if not holds:
        raise AssertionError(what)


def main() -> int:
    if len(sys.argv) != 3:
        print(__doc__, file=sys.stderr)
        return 2
    old, new = (str(pathlib.Path(program).resolve()) for program in sys.argv[1:])
    with tempfile.TemporaryDirectory(prefix="proa-upgrade-") as directory:
        upgrade = Upgrade(old, new, directory)
        try:
            upgrade.run()
        except BaseException:
            for name, process in upgrade.cluster.running.items():
                process.child.kill()
                process.wait_exit()
                print(f"--- {name}\n" + "\n".join(process.lines[-40:]), file=sys.stderr)
            raise
        finally:
            upgrade.cluster.close()
    return 0


if __name__ == "__main__":
    sys.exit(main())
