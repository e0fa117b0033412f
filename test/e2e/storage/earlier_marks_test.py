# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""Directories in which 1.2.0 has left its marks open whole (test/golden/earlier/README.md)."""

import json
import unittest

from lib import tiered, wire
from lib.marked_archives import MARKS, RECORD, MarkedCluster
from lib.node import wait_until
from lib.paths import skip, system_under_test
from lib.runbook import start


def setUpModule():
    if system_under_test() != "castellan":
        skip("it is our own past")


class Marks(unittest.TestCase):
    def unpack(self, name):
        self.expected = json.loads((MARKS / f"{name}.json").read_text())
        if self.expected["shape"]["is_tiered"]:
            self.enterContext(tiered.only_loopback())
        self.cluster = self.enterContext(MarkedCluster(**self.expected["shape"]))
        self.cluster.unpack(name)
        for mark in self.expected["marks"]:
            self.assertTrue(any(self.cluster.folder.glob(mark)), mark)
        return self.cluster

    def assert_served(self):
        for topic, served in self.expected["served"].items():

            def describe(topic=topic, served=served):
                return f"{topic}: {self.cluster.served(topic)} is {served}\n{self.cluster.logs()}"

            wait_until(lambda topic=topic, served=served: self.cluster.served(topic) == served, 60, describe)

    def lasting_files(self):
        return {*self.cluster.folder.glob("node-*/*/*-stray/*.log"), *self.cluster.folder.rglob("*.truncated")}

    def open_whole(self, name, expired=0):
        """Starts twice. `expired` is the number of stored records below the log start offset."""
        cluster = self.unpack(name)
        stored, files = [cluster.stored(broker) for broker in cluster.brokers], self.lasting_files()
        for _ in range(2):
            cluster.start()
            self.assert_served()
            for node in reversed(cluster.nodes):
                self.assertEqual(node.stop(), 0)
        for broker, before in zip(cluster.brokers, stored, strict=True):
            self.assertLessEqual(len(before - cluster.stored(broker)), expired, "records were deleted")
        self.assertLessEqual(files, self.lasting_files())
        cluster.start()
        for topic, served in self.expected["served"].items():
            leader = wait_until(lambda topic=topic: cluster.served(topic) and cluster.leader(topic), 60, cluster.logs)
            self.assertEqual(leader.produce(topic, 0, wire.record_batch([(None, b"next")])), served["end"])

    def test_a_returned_stray_before_its_rescan(self):
        self.open_whole("rescan")

    def test_a_failed_sync(self):
        self.open_whole("sync_failed")

    def test_the_copy_of_a_move_beside_its_original(self):
        self.open_whole("incomplete_copy_beside_its_original")

    def test_the_copy_of_a_move_alone(self):
        self.open_whole("incomplete_copy_alone")

    def test_a_log_start_that_a_full_disk_kept_out_of_the_checkpoint(self):
        self.open_whole("start_mark", expired=3)

    def test_the_lost_end_of_an_only_tiered_replica(self):
        self.open_whole("lost_end")

    def test_a_leader_that_has_not_checked_the_archive(self):
        self.open_whole("archive_unchecked")

    def test_a_lost_history_beside_a_leader_and_as_the_only_replica(self):
        self.open_whole("lost_history")

    def test_a_lost_history_on_all_replicas(self):
        self.open_whole("lost_history_on_all")

    def test_lost_records_on_all_replicas(self):
        self.open_whole("records_lost_on_all")

    def test_maybe_committed_records_on_all_replicas(self):
        self.open_whole("maybe_committed_on_all")

    def test_maybe_committed_records_of_a_leader(self):
        self.open_whole("maybe_committed")

    def test_strays_and_truncated_records(self):
        self.open_whole("strays")

    def truncate_maybe_committed_records(self, leads_first):
        cluster = self.unpack("maybe_committed")
        marked, other = cluster.brokers
        start(cluster.controller)
        if leads_first:
            marked.start()
            wait_until(lambda: cluster.force_election(marked, "t"), 60, cluster.logs, 0.2)
            marked.stop()
        other.start()
        wait_until(lambda: cluster.force_election(other, "t"), 60, cluster.logs, 0.2)
        marked.start()
        self.assertEqual(wait_until(lambda: cluster.served("t"), 60, cluster.logs)["end"], 4)
        kept = b"".join(path.read_bytes() for path in marked.data.glob("t-0/*.committed.*.truncated"))
        values = [value.encode() for value in self.expected["served"]["t"]["records"].values()]
        self.assertEqual(RECORD.findall(kept), values[4:])

    def test_maybe_committed_records_outlast_a_truncation(self):
        self.truncate_maybe_committed_records(leads_first=False)

    def test_they_do_so_also_after_the_replica_has_led_below_the_minimum_isr(self):
        self.truncate_maybe_committed_records(leads_first=True)


if __name__ == "__main__":
    unittest.main()
