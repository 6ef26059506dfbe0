"""The time from SIGKILL of the leader until a client's next write is accepted."""

import contextlib
import json
import signal
import statistics
import time

from harness.part import Report, Run
from harness.tables import table
from servers import WAIT, Client, Cluster, RedisError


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


def report(seconds: list[float]) -> Report:
    shown = table(("Seconds until the next write", "Median", "Longest"),
                  [(f"{len(seconds)} × `SIGKILL` of the leader", f"{statistics.median(seconds):.2f}",
                    f"{max(seconds):.2f}")])
    return Report([shown], shown)


def measure(run: Run) -> Report:
    seconds = []
    with contextlib.closing(Cluster(run.binaries / "proa", run.folder)) as cluster:
        cluster.start_all()
        for _ in run.repeats(25):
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
    return report(seconds)
