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

    def test_late_requests_on_abandoned_connections_do_not_change_the_next_transaction(self):
        node = self.enterContext(Node("castellan"))
        node.create_topic("t")
        abandoned = [self.enterContext(node.connect()) for _ in range(3)]
        for connection in abandoned:
            ask(connection, "ApiVersions", 0)
        producer = self.enterContext(Producer([node], "old", OLD))
        producer.write("t", 0, b"aborted")
        producer.send_offset("g", "t", 100)
        producer.end(commit=False)
        producer.write("t", 0, b"committed")
        producer.send_offset("g", "t", 10)
        offsets = {"GroupId": "g", "Topics": [{"Name": "t", "Partitions": [{"CommittedOffset": 100}]}]}
        for api, version, fields in (
            ("EndTxn", OLD["EndTxn"], producer.identity | {"Committed": False}),
            ("TxnOffsetCommit", OLD["TxnOffsetCommit"], producer.identity | offsets),
            ("InitProducerId", 4, {"TransactionalId": "old", "TransactionTimeoutMs": 60000}),
        ):
            with self.subTest(api), self.assertRaises(OSError):
                ask(abandoned.pop(), api, version, **fields)
        producer.end(commit=True)
        self.assertEqual((len(read_committed([node], "t")), producer.stable_offset("g", "t")), (1, 10))


if __name__ == "__main__":
    unittest.main()
