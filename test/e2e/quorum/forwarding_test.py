# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""What a broker asks of the controller for its clients: in whose name, and what they hear when nobody answers."""

import os
import struct
import sys
import time
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from lib import messages, secure, wire  # noqa: E402
from lib.messages import ask  # noqa: E402
from lib.node import wait_until  # noqa: E402
from lib.quorum import Quorum  # noqa: E402
from lib.watching import answered, watched  # noqa: E402

REQUEST_TIMED_OUT, COORDINATOR_NOT_AVAILABLE, THROTTLING_QUOTA_EXCEEDED = 7, 15, 89
TIMEOUT = 120  # seconds
LONG_SESSIONS = {"broker.session.timeout.ms": "600000"}
USERS = "org.apache.kafka.common.security.plain.PlainLoginModule required " + " ".join(
    f'user_{name}="{secure.PASSWORD}"' for name in ("alice", "bob")
)


def one_topic(name):
    return {"Topics": [{"Name": name, "NumPartitions": 1, "ReplicationFactor": 1}]}


def error_codes(value):
    """Every error that an answer names, at whatever depth."""
    if isinstance(value, list):
        return {code for item in value for code in error_codes(item)}
    if isinstance(value, dict):
        return {value.get("ErrorCode", 0), *error_codes(list(value.values()))} - {0}
    return set()


