# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""doc/operations/rolling-restart.md restarts every node, and its producer's records are each stored once."""

import json
import re
import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from lib.guide import Guide
from lib.paths import need_program
from lib.three_machines import ADMIN_OPTIONS, ThreeMachines, replicas_of_quorum, voters


def preferred_replicas_lead(described):
    return len(re.findall(r"Leader: (\d+)\s+Replicas: \1,", described)) == 6


class RollingRestartGuide(unittest.TestCase):
    def test_no_send_fails_and_no_record_is_lost_or_duplicated(self):
        need_program("curl")
        with ThreeMachines() as cluster:
            cluster.build()
            page, admin = Guide("operations/rolling-restart"), cluster.admin
            quorum, under_replicated = page.next("describe --replication"), page.next("--under-replicated")
            statuses = replicas_of_quorum(admin.run(quorum))
            admin.run(page.next("kafka-verifiable-producer.sh"))

            can_stop, restart = page.next("can-stop"), page.next("systemctl restart")
            for node in sorted(statuses, key=lambda node: statuses[node][1] == "Leader"):
                self.assertEqual(voters(admin.run(quorum)), [1, 2, 3])
                admin.repeat(under_replicated, lambda printed: not printed)
                cluster.wait_for_more_acknowledgements()
                self.assertIn(f"safe to stop {node}", admin.run(can_stop.replace("NODE_ID", str(node))))
                pid_file = cluster.path(f"kafka{node}", "/run/castellan-combined.pid")
                before = pid_file.read_text()
                printed = cluster.nodes[f"kafka{node}"].run(restart)
                self.assertNotEqual(pid_file.read_text(), before)
            page.assert_shows(printed.splitlines()[-1])
            admin.run(page.next("kafka-leader-election.sh"))
            admin.repeat(f"kafka-topics.sh {ADMIN_OPTIONS} --describe", preferred_replicas_lead)
            cluster.wait_for_more_acknowledgements()

            *_, summary, stored = admin.run(page.next("kill $LOAD")).splitlines()
            sent = json.loads(summary)["sent"]
            self.assertEqual((json.loads(summary)["acked"], int(stored)), (sent, sent))
            self.assertEqual(cluster.read_numbers("restart-check", sent), list(range(sent)))
            admin.run(page.next("--delete"))
            page.assert_finished()


if __name__ == "__main__":
    unittest.main()
