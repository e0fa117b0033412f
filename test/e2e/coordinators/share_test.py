# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""Share groups' data path on the raw wire. Class Delivery holds on Apache Kafka as well (SUT=kafka)."""

import os
import select
import struct
import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from lib import wire  # noqa: E402
from lib.cluster import Cluster  # noqa: E402
from lib.messages import ask  # noqa: E402
from lib.node import Node, wait_until  # noqa: E402
from lib.sharing import ACCEPT, GAP, REJECT, RELEASE, RENEW, TOPIC, Queue, configure  # noqa: E402

NOT_LEADER, UNSUPPORTED_VERSION, INVALID_REQUEST, INVALID_RECORD_STATE = 6, 35, 42, 121
SESSION_NOT_FOUND, INVALID_SESSION_EPOCH, SESSION_LIMIT_REACHED, OFFSET_NOT_AVAILABLE = 122, 123, 133, 78
PROPERTIES = {
    "share.coordinator.state.topic.num.partitions": "1",
    "transaction.state.log.num.partitions": "1",
    "group.share.min.record.lock.duration.ms": "1000",
    "group.share.record.lock.duration.ms": "60000",
    "errors.deadletterqueue.auto.create.topics.enable": "true",
}


def transact(node, topic, count, commit):
    """A transaction of so many records."""
    with node.connect(timeout=30) as connection:

        def begin():
            ask(connection, "FindCoordinator", 6, KeyType=1, CoordinatorKeys=[topic])
            answer = ask(connection, "InitProducerId", 5, TransactionalId=topic, TransactionTimeoutMs=60000)
            return not answer["ErrorCode"] and answer

        producer = wait_until(begin, 60, "a transactional producer")
        batch = wire.record_batch([(None, b"v")] * count, producer["ProducerId"], producer["ProducerEpoch"], 0)
        tail = b"\0\x10" + batch[23:]
        data = {"Name": topic, "PartitionData": [{"Records": batch[:17] + struct.pack(">I", wire.crc32c(tail)) + tail}]}
        ask(connection, "Produce", 12, TransactionalId=topic, Acks=-1, TimeoutMs=30000, TopicData=[data])
        assert ask(connection, "EndTxn", 5, TransactionalId=topic, Committed=commit, **producer)["ErrorCode"] == 0


