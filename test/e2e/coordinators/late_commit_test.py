# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""A commit arrives after its transaction has ended."""

import unittest

from lib.messages import ask
from lib.node import Node, wait_until
from lib.transactions import NEW, OLD, Producer, Refused, read_committed

PRODUCER_FENCED = 90


class LateCommit(unittest.TestCase):
    def test_it_is_fenced_and_logged_with_the_state_of_the_transaction(self):
        node = self.enterContext(Node("castellan", {"transaction.abort.timed.out.transaction.cleanup.interval.ms": 50}))
        node.create_topic("t")
        producer = self.enterContext(Producer([node], "slow", NEW))
        producer.start_anew(timeout_ms=2000)
        producer.write("t", 0, b"key")
        with node.connect() as connection:
            wait_until(lambda: connection.list_offset("t", 0) == (0, 2), 60, "the abort marker is written")
        with self.assertRaises(Refused) as refusal:
            producer.end(commit=True)
        self.assertEqual(refusal.exception.code, PRODUCER_FENCED)
        wait_until(lambda: "is refused with PRODUCER_FENCED: its state is" in node.log_text(), 60, node.log_tail)

    def test_a_late_commit_on_an_abandoned_connection_does_not_end_the_next_transaction(self):
        node = self.enterContext(Node("castellan"))
        node.create_topic("t")
        abandoned = self.enterContext(node.connect())
        ask(abandoned, "ApiVersions", 0)
        producer = self.enterContext(Producer([node], "old", OLD))
        producer.write("t", 0, b"committed")
        producer.end(commit=True)
        producer.write("t", 0, b"aborted")
        with self.assertRaises(OSError):
            ask(abandoned, "EndTxn", OLD["EndTxn"], **producer.identity, Committed=True)
        producer.end(commit=False)
        self.assertEqual(len(read_committed([node], "t")), 1)


if __name__ == "__main__":
    unittest.main()
