# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""Three combined nodes under librdkafka's load serve again without an operator, and lose no delivered record."""

import time
import unittest

from lib.cluster import Cluster
from lib.load_case import IDEMPOTENT_PRODUCERS, SECONDS_BETWEEN_SNAPSHOTS, TRANSACTIONAL_PRODUCERS, LoadCase
from lib.node import wait_until

ASSIGNMENTS = [[1, 2, 3], [2, 3, 1], [3, 1, 2]]


class Unattended(LoadCase):
    def test_two_nodes_serve_after_a_crash_of_all_three(self):
        cluster = self.enterContext(Cluster())
        self.start_load(cluster, IDEMPOTENT_PRODUCERS + TRANSACTIONAL_PRODUCERS, ASSIGNMENTS)
        cluster.wait_all_in_sync()
        for node in cluster.nodes:
            node.pause()  # No node may notice the end of another one.
        for node in cluster.nodes:
            node.kill()
        for node in cluster.nodes[:2]:
            node.start(wait=False)
        self.wait_for_progress()
        self.assert_promised_records_are_read_once()

    def test_all_nodes_serve_after_a_restore_in_which_the_last_snapshot_starts_last(self):
        cluster = self.enterContext(Cluster())
        self.start_load(cluster, IDEMPOTENT_PRODUCERS, ASSIGNMENTS)
        first_snapshot = time.monotonic()
        for node in cluster.nodes:
            self.take_snapshot(node)
            time.sleep(SECONDS_BETWEEN_SNAPSHOTS)  # This delay is the subject of the test.
        self.return_to_snapshots(first_snapshot)
        *earlier, last = cluster.nodes
        for node in earlier:
            node.start(wait=False)
        wait_until(lambda: any(node.claimed_epoch() for node in earlier), 60, "the earlier snapshots elect a leader")
        last.start()
        cluster.wait_all_in_sync(120)
        self.workload.resume()
        self.wait_for_progress()
        self.assert_promised_records_are_read_once()


if __name__ == "__main__":
    unittest.main()
