"""Numbered jobs in RQ. Arguments: produce, work or held, and a port; see Jobs in programs_test.py."""

# mypy runs without these libraries.
# mypy: disable-error-code="import-not-found, attr-defined"

import sys

from redis import Redis, RedisError
from rq import Queue, Worker


def job(number: int) -> None:
    print("done", number, flush=True)


def produce(queue: Queue) -> None:
    for number in map(int, sys.stdin):
        try:
            queue.enqueue("rq_jobs.job", number, job_id=str(number))
            print("acknowledged", number, flush=True)
        except RedisError as error:
            print("failed", number, error, flush=True)


def work(queue: Queue) -> None:
    Worker([queue], connection=queue.connection).work()


def held(queue: Queue) -> None:
    """RQ moves the jobs of a worker that has ended to the failed ones, after minutes."""
    for place in (queue.intermediate_queue, queue.started_job_registry, queue.failed_job_registry):
        for job_id in place.get_job_ids():
            print(job_id)


if __name__ == "__main__":
    role = {"produce": produce, "work": work, "held": held}[sys.argv[1]]
    role(Queue(connection=Redis(port=int(sys.argv[2]))))
