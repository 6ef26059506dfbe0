"""Numbered jobs in arq. Arguments: produce, work or held, and a port; see Jobs in programs_test.py."""

# mypy runs without these libraries.
# mypy: disable-error-code="import-not-found, attr-defined"

import asyncio
import sys

from arq import Worker, create_pool
from arq.connections import RedisSettings
from arq.jobs import Job, JobStatus
from redis import RedisError


async def job(_context: object, number: int) -> None:
    print("done", number, flush=True)


async def produce(settings: RedisSettings) -> None:
    pool = await create_pool(settings)
    for number in map(int, sys.stdin):
        try:
            await pool.enqueue_job("job", number, _job_id=str(number))
            print("acknowledged", number, flush=True)
        except RedisError as error:
            print("failed", number, error, flush=True)
    await pool.aclose()


async def work(settings: RedisSettings) -> None:
    await Worker([job], redis_settings=settings).async_run()


async def held(settings: RedisSettings) -> None:
    """arq runs the jobs of a worker that has ended again, after five minutes."""
    pool = await create_pool(settings)
    for number in map(int, await pool.zrange(pool.default_queue_name, 0, -1)):
        if await Job(str(number), pool).status() == JobStatus.in_progress:
            print(number)
    await pool.aclose()


if __name__ == "__main__":
    role = {"produce": produce, "work": work, "held": held}[sys.argv[1]]
    asyncio.run(role(RedisSettings(port=int(sys.argv[2]))))
