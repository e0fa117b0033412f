# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""Quotas that a node holds its clients to: the rate of topic changes, and the rate of connections of an address."""
import struct
import sys
import time
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from lib import wire  # noqa: E402
from lib.node import Node, wait_until  # noqa: E402

ALTER_CLIENT_QUOTAS = 49
WINDOWS = 11  # quota.window.num: so many seconds' worth may come at once


class Quotas(unittest.TestCase):
    def setUp(self):
        self.node = self.enterContext(Node())
        self.controller = self.enterContext(wire.Connection(self.node.controller_port))  # before any quota on connections

    def set_quota(self, entity, key, value):
        """entity: [(type, name or None)]; a value of None removes it."""
        parts = wire.array(wire.string(kind) + wire.nullable_string(name) for kind, name in entity)
        operation = wire.string(key) + struct.pack(">db", value or 0, value is None)
        reader = self.controller.call(ALTER_CLIENT_QUOTAS, 0, wire.array([parts + wire.array([operation])]) + b"\0")
        reader.int32()
        self.assertEqual([reader.int16() for _ in range(reader.int32())], [0])

    def test_who_changes_topics_too_fast_is_not_read_for_as_long_as_its_answer_says(self):
        for client, port in (("by-the-broker", self.node.port), ("straight-to-the-controller", self.node.controller_port)):
            with self.subTest(client):
                self.set_quota([("client-id", client)], "controller_mutation_rate", 10)
                self.change_topics_too_fast(client, port)

    def change_topics_too_fast(self, client, port):
        with self.node.connect() as other, wire.Connection(port, client_id=client) as eager:
            begun = time.monotonic()
            body = wire.string(client) + struct.pack(">ih", 10 * WINDOWS + 15, 1) + wire.array([]) + wire.array([])
            throttle_ms = eager.call(wire.CREATE_TOPICS, 2, wire.array([body]) + struct.pack(">ib", 30000, 0)).int32()
            answered = time.monotonic()
            self.assertGreater(throttle_ms, 500)
            self.assertLessEqual(throttle_ms, 1500)
            eager.send(wire.API_VERSIONS, 0, b"")
            other.api_versions()
            eager.receive()
            self.assertGreaterEqual(time.monotonic() - begun, throttle_ms / 1000)
            self.assertLess(answered - begun, 30)
            self.assertIn(wire.CREATE_TOPICS, eager.api_versions())

    def test_who_connects_too_fast_is_closed_and_who_is_there_is_served(self):
        self.connect_too_fast(self.node.port)

    def test_so_it_is_on_a_controllers_listener(self):
        self.connect_too_fast(self.node.controller_port)

    def connect_too_fast(self, port):
        def served():
            try:
                with wire.Connection(port) as connection:
                    return bool(connection.api_versions())
            except (wire.Closed, ConnectionResetError):
                return False
        with wire.Connection(port) as there:
            self.set_quota([("ip", "127.0.0.1")], "connection_creation_rate", 1)
            wait_until(lambda: not served(), 60, "a connection is refused")
            self.assertIn(wire.CREATE_TOPICS, there.api_versions())
            self.assertIn("connects faster than its quota connection_creation_rate allows", self.node.log_text())
            self.set_quota([("ip", "127.0.0.1")], "connection_creation_rate", None)
            wait_until(served, 30, "the quota is gone")
            self.assertTrue(all(served() for _ in range(30)))
            # The default is for every address without a quota of its own.
            self.set_quota([("ip", None)], "connection_creation_rate", 1)
            wait_until(lambda: not served(), 60, "a connection is refused by the default")
            self.set_quota([("ip", "127.0.0.1")], "connection_creation_rate", 1000)
            wait_until(served, 30, "an address with a quota of its own")
            self.assertTrue(all(served() for _ in range(30)))


if __name__ == "__main__":
    unittest.main()
