# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""The runbook offline-partitions.md, and unclean-election.md and truncated-records.md after its last step."""

import itertools
import os
import re
import shutil
import unittest

from lib.effort import effort
from lib.node import wait_until
from lib.runbook import TOPIC, Records, Runbook, SeparateRoles, node_id, start
from lib.watching import metrics, watched

OFFLINE = Runbook("offline-partitions")
UNCLEAN = Runbook("unclean-election")
TRUNCATED = Runbook("truncated-records")
UNCLEAN_ELECTIONS = "kafka_controller_controllerstats_uncleanleaderelections_total"


def segment(broker):
    return broker.data / f"{TOPIC}-0" / f"{0:020}.log"


class OfflinePartitions(unittest.TestCase):
    def begin(self, min_isr, settings=None):
        self.cluster = self.enterContext(SeparateRoles(settings))
        self.first, self.second, self.third = self.cluster.brokers
        self.records = Records(self.cluster.brokers, min_isr=min_isr)
        self.records.write(10)

    def column(self, broker, name):
        line = OFFLINE.run("--unavailable-partitions", {"HOST:PORT": broker.bootstrap})
        return re.search(rf"\t{name}: ([\d,]*)", line)[1]

    def test_an_eligible_replica_is_elected_when_it_returns(self):
        self.begin(min_isr=2)
        self.third.stop()
        self.records.write(5)
        self.second.stop()
        self.first.stop()
        self.third.start()
        self.assertEqual(self.column(self.third, "Elr"), "101,102")
        self.second.start()
        self.records.assert_all_served()
        self.assertEqual(self.cluster.counter(UNCLEAN_ELECTIONS), 0)

    def test_the_longest_log_wins_in_whatever_order_crashed_brokers_return(self):
        self.begin(min_isr=1, settings={"castellan.log.sync.enable": "false"})
        for order in list(itertools.permutations(self.cluster.brokers))[: effort(2, 6)]:
            size = segment(self.first).stat().st_size
            self.records.write(4)
            last = self.records.leader()
            short, complete = (broker for broker in self.cluster.brokers if broker is not last)
            for broker in (short, complete, last):
                self.cluster.kill(broker)
            os.truncate(segment(last), size)  # as a power failure does
            os.truncate(segment(short), (size + segment(short).stat().st_size) // 2)
            for broker in order:
                broker.start()
            self.records.assert_all_served()

    def test_a_forced_election_takes_the_most_complete_log_and_the_lost_records_can_be_read_from_a_copy(self):
        self.begin(min_isr=1)
        for broker in (self.second, self.third):
            broker.stop()
            self.records.write(5)
        checkpoint = self.first.data / "replication-offset-checkpoint"
        wait_until(
            lambda: checkpoint.exists() and f"{TOPIC} 0 20" in checkpoint.read_text(),
            30,
            "the high watermark is stored",
        )
        self.cluster.kill(self.first)
        start(self.second, self.third)
        self.assertEqual(self.column(self.second, "LastKnownElr"), str(node_id(self.first)))
        OFFLINE.run("--topic orders", {"HOST:PORT": self.second.bootstrap})
        self.assertIs(self.records.leader(), self.third)
        self.assertEqual(self.cluster.counter(UNCLEAN_ELECTIONS), 1)

        metadata = self.cluster.controllers[0].metadata_log / f"{0:020}.log"
        self.assertIn('"leader":103', UNCLEAN.run("--cluster-metadata-decoder", {"SEGMENT.log": metadata}))
        copy = shutil.copytree(segment(self.first).parent, self.first.folder / "copy") / segment(self.first).name
        lost, self.records.values[0] = self.records.values[0][15:], self.records.values[0][:15]
        self.records.write(1)
        watched(self.first).start()
        self.records.assert_all_served()
        (truncated,) = segment(self.first).parent.glob("*.truncated")
        for file in (copy, shutil.copy(truncated, self.first.folder / f"{15:020}.log")):
            dump = UNCLEAN.run("--print-data-log", {"COPY.log": file})
            self.assertEqual([value for value in lost if value.decode() not in dump], [])
        self.assertIn("were committed here", self.first.log_text())
        self.produce_again(truncated, lost)

    def produce_again(self, file, lost):
        def kept_files():
            return metrics(self.first)["castellan_truncated_record_files"]

        wait_until(lambda: kept_files() == 1, 30, "the file is counted")
        self.assertEqual(TRUNCATED.run("find ", {"LOG_DIR": self.first.data}).split(), [str(file)])
        folder = {"FOLDER": file.parent}
        listed = TRUNCATED.run("resend FOLDER", folder)
        self.assertEqual(re.findall(rb'value: "(.*)"', listed.encode()), lost)
        TRUNCATED.run("--topic", {**folder, "HOST:PORT": self.first.bootstrap, "TOPIC": TOPIC, "PARTITION": 0})
        self.records.values[0] += lost
        self.records.assert_all_served()
        TRUNCATED.run("rm ", folder)
        wait_until(lambda: kept_files() == 0, 30, "the alert ends")

    def test_an_empty_replica_is_elected_and_reported_when_every_disk_is_new(self):
        self.begin(min_isr=2)
        for broker in self.cluster.brokers:
            self.cluster.kill(broker)
            shutil.rmtree(broker.data)
            broker.format()
        start(*self.cluster.brokers)
        self.records.values = [[]]
        self.records.wait_for_isr(*self.cluster.brokers)
        self.records.write(1)
        self.records.assert_all_served()
        self.assertEqual(self.cluster.counter("castellan_empty_replica_elections_total"), 1)


if __name__ == "__main__":
    unittest.main()
