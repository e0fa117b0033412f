# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""A node may have more partitions than it may have files open: those that nobody uses need none. Clients do not take the last ones."""
import socket
import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from lib import wire  # noqa: E402
from lib.node import Node, produce_by, wait_until  # noqa: E402
from lib.paths import need_program, skip, system_under_test  # noqa: E402

PARTITIONS, FILES = 400, 200


def setUpModule():
    if system_under_test() != "castellan":
        skip("Apache Kafka keeps the files of all partitions open")
    need_program("prlimit")


class Descriptors(unittest.TestCase):
    def test_more_partitions_than_files_are_made_used_closed_and_opened_again(self):
        node = self.enterContext(Node(start=False))
        node.format()
        limit = ("prlimit", f"--nofile={FILES}:{FILES}")
        batch = wire.record_batch([(b"k", b"v")])
        for start in range(2):
            node.start(prefix=limit)
            if start == 0:
                node.create_topic("wide", PARTITIONS)
            for partition in (0, PARTITIONS - 1):
                self.assertEqual(node.produce("wide", partition, batch), start)
            node.stop()
            self.assertNotIn("Too many open files", node.log_text())
            self.assertNotIn("not closed cleanly", node.log_text())

    def test_partitions_in_use_make_room_for_a_new_client(self):
        node = self.enterContext(Node(start=False))
        node.format()
        node.start(prefix=("prlimit", f"--nofile={FILES}:{FILES}"))
        batch = wire.record_batch([(b"k", b"v")])
        with node.connect() as connection:
            connection.create_topic("busy", PARTITIONS)
            for partition in range(PARTITIONS):
                self.assertEqual(produce_by(connection, "busy", partition, batch), 0, node.log_tail())
                wait_until(node.ready, 10, lambda: f"a client gets in beside {partition} partitions in use\n{node.log_tail()}")

    def test_a_crowd_of_clients_takes_nothing_from_the_log_and_the_metadata(self):
        for port in ("port", "controller_port"):
            with self.subTest(port):
                self.crowd_at(port)

    def crowd_at(self, port):
        node = self.enterContext(Node(start=False))
        node.format()
        node.start(prefix=("prlimit", f"--nofile={FILES}:{FILES}"))
        batch = wire.record_batch([(b"k", b"v")])
        crowd = []
        self.addCleanup(lambda: [client.close() for client in crowd])

        def one_more_and_the_limit_is_told():
            # One at a time: of a burst the kernel drops some in silence, and a client that sends nothing does not notice.
            client = socket.socket()
            crowd.append(client)
            client.setblocking(False)
            client.connect_ex(("127.0.0.1", getattr(node, port)))
            return "too many files and connections open" in node.log_text()

        with node.connect() as connection:
            wait_until(one_more_and_the_limit_is_told, 30, node.log_tail, interval=0.001)
            for i in range(10):
                self.assertEqual(connection.create_topic(f"made-{i}", 2), 0, node.log_tail())
                self.assertEqual(produce_by(connection, f"made-{i}", 1, batch), 0, node.log_tail())
        self.assertTrue(node.running())


if __name__ == "__main__":
    unittest.main()
