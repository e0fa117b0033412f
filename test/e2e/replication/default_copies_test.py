# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""What three brokers with default settings keep in ordinary operation, and how an operator chooses otherwise."""

import threading
import unittest

from lib import wire
from lib.bare_cluster import BareCluster
from lib.messages import ask
from lib.node import wait_until
from lib.runbook import SeparateRoles, node_id

TOPIC, BROKER = 2, 4
REQUEST_TIMED_OUT, NOT_ENOUGH_REPLICAS = 7, 19
DYNAMIC_TOPIC_CONFIG = 1
BATCH = wire.record_batch([(None, b"value")])


def settings_of(connection, resource_type, name):
    resources = [{"ResourceType": resource_type, "ResourceName": name, "ConfigurationKeys": None}]
    (result,) = ask(connection, "DescribeConfigs", 4, Resources=resources)["Results"]
    return {each["Name"]: (each["Value"], each["ConfigSource"]) for each in result["Configs"]}


class OneBrokerIsLeft(unittest.TestCase):
    def stop_two(self, broker_properties=None):
        """The topics three and two have so many replicas, and 100 records."""
        self.cluster = self.enterContext(SeparateRoles(broker_properties))
        self.leader, *self.others = self.cluster.brokers
        self.client = self.enterContext(self.leader.connect(timeout=30))
        wait_until(lambda: len(self.client.metadata()[0]) == 3, 30, "three brokers")
        for name, replicas in ("three", [101, 102, 103]), ("two", [101, 102]):
            self.assertEqual(self.client.create_topic(name, replicas=[replicas]), 0)
            self.leader.produce(name, 0, wire.record_batch([(None, b"")] * 100))
        for broker in self.others:
            broker.stop()
        wait_until(lambda: self.client.replicas(["three"])["three"][0][2] == [101], 30, "the ISR shrinks")

    def errors(self):
        return [self.client.produce(name, 0, BATCH)[0] for name in ("three", "two")]

    def test_three_replicas_need_two_until_an_operator_chooses_one(self):
        self.stop_two()
        self.assertEqual(self.errors(), [NOT_ENOUGH_REPLICAS, 0])
        described = settings_of(self.client, TOPIC, "three")
        self.assertEqual(described["min.insync.replicas"][0], "2")
        self.assertNotIn(DYNAMIC_TOPIC_CONFIG, [source for _, source in described.values()])
        self.assertEqual(settings_of(self.client, BROKER, "101")["default.replication.factor"][0], "3")
        self.assertEqual(self.client.set_configs(BROKER, "", {"min.insync.replicas": "1"}), 0)
        wait_until(lambda: self.errors() == [0, 0], 10, "the choice counts")
        self.assertEqual(list(settings_of(self.client, BROKER, "")), ["min.insync.replicas"])

    def test_one_copy_in_the_brokers_files_counts(self):
        self.stop_two({"min.insync.replicas": "1"})
        self.assertEqual(self.errors(), [0, 0])

    def test_two_copies_in_the_brokers_files_count(self):
        self.stop_two({"min.insync.replicas": "2"})
        self.assertEqual(self.errors(), [NOT_ENOUGH_REPLICAS] * 2)
        self.assertEqual(settings_of(self.client, BROKER, "")["min.insync.replicas"][0], "2")

    def test_a_deletion_succeeds_only_when_each_electable_replica_has_it(self):
        def delete(timeout_ms):
            topics = [{"Name": "three", "Partitions": [{"PartitionIndex": 0, "Offset": 90}]}]
            response = ask(self.client, "DeleteRecords", 2, Topics=topics, TimeoutMs=timeout_ms)
            return response["Topics"][0]["Partitions"][0]["ErrorCode"]

        self.stop_two()
        self.assertEqual(delete(500), REQUEST_TIMED_OUT)
        self.assertEqual(self.client.list_offset("three", 0, -2), (0, 90))
        successor = self.others[-1].start()
        self.assertEqual(delete(20000), 0)
        wait_until(lambda: node_id(successor) in self.client.replicas(["three"])["three"][0][2], 30, "it is in sync")
        self.leader.stop()
        with successor.connect() as connection:
            wait_until(lambda: connection.list_offset("three", 0, -2)[0] == 0, 30, "it leads")
            self.assertEqual(connection.list_offset("three", 0, -2), (0, 90))


class PlannedChanges(unittest.TestCase):
    def write_with_acks_1(self):
        connection = None
        for number in iter(lambda: len(self.acknowledged) if self.is_writing else None, None):
            try:
                connection = connection or self.cluster.leader("t").connect()
                error, offset = connection.produce("t", 0, wire.record_batch([(None, b"%d" % number)]), acks=1)
            except OSError:
                error = -1
            if not error:
                self.acknowledged.append((offset, None, b"%d" % number))
            elif connection:
                connection.close()
                connection = None
        if connection:
            connection.close()

    def wait_for_records(self):
        count = len(self.acknowledged) + 20
        wait_until(lambda: len(self.acknowledged) > count, 30, "further records are acknowledged")

    def test_they_lose_no_record_with_acks_1(self):
        self.cluster = self.enterContext(BareCluster())
        self.cluster.start()
        self.acknowledged, self.is_writing = [], True
        writer = threading.Thread(target=self.write_with_acks_1, daemon=True)
        writer.start()
        self.addCleanup(setattr, self, "is_writing", False)
        for _ in range(3):
            self.wait_for_records()
            self.cluster.elect(self.cluster.followers()[0])
            self.wait_for_records()
            self.cluster.reassign(*self.cluster.followers())
            self.cluster.reassign(*self.cluster.nodes)
            self.cluster.wait_all_in_sync()
            self.wait_for_records()
            self.cluster.leader("t").restart()
            self.cluster.wait_all_in_sync()
        self.is_writing = False
        writer.join(30)
        missing = lambda: set(self.acknowledged) - set(self.cluster.ask(lambda c: c.read_all("t", 0)))  # noqa: E731
        wait_until(lambda: not missing(), 10, lambda: f"these records are served: {sorted(missing())}")


if __name__ == "__main__":
    unittest.main()
