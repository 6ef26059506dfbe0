"""Numbered jobs in Celery. failover_load.py describes the arguments and the output."""

# mypy runs without these libraries.
# mypy: disable-error-code="import-not-found, attr-defined, untyped-decorator"

import base64
import json
import os
import sys

from celery import Celery
from kombu.exceptions import OperationalError
from redis import RedisError

app = Celery(broker=";".join(f"sentinel://127.0.0.1:{port}" for port in sys.argv[1].split(",")),
             broker_transport_options={"master_name": "mymaster"})


@app.task(name="job")
def job(number: int) -> None:
    os.write(1, b"done %d\n" % number)  # Celery sends sys.stdout to its log


def produce() -> None:
    for queue, number in map(str.split, sys.stdin):
        try:
            job.apply_async([int(number)], queue=queue)
            print("acknowledged", number, flush=True)
        except (OperationalError, RedisError) as error:
            print("failed", number, error, flush=True)


def work(queue: str) -> None:
    app.worker_main(["worker", "--queues", queue, "--hostname", queue])


def held(queue: str) -> None:
    """Celery repeats a job that a worker has not acknowledged after an hour."""
    with app.connection() as connection:
        client = connection.default_channel.client
        messages = [json.loads(text)[0] for text in client.hvals("unacked")]
        messages += map(json.loads, client.lrange(queue, 0, -1))
    for message in messages:
        (number,), *_ = json.loads(base64.b64decode(message["body"]))
        print("held", number)


if __name__ == "__main__":
    match sys.argv[2:]:
        case ["produce"]:
            produce()
        case ["work", name]:
            work(name)
        case ["held", name]:
            held(name)
