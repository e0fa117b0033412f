# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""Requests that come too early or name something impossible get Apache Kafka's errors, and have its side effects."""

import unittest

from lib import acls, secure, wire
from lib.messages import ask
from lib.node import Node, wait_until

UNKNOWN_TOPIC_OR_PARTITION, INVALID_TOPIC, TOPIC_AUTHORIZATION_FAILED = 3, 17, 29
ILLEGAL_SASL_STATE, UNSUPPORTED_VERSION, INVALID_REPLICA_ASSIGNMENT, UNKNOWN_TOPIC_ID = 34, 35, 39, 100


def fetch_error(connection, version):
    response = ask(connection, "Fetch", version, Topics=[{"Partitions": [{}]}])
    return response["Responses"][0]["Partitions"][0]["ErrorCode"]


class UnusualRequests(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        node = cls.node = cls.enterClassContext(Node(start=False))
        cls.second, cls.cordoned = node.folder / "second", node.folder / "cordoned"
        node.properties["log.dirs"] += f",{cls.second},{cls.cordoned}"
        node.properties["cordoned.log.dirs"] = cls.cordoned
        login = {"sasl.enabled.mechanisms": "PLAIN", "plain.sasl.jaas.config": f'{secure.PLAIN} user_a="b";'}
        cls.sasl_port = secure.listen(node, LOGIN=("SASL_PLAINTEXT", login))["LOGIN"]
        node.format()
        node.start()

    def setUp(self):
        self.connection = self.enterContext(self.node.connect())

    def move(self, topic, partitions, directory):
        wanted = {"Path": str(directory), "Topics": [{"Name": topic, "Partitions": list(range(partitions))}]}
        [result] = ask(self.connection, "AlterReplicaLogDirs", 2, Dirs=[wanted])["Results"]
        return {partition["ErrorCode"] for partition in result["Partitions"]}

    def test_a_directory_that_is_chosen_before_the_topic_exists_gets_its_replicas(self):
        self.assertEqual(self.move("later", 6, self.second), {UNKNOWN_TOPIC_OR_PARTITION})
        self.assertEqual(self.move("later", 6, self.cordoned), {INVALID_REPLICA_ASSIGNMENT})
        self.node.create_topic("later", 6)
        self.assertEqual([folder.parent for folder in self.node.folder.glob("*/later-*")], [self.second] * 6)

    def test_a_replica_whose_future_folder_would_have_too_long_a_name_cannot_move(self):
        for length, error in (213, 0), (214, INVALID_TOPIC), (249, INVALID_TOPIC):
            topic = self.node.create_topic("x" * length)
            self.assertEqual(self.move(topic, 1, self.second), {error}, length)
        self.assertEqual(self.node.last_errors(), [])

    def test_a_request_of_the_login_after_the_sasl_handshake_gets_a_response(self):
        for name, fields in ("ApiVersions", {}), ("SaslHandshake", {"Mechanism": "PLAIN"}):
            with wire.Connection(self.sasl_port) as connection:
                self.assertEqual(ask(connection, "SaslHandshake", 1, Mechanism="PLAIN")["ErrorCode"], 0)
                self.assertEqual(ask(connection, name, 1, **fields)["ErrorCode"], ILLEGAL_SASL_STATE)
                self.assertRaises(OSError, connection.metadata)

    def test_an_empty_topic_name_in_a_fetch_is_no_unknown_id(self):
        self.assertEqual(fetch_error(self.connection, 12), UNKNOWN_TOPIC_OR_PARTITION)
        settings = acls.AUTHORIZER | {"allow.everyone.if.no.acl.found": "true"}
        with Node(properties=settings) as node, node.connect() as connection:
            acls.grant(connection, "deny read topic *")
            self.assertEqual(fetch_error(connection, 12), TOPIC_AUTHORIZATION_FAILED)
            self.assertEqual(fetch_error(connection, 13), UNKNOWN_TOPIC_ID)

    def test_a_member_that_joins_before_the_share_state_exists_is_asked_to_return_soon(self):
        topics = [self.node.create_topic("jobs")]

        def join():
            ask(self.connection, "FindCoordinator", 3, Key="s")
            fields = {"GroupId": "s", "MemberId": "m", "SubscribedTopicNames": topics}
            response = ask(self.connection, "ShareGroupHeartbeat", 1, **fields)
            return response["ErrorCode"] == 0 and response

        self.assertEqual(wait_until(join, 30, "the member joins")["HeartbeatIntervalMs"], 100)

    def test_no_batch_overtakes_a_refused_one_that_the_broker_had_to_forget(self):
        producer, other = self.node.producer_id(), self.node.producer_id()
        first, second = (wire.record_batch([(None, b"v")], *producer, base_sequence=number) for number in (0, 1))
        self.assertEqual(self.connection.produce("ordered", 0, first)[0], UNKNOWN_TOPIC_OR_PARTITION)
        batch = wire.record_batch([(None, b"v")], *other, base_sequence=0)
        with self.node.connect(timeout=60) as connection:
            partitions = [{"Index": index, "Records": batch} for index in range(1000)]
            for number in range(100):
                ask(connection, "Produce", 3, Acks=1, TopicData=[{"Name": f"no-{number}", "PartitionData": partitions}])
        self.node.create_topic("ordered")
        self.assertRaises(OSError, self.connection.produce, "ordered", 0, second)
        self.assertEqual([self.node.produce("ordered", 0, batch) for batch in (first, second)], [0, 1])

    def test_the_refusal_of_a_topology_description_has_a_message(self):
        response = ask(self.connection, "StreamsGroupTopologyDescriptionUpdate", 0, GroupId="g", MemberId="m")
        self.assertEqual(response["ErrorCode"], UNSUPPORTED_VERSION)
        self.assertIn("topology description", response["ErrorMessage"])
