#!/usr/bin/env python3
"""The program uses jemalloc."""

import json

from harness import ProgramTest, main


class Jemalloc(ProgramTest):
    def test_it_allocates_for_the_program_with_the_options_of_the_program(self):
        as_json = {"MALLOC_CONF": "stats_print:true,stats_print_opts:J"}
        jemalloc = json.loads(self.run_program("version", environment=as_json).stderr)["jemalloc"]
        self.assertGreater(jemalloc["stats.arenas"]["0"]["small"]["nrequests"], 100)
        self.assertTrue(jemalloc["opt"]["background_thread"])
        self.assertEqual(jemalloc["opt"]["dirty_decay_ms"], 1000)


if __name__ == "__main__":
    main()
