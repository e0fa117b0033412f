# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""The last leader of a partition returns with a new disk, in a cluster with a node of Apache Kafka."""

import shutil
import unittest

from lib.messages import ask
from lib.node import wait_until
from lib.quorum import Broker, Quorum
from lib.runbook import SHORT_TIMEOUTS, TOPIC, Records, start


def replace_disk(broker):
    shutil.rmtree(broker.data)
    broker.format()


def has_online_replica(broker):
    with broker.connect() as connection:
        described = ask(connection, "DescribeTopicPartitions", 0, Topics=[{"Name": TOPIC}], ResponsePartitionLimit=1)
    return not described["Topics"][0]["Partitions"][0]["OfflineReplicas"]


class NewDisk(unittest.TestCase):
    def test_an_empty_broker_of_apache_kafka_loses_against_one_that_reports_records(self):
        quorum = self.enterContext(Quorum(["castellan"], start=False, properties=SHORT_TIMEOUTS))
        ours, theirs = quorum.broker, self.enterContext(Broker("kafka", 102))
        theirs.properties["controller.quorum.bootstrap.servers"] = quorum.bootstrap_controllers
        for broker in (ours, theirs):
            broker.properties["broker.heartbeat.interval.ms"] = "300"
        quorum.start()
        theirs.format()
        theirs.start()
        records = Records([ours, theirs], min_isr=1)
        records.write(10)
        ours.stop()
        records.wait_for_isr(theirs)
        theirs.kill()
        replace_disk(theirs)
        start(theirs, ours)
        records.assert_all_served()

    def test_a_controller_of_apache_kafka_ignores_the_reports_and_elects_a_replica_without_a_folder(self):
        quorum = self.enterContext(Quorum(["kafka"], "castellan", properties={"broker.session.timeout.ms": "5000"}))
        broker = quorum.broker
        records = Records([broker], min_isr=1)
        records.write(10)
        broker.stop()
        replace_disk(broker)
        broker.start()
        # That controller elects when a broker is unfenced, and only by the directories that it knew before.
        wait_until(lambda: has_online_replica(broker), 30, records.logs)
        broker.restart()
        records.values = [[]]
        records.write(1)
        records.assert_all_served()


if __name__ == "__main__":
    unittest.main()
