#!/usr/bin/env python3
"""The bars, tables and plots that run.py makes of its figures."""

import contextlib
import io
import itertools
import pathlib
import runpy
import subprocess
import sys
import unittest
import unittest.mock
import xml.dom.minidom

import addresses
import beside_etcd
import loads
import long_log
import machine
import memory
import peak_memory
import plot
import rests
import tables
import turns
import writes


def row(commits_per_second: float, p99: float, mib: int = 10) -> turns.Row:
    return {"commits_per_second": commits_per_second, "bound_per_second": commits_per_second,
            "p50_us": 100.0, "p99_us": p99, "cpu_us_per_commit": 2.5, "leader_peak_kib": 1024 * mib,
            "leader_code_kib": 512 * mib, "follower_peak_kib": 2048 * mib}


def start(proa: float, peer: float) -> writes.Start:
    """One start with 256 clients. The bare write path has a bound of 1000 commits a second."""
    return writes.Start({256: row(1000, 10)}, {},
                        {"Proa, loop": {256: row(proa, 30)}, "hashicorp/raft": {256: row(peer / 2, 0, 40)},
                         "hashicorp/raft, tuned": {256: row(peer, 0, 50)}})


class Report(unittest.TestCase):
    def test_a_bar_is_met_at_its_limit(self) -> None:
        self.assertEqual(tables.Bar("a", 0.7, 0.7).cells(), ("a", "0.70", "≥ 0.7", "met"))
        self.assertEqual(tables.Bar("a", 0.7, 0.69).cells()[3], "MISSED")
        self.assertEqual(tables.Bar("a", 2, 2, at_most=True).cells()[3], "met")
        self.assertEqual(tables.Bar("a", 2, 2.01, at_most=True).cells()[3], "MISSED")

    def test_a_bar_without_a_figure_is_skipped_with_the_reason(self) -> None:
        self.assertEqual(tables.Bar("a", 6, None, why="no Go").cells(), ("a", "", "≥ 6", "SKIPPED: no Go"))

    def test_each_ratio_is_the_median_of_the_starts(self) -> None:
        bars = writes.write_bars([start(600, 100), start(900, 100), start(800, 200)])
        self.assertEqual([(bar.limit, bar.figure) for bar in bars],
                         [(0.7, 0.8), (2.5, 3.0), (6, 6.0), (2, 2.5)])

    def test_the_memory_is_compared_with_the_smaller_peer(self) -> None:
        bar = peak_memory.memory_bar([start(600, 100)])
        self.assertEqual((bar.limit, bar.figure), (0.5, 0.25))
        (lines,) = peak_memory.memory_table([start(600, 100)])
        self.assertEqual(" ".join(lines.splitlines()[2].split()), "| Proa, loop | 10.0 | 5.0 | 20.0 |")

    def test_the_memory_counts_leader_or_follower_whichever_is_worse(self) -> None:
        for field in ("leader_peak_kib", "follower_peak_kib"):
            one = start(600, 100)
            one.programs["Proa, loop"][256][field] *= 3
            self.assertEqual(peak_memory.memory_bar([one]).figure, 0.75)

    def test_the_peer_has_bars_for_one_client_and_for_many(self) -> None:
        def rows(*rates: float) -> dict[int, turns.Row]:
            return {clients: row(rate, 10) for clients, rate in zip((1, 16, 1024), rates, strict=True)}

        programs = dict(zip(writes.PEERS, (rows(20, 1, 5), rows(10, 1, 100)), strict=True))
        one = writes.Start(rows(1, 1, 1), {}, programs | {"Proa, loop": rows(30, 1, 800)})
        self.assertEqual([(bar.name.split(":")[0], bar.limit, bar.figure) for bar in writes.peer_bars([one])],
                         [("1 client", 1, 1.5), ("1024 clients", 6, 8)])

    def test_large_commands_are_compared_with_the_disk_by_their_bytes(self) -> None:
        rates: dict[str, float] = {loads.READS: 30, loads.WRITES: 10, loads.DISK: 10, loads.large(4): 5120,
                                   loads.large(64): 160, loads.bare(4): 1, loads.bare(64): 1}
        self.assertEqual([bar.figure for bar in loads.bars_of(rates)], [3, 0.5, 0.25])
        self.assertEqual(loads.bars_of(rates | {loads.bare(64): 1280})[1].figure, 0.25)

    def test_the_slower_log_counts_for_the_start(self) -> None:
        times = {16: {"open_seconds": 0.2, "applied_seconds": 1.0},
                 256: {"open_seconds": 0.1, "applied_seconds": 3.0}}
        self.assertEqual([bar.figure for bar in long_log.start_bars(10, times)], [0.2, 3.0])
        self.assertEqual([bar.figure for bar in long_log.start_bars(10, {})], [None, None])

    def test_the_memory_is_skipped_without_its_load(self) -> None:
        starts = [writes.Start({16: row(1000, 10)}, {}, {"Proa, loop": {16: row(600, 30)}})]
        self.assertIsNone(peak_memory.memory_bar(starts).figure)
        self.assertEqual(peak_memory.memory_table(starts), [])

    def test_each_proposing_thread_has_its_bar_on_a_new_and_on_a_compacted_log(self) -> None:
        programs = writes.programs_of(pathlib.Path("bin"), ("loop", "thread"), None, compact_bytes=5)
        self.assertEqual(programs["Proa, thread, compacted log"],
                         ["bin/cluster_load", "--proposers", "thread", "--compact-bytes", "5"])
        rows = {name: {16: row(rate, 10)} for name, rate in zip(programs, (100, 200, 300, 400), strict=True)}
        bars = writes.write_bars([writes.Start({16: row(1000, 10)}, {}, rows)])
        self.assertEqual([(bar.name.split(":")[0], bar.limit, bar.figure) for bar in bars[:4]],
                         [("16 clients, loop", 0.7, 0.1), ("16 clients, loop, compacted log", 0.7, 0.3),
                          ("16 clients, thread", 0.6, 0.2), ("16 clients, thread, compacted log", 0.6, 0.4)])

    def test_a_ratio_of_the_machine_has_the_range_of_the_middle_starts(self) -> None:
        starts = [start(proa, 100) for proa in (900, 100, 500, 400, 700)]
        lines = machine.ratio_table(starts, *machine.RATIOS[0]).splitlines()[2:]
        self.assertEqual([" ".join(line.split()) for line in lines],
                         ["| bare write path | 1.00 (1.00 to 1.00) |",
                          "| Proa, loop | 0.50 (0.40 to 0.70) |"])

    def test_each_share_of_the_rests_has_the_bound_of_its_own_start(self) -> None:
        def one(bound: float, proa: float, stolen: float) -> writes.Start:
            return writes.Start({16: row(bound, 0) | {"stolen": 2 * stolen}}, {},
                                {"Proa, loop": {16: row(proa, 0) | {"stolen": stolen}}})

        lines = rests.rests_table({"a": [one(1000, 600, 0.04)], "b": [one(2000, 1500, 0)]}).splitlines()
        head, _, bare, proa = (" ".join(line.split()) for line in lines)
        self.assertEqual(head, "| Commits/s / bound | Clients | a | host took | b | host took |")
        self.assertEqual(bare.split(" | ")[::3], ["| bare write path", "0.08"])
        self.assertEqual(proa,
                         "| Proa, loop | 16 | 0.60 (0.60 to 0.60) | 0.04 | 0.75 (0.75 to 0.75) | 0.00 |")

    def test_the_table_of_the_peer_needs_the_peer(self) -> None:
        (lines,) = machine.peer_table([start(proa, 100) for proa in (900, 100, 500, 400, 700)])
        self.assertEqual(" ".join(lines.splitlines()[2].split()), "| Proa, loop | 5.00 (4.00 to 7.00) |")
        self.assertEqual(machine.peer_table([writes.Start({256: row(1000, 10)}, {}, {})]), [])

    def test_proa_and_etcd_each_count_with_their_faster_connections(self) -> None:
        runs = {("Proa", beside_etcd.SHARED): [60.0, 90, 80], ("etcd", beside_etcd.SHARED): [1.0, 50, 1],
                ("Proa", beside_etcd.APART): [10.0, 500, 10], ("etcd", beside_etcd.APART): [10.0, 10, 20]}
        bars = beside_etcd.etcd_bars(dict.fromkeys(beside_etcd.TESTS, runs))
        self.assertEqual(bars[0].cells(), ("writes, 16 clients: calls/s / etcd", "6.00", "≥ 10", "MISSED"))

    def test_figures_of_a_part_replace_the_older_ones(self) -> None:
        end = "<!-- end of figures -->"
        page = f"<!-- figures of a -->\nold\n{end}\n<!-- figures of b -->\n{end}"
        self.assertEqual(tables.with_figures(page, "a", "new"), page.replace("old", "\nnew\n"))
        with self.assertRaisesRegex(ValueError, "figures of c"):
            tables.with_figures(page, "c", "new")

    def test_the_manual_has_a_table_for_each_part(self) -> None:
        page = (pathlib.Path(__file__).parent.parent / "docs/performance.md").read_text(encoding="utf-8")
        _, *places = page.split("<!-- figures of ")
        self.assertCountEqual([place.split()[0] for place in places], runpy.run_module("run")["PARTS"])
        for place in places:
            self.assertIn("\n|", place.partition("<!-- end of figures -->")[0],
                          f"make bench ARGS='--only {place.split()[0]} --docs' writes it")

    def test_the_plot_has_a_line_for_each_program(self) -> None:
        picture = xml.dom.minidom.parseString(plot.plot(writes.rates([start(600, 100)])))
        self.assertEqual(len(picture.getElementsByTagName("polyline")), 4)


