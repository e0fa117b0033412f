# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""Tests that break real nodes while a real Prometheus evaluates packaging/monitoring/alerts.yml.

The rules wait for up to an hour, so these tests shorten each `for` to one second. promtool checks the real durations
(test/e2e/server/alerts_test.yml). The tests of a class share one Prometheus, and each has a job of its own.
"""

import re
import unittest
from typing import Any, ClassVar

from lib.node import wait_until
from lib.paths import ROOT
from lib.prometheus import Prometheus
from lib.runbook import start
from lib.watching import watched

RULES = (ROOT / "packaging/monitoring/alerts.yml").read_text()
# These depend on the machine that runs the test.
OF_THE_MACHINE = {"DiskFilling", "EventLoopStalled", "EventLoopSaturated", "SlowSyncs"}


def shortened(rules: str) -> str:
    rules, count = re.subn(r"(standstill_seconds >) 60", r"\1 3", rules)
    assert count == 1
    rules, count = re.subn(r"(busy_seconds_total)\[5m\]", r"\1[3s]", rules)
    assert count == 1
    rules, count = re.subn(r"(produceridcount >) 500000", r"\1 500", rules)
    assert count == 1
    return re.sub(r"(?m)^( +for:) \w+$", r"\1 1s", rules)


class AlertCase(unittest.TestCase):
    rules = shortened(RULES)
    prometheus: ClassVar[Prometheus]

    @classmethod
    def setUpClass(cls) -> None:
        cls.prometheus = cls.enterClassContext(Prometheus({}, cls.rules, interval="500ms"))

    def start_watched(self, *nodes: Any) -> None:
        """Formats and starts the nodes, and returns when Prometheus has scraped them all."""
        for node in nodes:
            watched(node).format()
        start(*nodes)
        self.scrape(*nodes)

    def scrape(self, *nodes: Any) -> None:
        self.prometheus.set_targets({node.http_port: {"job": self.id()} for node in nodes})
        query = f'castellan_uptime_seconds{{job="{self.id()}"}}'
        wait_until(lambda: len(self.prometheus.query(query)) == len(nodes), 60, "each node is scraped", 0.1)

    def alerts(self, state: str = ".*", expression: str = "{}") -> set[str]:
        """The names of this test's alerts, without their prefix."""
        selector = f'ALERTS{{job="{self.id()}", alertstate=~"{state}"}}'
        found = self.prometheus.series(expression.format(selector))
        return {series["metric"]["alertname"].removeprefix("Castellan") for series in found}

    def assert_quiet(self) -> None:
        """Waits until no alert is pending or firing."""
        wait_until(lambda: self.alerts() <= OF_THE_MACHINE, 60, lambda: f"no alert, but {self.alerts()}", 0.1)

    def assert_fires(self, *names: str, also: tuple[str, ...] = ()) -> None:
        """Waits until these alerts fire. Only those of `also` may fire beside them."""
        allowed = {*names, *also, *OF_THE_MACHINE}
        wait_until(lambda: set(names) <= self.alerts("firing") <= allowed, 60, lambda: str(self.alerts("firing")), 0.1)
