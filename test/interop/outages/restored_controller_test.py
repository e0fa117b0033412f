# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""The controller of three nodes under librdkafka's load returns to an old snapshot. The runbook loses no record."""

import unittest

from lib.cluster import Cluster
from lib.load_case import IDEMPOTENT_PRODUCERS, TRANSACTIONAL_PRODUCERS, LoadCase
from lib.node import wait_until
from lib.rebuild import rebuild
from lib.restore import copy_volume, kill_all, restore, starts
from lib.runbook import start

ASSIGNMENTS = [[1, 2, 3], [2, 3, 1], [3, 1, 2]]


class RestoredController(LoadCase):
    def start_one_combined_node_and_two_brokers(self):
        cluster = self.enterContext(Cluster(start=False))
        controller, *brokers = cluster.nodes
        controller.initial = ["--standalone"]
        for node in brokers:
            listener = f"PLAINTEXT://{node.bootstrap}"
            node.properties |= {"process.roles": "broker", "listeners": listener, "advertised.listeners": listener}
            node.initial = []
        for node in cluster.nodes:
            node.properties["controller.quorum.bootstrap.servers"] = f"127.0.0.1:{controller.controller_port}"
            node.format()
        start(*cluster.nodes)
        return cluster

    def test_every_delivered_record_is_read_once_after_a_rebuild_from_a_brokers_log(self):
        cluster = self.start_one_combined_node_and_two_brokers()
        controller, *brokers = cluster.nodes
        self.start_load(cluster, IDEMPOTENT_PRODUCERS + TRANSACTIONAL_PRODUCERS, ASSIGNMENTS)
        copy_volume(controller)

        # The snapshot lacks changes of leaders and ISRs, and a block of producer ids.
        brokers[0].restart()
        given_out = {node.producer_id()[0] for node in cluster.nodes}
        self.wait_for_progress()
        cluster.wait_all_in_sync()
        kill_all(cluster.nodes)
        restore([controller])
        epoch = controller.newest_epoch()
        controller.start(wait=False)
        wait_until(lambda: controller.newest_epoch() > epoch, 60, "the restored controller leads")
        self.assertFalse(starts(brokers[1]))
        self.assertIn("castellan quorum recover --config FILE --from DIR", brokers[1].log_tail(5))

        rebuild(controller, cluster.nodes)
        start(*brokers)
        cluster.wait_all_in_sync(120)
        self.assertGreater(min(node.producer_id()[0] for node in cluster.nodes), max(given_out))
        self.wait_for_progress()
        self.assert_promised_records_are_read_once()


if __name__ == "__main__":
    unittest.main()
