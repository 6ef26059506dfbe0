"""Writes through redis-py in sentinel or cluster mode; see discovery_test.py."""

# mypy runs without this library.
# mypy: disable-error-code="attr-defined"

import sys

import redis

mode, *ports = sys.argv[1:]
if mode == "sentinel":
    write = redis.Sentinel([("127.0.0.1", int(port)) for port in ports]).master_for("mymaster").sadd
else:
    write = redis.RedisCluster("127.0.0.1", int(ports[0])).rpush
for line in sys.stdin:
    try:
        write(mode, line.strip())
        print("acknowledged", flush=True)
    except (redis.RedisError, redis.exceptions.RedisClusterException) as error:
        print("failed", repr(error), flush=True)
