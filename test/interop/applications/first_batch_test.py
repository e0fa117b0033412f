# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""The Java producer's first batch goes to a leader that hangs, and its second batch goes to the next leader."""

import unittest
from pathlib import Path

from lib import clients
from lib.cluster import Cluster
from lib.record_tools import Running

SHORT_SESSIONS = {"broker.session.timeout.ms": 4000, "broker.heartbeat.interval.ms": 500}


class FirstBatch(unittest.TestCase):
    def test_both_batches_are_stored_in_order(self):
        cluster = self.enterContext(Cluster(properties=SHORT_SESSIONS))
        for topic, replicas in {"t": [1, 2, 3], "same-leader": [1, 2, 3], "other-leader": [2, 3, 1]}.items():
            created = cluster.ask(lambda admin, name=topic, ids=replicas: [admin.create_topic(name, replicas=[ids])])
            self.assertEqual(created, [0])
            cluster.wait_in_sync(topic)
        leader = cluster.leader("t")
        source = Path(__file__).with_name("FirstBatch.java")
        producer = self.enterContext(Running(clients.java_program(source, cluster.bootstrap, leader.node_id)))
        producer.wait_for("connected")
        leader.pause()
        print(file=producer.process.stdin, flush=True)
        producer.wait_for("second sent")
        leader.kill()
        self.assertEqual(producer.end(None), 0, producer.errors[-8:])
        self.assertEqual(producer.lines[-1], "offsets 0 1")


if __name__ == "__main__":
    unittest.main()
