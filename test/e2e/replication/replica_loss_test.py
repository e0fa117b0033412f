# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""One replica of three loses records while its node is stopped, and the others keep theirs."""

import shutil
import unittest

from lib import wire
from lib.cluster import Cluster
from lib.messages import ask
from lib.node import wait_until

RECORDS = 20
SHORT_SESSIONS = {"broker.session.timeout.ms": "6000", "broker.heartbeat.interval.ms": "500"}
UNCLEAN, TOPIC, MAGIC_AT = 1, 2, 16


class ReplicaLoss(unittest.TestCase):
    def begin(self):
        self.cluster = self.enterContext(Cluster(properties=SHORT_SESSIONS))
        self.nodes = self.cluster.nodes
        self.create("t", [1, 2, 3])
        for number in range(RECORDS):
            batch = wire.record_batch([(None, b"%100d" % number)])
            self.cluster.ask(lambda c, batch=batch: c.produce("t", 0, batch)[0] == 0)
        self.whole = self.cluster.log_bytes(self.cluster.leader("t"), "t")
        self.assert_all_have_all()

    def create(self, topic, replicas, **configs):
        self.cluster.ask(lambda c: c.create_topic(topic, configs=configs, replicas=[replicas]) == 0)
        for node in self.nodes:
            self.wait_for(node, lambda state: state["IsrNodes"], topic)

    def need_in_sync(self, replicas):
        """Who leaves an ISR that is smaller then stays eligible."""
        self.cluster.ask(lambda c: c.set_configs(TOPIC, "t", {"min.insync.replicas": str(replicas)}) == 0)

    def wait_for(self, node, condition, topic="t"):
        def state():
            with node.connect() as connection:
                answer = ask(
                    connection, "DescribeTopicPartitions", 0, Topics=[{"Name": topic}], ResponsePartitionLimit=1
                )
            return answer["Topics"][0]["Partitions"]

        wait_until(lambda: any(map(condition, state())), 60, lambda: f"not so: {state()}\n{node.log_tail()}")

    def start(self, *nodes):
        for node in nodes:
            node.start(wait=False)
        for node in nodes:
            node.wait_ready()

    def assert_all_have_all(self):
        def logs():
            return [self.cluster.log_bytes(node, "t") for node in self.nodes]

        self.cluster.wait_all_in_sync()
        wait_until(lambda: logs() == [self.whole] * 3, 60, lambda: f"{list(map(len, logs()))} of {len(self.whole)}")

    def test_an_eligible_replica_that_has_lost_its_folder_or_its_segments_is_not_elected(self):
        self.begin()
        for lose in (shutil.rmtree, lambda folder: [path.unlink() for path in folder.glob("*.log")]):
            self.need_in_sync(3)
            leader = self.cluster.leader("t")
            other, loser = (node for node in self.nodes if node is not leader)
            loser.stop()
            self.wait_for(leader, lambda state, loser=loser: state["EligibleLeaderReplicas"] == [loser.node_id])
            leader.kill()
            other.kill()
            lose(loser.data / "t-0")
            # The two others have crashed: it is the only one that is eligible.
            self.start(*self.nodes)
            self.assert_all_have_all()
            self.assertIn(f"t-0: the records from offset 0 to {RECORDS - 1} are gone here", loser.log_text())

    def test_what_is_damaged_is_repaired_also_while_its_replica_is_eligible(self):
        self.begin()
        damaged, segment = self.nodes[1], self.nodes[1].data / "t-0" / f"{0:020}.log"
        self.need_in_sync(3)
        damaged.stop()
        self.wait_for(self.nodes[0], lambda state: state["EligibleLeaderReplicas"] == [2])
        content = bytearray(self.whole)
        content[len(content) // RECORDS * 5 + MAGIC_AT] ^= 0x40  # in a header: found at the start
        segment.write_bytes(content)
        self.start(damaged)
        self.assert_all_have_all()
        self.assertIn("is damaged at byte", damaged.log_text())

    def test_the_last_leader_without_its_folder_gives_way_and_copies_anew(self):
        self.begin()
        self.need_in_sync(1)  # so that nobody is eligible
        leader = self.cluster.leader("t")
        other, third = (node for node in self.nodes if node is not leader)
        for node in (other, third):
            node.stop()
        leader.kill()
        shutil.rmtree(leader.data / "t-0")
        self.start(*self.nodes)

        def another_leads(state):
            if state["LeaderId"] < 0 and state["OfflineReplicas"] == [leader.node_id]:
                with other.connect(timeout=60) as connection:
                    wanted = [{"Topic": "t", "Partitions": [0]}]
                    ask(connection, "ElectLeaders", 1, ElectionType=UNCLEAN, TopicPartitions=wanted, TimeoutMs=30000)
            return state["LeaderId"] not in (-1, leader.node_id)

        self.wait_for(other, another_leads)
        self.assert_all_have_all()
        self.wait_for(other, lambda state: not state["OfflineReplicas"])

    def test_a_replica_that_could_not_be_opened_leads_again_when_it_is_mended(self):
        self.begin()
        self.create("pair", [1, 2], **{"min.insync.replicas": "1"})
        first, second, third = self.nodes
        second.stop()
        first.stop()
        folder = first.data / "pair-0"
        folder.rename(first.folder / "away")
        folder.mkdir()
        (folder / "other program's").touch()
        self.start(first)
        self.wait_for(third, lambda state: state["LeaderId"] == -1 and 1 in state["OfflineReplicas"], "pair")
        first.stop()
        shutil.rmtree(folder)
        (first.folder / "away").rename(folder)
        self.start(first)
        self.wait_for(third, lambda state: state["LeaderId"] == 1, "pair")


if __name__ == "__main__":
    unittest.main()