class Delivery(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.node = cls.enterClassContext(Node(properties=PROPERTIES))

    def begin(self, name, *batches, **settings):
        queue = Queue(self.node, name, **settings)
        for count in batches:
            queue.feed(count)
        return queue, self.enterContext(queue.member())

    def test_only_what_is_released_comes_again(self):
        queue, a = self.begin("plain", 5)
        self.assertEqual(a.take(), [(0, 4, 1)])
        self.assertEqual(a.acknowledge((0, 3, ACCEPT, RELEASE, REJECT, GAP)), 0)
        self.assertEqual(a.acknowledge((2, 4, ACCEPT)), INVALID_RECORD_STATE)
        self.assertEqual(a.acknowledge((4, 5, ACCEPT)), INVALID_REQUEST)
        self.assertEqual(a.acknowledge((4, 4, RENEW)), INVALID_REQUEST)
        self.assertEqual(a.acknowledge((4, 4, RENEW), IsRenewAck=True), 0)
        self.assertEqual(a.take(), [(1, 1, 2)])
        self.assertEqual(a.poll((1, 1, ACCEPT), (4, 4, ACCEPT)), [])
        self.assertEqual([told["AcknowledgeErrorCode"] for told in a.told()], [0])
        queue.wait_done(5)

    def test_limits_of_a_fetch(self):
        queue, a = self.begin("limits", 4, 4, 4, 4, 4)
        self.assertEqual(a.take(MaxRecords=9, BatchSize=5), [(0, 7, 1), (8, 11, 1)])
        self.assertEqual(a.take(MaxBytes=1), [(12, 15, 1)])
        self.assertEqual(a.take(MaxRecords=3, ShareAcquireMode=1), [(16, 18, 1)])
        self.assertEqual([offset for offset, _, _ in a.records], [16, 17, 18, 19])
        a.send_fetch(MinBytes=20000, MaxWaitMs=50000)
        queue.feed(1, size=20000)
        self.assertEqual(a.fetched()[-1][1], 20)
        self.assertEqual(a.records[-1][2], b"v" * 20000)

    def test_a_full_window_opens_at_its_start(self):
        queue, a = self.begin("window", 60, 60, 60, share_partition_max_record_locks=100)
        self.assertEqual(a.take(), [(0, 119, 1)])
        self.assertEqual(a.poll((1, 119, ACCEPT)), [])
        with queue.member("b") as b:
            b.send_fetch(MaxWaitMs=50000)
            a.acknowledge((0, 0, ACCEPT))
            self.assertEqual(b.fetched(), [(120, 179, 1)])

    def test_records_that_keep_failing_come_in_ever_smaller_company(self):
        queue, a = self.begin("poison", 8)
        for expected in [(0, 7, 1), (0, 7, 2), (0, 7, 3), (0, 3, 4), (0, 0, 5), (1, 1, 5)]:
            self.assertEqual(a.take(), [expected])
            a.acknowledge((*expected[:2], RELEASE))
        queue.wait_done(2)

    def test_a_lock_runs_out(self):
        queue, a = self.begin("lock", 2, share_record_lock_duration_ms=1000)
        self.assertEqual(a.take(), [(0, 1, 1)])
        self.assertEqual(a.answer["AcquisitionLockTimeoutMs"], 1000)
        with queue.member("b") as b:
            self.assertEqual(b.take(), [(0, 1, 2)])
            self.assertEqual(a.acknowledge((0, 1, ACCEPT)), INVALID_RECORD_STATE)

    def test_the_end_of_a_session_releases(self):
        queue, a = self.begin("sessions", 3)
        b, c = self.enterContext(queue.member("b")), self.enterContext(queue.member("c"))
        self.assertEqual((a.take(), b.poll(), c.poll()), ([(0, 2, 1)], [], []))
        self.assertEqual(a.acknowledge(ShareSessionEpoch=99), INVALID_SESSION_EPOCH)
        self.assertEqual(a.acknowledge((0, 0, ACCEPT), ShareSessionEpoch=-1), 0)
        self.assertEqual(a.acknowledge(), SESSION_NOT_FOUND)
        self.assertEqual(b.take(), [(1, 2, 2)])
        b.close()
        self.assertEqual(c.take(), [(1, 2, 3)])

    def test_bad_requests(self):
        _, a = self.begin("bad")
        for fields in ({"GroupId": None}, {"MemberId": "m" * 37}, {"IsRenewAck": True}, {"ShareSessionEpoch": 0}):
            a.poll((0, 0, ACCEPT), **{"ShareSessionEpoch": 1, **fields})
            self.assertEqual(a.answer["ErrorCode"], INVALID_REQUEST, fields)

    def test_where_a_group_begins(self):
        for reset, first in (("earliest", 0), ("by_duration:PT1H30M", 2), ("latest", 4)):
            queue, a = self.begin(f"reset-{first}", start=-1, share_auto_offset_reset=reset)
            queue.feed(2, timestamp=1700000000000)
            queue.feed(2)
            if reset == "latest":
                a.settle()
            queue.feed(2)
            self.assertEqual(a.take()[0][0], first)

    def test_deleted_records_are_passed(self):
        queue, a = self.begin("deleted", 4, 2, 2)
        self.assertEqual(a.take(MaxRecords=1), [(0, 3, 1)])
        a.delete_records("deleted", 0, 6)
        self.assertEqual(a.take(), [(6, 7, 1)])
        self.assertEqual(a.acknowledge((0, 3, RELEASE), (6, 7, ACCEPT)), 0)
        queue.wait_done(8)

    def test_altered_offsets_fence_what_is_in_flight(self):
        queue, a = self.begin("altered", 4)
        a.take()
        queue.state("InitializeShareGroupState", 0, StateEpoch=2, StartOffset=2)
        self.assertEqual(a.acknowledge((0, 3, ACCEPT)), NOT_LEADER)
        self.assertEqual(a.take(), [(2, 3, 1)])

    def test_aborted_records_are_not_delivered(self):
        _, a = self.begin("aborted", share_isolation_level="read_committed")
        for commit in (True, False, True):
            transact(self.node, "aborted", 2, commit)
        wait_until(lambda: a.list_offset("aborted", 0)[1] == 9, 60, "the last marker")
        self.assertEqual(a.take(), [(0, 2, 1), (5, 8, 1)])

    def test_dead_letters(self):
        settings = {"errors_deadletterqueue_topic_name": "dlq.a", "errors_deadletterqueue_copy_record_enable": "true"}
        queue, a = self.begin("dead", 3, share_delivery_count_limit=2, **settings)
        a.take()
        a.acknowledge((0, 2, ACCEPT, REJECT, RELEASE))
        queue.wait_done(2)
        a.take()
        a.acknowledge((2, 2, RELEASE))
        queue.wait_done(3)
        self.assertEqual(a.read_all("dlq.a", 0), [(0, b"k1", b"v"), (1, b"k2", b"v")])
        letters = a.fetch("dlq.a", 0, 0)[2]
        for header in (b"topic\x08dead", b"offset\x022", b"delivery.count\x022", b"message4Offset rejected by client."):
            self.assertIn(b"__dlq.errors." + header, letters)

    def test_a_dead_letter_topic_that_may_not_be_used_holds_nothing_up(self):
        self.node.create_topic("dlq.closed")
        for name in ("dlq.closed", "unprefixed"):
            queue, a = self.begin(f"to-{name}", 1, errors_deadletterqueue_topic_name=name)
            a.take()
            a.acknowledge((0, 0, REJECT))
            queue.wait_done(1)
        self.assertEqual(a.read_all("dlq.closed", 0), [])


class OwnNodes(unittest.TestCase):
    def node(self, **properties):
        given = {key.replace("_", "."): value for key, value in properties.items()}
        return self.enterContext(Node(properties={**PROPERTIES, **given}))

    def test_a_pruned_log_has_the_state_and_the_first_start_offset_after_a_kill(self):
        node = self.node(
            share_coordinator_snapshot_update_records_per_snapshot=2,
            share_coordinator_cold_partition_snapshot_interval_ms=50,
            share_coordinator_state_topic_prune_interval_ms=50,
        )
        idle, busy = Queue(node, "idle", start=-1), Queue(node, "busy")
        with idle.member() as a, busy.member() as b:
            a.settle()
            idle.wait_done(0)
            idle.feed(2)
            busy.feed(20)
            b.take()
            for offset in range(1, 19):
                self.assertEqual(b.acknowledge((offset, offset, ACCEPT)), 0)
            wait_until(lambda: b.list_offset("__share_group_state", 0, -2)[1] > 3, 60, "the log is pruned")
            node.kill()
        node.start()
        with idle.member() as a, busy.member() as b:
            self.assertEqual((a.take(), b.take()), ([(0, 1, 1)], [(0, 0, 1), (19, 19, 1)]))

    def test_partitions_take_turns_and_a_deleted_topic_ends_the_wait(self):
        queue = Queue(self.node(), "turns", partitions=3)
        with queue.member() as a, queue.node.connect() as admin:
            a.settle()
            for number in range(6):
                queue.feed(1, number % 3)
            self.assertEqual([a.take(MaxRecords=1)[0][0] for _ in range(6)], [0, 0, 0, 1, 1, 1])
            a.send_fetch(MaxWaitMs=600000)
            admin.delete_topic("turns")
            a.fetched()
            self.assertEqual({told["ErrorCode"] for told in a.told()}, {100})

    def test_waiting_members_take_turns(self):
        queue = Queue(self.node(), "members")
        members, served = [self.enterContext(queue.member(name)) for name in "abcd"], set()
        for member in members:
            member.settle()
            member.send_fetch(MaxWaitMs=600000)
        for _ in range(12):
            queue.feed(1)
            ready = select.select([member.socket for member in members], [], [], 60)[0]
            member = next(member for member in members if member.socket in ready)
            member.fetched()
            member.send_fetch(MaxWaitMs=600000)
            served.add(member.name)
        self.assertEqual(served, set("abcd"))

    def test_records_that_are_not_in_memory_come_from_disk(self):
        queue = Queue(self.node(), "cold")
        for _ in range(4):
            queue.feed(1, size=150000)
        queue.node.restart()
        with queue.member() as a:
            for offset in range(4):
                for path in (queue.node.data / "cold-0").glob("0*"):
                    with path.open("rb") as file:
                        os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
                a.take(MaxBytes=200000)
                self.assertEqual(a.records, [(offset, b"k0", b"v" * 150000)])

    def test_what_could_not_be_stored_is_told_and_comes_again(self):
        queue = Queue(self.node(), "unstored")
        queue.feed(2)
        with queue.member() as a:
            a.take()
            configure(queue.node, "__share_group_state", TOPIC, max_message_bytes=70)
            self.assertEqual(a.acknowledge((0, 1, ACCEPT)), -1)
            self.assertEqual(a.take(), [(0, 1, 1)])

    def test_without_a_share_coordinator_a_member_is_told_to_try_again(self):
        node = self.node(share_coordinator_state_topic_replication_factor=3)
        queue = Queue(node, "alone", start=None)
        with queue.member() as a:
            wait_until(lambda: a.poll(MaxWaitMs=4000) or a.told(), 120, "an error is told")
            self.assertEqual(a.told()[0]["ErrorCode"], OFFSET_NOT_AVAILABLE)
        self.assertIn("Set share.coordinator.state.topic.replication.factor", node.log_text())

    def test_the_work_of_one_request_to_the_share_coordinator_is_bounded(self):
        queue = Queue(self.node(), "bounded")
        queue.feed(1000)
        with queue.member() as a:

            def errors(api, partitions, group="bounded"):
                answer = ask(a, api, 1, GroupId=group, Topics=[{"TopicId": queue.topic_id, "Partitions": partitions}])
                return [partition["ErrorCode"] for partition in answer["Results"][0]["Partitions"]]

            done = [{"FirstOffset": n, "LastOffset": n, "DeliveryState": 2, "DeliveryCount": 1} for n in range(5, 999)]
            writes = [{"StateEpoch": 1, "StartOffset": n % 3, "StateBatches": [one]} for n, one in enumerate(done)]
            self.assertEqual(errors("WriteShareGroupState", writes), [0])
            self.assertEqual(a.list_offset("__share_group_state", 0)[1], 2)
            self.assertEqual(a.take(), [(2, 4, 1), (999, 999, 1)])
            self.assertEqual(errors("WriteShareGroupState", [{"StateEpoch": n} for n in range(17)]), [INVALID_REQUEST])
            told = errors("ReadShareGroupStateSummary", [{"Partition": n} for n in range(2200)], "g" * 32000)
            self.assertEqual((told[0], told[-1]), (0, INVALID_REQUEST))

    def test_a_stop_amid_locks_a_waiting_fetch_and_dead_letters_loses_nothing(self):
        node = self.node()
        queue = Queue(node, "stopped", errors_deadletterqueue_topic_name="dlq.late")
        queue.feed(3)
        with queue.member("a") as a, queue.member("b") as b:
            a.take()
            b.send_fetch(MaxWaitMs=600000, MinBytes=100000)
            self.assertEqual(a.acknowledge((0, 1, ACCEPT, REJECT)), 0)
            self.assertEqual(node.stop(), 0)
        node.start()
        with queue.member() as a:
            self.assertEqual([acquired[:2] for acquired in a.take()], [(2, 2)])
            queue.wait_done(2)
            self.assertTrue(a.read_all("dlq.late", 0))

    def test_the_limit_of_sessions_and_the_feature(self):
        queue = Queue(self.node(group_share_max_share_sessions=1, group_share_max_size=1), "few")
        with queue.member("a") as a, queue.member("b") as b:
            a.poll()
            b.poll()
            self.assertEqual(b.answer["ErrorCode"], SESSION_LIMIT_REACHED)
            for level, error in ((0, UNSUPPORTED_VERSION), (1, SESSION_NOT_FOUND)):
                update = {"Feature": "share.version", "MaxVersionLevel": level, "UpgradeType": 2 - level}
                ask(a, "UpdateFeatures", 2, FeatureUpdates=[update])
                self.assertEqual(a.acknowledge(), error)

    def test_the_next_leader_goes_on_where_a_killed_one_was(self):
        replicated = {"share.coordinator.state.topic.replication.factor": "3"}
        cluster = self.enterContext(Cluster(properties={**PROPERTIES, **replicated}))
        leader = cluster.leader(cluster.create("moved"))
        cluster.wait_all_in_sync()
        leader.produce("moved", 0, wire.record_batch([(None, b"v")] * 4))
        queue = Queue(leader, "moved", create=False)
        with queue.member(node=next(node for node in cluster.nodes if node is not leader)) as astray:
            wait_until(lambda: astray.poll() or astray.told()[0]["ErrorCode"] == NOT_LEADER, 60, "it is sent away")
            self.assertEqual(astray.told()[0]["CurrentLeader"]["LeaderId"], leader.node_id)
            self.assertEqual([endpoint["Port"] for endpoint in astray.answer["NodeEndpoints"]], [leader.port])
        with queue.member() as a:
            a.take()
            self.assertEqual(a.acknowledge((1, 3, ACCEPT, RELEASE, REJECT)), 0)
            leader.kill()
        with queue.member(node=cluster.leader("moved")) as a:
            self.assertEqual(a.take(), [(0, 0, 1), (2, 2, 2)])


if __name__ == "__main__":
    unittest.main()
