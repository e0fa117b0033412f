# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""What a controller says of itself on its own listener, whether it leads or not (KIP-919): what it serves, its settings, its loggers, that
nobody need authenticate, who leads."""
import struct
import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from lib import wire  # noqa: E402
from lib.node import Node  # noqa: E402
from lib.quorum import Quorum  # noqa: E402
from lib.wire import array, nullable_string, string  # noqa: E402

SASL_HANDSHAKE, DESCRIBE_ACLS, DESCRIBE_CONFIGS, INCREMENTAL_ALTER_CONFIGS, LIST_REASSIGNMENTS = 17, 29, 32, 44, 46
INVALID_REQUEST, ILLEGAL_SASL_STATE, INVALID_CONFIG, SECURITY_DISABLED = 42, 34, 40, 54
TOPIC, BROKER, BROKER_LOGGER = 2, 4, 8


def setUpModule():
    global node
    node = Node()
    node.create_topic("t")


def tearDownModule():
    node.close()


class ControllerListener(unittest.TestCase):
    def setUp(self):
        self.connection = self.enterContext(wire.Connection(node.controller_port))

    def describe(self, kind, name, *keys):
        """(error, {name: value})"""
        resource = struct.pack(">b", kind) + string(name) + (array(map(string, keys)) if keys else struct.pack(">i", -1))
        reader = self.connection.call(DESCRIBE_CONFIGS, 1, array([resource]) + b"\0")
        reader.int32()

        def entry():
            name, value = reader.string(), reader.string()
            reader.raw(3)  # read-only, source, sensitive
            reader.array(lambda: (reader.string(), reader.string(), reader.int8()))
            return name, value
        answers = reader.array(lambda: (reader.int16(), reader.string(), reader.int8(), reader.string(), dict(reader.array(entry))))
        return answers[0][0], answers[0][4]

    def alter(self, *resources):
        """Error codes of {(type, name): [(key, value)]}, in the order of the answer."""
        body = array(struct.pack(">b", kind) + string(name) + array(string(key) + b"\0" + nullable_string(value) for key, value in settings)
                     for kind, name, settings in resources) + b"\0"
        reader = self.connection.call(INCREMENTAL_ALTER_CONFIGS, 0, body)
        reader.int32()
        return {(kind, name): error for error, _, kind, name in
                reader.array(lambda: (reader.int16(), reader.string(), reader.int8(), reader.string()))}

    def test_offers_what_it_answers(self):
        offered = self.connection.api_versions()
        for key in (SASL_HANDSHAKE, DESCRIBE_ACLS, DESCRIBE_CONFIGS, LIST_REASSIGNMENTS):
            self.assertIn(key, offered)
        self.assertNotIn(wire.METADATA, offered)

    def test_a_client_without_a_proper_name_is_told_so(self):
        flexible = b"\0\2a\2 \0"  # no tags in the header; "a", " ", no tags
        self.assertEqual(self.connection.call(wire.API_VERSIONS, 3, flexible).int16(), INVALID_REQUEST)

    def test_describes_itself_the_cluster_and_topics(self):
        self.assertEqual(self.describe(BROKER, "1", "node.id"), (0, {"node.id": "1"}))
        self.assertEqual(self.describe(TOPIC, "t", "segment.bytes"), (0, {"segment.bytes": "1073741824"}))
        self.assertEqual(self.describe(BROKER, "2")[0], INVALID_REQUEST)
        self.assertEqual(self.describe(BROKER_LOGGER, "1", "root"), (0, {"root": "INFO"}))

    def test_changes_its_own_loggers_and_leaves_the_rest_to_the_active_controller(self):
        answers = self.alter((BROKER_LOGGER, "1", [("root", "DEBUG")]), (TOPIC, "t", [("retention.ms", "5000000")]), (TOPIC, "none", [("retention.ms", "1")]))
        self.assertEqual(answers, {(BROKER_LOGGER, "1"): 0, (TOPIC, "t"): 0, (TOPIC, "none"): 3})
        self.assertEqual(self.describe(BROKER_LOGGER, "1", "root"), (0, {"root": "DEBUG"}))
        self.assertEqual(self.describe(TOPIC, "t", "retention.ms"), (0, {"retention.ms": "5000000"}))
        self.assertEqual(self.alter((BROKER_LOGGER, "1", [("root", "INFO")])), {(BROKER_LOGGER, "1"): 0})
        self.assertEqual(self.alter((BROKER_LOGGER, "1", [("root", "LOUD")])), {(BROKER_LOGGER, "1"): INVALID_CONFIG})
        self.assertEqual(self.alter((BROKER_LOGGER, "7", [("root", "INFO")])), {(BROKER_LOGGER, "7"): INVALID_REQUEST})

    def test_asks_nobody_to_authenticate(self):
        self.assertEqual(self.connection.call(SASL_HANDSHAKE, 0, string("PLAIN")).int16(), ILLEGAL_SASL_STATE)
        any_acl = b"\1" + nullable_string(None) + b"\1" + nullable_string(None) * 2 + b"\1\1"
        reader = self.connection.call(DESCRIBE_ACLS, 1, any_acl)
        reader.int32()
        self.assertEqual(reader.int16(), SECURITY_DISABLED)


class WhoLeads(unittest.TestCase):
    """Apache Kafka's admin client, told once that nobody leads, asks no second time and fails when its whole timeout has passed."""

    def survivor(self, **setup):
        """(one controller of three whose leader and other voter are gone, the leader, the other)"""
        quorum = self.enterContext(Quorum(**setup))
        leader = quorum.leader()
        survivor, other = (controller for controller in quorum.controllers if controller is not leader)
        quorum.wait_caught_up()
        leader.kill()
        other.kill()
        return survivor, leader, other

    def first_other_answer(self, survivor, leader):
        with survivor.connect_controller(timeout=60) as connection:
            while (named := connection.active_controller()) == leader.node_id:
                pass  # the loss is not noticed yet
            return named

    def test_is_answered_when_somebody_does(self):
        survivor, leader, other = self.survivor(properties={"controller.quorum.fetch.timeout.ms": "20000"})
        other.start(wait=False)
        self.assertIn(self.first_other_answer(survivor, leader), (survivor.node_id, other.node_id))

    def test_is_nobody_when_none_is_found_in_time(self):
        survivor, leader, _ = self.survivor()
        self.assertEqual(self.first_other_answer(survivor, leader), -1)


if __name__ == "__main__":
    unittest.main()
