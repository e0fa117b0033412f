# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""A scrape of 10,000 partitions and as many committed offsets holds up no request for more than 20 ms."""

# Runs alone: it measures the time of requests.

import subprocess
import sys
import time
import unittest

from lib import wire
from lib.node import Node
from lib.page_stage import commit
from lib.paths import sanitized, skip
from lib.watching import metrics, watched

PARTITIONS = 10_000
# In another process, so that it does not share this one's interpreter lock.
SCRAPER = "import sys, urllib.request; urllib.request.urlopen(sys.argv[1]).read()"


class ScrapeLatency(unittest.TestCase):
    def test_requests_of_both_listeners_are_served_during_a_scrape(self):
        if sanitized():
            skip("a sanitizer's latency says nothing")
        node = self.enterContext(watched(Node("castellan", start=False)))
        node.format()
        client = self.enterContext(node.start().connect(timeout=120))
        controller = self.enterContext(wire.Connection(node.controller_port))
        for topic in "t", "t2":
            self.assertEqual(client.create_topic(topic, PARTITIONS // 2, timeout_ms=120000), 0)
            commit([node], "g", topic, [0] * (PARTITIONS // 2))
        names = [series.split("{")[0] for series in metrics(node) if 'topic="t' in series]
        for name in "kafka_log_log_size", "kafka_consumergroup_lag":
            self.assertEqual(names.count(name), PARTITIONS)
        batch = wire.record_batch([(None, b"v")])
        node.produce("t", 0, batch)

        def longest_request_ms():
            longest = 0
            with subprocess.Popen(
                [sys.executable, "-c", SCRAPER, f"http://127.0.0.1:{node.http_port}/metrics"]
            ) as scraper:
                while scraper.poll() is None:
                    for request in lambda: client.produce("t", 0, batch), controller.api_versions:
                        begun = time.monotonic()
                        request()
                        longest = max(longest, time.monotonic() - begun)
            self.assertEqual(scraper.returncode, 0)
            return round(longest * 1000, 1)

        # A machine that stalls gets another try. A scrape that blocks a loop does so each time.
        attempts = [longest_request_ms()]
        while len(attempts) < 10 and min(attempts) >= 20:
            attempts.append(longest_request_ms())
        self.assertLess(min(attempts), 20, attempts)


if __name__ == "__main__":
    unittest.main()
