# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""doc/operations/runbooks/failed-disk.md, while the cluster runs and during an outage of all nodes."""

import shutil
import unittest

from lib.cluster import Cluster
from lib.effort import only_in_full
from lib.node import CLUSTER_ID, wait_until
from lib.runbook import SHORT_TIMEOUTS, TOPIC, Records, Runbook, SeparateRoles, start

PAGE = Runbook("failed-disk")
NO_ELR = ["--feature", "eligible.leader.replicas.version=0"]


def format_new_disk(node, folder, without=""):
    shutil.rmtree(folder)
    values = {"CLUSTER_ID": CLUSTER_ID, "server.properties": node.write_properties()}
    PAGE.run("format", {**values, without: ""} if without else values)


class CombinedNodes(unittest.TestCase):
    def begin(self, format_arguments=()):
        cluster = self.enterContext(Cluster(properties=SHORT_TIMEOUTS, start=False))
        for node in cluster.nodes:
            node.initial = [*node.initial, *format_arguments]
            node.format()
        start(*cluster.nodes)
        self.records = Records(cluster.nodes, partitions=3)
        self.records.write(10)
        *self.intact, self.failed = cluster.nodes
        self.server = {"HOST:PORT": self.intact[0].bootstrap}

    def kill_all(self):
        for node in (*self.intact, self.failed):
            node.process.kill()
        for node in (*self.intact, self.failed):
            node.kill()

    def wait_until_offline(self):
        def offline():
            return PAGE.run("--unavailable-partitions", self.server).count("Leader: none")

        wait_until(lambda: offline() == 3, 30, "the partitions wait for the third node")

    def replace_voter(self):
        self.assertIn("tolerates 1 failure", PAGE.run("quorum replace", {**self.server, "NODE_ID": 3}))

    def test_a_disk_is_replaced_while_the_others_serve(self):
        self.begin()
        self.assertIn(f"{TOPIC}-0", PAGE.run("kafka-log-dirs.sh", self.server))
        self.failed.kill()
        self.records.wait_for_isr(*self.intact)
        self.assertEqual(PAGE.run("--unavailable-partitions", self.server), "")
        self.records.write(5)
        self.assertIn(CLUSTER_ID, PAGE.run("cluster-id", self.server))
        format_new_disk(self.failed, self.failed.data)
        self.failed.start()
        self.replace_voter()
        self.records.assert_all_served()

    def replace_the_last_leaders_disk(self, wait):
        self.kill_all()
        start(*self.intact)
        wait()
        format_new_disk(self.failed, self.failed.data)
        self.failed.start()
        self.failed.restart()
        self.replace_voter()
        self.records.assert_all_served()

    def test_the_last_leader_gets_a_new_disk_during_an_outage_of_all_nodes(self):
        self.begin()
        self.replace_the_last_leaders_disk(lambda: self.records.wait_for_isr(*self.intact))

    def test_the_same_without_eligible_leader_replicas(self):
        self.begin(NO_ELR)
        self.replace_the_last_leaders_disk(self.wait_until_offline)

    @only_in_full
    def test_the_new_disk_has_the_old_directory_id(self):
        self.begin()
        self.kill_all()
        start(*self.intact)
        self.wait_until_offline()
        shutil.rmtree(self.failed.data)
        self.failed.format()
        self.failed.start()
        self.records.assert_all_served()

    def test_all_nodes_start_together_and_one_has_a_new_disk(self):
        self.begin()
        self.kill_all()
        format_new_disk(self.failed, self.failed.data)
        start(self.failed, *self.intact)
        self.records.assert_all_served()


class Brokers(unittest.TestCase):
    def setUp(self):
        self.cluster = self.enterContext(SeparateRoles())
        self.last, *self.others = self.cluster.brokers

    def test_the_last_leader_starts_first_with_a_new_disk_and_the_old_directory_id(self):
        records = Records(self.cluster.brokers, min_isr=1)
        records.write(10)
        for broker in (*self.others, self.last):
            self.cluster.kill(broker)
        identity = (self.last.data / "meta.properties").read_text()
        format_new_disk(self.last, self.last.data, without="--no-initial-controllers")
        (self.last.data / "meta.properties").write_text(identity)
        self.last.start()
        self.last.kill()  # the next start must know of the new disk too
        self.last.start()
        self.cluster.wait_for_log("waits for broker 102: replica 101 has lost its folder")
        self.assertFalse((self.last.data / f"{TOPIC}-0").exists())
        self.others[0].start()
        self.cluster.wait_for_log("waits for broker 103: replica 101 has lost its folder")
        self.others[1].start()
        records.assert_all_served()
        self.assertEqual(self.cluster.counter("castellan_empty_replica_elections_total"), 0)

    def test_one_of_two_disks_is_taken_out_of_the_configuration_after_a_clean_shutdown(self):
        self.last.stop()
        second_disk = self.last.folder / "second"
        self.last.properties["log.dirs"] = f"{self.last.data},{second_disk}"
        self.last.properties["cordoned.log.dirs"] = str(self.last.data)
        second_disk.mkdir()
        format_new_disk(self.last, second_disk, without="--no-initial-controllers")
        self.last.start()
        records = Records(self.cluster.brokers, min_isr=1)
        records.write(10)
        self.assertTrue((second_disk / f"{TOPIC}-0").exists())
        for broker in (*self.others, self.last):
            broker.stop()
        self.last.properties.update({"log.dirs": str(self.last.data), "cordoned.log.dirs": None})
        start(self.last, *self.others)
        records.assert_all_served()


if __name__ == "__main__":
    unittest.main()
