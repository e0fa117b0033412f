# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""Twenty transactional producers and read-committed consumers go on while each of three nodes is killed in turn.

TRANSACTION_KILLS sets how many kills there are.
"""

import os
import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from lib.cluster import Cluster  # noqa: E402
from lib.messages import ask  # noqa: E402
from lib.transaction_checks import Traffic  # noqa: E402

KILLS = int(os.environ.get("TRANSACTION_KILLS", 3))
PARTITIONS = 6


def preferred_replicas_lead(connection):
    """Else one that has come back leads nothing when it is killed again."""
    ask(connection, "ElectLeaders", 2, TopicPartitions=None)
    topics = connection.replicas().values()
    return all(leader == replicas[0] for partitions in topics for leader, replicas, _ in partitions.values())


class TransactionKills(unittest.TestCase):
    def test_what_is_committed_is_read_once_and_in_order_and_nothing_else(self):
        cluster = self.enterContext(Cluster(properties={"log.cleaner.backoff.ms": "500", "log.roll.ms": "2000"}))
        cluster.create("ledger", PARTITIONS)
        traffic = self.enterContext(Traffic(cluster.nodes, "ledger", PARTITIONS, producers=20))
        traffic.wait_for_next()
        for kill in range(KILLS):
            node = cluster.nodes[kill % 3]
            node.kill()
            if kill % 2 == 0:  # the others are back at once
                traffic.wait_for_next()
            node.start()
            cluster.wait_all_in_sync()
            cluster.ask(preferred_replicas_lead, 60, "the preferred replicas lead")
            traffic.wait_for_next()
        print(f"{KILLS} kills: {traffic.check()}", file=sys.stderr)


if __name__ == "__main__":
    unittest.main()
