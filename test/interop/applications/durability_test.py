# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""No delivered record is lost or duplicated when disks fill up, lose power and are replaced. It needs root."""

import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from lib.effort import effort
from soak import faults
from soak.faults import Fault
from soak.run import Run
from soak.scenarios import RECOVERY_TIMEOUT
from soak.workload import SYNCED, TRANSACTIONAL, Producer


class Durability(unittest.TestCase):
    def test_a_full_disk_a_power_failure_of_all_nodes_and_a_new_disk(self):
        with Run(1, ["castellan"] * 3, [Producer("librdkafka", "synced", "idempotent", SYNCED)], follows=False) as run:
            run.round([Fault("fill", [run.cluster.leader("synced")])], seconds=3)
            leader = run.cluster.leader("synced")
            run.round([Fault("power-all", run.cluster.nodes), Fault("replace", [leader])], seconds=0)
            run.check()

    def test_committed_transactions_survive_a_removed_disk_a_torn_write_a_late_start_and_a_lost_response(self):
        producers = [Producer("librdkafka", str(number), "transactional", TRANSACTIONAL) for number in range(6)]
        run = Run(4, ["castellan"] * 3, producers, follows=False)
        for node in run.cluster.nodes:
            node.properties[RECOVERY_TIMEOUT] = "1000"
        with run:
            for name in ("remove-disk", "torn-write", "start-late", "lost-response", "old-copy"):
                run.round([Fault(name, [run.cluster.leader("transactions")])], seconds=2)
            run.check()

    def test_a_short_soak(self):
        with Run(2, ["castellan"] * 4, follows=False) as run:
            while run.rounds < effort(6, 30):
                run.round(
                    faults.choose(
                        run.random, run.cluster, [n for n, kind in faults.KINDS.items() if not kind.is_scenario]
                    )
                )
            run.check()
            self.assertGreater(run.cluster.power_failures, 0)

    def test_tiered_topics_in_store_outages_and_power_failures(self):
        with Run(3, ["castellan"] * 4, follows=False, is_tiered=True) as run:
            nodes = run.cluster.nodes
            run.round([Fault("outage", []), Fault("power", [run.cluster.leader("synced")])], seconds=2)
            run.round([Fault("reassign", []), Fault("power-all", nodes)])
            run.round([Fault("outage", []), Fault("replace", nodes[3:])], seconds=2)
            run.round([Fault("fill", [run.cluster.leader("synced")])], seconds=3)
            run.check()


if __name__ == "__main__":
    unittest.main()
