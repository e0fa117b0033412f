# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""The soak's librdkafka clients and checks on nodes with ordinary directories. It needs no privilege."""

import shutil
import subprocess
import tempfile
import time
import unittest
from pathlib import Path

from lib.node import wait_until
from soak.promises import History, Promises
from soak.replica_files import Copy, Record
from soak.workload import SYNCED, TRANSACTIONAL, UNSYNCED, Producer, Workload

IDEMPOTENT_PRODUCERS = (
    Producer("librdkafka", "synced", "idempotent", SYNCED[:1]),
    Producer("librdkafka", "unsynced", "idempotent", UNSYNCED[:1]),
)
TRANSACTIONAL_PRODUCERS = tuple(
    Producer("librdkafka", f"transactional-{number}", "transactional", TRANSACTIONAL[:1]) for number in range(3)
)
SECONDS_BETWEEN_SNAPSHOTS = 2


class LoadCase(unittest.TestCase):
    def start_load(self, cluster, producers, assignments):
        """assignments: the lists of replicas, which the partitions of each topic take in turn."""
        self.cluster, self.history = cluster, History()
        self.workload = Workload(Path(self.enterContext(tempfile.TemporaryDirectory())), producers, follows=False)
        self.addCleanup(self.workload.close)
        for topic in self.workload.topics:
            self.create(topic.name, [assignments[index % len(assignments)] for index in range(topic.count)])
        for node in cluster.nodes:
            node.producer_id()  # Its first block of producer ids would be a change of the metadata in the test.
        self.workload.start(cluster.bootstrap, seed=1, in_flight=5)
        self.wait_for_progress()

    def create(self, topic, replicas, configs=None):
        self.cluster.ask(lambda c: c.create_topic(topic, configs=configs, replicas=replicas) == 0, what=topic)

    def wait_for_progress(self):
        since = time.monotonic()

        def problems():
            running = [node for node in self.cluster.nodes if node.running()]
            stuck = self.workload.without_progress(since)
            return stuck and "\n".join([*stuck, *(node.log_tail(8) for node in running)])

        wait_until(lambda: not problems(), 120, problems, interval=0.1)

    def take_snapshot(self, node):
        """A copy of a paused node is as atomic as a volume snapshot."""
        node.pause()
        subprocess.run(["cp", "-a", node.data, node.folder / "snapshot"], check=True)
        node.resume()

    def return_to_snapshots(self, first_snapshot):
        """Kills all nodes, and replaces their directories. first_snapshot: the time before the first one."""
        self.workload.finish()
        for node in self.cluster.nodes:
            node.kill()
            shutil.rmtree(node.data)
            (node.folder / "snapshot").rename(node.data)
        self.history.restores.append((first_snapshot, time.monotonic()))

    def assert_promised_records_are_read_once(self):
        self.workload.finish()
        records = self.workload.consume(self.cluster.bootstrap)["the last consumer"]
        copies = {
            partition: [Copy("the consumer", [Record.of(*record) for name, *record in records if name == partition])]
            for partition in self.workload.partitions
        }
        promises = Promises(self.workload.producers, self.workload.journal, self.history)
        self.assertEqual(list(promises.violations(self.workload.topics, copies))[:8], [])
        self.assertGreater(promises.checked, 20)