def thirds(*peaks_of_leader: list[float]) -> memory.Thirds:
    """Each cycle takes a minute. The followers always have 70 MiB."""
    minutes = itertools.count()
    return [[memory.Cycle(next(minutes), dict.fromkeys(memory.ROLES, 70.0) | {"leader": peak})
             for peak in third] for third in peaks_of_leader]


class Memory(unittest.TestCase):
    def figures(self, run: memory.Thirds) -> list[float | None]:
        return [bar.figure for bar in memory.memory_bars(run)]

    def test_one_short_peak_misses_only_the_bar_for_the_highest(self) -> None:
        self.assertEqual(self.figures(thirds([10], [50, 50, 50], [50, 60, 50])), [1, 1.2])

    def test_one_short_peak_does_not_hide_growth(self) -> None:
        self.assertEqual(self.figures(thirds([10], [50, 70, 50], [58, 60, 62])), [1.2, 1])

    def test_both_bars_are_skipped_without_a_run(self) -> None:
        self.assertEqual(self.figures([]), [None, None])

    def test_the_table_has_the_median_and_the_highest_peak(self) -> None:
        self.assertRegex(memory.memory_table(thirds([10], [50, 70, 51], [58])),
                         r"leader +\| +10 / 10 \| +51 / 70 \| +58 / 58 \|")

    def test_the_plot_begins_at_zero_and_has_a_point_for_each_cycle(self) -> None:
        picture = xml.dom.minidom.parseString(memory.memory_plot(thirds([0], [50], [95])))
        leader, _, _ = picture.getElementsByTagName("polyline")
        self.assertEqual(leader.getAttribute("points"), "90.0,370.0 335.0,200.0 580.0,47.0")


