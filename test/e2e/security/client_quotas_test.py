# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""Quotas on bytes and on request time. Ten seconds' worth may come at once."""

import time
import unittest

from lib import messages, wire
from lib.messages import ask
from lib.node import Node, wait_until
from lib.watching import metrics, watched


def producing(topic, size, acks=1):
    data = [{"Records": wire.record_batch([(None, bytes(size))])}]
    return {"Acks": acks, "TimeoutMs": 9000, "TopicData": [{"Name": topic, "PartitionData": data}]}


def fetching(topic, offset=0):
    return {"Topics": [{"Topic": topic, "Partitions": [{"FetchOffset": offset, "PartitionMaxBytes": 5300}]}]}


class ClientQuotasTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.node = cls.enterClassContext(
            watched(Node(properties={"share.coordinator.state.topic.num.partitions": "1"}, start=False))
        )
        cls.node.format()
        cls.admin = cls.enterClassContext(cls.node.start().connect())
        cls.node.create_topic("in")
        cls.node.create_topic("out")
        for _ in range(3):
            ask(cls.admin, "Produce", 9, **producing("out", 5200))

    def set_quota(self, name, key, value, kind="client-id"):
        entry = {
            "Entity": [{"EntityType": kind, "EntityName": name}],
            "Ops": [{"Key": key, "Value": value or 0, "Remove": value is None}],
        }
        self.assertEqual(ask(self.admin, "AlterClientQuotas", 1, Entries=[entry])["Entries"][0]["ErrorCode"], 0)
        if value:
            self.addCleanup(self.set_quota, name, key, None, kind)
            wait_until(lambda: ask(self.admin, "DescribeClientQuotas", 1)["Entries"], 10, "the quota holds")

    def client(self, name, port=None):
        return self.enterContext(wire.Connection(port or self.node.port, timeout=60, client_id=name))

    def start_node_that_remembers(self, seconds):
        self.node = self.enterContext(watched(Node(properties={"quota.window.num": str(seconds + 1)}, start=False)))
        self.node.format()
        self.admin = self.enterContext(self.node.start().connect())

    def wait_after(self, name, size):
        return ask(self.client(name), "Produce", 9, **producing("in", size))["ThrottleTimeMs"]

    def test_a_producer_beyond_its_rate_is_told_and_not_read(self):
        self.set_quota(None, "producer_byte_rate", 1000)
        for acks in (0, 1):
            client, begun = self.client(f"acks-{acks}"), time.monotonic()
            messages.send(client, "Produce", 9, **producing("in", 10200, acks))
            if acks:
                self.assertAlmostEqual(messages.receive(client, "Produce", 9)["ThrottleTimeMs"], 300, delta=100)
            client.api_versions()
            self.assertGreater(time.monotonic() - begun, 0.2)
        self.assertEqual(self.wait_after("modest", 9000), 0)

    def test_a_users_clients_share_its_quota_until_it_is_raised(self):
        self.set_quota("ANONYMOUS", "producer_byte_rate", 1000, "user")
        self.assertEqual(self.wait_after("one", 9000), 0)
        self.assertGreater(self.wait_after("another", 9000), 7000)
        limit = 'castellan_quota_limit{quota="producer_byte_rate",user="ANONYMOUS"}'
        self.assertEqual(metrics(self.node)[limit], 1000)
        self.set_quota("ANONYMOUS", "producer_byte_rate", 10000, "user")
        self.assertEqual(self.wait_after("one", 9000), 0)

    def test_a_fetch_beyond_the_rate_is_empty_and_its_session_goes_on(self):
        self.set_quota("reader", "consumer_byte_rate", 600)
        client = self.client("reader")
        first = ask(client, "Fetch", 12, SessionEpoch=0, **fetching("out"))
        self.assertEqual(len(wire.read_batches(first["Responses"][0]["Partitions"][0]["Records"])), 1)
        held = ask(client, "Fetch", 12, SessionId=first["SessionId"], SessionEpoch=1, **fetching("out", 1))
        self.assertEqual((held["Responses"], held["SessionId"]), ([], first["SessionId"]))
        self.assertGreater(held["ThrottleTimeMs"], 5000)
        self.set_quota("reader", "consumer_byte_rate", None)
        later = ask(self.client("reader"), "Fetch", 12, SessionId=first["SessionId"], SessionEpoch=2)
        self.assertEqual(wire.read_batches(later["Responses"][0]["Partitions"][0]["Records"])[0][0], 1)

    def test_a_share_fetch_beyond_the_rate_has_its_records_and_a_wait(self):
        self.set_quota("sharer", "consumer_byte_rate", 100)
        self.assertEqual(self.admin.set_configs(32, "s", {"share.auto.offset.reset": "earliest"}), 0)
        topics = [{"TopicName": "out", "TopicId": messages.topic_id(self.admin, "out"), "Partitions": [{}]}]
        ask(self.admin, "FindCoordinator", 1, Key="s")
        wait_until(
            lambda: ask(self.admin, "AlterShareGroupOffsets", 0, GroupId="s", Topics=topics)["ErrorCode"] == 0,
            30,
            "the group has a start",
        )
        answer = ask(
            self.client("sharer"),
            "ShareFetch",
            1,
            GroupId="s",
            MemberId="m",
            Topics=topics,
            MaxRecords=9,
            BatchSize=9,
            MinBytes=1,
            MaxWaitMs=9000,
        )
        self.assertTrue(answer["Responses"][0]["Partitions"][0]["AcquiredRecords"])
        self.assertGreater(answer["ThrottleTimeMs"], 30000)

    def test_request_time_holds_up_every_api_for_a_window_at_most_but_not_brokers(self):
        self.set_quota("busy", "request_percentage", 1e-7)
        self.client("busy").metadata()
        for api, version, body, wait in (
            ("Metadata", 12, {}, 1000),
            ("ApiVersions", 3, {"ClientSoftwareName": "a", "ClientSoftwareVersion": "1"}, 1000),
            ("Produce", 3, producing("in", 1), 1000),
            ("Fetch", 12, fetching("out"), 1000),
            ("ListPartitionReassignments", 0, {}, 1000),
            ("Heartbeat", 4, {}, 1000),
            ("Heartbeat", 0, {}, None),
            ("RenewDelegationToken", 2, {}, 1000),
            ("Fetch", 12, {"ReplicaId": 2}, 0),
        ):
            self.assertEqual(ask(self.client("busy"), api, version, **body).get("ThrottleTimeMs"), wait, api)

    def test_request_time_includes_reading(self):
        self.start_node_that_remembers(300)
        self.set_quota("wordy", "request_percentage", 1000)
        client, before = self.client("wordy"), self.node.cpu_seconds()
        while (worked := self.node.cpu_seconds() - before) < 0.3:
            client.call(wire.API_VERSIONS, 999, bytes(8 << 20))  # no handler looks at the body of an unknown version
        percent = metrics(self.node)['castellan_quota_rate{quota="request_percentage",client_id="wordy"}']
        self.assertGreater(percent / 100 * 300, worked / 3)

    def test_a_controller_holds_up_clients_for_their_request_time_and_never_nodes(self):
        def wait_after(name, api, version):
            return ask(self.client(name, self.node.controller_port), api, version)["ThrottleTimeMs"]

        self.start_node_that_remembers(300)
        self.set_quota("busy", "request_percentage", 1e-9)
        wait_until(lambda: wait_after("busy", "DescribeConfigs", 4), 30, "the controller has the quota")
        for api in ("DescribeCluster", "ListPartitionReassignments", "IncrementalAlterConfigs"):
            self.assertEqual([wait_after(name, api, 0) for name in ("busy", "modest")], [1000, 0], api)
        client, begun = self.client("busy", self.node.controller_port), time.monotonic()
        ask(client, "DescribeCluster", 0)
        client.api_versions()
        self.assertGreaterEqual(time.monotonic() - begun, 1)

        throttled = 'castellan_quota_throttled_total{quota="request_percentage"}'
        before = metrics(self.node)[throttled]
        self.assertGreater(before, 0)
        for api, version in (
            ("ApiVersions", 2),
            ("Fetch", 17),
            ("Vote", 0),
            ("DescribeQuorum", 0),
            ("BrokerRegistration", 0),
            ("BrokerHeartbeat", 0),
            ("ControllerRegistration", 0),
            ("AlterPartition", 2),
            ("AssignReplicasToDirs", 0),
            ("AllocateProducerIds", 0),
            ("CreateTopics", 7),
            ("Envelope", 0),
        ):
            ask(client, api, version)
            self.assertEqual(metrics(self.node)[throttled], before, api)
        self.set_quota("busy", "request_percentage", None)
        wait_until(lambda: wait_after("busy", "DescribeConfigs", 4) == 0, 30, "the quota is gone")

    def test_clients_beyond_the_number_of_accounts_share_one(self):
        self.start_node_that_remembers(300)
        self.set_quota(None, "request_percentage", 1000)
        client = self.client("")
        for _ in range(51):
            for _ in range(1000):
                client.client_id = str(client.correlation)
                messages.send(client, "SaslHandshake", 0)
            for behind in reversed(range(1000)):
                client.receive(client.correlation - behind)
        self.set_quota(None, "producer_byte_rate", 10)
        self.assertEqual([self.wait_after(name, 2000) > 0 for name in "cd"], [False, True])
