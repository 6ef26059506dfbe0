#!/usr/bin/env python3
"""The load from which tools/build_profiled makes its profile.

    tools/train.py BIN-FOLDER DATA-FOLDER

g++ makes code small instead of fast if this load runs it rarely. So the load also has what an operator
waits for: snapshots, starts, a follower that catches up, TLS.
"""

import pathlib
import random
import subprocess
import sys
import tempfile

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "tests" / "program"))
from servers import Client, Cluster, RedisError

KEYS = 100_000
SECONDS_MAX = 600  # of one program
TRIES = 5  # a server that counts its branches is slow, and on a busy machine it may miss a timeout
OTHER_COMMANDS = (("INCR", "n:__rand_int__"), ("SET", "s:__rand_int__", "value", "EX", "2"),
                  ("MGET", "key:__rand_int__", "s:__rand_int__"), ("APPEND", "a:__rand_int__", "value"),
                  ("DEL", "n:__rand_int__"), ("SCAN", "0", "MATCH", "key:*1", "COUNT", "20"),
                  ("MSET", *("key:__rand_int__", "value") * 10), ("EXISTS", *("key:__rand_int__",) * 10),
                  ("TTL", "s:__rand_int__"), ("INCRBYFLOAT", "f:__rand_int__", "0.1"))

# With `#` as a random number. Each runs on many small collections, and on one large one.
COLLECTION_COMMANDS = ("HSET h{} # value", "HGET h{} #", "HINCRBY h{} count 1", "HDEL h{} #", "HGETALL h#",
                       "RPUSH l{} #", "LPUSH l{} #", "LRANGE l{} 0 9", "LMOVE l{} taken LEFT RIGHT",
                       "LPOP l{}", "SADD m{} m#", "SISMEMBER m{} m#", "SREM m{} m#", "SMEMBERS m#",
                       "ZADD z{} # m#", "ZSCORE z{} m#", "ZRANGE z{} 0 9 WITHSCORES", "ZREM z{} m#",
                       "ZRANGEBYSCORE z{} # +inf LIMIT 0 5", "ZPOPMIN z{}", "XADD x{} MAXLEN ~ 9999 * job #",
                       "XRANGE x{} - + COUNT 10", "SETBIT b{} 77 1", "PFADD p{} #", "PUBLISH c{} message")

# A rate limiter, and the steps of a job queue with both formats that such queues use.
SCRIPTS = ("""local count = redis.call('INCRBY', KEYS[1], 1)
              if count == 1 then redis.call('PEXPIRE', KEYS[1], 2000) end
              return {count, redis.call('PTTL', KEYS[1])}""",
           """local job = cmsgpack.unpack(cmsgpack.pack({name = KEYS[1], attempts = 3}))
              local id = redis.call('INCR', 'queue:id')
              redis.call('HSET', 'queue:' .. id, 'data', cjson.encode(job), 'time', redis.call('TIME')[1])
              redis.call('LPUSH', 'queue:wait', id)
              redis.call('XADD', 'queue:events', 'MAXLEN', '~', 1000, '*', 'event', 'waiting', 'job', id)
              local taken = redis.call('RPOPLPUSH', 'queue:wait', 'queue:active')
              local fields = redis.call('HGETALL', 'queue:' .. taken)
              redis.call('LREM', 'queue:active', -1, taken)
              redis.call('ZADD', 'queue:done', id, string.match(KEYS[1], '%d+'))
              redis.call('DEL', 'queue:' .. taken)
              return {fields, cjson.decode(fields[2]).attempts}""")


def run(*words: object) -> None:
    subprocess.run([str(word) for word in words], check=True, stdout=subprocess.DEVNULL,
                   timeout=SECONDS_MAX)


def send(port: int, clients: int, pipeline: int, requests: int, *words: str) -> None:
    run("redis-benchmark", "-h", "127.0.0.1", "-p", port, "-r", KEYS, "-c", clients, "-P", pipeline,
        "-n", requests, "-q", *words)


def send_batches(client: Client) -> None:
    """Transactions, and pipelines of different commands. redis-benchmark sends neither."""
    draw = random.Random(1)
    for _ in range(1000):
        keys = [f"t:{draw.randrange(KEYS)}" for _ in range(40)]
        client.pipeline([("MULTI",), *(("SET", key, 1) for key in keys), ("EXEC",)])
        client.pipeline([("MULTI",), *(("GET", key) for key in keys), ("EXEC",)])
        client.pipeline([command.split() for key in keys[:20] for command in
                         ("MULTI", f"INCR {key}", f"EXPIRE {key} 2", "EXEC", f"GET {key}")])
        client.pipeline([command for key in keys * 4 for command in (("GET", key), ("SET", key, 1))])


