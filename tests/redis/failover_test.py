#!/usr/bin/env python3
"""Job queues and locks, with their default settings and in sentinel mode, while the leader is killed again
and again. All of them share one run of three servers.

    failover_test.py BUILD

A test is skipped if its runtime is missing or its registry does not answer.
"""

import pathlib
import sys
import tempfile
import unittest

from failing_servers import Proa
from failover_load import run_load
from runtimes import Runtimes

BUILD = pathlib.Path(sys.argv.pop(1) if len(sys.argv) > 1 else "build/dev").resolve()
KILLS = 10
SIDEKIQ_THREADS = 10


class LeaderIsKilled(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        folder = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="proa-failover-")))
        cls.counts = run_load(Proa(BUILD / "bin" / "proa", folder), Runtimes(BUILD), KILLS)

    def counts_of(self, name):
        if name in self.counts.skipped:
            self.skipTest(f"{name}: {self.counts.skipped[name]}")
        self.assertGreaterEqual(self.counts.elections, KILLS)
        counts = (self.counts.jobs | self.counts.locks)[name]
        print(f"{name}, {self.counts.elections} elections: {counts}")
        return counts

    def check_jobs(self, name, open_pops=0):
        """A job that BRPOP has removed exists only in the reply. So on any server, each pop whose reply is
        lost with the leader loses a job."""
        counts = self.counts_of(name)
        self.assertLessEqual(counts.lost_waiting, open_pops * self.counts.late_elections)
        self.assertLessEqual(counts.lost_worked, open_pops * self.counts.elections)

    def check_lock(self, name):
        counts = self.counts_of(name)
        self.assertEqual(counts.held_twice, 0)
        self.assertGreaterEqual(counts.kept, KILLS // 2)

    def test_bullmq_loses_no_job(self):
        self.check_jobs("BullMQ")

    def test_asynq_loses_no_job(self):
        self.check_jobs("asynq")

    def test_celery_loses_only_a_job_that_it_was_popping(self):
        self.check_jobs("Celery", open_pops=1)

    def test_sidekiq_loses_only_jobs_that_it_was_popping(self):
        self.check_jobs("Sidekiq", open_pops=SIDEKIQ_THREADS)

    def test_two_processes_never_hold_one_lock_of_redisson(self):
        self.check_lock("Redisson")

    def test_two_processes_never_hold_one_lock_of_redis_py(self):
        self.check_lock("redis-py")


if __name__ == "__main__":
    unittest.main(verbosity=2)