class WithAController(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        quorum = cls.enterClassContext(Quorum(["castellan"], start=False, properties=LONG_SESSIONS))
        cls.controller, cls.broker = watched(quorum.controllers[0]), quorum.broker
        cls.broker.properties.update({"offsets.topic.replication.factor": "3", "request.timeout.ms": "600000"})
        logins = {"sasl.enabled.mechanisms": "PLAIN", "plain.sasl.jaas.config": USERS + ";"}
        cls.users_port = secure.listen(cls.broker, USERS=("SASL_PLAINTEXT", logins))["USERS"]
        quorum.start()

    def client(self, user, client_id):
        login = ("PLAIN", user, secure.PASSWORD)
        connection = self.enterContext(secure.connect(self.users_port, login=login, timeout=TIMEOUT))
        connection.client_id = client_id
        return connection

    def allow_one_topic(self, kind, name):
        """The first one overdraws the credit for days."""
        entity = [{"EntityType": kind, "EntityName": name}]
        entry = {"Entity": entity, "Ops": [{"Key": "controller_mutation_rate", "Value": 1e-6}]}
        with self.controller.connect_controller(TIMEOUT) as connection:
            self.assertEqual(error_codes(ask(connection, "AlterClientQuotas", 1, Entries=[entry])), set())

    def demand(self, connection, topic):
        """Whether the topic is there."""
        answer = ask(connection, "Metadata", 12, Topics=[{"Name": topic}], AllowAutoTopicCreation=True)
        return answer["Topics"][0]["ErrorCode"] == 0

    def test_topics_made_on_demand_count_against_the_quota_of_who_asked(self):
        modest = self.client("bob", "modest")
        for kind, name, user, client_id in (("user", "alice", "alice", "any"), ("client-id", "eager", "bob", "eager")):
            with self.subTest(kind):
                self.allow_one_topic(kind, name)
                self.overdraw(self.client(user, client_id), modest, name)

    def overdraw(self, eager, modest, name):
        first, second = f"{name}-first", f"{name}-second"
        wait_until(lambda: self.demand(eager, first), TIMEOUT, f"{first} is made")

        def refused():
            self.assertFalse(self.demand(eager, second), "made beyond the quota")
            return f"topic {second} is not created on demand: THROTTLING_QUOTA_EXCEEDED" in self.broker.log_text()

        wait_until(refused, TIMEOUT, self.broker.log_tail)
        answer = ask(eager, "CreateTopics", 7, **one_topic(second))
        self.assertEqual(error_codes(answer), {THROTTLING_QUOTA_EXCEEDED}, "one quota for both ways")
        wait_until(lambda: self.demand(modest, second), TIMEOUT, "another client has it made")

    def test_a_broker_says_once_which_setting_keeps_the_offsets_topic_from_being_made(self):
        connection = self.client("bob", "consumer")

        def attempts():
            return answered(self.controller, "CreateTopics") + answered(self.controller, "Envelope")

        before = attempts()

        def refused_often():
            answer = ask(connection, "FindCoordinator", 4, CoordinatorKeys=["g"])
            self.assertEqual(error_codes(answer), {COORDINATOR_NOT_AVAILABLE})
            return attempts() >= before + 10

        wait_until(refused_often, TIMEOUT, "the controller has refused the topic ten times")
        lines = [line for line in self.broker.log_text().splitlines() if "__consumer_offsets" in line]
        self.assertEqual(len(lines), 1, lines)
        self.assertIn("offsets.topic.replication.factor", lines[0])
        self.assertLessEqual(self.controller.log_text().count("__consumer_offsets is not created"), TIMEOUT / 60 + 1)

    def test_what_lies_behind_the_principal_of_an_envelope_is_ignored(self):
        self.allow_one_topic("user", "carol")  # which shows whose the requests are
        principal = b"\0\0" + b"\5User" + b"\6carol" + b"\0\0"  # its version; type, name; by no token, no tags
        connection = self.enterContext(self.controller.connect_controller(TIMEOUT))

        def create(name, behind):
            header = struct.pack(">hhi", wire.CREATE_TOPICS, 6, 77) + wire.string("tool") + b"\0"
            topic = bytes([len(name) + 1]) + name.encode() + struct.pack(">ih", 1, 1) + b"\1\1\0"
            request = header + b"\2" + topic + struct.pack(">i", 600000) + b"\0\0"
            sender = {"RequestPrincipal": principal + behind, "ClientHostAddress": bytes([127, 0, 0, 1])}
            envelope = ask(connection, "Envelope", 0, RequestData=request, **sender)
            self.assertEqual(envelope["ErrorCode"], 0)
            reader = wire.Reader(envelope["ResponseData"])
            self.assertEqual(reader.int32(), 77)
            reader.raw(6)  # no tags, the throttle time, one topic
            self.assertEqual(reader.compact_string(), name)
            return reader.int16()

        self.assertEqual(create("longer", b"\7of a later format"), 0)
        self.assertEqual(create("plain", b""), THROTTLING_QUOTA_EXCEEDED)


class WithoutAController(unittest.TestCase):
    SECONDS = 2  # for which the broker tries
    REQUESTS = {
        ("CreateTopics", 7): {**one_topic("t"), "timeoutMs": 1000 * SECONDS},
        ("DeleteTopics", 5): {"TopicNames": ["t"], "TimeoutMs": 1000 * SECONDS},
        ("CreatePartitions", 3): {"Topics": [{"Name": "t", "Count": 2}], "TimeoutMs": 1000 * SECONDS},
        ("IncrementalAlterConfigs", 1): {"Resources": [{"ResourceType": 2, "ResourceName": "t"}]},
        ("ListPartitionReassignments", 0): {},
        ("DescribeQuorum", 2): {"Topics": [{"TopicName": "__cluster_metadata", "Partitions": [{}]}]},
        ("RemoveRaftVoter", 0): {"VoterId": 7},
    }

    def assert_all_time_out(self, broker):
        connections = {request: self.enterContext(broker.connect(TIMEOUT)) for request in self.REQUESTS}
        begun = time.monotonic()
        for request, connection in connections.items():
            messages.send(connection, *request, **self.REQUESTS[request])
        for request, connection in connections.items():
            with self.subTest(request):
                self.assertEqual(error_codes(messages.receive(connection, *request)), {REQUEST_TIMED_OUT})
                self.assertGreaterEqual(time.monotonic() - begun, self.SECONDS)
                self.assertIn(wire.METADATA, connection.api_versions(), "the connection serves on")

    def test_a_client_is_told_that_its_request_timed_out_and_keeps_its_connection(self):
        quorum = self.enterContext(Quorum(["castellan"], start=False, properties=LONG_SESSIONS))
        quorum.broker.properties["request.timeout.ms"] = str(1000 * self.SECONDS)
        quorum.start()
        controller = quorum.controllers[0]
        with self.subTest("it is silent"):
            controller.pause()
            os.waitpid(controller.process.pid, os.WUNTRACED)
            self.assert_all_time_out(quorum.broker)
        with self.subTest("it is gone"):
            controller.kill()
            self.assert_all_time_out(quorum.broker)


if __name__ == "__main__":
    unittest.main()
