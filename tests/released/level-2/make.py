#!/usr/bin/env python3
"""Sends commands.txt to a new server, and writes one-server.tar.xz and digest.txt beside this file.

    make.py PROGRAM
"""

import contextlib
import json
import pathlib
import re
import sys
import tarfile
import tempfile
import time

HERE = pathlib.Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parents[1] / "program"))
from servers import WAIT, Client, Cluster, RedisError  # noqa: E402

PEER_PORT = 27451  # the stored server knows itself by it


def words_of(line: str) -> list[str | bytes]:
    words: list[str | bytes] = []
    for word in line.split():
        if many := re.fullmatch(r"(.*)\*(\d+)", word):
            for number in range(int(many[2])):
                words += many[1].replace("%", str(number)).split(",")
        else:
            words.append(bytes.fromhex(word[2:]) if word.startswith("0x") else word)
    return words


def send(client: Client, line: str) -> None:
    command, _, expected = line.partition(" -> ")
    error = ""
    try:
        client(*words_of(command))
    except RedisError as reply:
        error = str(reply)
    if error.partition(" ")[0] != expected:
        raise AssertionError(f"{line}: {error or 'no error'}")


def wait_for_expiry(client: Client) -> None:
    """An entry that removes expired data after a start would change the digest."""
    deadline = time.monotonic() + WAIT
    while client("EXISTS", "expires", "expires:fields") > 0:
        if time.monotonic() > deadline:
            raise AssertionError("the keys do not expire")
    client("SET", "last", "removes expired data")


def main() -> None:
    with (tempfile.TemporaryDirectory(prefix="proa-level-") as directory,
          contextlib.closing(Cluster(sys.argv[1], directory, size=1)) as cluster):
        cluster.members[0] = cluster.members[0]._replace(peers=PEER_PORT)
        cluster.start_all()
        cluster.wait_leader()
        client = cluster.client("n1")
        for line in (HERE / "commands.txt").read_text().splitlines():
            if line and not line.startswith("#"):
                send(client, line)
        wait_for_expiry(client)
        shown, = json.loads(cluster.run("verify", "--json").stdout)["servers"]
        cluster.kill("n1")  # the log stays as it is
        with tarfile.open(HERE / "one-server.tar.xz", "w:xz") as archive:
            archive.add(cluster.member("n1").data, "n1")
        (HERE / "digest.txt").write_text(shown["digest"] + "\n")


if __name__ == "__main__":
    main()
