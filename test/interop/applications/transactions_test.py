# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""The common clients commit and abort transactions with records and offsets."""

import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from lib import wire  # noqa: E402
from lib.clients import client  # noqa: E402
from lib.node import Node, wait_until  # noqa: E402
from lib.transactions import Consumer  # noqa: E402

ENDS = ("abort", "commit", "commit", "abort", "abort", "commit", "abort")
COUNT = 5  # records in each
TOTAL = COUNT * len(ENDS)


class Transactions(unittest.TestCase):
    def run_by(self, name):
        node = self.enterContext(Node())  # its own, so that the client meets coordinators that are not there yet
        node.create_topic("out")
        node.produce(node.create_topic("in"), 0, wire.record_batch([(None, b"")] * TOTAL))
        client(name).transact(node.bootstrap, "out", "in", "id", COUNT, ENDS)
        committed = [number for number in range(TOTAL) if ENDS[number // COUNT] == "commit"]
        with Consumer([node], "out") as consumer:
            self.assertEqual([int(key) for key, _ in consumer.read_to_end()], committed)
            self.assertEqual(consumer.position, TOTAL + len(ENDS), "aborted records and markers are in the log")
            self.assertEqual(consumer.stable_offset("id", "in"), committed[-1] + 1)
        if name in ("librdkafka", "kafkajs"):  # by default they read only what is committed
            member = client(name).member(node.bootstrap, "out", "reader")
            self.addCleanup(member.end)
            wait_until(lambda: len(member.look().records) >= len(committed), 60, "all is read")
            self.assertEqual([int(key) for _, _, key in member.records], committed)

    def test_java(self):
        self.run_by("java")

    def test_librdkafka(self):
        self.run_by("librdkafka")

    def test_franz_go(self):
        self.run_by("franz")

    def test_kafkajs(self):
        self.run_by("kafkajs")


if __name__ == "__main__":
    unittest.main()
