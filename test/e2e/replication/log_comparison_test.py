# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""The controller compares the logs after a crash of all brokers, also between this release and the previous one."""

import os
import shutil
import unittest

from lib import wire
from lib.cluster import Cluster
from lib.messages import ask
from lib.node import wait_until
from lib.previous_release import previous_binary

PROPERTIES = {"broker.session.timeout.ms": "4000", "broker.heartbeat.interval.ms": "500"}
UNSYNCED = {"castellan.log.sync.enable": "false"}  # A crashed replica then leaves the ELR.
UNCLEAN = 1
BROKER = 4


class LogComparison(unittest.TestCase):
    def begin(self, programs=(None,) * 4, has_second_disk=False, **properties):
        """Brokers 1 to 3 have topic t, and node 4 is the controller. None stands for the program under test."""
        self.cluster = self.enterContext(Cluster(["castellan"] * 4, PROPERTIES | properties, start=False))
        *self.brokers, self.controller = self.cluster.nodes
        for node, program in zip(self.cluster.nodes, programs, strict=True):
            node.program = program
            node.properties["controller.quorum.bootstrap.servers"] = f"127.0.0.1:{self.controller.controller_port}"
            node.initial = ["--standalone"] if node is self.controller else []
            if node is not self.controller:
                listener = f"PLAINTEXT://{node.bootstrap}"
                node.properties |= {"process.roles": "broker", "listeners": listener, "advertised.listeners": listener}
            if has_second_disk:
                spare = node.folder / "spare"
                node.properties |= {"log.dirs": f"{spare},{node.data}", "cordoned.log.dirs": spare}
            node.format()
        self.start(self.controller, *self.brokers)
        self.cluster.ask(lambda c: c.create_topic("t", replicas=[[1, 2, 3]]) == 0)
        self.write(b"first", acks=-1)

    def start(self, *nodes):
        for node in nodes:
            node.start(wait=False)
        for node in nodes:
            node.wait_ready()

    def kill_in_turn(self, *nodes):
        for node in nodes:
            node.kill()
            with self.controller.connect() as connection:
                wait_until(lambda gone=node.node_id: gone not in connection.metadata()[0], 60, "the broker is fenced")

    def write(self, value, acks=1):
        self.cluster.ask(lambda c: c.produce("t", 0, wire.record_batch([(None, value)]), acks=acks)[0] == 0)

    def wait_for_values(self, *values):
        self.cluster.ask(lambda c: tuple(r[2] for r in c.read_all("t", 0)) == values, 60, self.controller.log_tail)

    def test_uncommitted_records_of_two_later_epochs_do_not_beat_a_committed_one(self):
        self.begin()
        first, second, third = self.brokers
        third.stop()
        second.stop()
        self.write(b"committed later")
        first.stop()
        for _ in range(2):
            second.start()
            self.write(b"never committed")
            second.stop()
        self.start(first, third)
        self.wait_for_values(b"first", b"committed later")
        self.kill_in_turn(third, first)
        self.start(*self.brokers)
        self.cluster.wait_all_in_sync()
        self.wait_for_values(b"first", b"committed later")

    def test_a_last_leader_that_has_lost_synced_records_is_not_elected_by_the_timeout(self):
        self.begin(**UNSYNCED, **{"castellan.unclean.recovery.timeout.ms": "0"})
        first, second, third = self.brokers
        third.stop()
        self.write(b"second", acks=-1)
        self.kill_in_turn(second)
        first.stop()
        second.start()  # It leaves the ELR.
        second.stop()
        self.controller.restart()  # It forgets that report.
        for segment in (first.data / "t-0").glob("*.log"):
            segment.unlink()
        self.start(first, third)
        expected = "waits for broker 2: replica 1 has lost its folder"
        self.wait_for_line(self.controller, expected)
        first.restart()  # Its checkpoints no longer show the loss.
        second.start()
        self.wait_for_values(b"first", b"second")
        wait_until(lambda: not (first.data / "t-0" / "castellan.records-lost").exists(), 60, first.log_tail)

    def wait_for_line(self, node, text):
        wait_until(lambda: text in node.log_text(), 60, node.log_tail)

    def start_eligible_replica_that_cannot_be_opened(self, while_stopped=lambda node: None):
        """Broker 2 runs alone. It is in the ELR with broker 1, and has reported its directory as lost."""
        first, second, third = self.brokers
        self.write(b"second", acks=-1)
        for node in third, second, first:
            node.stop()
        obstacle = second.data / "t-0" / "leader-epoch-checkpoint"
        obstacle.unlink()
        obstacle.mkdir()
        while_stopped(second)
        second.start()

        def is_offline(connection):
            [state] = ask(connection, "Metadata", 9, Topics=[{"Name": "t"}])["Topics"][0]["Partitions"]
            return state["LeaderId"] == -1 and 2 in state["OfflineReplicas"]

        self.cluster.ask(is_offline)
        return second, obstacle

    def assert_the_others_bring_all_back(self):
        self.start(self.brokers[0], self.brokers[2])
        self.cluster.wait_all_in_sync()
        self.wait_for_values(b"first", b"second")

    def test_an_eligible_replica_that_is_opened_late_without_its_segment_is_not_elected(self):
        self.begin()
        node, obstacle = self.start_eligible_replica_that_cannot_be_opened()
        (obstacle.parent / f"{0:020}.log").unlink()
        obstacle.rmdir()
        self.wait_for_line(node, "t-0 is online again")
        self.assert_the_others_bring_all_back()
        self.assertIn("restart this broker, so that the controller compares the logs", node.log_text())

    def test_an_eligible_replica_whose_folder_goes_between_two_attempts_to_open_it_is_not_elected(self):
        self.begin()
        # A directory of Apache Kafka has no list of its folders.
        node, obstacle = self.start_eligible_replica_that_cannot_be_opened(
            lambda n: (n.data / ".castellan_partitions").unlink()
        )
        obstacle.parent.rename(node.folder / "away")
        self.wait_for_line(node, "t-0 is offline: its folder is lost. Restart this broker")
        self.assert_the_others_bring_all_back()

    def test_a_restart_ends_the_wait_for_the_only_eligible_replica_after_it_has_lost_records(self):
        self.begin()
        node, obstacle = self.start_eligible_replica_that_cannot_be_opened()
        (obstacle.parent / f"{0:020}.log").unlink()
        obstacle.rmdir()
        (self.brokers[0].data / ".kafka_cleanshutdown").unlink()  # It leaves the ELR.
        self.start(self.brokers[0], self.brokers[2])
        self.wait_for_line(node, "restart this broker, so that the controller compares the logs")
        node.restart()
        self.cluster.wait_all_in_sync()
        self.wait_for_values(b"first", b"second")

    def test_an_old_copy_of_a_resigned_replica_on_the_remaining_disk_is_not_elected(self):
        self.begin(has_second_disk=True)
        node = self.brokers[1]
        spare = node.folder / "spare"
        shutil.copytree(node.data / "t-0", node.folder / "copy")
        self.start_eligible_replica_that_cannot_be_opened()
        node.stop()
        (node.folder / "copy").rename(spare / "t-0")
        node.properties |= {"log.dirs": spare, "cordoned.log.dirs": ""}
        node.start()
        self.assert_the_others_bring_all_back()

    def move_to_spare_disk(self, node):
        spare = node.folder / "spare"
        wanted = [{"Path": str(spare), "Topics": [{"Name": "t", "Partitions": [0]}]}]

        def is_moved():
            ask(connection, "AlterReplicaLogDirs", 1, Dirs=wanted)
            return f"t-0 is in {spare} now" in node.log_text()

        with node.connect() as connection:
            connection.set_configs(BROKER, str(node.node_id), {"cordoned.log.dirs": ""})
            wait_until(is_moved, 60, node.log_tail)
        return spare / "t-0"

    def test_a_move_to_another_disk_does_not_hide_a_loss(self):
        self.begin(has_second_disk=True)
        node, obstacle = self.start_eligible_replica_that_cannot_be_opened()
        (obstacle.parent / f"{0:020}.log").unlink()
        obstacle.rmdir()
        self.wait_for_line(node, "t-0 is online again")
        # The copy has the mark of an incomplete copy until the old folder's rename is on disk.
        wait_until((self.move_to_spare_disk(node) / "castellan.records-lost").exists, 30, node.log_tail)
        self.assert_the_others_bring_all_back()

    def force_election(self, node):
        with node.connect() as connection:
            wanted = [{"Topic": "t", "Partitions": [0]}]
            ask(connection, "ElectLeaders", 1, ElectionType=UNCLEAN, TopicPartitions=wanted, TimeoutMs=30000)

    def abandon_an_emptied_log(self, while_leaderless):
        first, second, third = self.brokers
        third.stop()
        for _ in range(3):
            self.write(b"abandoned", acks=-1)
        second.stop()
        with first.connect() as connection:  # The request times out, because the second broker is eligible.
            wait_until(lambda: connection.delete_records("t", 0, 4, timeout_ms=100)[0] == 7, 30, first.log_tail)
            self.assertEqual(connection.list_offset("t", 0, -2), (0, 4))
        first.stop()
        third.start()
        self.force_election(third)
        second.start()
        self.write(b"later", acks=-1)
        self.kill_in_turn(second, third)
        first.start()
        while_leaderless(first)
        self.start(second, third)

    def test_committed_records_that_an_unclean_election_gave_up_do_not_beat_the_last_leaders(self):
        self.begin(**UNSYNCED)
        first, second, third = self.brokers
        third.stop()
        second.stop()
        self.write(b"committed later")
        first.stop()
        self.start(second, third)
        self.write(b"given up", acks=-1)
        self.wait_for_values(b"first", b"given up")
        third.stop()
        second.stop()
        shutil.rmtree(third.data / "t-0")
        first.start()
        self.force_election(first)
        third.start()
        self.wait_for_values(b"first", b"committed later")
        self.kill_in_turn(third, first)
        self.start(*self.brokers)
        self.wait_for_line(self.controller, "waits for an operator, because broker 1 may have")
        second.stop()
        self.force_election(first)
        self.wait_for_values(b"first", b"committed later")

    def test_an_emptied_log_that_an_unclean_election_has_abandoned_does_not_beat_later_records(self):
        self.begin()
        self.abandon_an_emptied_log(lambda node: node.restart())
        self.wait_for_values(b"first", b"later")

    def test_an_emptied_log_without_an_epoch_does_not_beat_later_records(self):
        self.begin(has_second_disk=True, **UNSYNCED)
        self.abandon_an_emptied_log(self.move_to_spare_disk)  # The copy has only the epochs of its batches.
        self.wait_for_line(self.controller, "waits for an operator")
        self.brokers[0].stop()
        self.force_election(self.brokers[2])
        self.wait_for_values(b"first", b"later")

    def elect_and_keep_only_the_third_replica(self):
        third = self.brokers[2]
        third.start()
        self.force_election(third)
        with third.connect() as connection:
            wanted = [{"Name": "t", "Partitions": [{"PartitionIndex": 0, "Replicas": [3]}]}]
            ask(connection, "AlterPartitionReassignments", 0, TimeoutMs=30000, Topics=wanted)

    def test_a_replica_that_was_offline_during_an_unclean_election_is_kept_when_it_is_reassigned(self):
        self.begin()
        node, _ = self.start_eligible_replica_that_cannot_be_opened()
        self.elect_and_keep_only_the_third_replica()
        self.wait_for_line(node, "-stray is kept")
        [segment] = node.data.glob("t-0.*-stray/*.log")
        self.assertIn(b"second", segment.read_bytes())

    def lose_the_last_leaders_tail(self, programs):
        self.begin(programs)
        segment = self.brokers[0].data / "t-0" / f"{0:020}.log"
        synced_bytes = segment.stat().st_size
        self.write(b"unsynced", acks=-1)
        self.kill_in_turn(*reversed(self.brokers))
        os.truncate(segment, synced_bytes)
        self.start(*self.brokers)
        self.cluster.wait_all_in_sync()
        self.wait_for_values(b"first", b"unsynced")

    def test_this_controller_compares_the_reports_of_both_releases(self):
        self.lose_the_last_leaders_tail([None, previous_binary(), previous_binary(), None])

    def test_the_previous_controller_compares_the_reports_of_both_releases(self):
        self.lose_the_last_leaders_tail([previous_binary(), None, None, previous_binary()])


if __name__ == "__main__":
    unittest.main()
