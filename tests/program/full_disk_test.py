#!/usr/bin/env python3
"""A server whose disk is full."""

import json

from harness import FAILED, OK, PROGRAM, ProgramTest, main, until_answered, write_until_refused
from servers import Cluster, RedisError
from small_disk import NotPermitted, SmallDisk


class FullDisk(ProgramTest):
    """On a full disk the server refuses writes and answers reads, also after a new start. With free
    space it takes writes again."""

    def setUp(self):
        super().setUp()
        try:
            self.disk = SmallDisk(160 << 20)  # two segments of the log and something to fill
        except NotPermitted as error:
            self.skipTest(f"no file system of its own here: {error}")
        self.addCleanup(self.disk.close)
        self.one = Cluster(PROGRAM, self.disk.path, size=1)
        self.addCleanup(self.one.close)

    def start_and_lead(self):
        self.one.start_all()
        self.one.running["n1"].wait_line("now Leader")
        return self.one.client("n1")

    def refused_without_space(self):
        output = self.refused(self.one.command("n1"), FAILED, str(self.one.member("n1").data),
                              "No space left on device")
        self.assertIn("hint: the file system is full: free space there", output)

    def test_a_first_start_fails_whenever_the_disk_fills(self):
        for bytes_left in (0, 8 << 10, 200 << 10, 1 << 20):
            self.disk.fill(bytes_left)
            self.refused_without_space()
            # The failed start left no log.
            self.assertLessEqual(bytes_left - self.disk.bytes_free(), 192 << 10)
            self.disk.empty()
        self.assertEqual(self.start_and_lead()("SET", "k", "v"), "OK")

    def test_a_running_server_refuses_writes_and_answers_reads(self):
        client = self.start_and_lead()
        self.disk.fill()
        acknowledged = write_until_refused(client)
        self.assertGreater(len(acknowledged), 100)
        with self.assertRaisesRegex(RedisError, "disk of the leader is full"):
            client("SET", "k", "v")
        self.assertEqual(client("STRLEN", acknowledged[-1]), 8000)
        self.assertEqual(self.verdict_and_state(), ("DEGRADED", "full"))

        self.assertEqual(self.one.stop("n1"), OK)
        client = self.start_and_lead()
        self.assertEqual(client("STRLEN", acknowledged[-1]), 8000)

        self.disk.empty()
        self.assertEqual(until_answered(client, "SET", "k", "v"), "OK")
        self.assertEqual(self.verdict_and_state(), ("HEALTHY", "healthy"))
        for key in acknowledged:
            self.assertEqual(client("STRLEN", key), 8000)

    def test_a_command_that_does_not_fit_into_the_log_is_refused(self):
        client = self.start_and_lead()
        self.disk.fill()
        self.assertEqual(client("SET", "first", "x" * 1_200_000), "OK")  # almost half of the segment
        with self.assertRaisesRegex(RedisError, "disk of the leader is full"):
            client("SET", "second", "x" * 1_500_000)
        self.assertEqual(client("SET", "k", "v"), "OK")

    def verdict_and_state(self):
        facts = json.loads(self.one.run("status", "--json").stdout)
        return facts["cluster"]["verdict"], facts["servers"][0]["state"]


if __name__ == "__main__":
    main()