def administer(cluster: Cluster, *words: str) -> None:
    for _ in range(TRIES):
        done = cluster.run(*words)
        if done.returncode == 0:
            return
    raise RuntimeError(f"proa {' '.join(words)}: {done.stderr}")


def stop(cluster: Cluster, name: str) -> None:
    """A process writes its counts only when it ends by itself."""
    process = cluster.running[name]
    if status := cluster.stop(name):
        raise RuntimeError(f"{name} ended with status {status}:\n{process.output()}")


def serve_clients(cluster: Cluster, leader: str, follower: str) -> None:
    port = cluster.member(leader).clients
    send(port, 1, 1, 4_000, "-t", "set,get")
    send(port, 50, 1, 60_000, "-t", "set,get", "-d", "64")
    send(port, 50, 16, 100_000, "-t", "set,get", "-d", "256")
    send(port, 8, 1, 500, "-t", "set,get", "-d", "100000", "-r", "10")
    for command in OTHER_COMMANDS:
        send(port, 20, 8, 20_000, *command)
    for line in COLLECTION_COMMANDS:
        for key in ("#", ""):
            send(port, 20, 8, 10_000, *line.format(key).replace("#", "__rand_int__").split())
    send_batches(cluster.client(leader))
    for script in SCRIPTS:
        call = ("EVALSHA", cluster.client(leader)("SCRIPT", "LOAD", script), "1", "r:__rand_int__")
        send(port, 50, 1, 20_000, *call)
        send(port, 20, 8, 20_000, *call)
        send(cluster.member(follower).clients, 20, 1, 5_000, *call)
    send(cluster.member(follower).clients, 50, 1, 20_000, "-t", "set,get")
    send(cluster.member(follower).clients, 50, 16, 100_000, "-t", "set,get")


def catch_up(cluster: Cluster, leader: str, follower: str) -> None:
    """The follower starts again twice: the leader sends it entries, then a snapshot."""
    for needs_snapshot in (False, True):
        stop(cluster, follower)
        send(cluster.member(leader).clients, 50, 16, 30_000, "-t", "set")
        if needs_snapshot:
            administer(cluster, "snapshot", leader)
        restarted = cluster.start(follower)
        restarted.wait_line("ready")
        if needs_snapshot and "restored a snapshot" not in restarted.output():
            restarted.wait_line("restored a snapshot")
        administer(cluster, "leader", "transfer", follower)  # waits until it has caught up
        administer(cluster, "leader", "transfer", leader)


def train_server(program: pathlib.Path, folder: pathlib.Path, with_tls: bool) -> None:
    cluster = Cluster(program, folder, flags=("--trailing", "1000"))  # fewer entries than catch_up writes
    if with_tls:
        cluster.certificates = folder / "tls"
        run(program, "tls", "init", cluster.certificates, "--cluster", cluster.list)
    try:
        cluster.start_all()
        leader = cluster.wait_leader()
        follower = next(name for name in cluster.running if name != leader)
        if with_tls:
            send(cluster.member(leader).clients, 16, 1, 30_000, "-t", "set,get")
        else:
            serve_clients(cluster, leader, follower)
            catch_up(cluster, leader, follower)
        for name in list(cluster.running):
            stop(cluster, name)
    finally:
        cluster.close()


def train_with_tries(program: pathlib.Path, data: pathlib.Path, with_tls: bool) -> None:
    for _ in range(TRIES):
        with tempfile.TemporaryDirectory(dir=data) as folder:
            try:
                return train_server(program, pathlib.Path(folder), with_tls)
            except (RuntimeError, RedisError, OSError, subprocess.CalledProcessError) as error:
                print(f"tools/train.py: {error}", file=sys.stderr)
    sys.exit(f"tools/train.py: the load failed {TRIES} times; run the build again on an idle machine")


def main() -> None:
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    binaries, data = (pathlib.Path(word).resolve() for word in sys.argv[1:])
    for with_tls in (False, True):
        train_with_tries(binaries / "proa", data, with_tls)
    for clients, rounds in (("1,16", 12_000), ("256,1024", 500)):
        run(binaries / "write_costs", "--data", data, "--clients", clients, "--rounds", rounds)
    for proposers in ("loop", "thread"):
        run(binaries / "cluster_load", "--data", data, "--clients", "16,256,1024", "--proposers", proposers,
            "--seconds", 2, "--compact-bytes", 200_000_000, "--leader-exits")
    run(binaries / "cluster_load", "--data", data, "--clients", "16,256", "--proposers", "readers",
        "--seconds", 1, "--leader-exits")
    for way in (("blocking",), ("blocking-readers",), ("loop", "--io-context"), ("readers", "--io-context")):
        run(binaries / "cluster_load", "--data", data, "--clients", "16", "--proposers", *way, "--within", 60,
            "--seconds", 0.5, "--warm-up", 0, "--leader-exits")


if __name__ == "__main__":
    main()
