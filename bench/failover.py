"""The time from SIGKILL of the leader until a client's next write is accepted."""

import json
import pathlib
import signal
import statistics
import sys
import time

from tables import Bar

TESTS = pathlib.Path(__file__).resolve().parents[1] / "tests"
sys.path[:0] = [str(TESTS), str(TESTS / "program")]
from servers import WAIT, Client, Cluster, RedisError  # noqa: E402

ELECTION_SECONDS = 0.5  # the default of `proa serve --election`


def wait_write(client: Client) -> None:
    """The follower keeps the write until there is a leader, or refuses it after a while."""
    deadline = time.monotonic() + WAIT
    while True:
        try:
            client("SET", "key", "value")
            return
        except RedisError as error:
            if time.monotonic() > deadline:
                raise RuntimeError(f"no write was accepted in {WAIT} s: {error}") from error


def wait_equal_logs(cluster: Cluster) -> None:
    """A server that has just restarted lacks entries, so it could not win the next election."""
    deadline = time.monotonic() + WAIT
    while True:
        servers = json.loads(cluster.run("status", "--json").stdout)["servers"]
        if len({server.get("last_index") for server in servers}) == 1:
            return
        if time.monotonic() > deadline:
            raise RuntimeError(f"the logs still differ after {WAIT} s: {servers}")


def measure(program: pathlib.Path, folder: pathlib.Path, rounds: int) -> list[float]:
    """Seconds of each failover."""
    cluster = Cluster(program, folder)
    try:
        cluster.start_all()
        seconds = []
        for _ in range(rounds):
            leader = cluster.wait_leader()
            client = cluster.client(next(name for name in cluster.running if name != leader))
            wait_write(client)
            wait_equal_logs(cluster)
            killed = time.monotonic()
            cluster.running[leader].signal(signal.SIGKILL)
            wait_write(client)
            seconds.append(time.monotonic() - killed)
            cluster.kill(leader)
            cluster.start(leader).wait_line("ready")
        return seconds
    finally:
        cluster.close()


def failover_bar(seconds: list[float]) -> Bar:
    return Bar(f"failover, median of {len(seconds)}: time / election timeout", 1.5,
               statistics.median(seconds) / ELECTION_SECONDS, at_most=True)
