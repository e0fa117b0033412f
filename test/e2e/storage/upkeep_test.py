# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""Logs are compacted, synced and trimmed on other threads, while their replicas are cut, moved, reassigned and deleted.

The simulator runs such work whole, between two steps of a loop. Here both sides run at once, on real files.
CRASH_SEED repeats the choices.
"""

import contextlib
import itertools
import os
import random
import sys
import threading
import time
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from lib import wire
from lib.cluster import Cluster, Writer
from lib.effort import effort, only_in_full
from lib.messages import ask
from lib.preload import preload

SEED = int(os.environ.get("CRASH_SEED", time.time_ns() % 1000000))
ROUNDS = effort(2, 40)
CHANGES_A_ROUND, KEYS = 25, 7
RESTLESS = {
    "log.roll.ms": "20",
    "log.cleaner.backoff.ms": "10",
    "log.cleaner.min.cleanable.ratio": "0",
    "log.cleaner.dedupe.buffer.size": str(2 << 20),
    "log.cleaner.io.max.bytes.per.second": "500000",  # so that something happens meanwhile
    "log.retention.check.interval.ms": "50",
    "log.segment.delete.delay.ms": "20",
    "log.flush.offset.checkpoint.interval.ms": "50",
    "replica.high.watermark.checkpoint.interval.ms": "50",
    "auto.create.topics.enable": "false",
}
# Nobody cares for the records of these.
SCRATCH = {
    "compacted": {"cleanup.policy": "compact"},
    "both": {"cleanup.policy": "compact,delete", "retention.ms": "300"},
    "trimmed": {"retention.ms": "300", "flush.messages": "20"},
}
ALARMS = ("is offline", "is not compacted", "compaction of", "retention of", "is damaged", "is not moved")
LATE_OPENS = r"""
#define _GNU_SOURCE
#include <dlfcn.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <unistd.h>
int open(const char* path, int flags, ...) {
  char thread[16] = "";
  prctl(PR_GET_NAME, thread);
  if (strncmp(thread, "writer", 6) == 0 && random() % 6 == 0) usleep(30000);
  return ((__typeof__(&open))dlsym(RTLD_NEXT, "open"))(path, flags, 0644);
}
"""


class Upkeep(unittest.TestCase):
    def setUp(self):
        self.chance = random.Random(SEED)
        self.cluster = self.enterContext(Cluster(properties=RESTLESS, start=False))
        for node in self.cluster.nodes:
            node.properties["log.dirs"] = f"{node.data},{node.data}-2"
            node.format()
            node.start(wait=False, prefix=self.prefix(node))
        for node in self.cluster.nodes:
            node.wait_ready()
        self.stopping = threading.Event()

    def prefix(self, _):
        return []

    def write_to_scratch(self, node):
        """With acks=1, so that a former leader has something to cut."""
        while not self.stopping.wait(0.01):
            with contextlib.suppress(OSError), node.connect() as connection:
                for number, topic in zip(range(30), itertools.cycle(SCRATCH)):
                    batch = wire.record_batch([(b"%d" % number, b"v")], timestamp=int(time.time() * 1000))
                    connection.produce(topic, 0, batch, acks=1)

    def some_brokers(self, least):
        return self.chance.sample([1, 2, 3], self.chance.randint(least, 3))

    def make_anew(self, _, connection):
        topic = self.chance.choice(list(SCRATCH))
        connection.delete_topic(topic)
        connection.create_topic(topic, configs=SCRATCH[topic], replicas=[self.some_brokers(2)])

    def reassign(self, _, connection):
        topic = self.chance.choice(["kept", *SCRATCH])
        partitions = [{"Replicas": self.some_brokers(3 if topic == "kept" else 1)}]
        topics = [{"Name": topic, "Partitions": partitions}]
        ask(connection, "AlterPartitionReassignments", 0, TimeoutMs=30000, Topics=topics)
        ask(connection, "ElectLeaders", 2, TopicPartitions=None, TimeoutMs=30000)

    def move(self, node, connection):
        topics = [{"Name": self.chance.choice(["kept", *SCRATCH]), "Partitions": [0]}]
        path = self.chance.choice(node.properties["log.dirs"].split(","))
        ask(connection, "AlterReplicaLogDirs", 1, Dirs=[{"Path": path, "Topics": topics}])

    def assert_no_alarm(self):
        for node in self.cluster.nodes:
            errors = [line for line in node.log_text().splitlines() if " error " in line]
            alarms = [line for line in errors if any(words in line for words in ALARMS)]
            self.assertEqual(alarms, [], f"node {node.node_id}, seed {SEED}")
            self.assertTrue(node.running(), f"seed {SEED}\n{node.log_tail()}")

    def change_something(self):
        node = self.chance.choice(self.cluster.nodes)
        with contextlib.suppress(OSError), node.connect(timeout=60) as connection:
            self.chance.choice([self.make_anew, self.reassign, self.reassign, self.move])(node, connection)
        self.assert_no_alarm()

    def test_no_disk_is_taken_for_broken_and_each_replica_has_the_newest_values(self):
        cluster = self.cluster
        cluster.create("kept", cleanup_policy="compact", segment_ms=20)
        for topic, configs in SCRATCH.items():
            cluster.create(topic, **configs)
        writer = Writer(cluster, "kept", key=lambda number: b"%d" % (number % KEYS)).start()
        with ThreadPoolExecutor() as pool:
            try:
                scratching = [pool.submit(self.write_to_scratch, node) for node in cluster.nodes]
                for _ in range(ROUNDS):
                    for _ in range(CHANGES_A_ROUND):
                        self.change_something()
                        writer.wait_for_next()
                    cluster.wait_in_sync("kept")
                    node = self.chance.choice(cluster.nodes)
                    self.chance.choice([node.kill, node.stop])()
                    node.start(prefix=self.prefix(node))
                writer.finish()
            finally:
                self.stopping.set()
                writer.going = False
        for task in scratching:
            task.result()
        cluster.wait_all_in_sync()
        self.assert_no_alarm()
        self.assertTrue(any("compacted kept-0" in node.log_text() for node in cluster.nodes))

        newest = {b"%d" % (number % KEYS): b"%d" % number for number, _, _ in writer.acknowledged}
        for node in cluster.nodes:
            self.assertEqual(node.stop(), 0)
        for node in cluster.nodes:
            segments = sorted(node.folder.glob("data*/kept-0/*.log"), key=lambda path: path.name)
            records = wire.read_batches(b"".join(path.read_bytes() for path in segments))
            self.assertEqual({key: value for _, key, value in records}, newest, f"node {node.node_id}, seed {SEED}")


@only_in_full
class MaintenanceWithDelayedOpens(Upkeep):
    def prefix(self, node):
        return ["env", f"LD_PRELOAD={preload(node.folder, LATE_OPENS)}"]


if __name__ == "__main__":
    unittest.main()
