#!/usr/bin/env python3
"""The alert rules and the dashboard of packaging/monitoring."""

import json
import pathlib
import re
import subprocess
import tempfile
import unittest

from harness import main, until_answered
from http_test import HttpTest, metrics_of
from servers import WAIT

ROOT = pathlib.Path(__file__).resolve().parents[2]
MONITORING = ROOT / "packaging" / "monitoring"
PROMTOOL = ROOT / "tools" / "promtool"
NO_PROMTOOL = 127
# Words of PromQL that are no metrics and not followed by a parenthesis.
PROMQL = {"by", "on", "group_right", "group_left", "and", "or", "unless", "without", "ignoring"}


def metrics_in(expression):
    """The names of the metrics in a PromQL expression."""
    for inside in (r'"[^"]*"', r"\{[^{}]*\}", r"\[[^\]]*\]", r"offset \w+",
                   r"\b(by|on|without|ignoring)\s*\([^)]*\)"):
        expression = re.sub(inside, " ", expression)
    names = re.findall(r"[A-Za-z_][\w:]*(?!\w*\s*\()", expression)
    return {name for name in names if name not in PROMQL}


def panel_expressions():
    dashboard = json.loads((MONITORING / "dashboard.json").read_text())
    return [target["expr"] for panel in dashboard["panels"] for target in panel["targets"]]


class AlertRules(unittest.TestCase):
    def promtool(self, *words):
        done = subprocess.run([PROMTOOL, *words], capture_output=True, text=True, check=False,
                              cwd=MONITORING, timeout=2 * WAIT)  # the first call may download it
        if done.returncode == NO_PROMTOOL:
            self.skipTest("promtool is not installed: " + done.stderr)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)

    def test_prometheus_accepts_the_rules(self):
        self.promtool("check", "rules", "alerts.yaml")

    def test_prometheus_accepts_the_queries_of_the_dashboard(self):
        rules = [{"record": f"panel{number}", "expr": expression.replace("$__rate_interval", "1m")}
                 for number, expression in enumerate(panel_expressions())]
        with tempfile.NamedTemporaryFile("w") as file:
            json.dump({"groups": [{"name": "dashboard", "rules": rules}]}, file)
            file.flush()
            self.promtool("check", "rules", file.name)

    def test_the_alerts_tell_a_healthy_cluster_from_others(self):
        self.promtool("test", "rules", "alerts_test.yaml")


class Dashboard(HttpTest):
    def test_names_are_found_in_expressions(self):
        self.assertEqual(metrics_in('max by (job) (a_b) - on (job) group_right () c{d="e f"} > 10'),
                         {"a_b", "c"})
        self.assertEqual(metrics_in("sum(rate(a_sum[5m])) / sum(rate(a_count[5m]))"),
                         {"a_sum", "a_count"})

    def test_every_metric_that_it_and_the_alerts_use_is_exported(self):
        rules = re.findall(r"^ +expr: (.+)$", (MONITORING / "alerts.yaml").read_text(), re.MULTILINE)
        used = set().union(*map(metrics_in, rules + panel_expressions())) - {"up"}
        self.assertGreater(len(used), 15)

        cluster = self.cluster()
        addresses = self.start_all(cluster)
        until_answered(cluster.client("n1"), "SET", "k", "v")
        exported = set()
        for address in addresses.values():
            exported |= {name.partition("{")[0] for name in metrics_of(address)}
        self.assertEqual(used - exported, set())


if __name__ == "__main__":
    main()
