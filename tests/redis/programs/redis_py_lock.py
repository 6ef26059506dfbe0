"""Takes locks with redis-py. failover_load.py describes the argument and the output."""

# mypy runs without these libraries.
# mypy: disable-error-code="import-not-found, attr-defined"

import sys

from redis import RedisError, Sentinel

WAIT_S = 0.3

client = Sentinel([("127.0.0.1", int(port)) for port in sys.argv[1].split(",")]).master_for("mymaster")
for name in sys.stdin:
    lock = client.lock(name.strip())
    try:
        if lock.acquire(blocking_timeout=WAIT_S):
            print("holds", flush=True)
            sys.stdin.readline()
            lock.release()
            print("released", flush=True)
        else:
            print("refused", flush=True)
    except RedisError as error:
        print("failed", error, flush=True)
