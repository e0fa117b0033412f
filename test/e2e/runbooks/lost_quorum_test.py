# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""doc/operations/runbooks/lost-quorum.md on three combined nodes. ROUNDS=50 repeats the first test."""

import os
import random
import re
import shutil
import unittest

from lib.cluster import Cluster
from lib.effort import effort, only_in_full
from lib.node import CLUSTER_ID
from lib.runbook import SHORT_TIMEOUTS, Records, Runbook, start

PAGE = Runbook("lost-quorum")


class LostQuorum(unittest.TestCase):
    def begin(self, cluster, survivor_leads_quorum=False):
        self.records = Records(cluster.nodes, partitions=3)
        self.records.write(10)
        leader = cluster.node(int(re.findall(r"node (\d) leads the quorum", cluster.nodes[0].log_text())[-1]))
        followers = [node for node in cluster.nodes if node is not leader]
        self.survivor = leader if survivor_leads_quorum else random.choice(followers)
        self.lost = [node for node in cluster.nodes if node is not self.survivor]

    def lose(self, *nodes):
        for node in nodes:
            node.kill()
        for node in nodes:
            shutil.rmtree(node.data)

    def recover(self):
        """Steps 2 to 4."""
        survivor = self.survivor
        self.assertIn(
            str(survivor.data), PAGE.run("rescued", {"/var/lib/kafka/metadata /mnt/rescued/metadata": survivor.data})
        )
        for flag in ("--dry-run", "--yes"):
            PAGE.run(f"controller.properties {flag}", {"controller.properties": survivor.write_properties()})
        survivor.start()

    def assert_survivor_leads(self):
        self.assertEqual([self.records.leader(partition) for partition in range(3)], [self.survivor] * 3)

    def replace(self, *nodes):
        """Steps 6 and 7. The nodes start together."""
        controller = {"HOST:PORT": f"127.0.0.1:{self.survivor.controller_port}"}
        for node in nodes:
            PAGE.run("format", {"CLUSTER_ID": CLUSTER_ID, "new-controller.properties": node.write_properties()})
        start(*nodes)
        for node in nodes:
            PAGE.run("add NEW_ID", {**controller, "NEW_ID": node.properties["node.id"]})
        self.assertIn("Follower", PAGE.run("describe --replication", controller))

    def finish(self):
        self.records.assert_all_served()
        self.records.write(1)
        self.records.assert_all_served()

    def test_a_survivor_that_was_stopped_leads_with_all_its_records(self):
        for number in range(int(os.environ.get("ROUNDS", effort(2, 10)))):
            with self.subTest(number), Cluster() as cluster:
                # A leader still writes its own shutdown to the metadata log.
                self.begin(cluster, survivor_leads_quorum=number % 2 == 0)
                self.lose(*self.lost)
                self.survivor.stop()
                self.recover()
                self.assert_survivor_leads()
                for nodes in random.choice([[self.lost], [self.lost[:1], self.lost[1:]]]):
                    self.replace(*nodes)
                self.finish()

    def test_a_survivor_that_crashed_too_leads_without_waiting_for_new_nodes(self):
        self.begin(self.enterContext(Cluster(properties=SHORT_TIMEOUTS)))
        self.lose(*self.lost)
        self.survivor.kill()
        self.recover()
        self.assert_survivor_leads()
        self.replace(self.lost[0])
        self.finish()

    def test_the_nodes_are_lost_one_after_the_other(self):
        self.begin(self.enterContext(Cluster(properties=SHORT_TIMEOUTS)))
        self.lose(self.lost[0])
        self.records.wait_for_isr(self.survivor, self.lost[1])
        self.records.write(5)
        self.lose(self.lost[1])
        self.survivor.kill()
        self.recover()
        self.replace(*self.lost)
        self.finish()

    @only_in_full
    def test_a_static_quorum_without_eligible_leader_replicas(self):
        for survivor_leads_quorum in (True, False):
            with self.subTest(survivor_leads_quorum), Cluster(start=False) as cluster:
                voters = ",".join(f"{node.node_id}@127.0.0.1:{node.controller_port}" for node in cluster.nodes)
                for node in cluster.nodes:
                    node.properties["controller.quorum.voters"] = voters
                    node.initial = ["--feature", "eligible.leader.replicas.version=0"]
                    node.format()
                start(*cluster.nodes)
                self.begin(cluster, survivor_leads_quorum)
                self.lose(*self.lost)
                self.survivor.stop()
                self.recover()
                self.assert_survivor_leads()
                for node in self.lost:
                    node.properties["controller.quorum.voters"] = None
                self.replace(*self.lost)
                self.finish()

    @only_in_full
    def test_a_survivor_that_was_out_of_sync_keeps_the_records_that_it_has(self):
        self.begin(self.enterContext(Cluster(properties=SHORT_TIMEOUTS)))
        self.survivor.stop()
        self.records.wait_for_isr(*self.lost)
        self.records.write(5)
        self.lose(*self.lost)
        self.records.values = [values[:10] for values in self.records.values]
        self.recover()
        self.replace(*self.lost)
        self.finish()


if __name__ == "__main__":
    unittest.main()
