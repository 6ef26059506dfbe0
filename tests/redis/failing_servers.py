"""Three servers whose leader is killed again and again: of Proa, or of Redis with three Sentinels."""

import abc
import contextlib
import pathlib
import sys
import time
from collections.abc import Callable
from typing import Any

from relay import Relay

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "program"))
from servers import WAIT, Client, Cluster, Process, RedisError, free_ports  # noqa: E402

POLL_S = 0.05


def ask(port: int, *words: object) -> Any:
    with contextlib.closing(Client(port)) as client:
        return client(*words)


def wait_until(what: str, holds: Callable[[], bool]) -> None:
    deadline = time.monotonic() + WAIT
    while True:
        with contextlib.suppress(ConnectionError, RedisError):  # a server is starting
            if holds():
                return
        if time.monotonic() > deadline:
            raise AssertionError(f"waited {WAIT} s until {what}")
        time.sleep(POLL_S)


class Servers(abc.ABC):
    sentinels: list[int]  # ports
    relays: list[Relay]  # between the servers; none unless their lines can be cut

    @abc.abstractmethod
    def start(self) -> None:
        """Returns when there is a leader with two followers."""

    @abc.abstractmethod
    def find_leader(self) -> None:
        """A step of its own, so that the kill has no delay."""

    @abc.abstractmethod
    def kill_leader(self) -> None:
        """SIGKILL of the leader that was found last."""

    @abc.abstractmethod
    def restart(self) -> None:
        """Waits for a new leader, and until the killed server follows it."""

    @abc.abstractmethod
    def term(self) -> int:
        """It rises with each change of the leader."""

    def close(self) -> None:
        for relay in self.relays:
            relay.close()

    def cut_lines(self) -> None:
        """Clients still reach every server."""
        for relay in self.relays:
            relay.is_cut = True

    def connect_lines(self) -> None:
        for relay in self.relays:
            relay.connect_again()


class Proa(Servers):
    """With the default settings."""

    def __init__(self, program: pathlib.Path, folder: pathlib.Path, can_be_cut: bool = False) -> None:
        self.cluster = Cluster(program, folder)
        self.sentinels = [member.clients for member in self.cluster.members]
        self.relays = []
        self.flags: dict[str, tuple[str, ...]] = {}
        self.leader = ""
        for member in self.cluster.members if can_be_cut else ():
            (port,) = free_ports(1)
            self.relays.append(Relay(member.peers, port))
            self.flags[member.name] = ("--peer-listen", f"127.0.0.1:{port}")

    def start(self) -> None:
        names = [member.name for member in self.cluster.members if member.name not in self.cluster.running]
        for process in [self.cluster.start(name, *self.flags.get(name, ())) for name in names]:
            process.wait_line("ready")
        for port in self.sentinels:
            wait_until("each server answers a read", lambda: ask(port, "DBSIZE") >= 0)

    def find_leader(self) -> None:
        self.leader = self.cluster.wait_leader()

    def kill_leader(self) -> None:
        self.cluster.kill(self.leader)

    def restart(self) -> None:
        self.find_leader()
        self.start()

    def term(self) -> int:
        return int(ask(self.sentinels[0], "INFO", "raft").partition("raft_term:")[2].split()[0])

    def close(self) -> None:
        self.cluster.close()
        super().close()


class RedisWithSentinels(Servers):
    """Each server syncs each write. The Sentinels are never killed, and a killed primary starts again as a
    replica, so that no client can write to two primaries."""

    DOWN_AFTER_MS = 2000
    REPLICATION_SOURCE = "127.0.0.2"  # a relay knows the connections of replicas by this address

    def __init__(self, program: pathlib.Path, folder: pathlib.Path, can_be_cut: bool = False) -> None:
        self.program, self.folder = program, folder
        self.sentinels, self.ports = free_ports(3), free_ports(3)
        self.listens = dict(zip(self.ports, free_ports(3) if can_be_cut else self.ports, strict=True))
        self.relays = [Relay(port, target, self.REPLICATION_SOURCE)
                       for port, target in self.listens.items() if can_be_cut]
        self.running: dict[int, Process] = {}
        self.primary = self.ports[0]

    def run(self, port: int, settings: list[str], *flags: str) -> None:
        folder = self.folder / str(port)
        folder.mkdir(exist_ok=True)
        (folder / "conf").write_text("\n".join([f'dir "{folder}"', "bind 127.0.0.1", *settings, ""]))
        self.running[port] = Process([self.program, folder / "conf", *flags])

    def run_server(self, port: int) -> None:
        follows = [] if port == self.primary else [f"replicaof 127.0.0.1 {self.primary}"]
        source = [f"bind-source-addr {self.REPLICATION_SOURCE}"] if self.relays else []
        self.run(port, [f"port {self.listens[port]}", f"replica-announce-port {port}", "appendonly yes",
                        "appendfsync always", "repl-diskless-sync-delay 0", *follows, *source])

    def wait_for_replicas(self) -> None:
        def has_two_replicas(sentinel: int) -> bool:
            replicas = [dict(zip(fields[::2], fields[1::2], strict=True))
                        for fields in ask(sentinel, "SENTINEL", "REPLICAS", "mymaster")]
            states = [(one["flags"], one["master-link-status"]) for one in replicas]
            others = ask(sentinel, "SENTINEL", "SENTINELS", "mymaster")
            return states == [("slave", "ok")] * 2 and len(others) == 2

        wait_until("each Sentinel sees two replicas", lambda: all(map(has_two_replicas, self.sentinels)))

    def find_leader(self) -> None:
        self.primary = int(ask(self.sentinels[0], "SENTINEL", "GET-MASTER-ADDR-BY-NAME", "mymaster")[1])

    def start(self) -> None:
        for port in self.ports:
            self.run_server(port)
        wait_until("the primary has its replicas", lambda: len(ask(self.primary, "ROLE")[2]) == 2)
        for port in self.sentinels:
            self.run(port, [f"port {port}", f"sentinel monitor mymaster 127.0.0.1 {self.primary} 2",
                            f"sentinel down-after-milliseconds mymaster {self.DOWN_AFTER_MS}",
                            "sentinel failover-timeout mymaster 10000"], "--sentinel")
        self.wait_for_replicas()

    def kill_leader(self) -> None:
        self.running.pop(self.primary).kill()

    def restart(self) -> None:
        killed = self.primary

        def is_replaced() -> bool:
            self.find_leader()
            return self.primary != killed

        wait_until("the Sentinels have chosen a primary", is_replaced)
        self.run_server(killed)
        self.wait_for_replicas()

    def term(self) -> int:
        fields = ask(self.sentinels[0], "SENTINEL", "MASTER", "mymaster")
        return int(fields[fields.index("config-epoch") + 1])

    def close(self) -> None:
        for process in self.running.values():
            process.kill()
        super().close()
