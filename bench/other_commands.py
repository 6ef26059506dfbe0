"""redis-benchmark with other commands than SET and GET."""

import pathlib

from redis_benchmark import Rates, Test, in_turns, proa_and_redis

KEYS = 100_000
KEY = "key:__rand_int__"


def command(name: str, words: str, requests: int) -> Test:
    return Test(name, ("-r", str(KEYS), *words.split()), requests)


SETRANGE = command("`SETRANGE` in a value of 10 MB", "SETRANGE large 10000000 x", 10_000)
FILL = (command("keys", f"-P 16 SET {KEY} xxx", 3 * KEYS), SETRANGE)
TESTS = (SETRANGE,
         command("`GETRANGE` of 10 bytes of it", "GETRANGE large 5000 5009", 20_000),
         command("`APPEND`", "APPEND growing 12345678", 10_000),
         command("`INCRBYFLOAT`", "INCRBYFLOAT sum 0.1", 10_000),
         command("`MSET` of 100 keys", "MSET" + f" {KEY} xxx" * 100, 2_000),
         command("`MGET` of 100 keys", "MGET" + f" {KEY}" * 100, 5_000),
         command("`SCAN`", "SCAN 0", 20_000),
         command("`KEYS` without a match", "KEYS other:*", 100),
         command("`RANDOMKEY`", "RANDOMKEY", 20_000),
         command("`DUMP`", f"DUMP {KEY}", 20_000))


def measure(program: pathlib.Path, other: pathlib.Path | None, folder: pathlib.Path, rounds: int,
            share_of_requests: float) -> Rates:
    with proa_and_redis(program, other, folder) as servers:
        in_turns(servers, FILL, 1, share_of_requests)
        return in_turns(servers, TESTS, rounds, share_of_requests)
