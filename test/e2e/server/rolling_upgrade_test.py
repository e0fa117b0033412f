# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""Three nodes are upgraded from the previous release one at a time, under load.

Transactions, an idempotent producer and consumer, share and streams groups lose nothing. `scripts/proof upgrade` runs
it; lib/previous_release.py says where the earlier program comes from.
"""

import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from lib.cluster import Cluster, Writer  # noqa: E402
from lib.live_groups import LONG_SESSIONS, LiveGroups  # noqa: E402
from lib.messages import ask  # noqa: E402
from lib.paths import castellan_binary  # noqa: E402
from lib.previous_release import previous_binary  # noqa: E402
from lib.transaction_checks import Traffic, open_transactions  # noqa: E402

PARTITIONS = 6
# Snapshots, rolled segments and compaction: this release must read what the previous one has written.
BUSY_FILES = {"metadata.log.max.snapshot.interval.ms": "2000", "log.roll.ms": "2000", "log.cleaner.backoff.ms": "500"}


def preferred_replicas_lead(connection):
    """Otherwise a node that was restarted would only follow."""
    ask(connection, "ElectLeaders", 2, TopicPartitions=None)
    topics = connection.replicas().values()
    return all(leader == replicas[0] for partitions in topics for leader, replicas, _ in partitions.values())


class RollingUpgrade(unittest.TestCase):
    def test_an_upgrade_from_the_previous_release_loses_nothing(self):
        previous = previous_binary()
        cluster = self.enterContext(Cluster(["castellan"] * 3, {**LONG_SESSIONS, **BUSY_FILES}, start=False))
        for node in cluster.nodes:
            node.program = previous
            node.format()
            node.start(wait=False)
        for node in cluster.nodes:
            node.wait_ready()
        groups = LiveGroups(cluster)
        cluster.create("ledger", PARTITIONS)
        cluster.create("open")
        writer = Writer(cluster, cluster.create("numbers"), pause=0.01).start()
        self.addCleanup(writer.stop)
        traffic = self.enterContext(Traffic(cluster.nodes, "ledger", PARTITIONS, producers=8, pause=0.02))
        traffic.wait_for_next()
        for node in cluster.nodes:
            with open_transactions(cluster.nodes, "open", f"upgrade-{node.node_id}"):
                self.assertEqual(node.stop(), 0)
                node.program = None
                node.start()
                self.assertTrue(Path(f"/proc/{node.process.pid}/exe").samefile(castellan_binary()))
                cluster.wait_all_in_sync()
                cluster.ask(preferred_replicas_lead, 60, "the preferred replicas lead")
            traffic.wait_for_next()
            writer.wait_for_next()
            groups.go_on()
        groups.replace_members("upgrade")
        writer.stop()
        print(f"{writer.check()} records, transactions: {traffic.check()}", file=sys.stderr)


if __name__ == "__main__":
    unittest.main()