def program(rows: str, status: int = 0) -> list[str]:
    return [sys.executable, "-c", "import json, sys, time\n"
            f"for row in {rows}: print(json.dumps(row), flush=True); input()\nsys.exit({status})"]


class Turns(unittest.TestCase):
    def test_no_program_begins_a_turn_before_all_have_ended_the_one_before(self) -> None:
        clock = program("({'at': time.monotonic_ns()} for _ in range(4))")
        rows = turns.take_turns({"a": clock, "b": clock}, 4, seed=1)
        runs = sorted((row["at"], turn) for name in "ab" for turn, row in enumerate(rows[name]))
        self.assertEqual([turn for _, turn in runs], [0, 0, 1, 1, 2, 2, 3, 3])

    def test_a_rest_comes_before_each_later_turn(self) -> None:
        three_turns = program("[{}] * 3")
        with unittest.mock.patch.object(turns, "time") as clock:
            turns.take_turns({"a": three_turns, "b": three_turns}, 3, seed=1, rest_seconds=7)
        self.assertEqual(clock.sleep.call_args_list, [unittest.mock.call(7)] * 4)

    def test_the_processes_of_a_program_have_equal_addresses_unless_it_is_named(self) -> None:
        two_starts = program("[{'maps': [__import__('subprocess').getoutput('head -1 /proc/self/maps')"
                             " for _ in 'ab']}]")
        rows = turns.take_turns({"a": two_starts, "b": two_starts}, 1, seed=1, at_random_addresses={"b"})
        equal, random = (len(set(rows[name][0]["maps"])) for name in "ab")
        self.assertEqual(random, len({subprocess.getoutput("head -1 /proc/self/maps") for _ in "ab"}))
        self.assertEqual(equal, 1 if addresses.can_be_equal() else random)

    def test_a_program_runs_at_random_addresses_after_a_warning_if_setarch_fails(self) -> None:
        self.addCleanup(addresses.can_be_equal.cache_clear)
        for setarch in (("no-such-program",), ("sh", "-c", "echo no-such-permission >&2; false")):
            addresses.can_be_equal.cache_clear()
            with (unittest.mock.patch.object(addresses, "WITHOUT_RANDOM_ADDRESSES", setarch),
                  contextlib.redirect_stderr(io.StringIO()) as printed):
                self.assertEqual(addresses.equal(["a"]) + addresses.equal(["b"]), ["a", "b"])
            self.assertEqual(printed.getvalue().count("no-such-"), 1)

    def test_the_row_with_random_addresses_needs_one_with_equal_addresses(self) -> None:
        for name, can_be_equal, rows in (("Proa, loop", True, {"Proa, loop, random addresses": ["a"]}),
                                         ("Proa, loop", False, {}), ("Proa, thread", True, {})):
            with unittest.mock.patch.object(addresses, "can_be_equal", return_value=can_be_equal):
                self.assertEqual(writes.at_random_addresses({name: ["a"]}), rows)

    def test_the_row_to_all_repeats_the_command_of_the_loop_without_a_majority_first(self) -> None:
        self.assertEqual(writes.to_all({"Proa, loop": ["a"], "Proa, thread": ["b"]}),
                         {"Proa, loop, to all": ["a", "--to-all"]})
        self.assertEqual(writes.to_all({"Proa, thread": ["b"]}), {})

    def test_a_failure_names_the_program(self) -> None:
        for failing, text in ((program("[{}]", 3), "b ended before its last turn, with status 3"),
                              (program("[{}, {}]", 1), "b failed after its last turn, with status 1"),
                              (program("[{}, {'errors': 2}]"), "b: 2 writes failed")):
            with self.assertRaisesRegex(RuntimeError, text):
                turns.take_turns({"a": program("[{}, {}]"), "b": failing}, 2, seed=1)

    def test_the_summary_counts_each_commit_and_each_second(self) -> None:
        quick = {"commands": 2, "commits": 4000, "commits_per_second": 4000, "cpu_us_per_command": 1,
                 "permilles_us": [10] * 1000, "stolen_ticks": 0, "ticks": 200}
        slow = {"commands": 2, "commits": 2000, "commits_per_second": 250, "cpu_us_per_command": 6,
                "permilles_us": list(range(1000, 2000)), "stolen_ticks": 500, "ticks": 1600}
        self.assertEqual(turns.summary([quick, slow, quick]),
                         {"commits_per_second": 1000, "bound_per_second": 200_000, "p50_us": 10,
                          "p99_us": 1950, "cpu_us_per_command": 2, "stages_us": {}, "stolen": 0.25})

    def test_stolen_ticks_are_the_eighth_figure_of_all_cores(self) -> None:
        self.assertEqual(turns.ticks_of("cpu  1 2 3 4 5 6 7 80 900 0\ncpu0 1 1 1 1 1 1 1 1 1 1\n"), (80, 108))


if __name__ == "__main__":
    unittest.main()
