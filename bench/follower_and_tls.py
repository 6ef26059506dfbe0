"""redis-benchmark on a leader, on its follower, and on the leader of a cluster with TLS."""

import contextlib
import pathlib
import subprocess
import sys

from redis_benchmark import Rates, Test, in_turns

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "tests" / "program"))
from servers import Cluster

# A GET reads the value of the SET before it.
TESTS = (Test("SET", ("-t", "set"), 10_000),
         Test("SET, -P 16", ("-t", "set", "-P", "16"), 80_000),
         Test("GET", ("-t", "get"), 20_000),
         Test("GET, -P 16", ("-t", "get", "-P", "16"), 160_000),
         Test("SET of 10 kB", ("-t", "set", "-d", "10000"), 3_000),
         Test("SET of 100 kB, one client", ("-t", "set", "-d", "100000", "-c", "1"), 200))


def start(running: contextlib.ExitStack, program: pathlib.Path, folder: pathlib.Path) -> dict[str, int]:
    """The ports for clients, by the name of their column."""
    plain = running.enter_context(contextlib.closing(Cluster(program, folder / "plain")))
    plain.start_all()
    encrypted = running.enter_context(contextlib.closing(Cluster(program, folder / "encrypted")))
    encrypted.certificates = folder / "certificates"
    subprocess.run([program, "tls", "init", encrypted.certificates, "--cluster", encrypted.list],
                   check=True, stdout=subprocess.DEVNULL)
    encrypted.start_all()
    leader = plain.member(plain.wait_leader())
    return {"leader": leader.clients,
            "follower": next(member.clients for member in plain.members if member != leader),
            "leader with `--tls`": encrypted.member(encrypted.wait_leader()).clients}


def measure(program: pathlib.Path, other: pathlib.Path | None, folder: pathlib.Path, rounds: int,
            share_of_requests: float) -> Rates:
    with contextlib.ExitStack() as running:
        servers = list(start(running, program, folder / "this").items())
        if other:
            servers += [(f"other build: {name}", port)
                        for name, port in start(running, other, folder / "other").items()]
        return in_turns(servers, TESTS, rounds, share_of_requests)
