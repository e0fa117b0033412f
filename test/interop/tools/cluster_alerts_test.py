# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""The alerts for failures of the quorum and of replication, each on a real cluster that is broken on purpose."""

import shutil
import signal
import unittest

from lib import wire
from lib.alert_case import OF_THE_MACHINE, AlertCase
from lib.cluster import Cluster
from lib.node import wait_until
from lib.ports import free_ports
from lib.operating import castellan
from lib.quorum import Broker, Quorum
from lib.runbook import SHORT_TIMEOUTS, TOPIC, Records, start
from lib.sealed_segments import append, flip_byte, segment
from lib.watching import metrics, watched


def active_among(controllers):
    name = "kafka_controller_kafkacontroller_activecontrollercount"
    return wait_until(lambda: next((one for one in controllers if metrics(one)[name]), None), 60, "a leader")


class BrokenCluster(AlertCase):
    def separate_roles(self, brokers):
        quorum = self.enterContext(Quorum(["castellan"], start=False, properties=SHORT_TIMEOUTS))
        self.brokers = [self.enterContext(Broker("castellan", 201 + number)) for number in range(brokers)]
        for broker in self.brokers:
            broker.properties.update(SHORT_TIMEOUTS)
            broker.properties["controller.quorum.bootstrap.servers"] = quorum.bootstrap_controllers
        (self.controller,) = quorum.controllers
        self.start_watched(self.controller, *self.brokers)

    def test_one_node_dies_and_then_the_majority(self):
        cluster = self.enterContext(Cluster(["castellan"] * 3, SHORT_TIMEOUTS, start=False))
        self.start_watched(*cluster.nodes)
        Records(cluster.nodes, partitions=3, min_isr=3).write(1)
        self.assert_quiet()
        cluster.node(3).kill()
        of_one_node = ("NodeDown", "VoterDown", "BrokerFenced", "UnderReplicated", "UnderMinIsr")
        self.assert_fires(*of_one_node)
        cluster.node(2).kill()
        also = (*of_one_node, "NodeWithoutQuorum", "ReplicaFetchFailing")
        self.assert_fires("NoActiveController", "MetadataStandsStill", "IsolatedPartitions", also=also)
        start(cluster.node(2), cluster.node(3))
        wait_until(lambda: self.alerts() <= {"QuorumUnstable", *OF_THE_MACHINE}, 60, self.alerts, 0.1)

    def test_a_voter_is_removed_without_a_successor(self):
        quorum = self.enterContext(Quorum(["castellan"] * 3, start=False, properties=SHORT_TIMEOUTS))
        self.start_watched(*quorum.controllers)
        self.assert_quiet()
        castellan(f"quorum remove 3 --bootstrap-controller {quorum.bootstrap_controllers}")
        self.assert_fires("TwoVoters")
        castellan(f"quorum add 3 --bootstrap-controller {quorum.bootstrap_controllers}")
        self.assert_quiet()

    def test_a_cordoned_broker_cannot_be_emptied(self):
        self.separate_roles(2)
        with self.brokers[0].connect() as admin:
            self.assertEqual(admin.create_topic("wide", replicas=[[201, 202]]), 0)
            settings = {"castellan.balance.mode": "repair", "castellan.balance.interval.ms": "200"}
            self.assertEqual(admin.set_configs(4, "", settings), 0)
            self.assertEqual(admin.set_configs(4, "201", {"cordoned.log.dirs": "*"}), 0)
            self.assert_fires("BalancerStuck")
            self.assertIn("stuck at wide-0: Too few running brokers", self.controller.log_text())
            self.assertEqual(admin.set_configs(4, "201", {"cordoned.log.dirs": ""}), 0)
        self.assert_quiet()

    def test_the_active_controller_keeps_restarting(self):
        quorum = self.enterContext(Quorum(["castellan"] * 3, start=False))
        self.start_watched(*quorum.controllers)
        self.assert_quiet()
        # A node counts the elections since its start, so only the third one keeps running.
        witness = quorum.controllers[2]

        def is_unstable():
            leader = active_among(quorum.controllers)
            if leader is witness:
                witness.pause()
                active_among(quorum.controllers[:2])
                witness.process.send_signal(signal.SIGCONT)
            else:
                leader.restart()
            return "QuorumUnstable" in self.alerts("firing")

        wait_until(is_unstable, 120, self.alerts)

    def test_a_partition_goes_offline_and_loses_records_in_an_unclean_election(self):
        self.separate_roles(2)
        first, second = self.brokers
        records = Records(self.brokers, min_isr=1)
        records.write(1)
        self.assert_quiet()
        second.stop()
        records.write(1)
        first.stop()
        second.start()
        of_one_node = ("NodeDown", "BrokerFenced", "UnderReplicated")
        self.assert_fires("OfflinePartitions", also=of_one_node)
        with second.connect(timeout=60) as admin:
            self.assertEqual(admin.set_configs(2, TOPIC, {"unclean.leader.election.enable": "true"}), 0)
        second.produce(TOPIC, 0, wire.record_batch([(None, b"new")]))
        first.start()
        self.assert_fires("UncleanElection", "CommittedRecordsTruncated", "TruncatedRecordsKept")

    def test_a_follower_cannot_fetch_a_corrupt_batch(self):
        self.separate_roles(2)
        first, second = self.brokers
        Records(self.brokers, min_isr=1).write(1)
        self.assert_quiet()
        second.stop()
        append(first, TOPIC, "ab")
        first.stop()
        flip_byte(segment(first, TOPIC, 0), 100_000)
        start(first, second)
        self.assert_fires("ReplicaFetchFailing", "DamagedPartitions", "UnderReplicated")

    def test_the_only_replica_gets_a_new_disk(self):
        self.separate_roles(1)
        (broker,) = self.brokers
        Records(self.brokers, min_isr=1).write(1)
        self.assert_quiet()
        broker.stop()
        shutil.rmtree(broker.data)
        broker.format()
        broker.start()
        self.assert_fires("EmptyReplicaElected", also=("UncleanElection",))

    def test_new_brokers_have_the_id_of_another_or_a_wrong_controller_address(self):
        self.separate_roles(1)
        self.assert_quiet()
        nodes = [self.controller, *self.brokers]
        for node_id, port, alerts in (
            (201, self.controller.controller_port, ["BrokerNotRunning"]),
            (202, free_ports(1)[0], ["BrokerNotRunning", "NodeWithoutQuorum"]),
        ):
            new = self.enterContext(watched(Broker("castellan", node_id)))
            new.properties["controller.quorum.bootstrap.servers"] = f"127.0.0.1:{port}"
            new.format()
            nodes.append(new.start(wait=False))
            self.scrape(*nodes)
            self.assert_fires(*alerts, also=("MetadataStandsStill",))


if __name__ == "__main__":
    unittest.main()
