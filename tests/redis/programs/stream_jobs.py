"""Numbered jobs in a consumer group. Arguments: produce or work, and a port; see Jobs in programs_test.py."""

# mypy runs without these libraries.
# mypy: disable-error-code="import-not-found, attr-defined"

import os
import sys

from redis import Redis, RedisError, ResponseError

STREAM, GROUP = "jobs", "workers"
IDLE_MS = 1000  # after this time a worker takes the jobs that another one has not finished


def produce(client: Redis) -> None:
    for number in map(int, sys.stdin):
        try:
            client.xadd(STREAM, {"number": number}, maxlen=10_000)
            print("acknowledged", number, flush=True)
        except RedisError as error:
            print("failed", number, error, flush=True)


def work(client: Redis) -> None:
    try:
        client.xgroup_create(STREAM, GROUP, id="0", mkstream=True)
    except ResponseError as error:
        if "BUSYGROUP" not in str(error):
            raise
    name = f"worker-{os.getpid()}"
    while True:
        entries = client.xautoclaim(STREAM, GROUP, name, IDLE_MS)[1]
        for _, new in client.xreadgroup(GROUP, name, {STREAM: ">"}, count=5, block=IDLE_MS):
            entries += new
        for entry_id, fields in entries:
            print("done", int(fields[b"number"]), flush=True)
            client.xack(STREAM, GROUP, entry_id)


if __name__ == "__main__":
    {"produce": produce, "work": work}[sys.argv[1]](Redis(port=int(sys.argv[2])))
