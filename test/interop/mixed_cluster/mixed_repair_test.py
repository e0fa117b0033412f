# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""A replica of ours resigns and repairs itself among nodes of Apache Kafka, as their leader and as their follower."""

import unittest

from lib import failing_disks, maven
from lib.cluster import Cluster
from lib.quorum import Broker, Quorum

# Apache Kafka's leader holds the high watermark this long for a replica that has left the ISR.
SHORT_LAG = {"replica.lag.time.max.ms": "4000"}


def setUpModule():
    maven.libraries(maven.VERSION)


class Pair(Cluster):
    """Our broker 101 on a small disk and Apache Kafka's broker 102, under a controller of Apache Kafka."""

    def __init__(self, test):
        self.quorum = Quorum(["kafka"], "castellan", start=False)
        self.nodes = [self.quorum.broker, Broker("kafka", 102)]
        everybody = [*self.quorum.controllers, *self.nodes]
        for node in everybody:
            test.addCleanup(node.close)
        for node in self.nodes:
            node.node_id = int(node.properties["node.id"])
            node.properties.update(SHORT_LAG)
            node.properties["controller.quorum.bootstrap.servers"] = self.quorum.bootstrap_controllers
        failing_disks.mount_small_disk(test, self.nodes[0].data, 64)
        for node in everybody:
            node.format()
            node.start(wait=False)
        for node in self.nodes:
            node.wait_ready(120)


class MixedRepair(unittest.TestCase):
    def test_ours_as_leader_and_as_follower(self):
        cluster = Pair(self)
        ours = cluster.nodes[0]
        roles = {"led": [101, 102], "followed": [102, 101]}
        logs = {topic: failing_disks.create_and_write(cluster, topic, replicas) for topic, replicas in roles.items()}
        for topic, whole in logs.items():
            failing_disks.damage(ours, topic, whole, 50)
        for topic, whole in logs.items():
            failing_disks.wait_until_whole(cluster, topic, roles[topic], whole)
        for role, replicas in roles.items():
            topic = f"full-{role}"
            failing_disks.create_and_write(cluster, topic, replicas)
            writer = failing_disks.fill_and_free_under_load(cluster, ours, topic)
            writer.stop()
            self.assertEqual(cluster.log_bytes(ours, topic), cluster.log_bytes(cluster.nodes[1], topic))
        self.assertTrue(ours.running())


if __name__ == "__main__":
    unittest.main()
