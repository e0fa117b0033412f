# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""The continuous mode meets lost segments, unclean elections, small disks and power failures."""

import signal
import subprocess
import unittest

from lib import wire
from lib.balancing import BROKER, PROPERTIES
from lib.loop_disk import LoopDisk, cut_power
from lib.node import wait_until
from lib.paths import castellan_binary
from lib.quorum import Broker, Quorum
from lib.runbook import start

SETTINGS = {
    **PROPERTIES,
    "castellan.balance.mode": "repair",
    "castellan.balance.interval.ms": "200",
    "castellan.balance.broker.failure.ms": "3000",
    "castellan.unclean.recovery.timeout.ms": "1000",
    "replica.fetch.max.bytes": "1048576",
    "replica.fetch.response.max.bytes": "1048576",
}


class BalancerFailures(unittest.TestCase):
    def setUp(self):
        quorum = self.enterContext(Quorum(["castellan"], start=False, properties=SETTINGS))
        (self.controller,) = quorum.controllers
        self.first, self.second, self.third = self.brokers = [Broker("castellan", id) for id in (11, 12, 13)]
        for broker in self.brokers:
            self.enterContext(broker)
            broker.properties.update(SETTINGS)
            broker.properties["controller.quorum.bootstrap.servers"] = quorum.bootstrap_controllers

    def begin(self, replicas, **configs):
        for node in self.controller, *self.brokers:
            node.format()
        start(self.controller, *self.brokers)
        with self.first.connect(timeout=60) as admin:
            wait_until(lambda: len(admin.metadata()[0]) == 3, 60, "all brokers are unfenced")
            self.assertEqual(admin.create_topic("t", replicas=replicas, configs=configs), 0)

    def write(self, count, size=100_000, partition=0):
        for _ in range(count):
            self.first.produce("t", partition, wire.record_batch([(None, bytes(size))]))

    def state(self, partition=0):
        """The leader, the replicas and the ISR."""
        with self.third.connect(timeout=60) as connection:
            return connection.replicas(["t"])["t"][partition]

    def wait_for_replicas(self, replicas, partition=0):
        """Until these are all replicas, and in sync. Returns the leader."""
        wanted = [replicas, replicas]
        wait_until(lambda: [sorted(ids) for ids in self.state(partition)[1:]] == wanted, 60, lambda: str(self.state()))
        return self.brokers[self.state(partition)[0] - 11]

    def wait_for_records(self, leader, count):
        def records():
            try:
                with leader.connect(timeout=60) as connection:
                    return len(connection.read_all("t", 0))
            except ValueError:  # it does not know yet that it leads
                return None

        wait_until(lambda: records() == count, 60, lambda: f"{records()} of {count} records")

    def wait_for_log(self, node, words):
        wait_until(lambda: words in node.log_text(), 60, lambda: f"{words}\n{node.log_tail()}")

    def cordon(self, broker):
        with broker.connect(timeout=60) as admin:
            self.assertEqual(admin.set_configs(BROKER, broker.properties["node.id"], {"cordoned.log.dirs": "*"}), 0)

    def disk_for(self, broker, disk):
        self.addCleanup(disk.close)
        self.addCleanup(lambda: broker.running() and broker.kill())
        return disk

    def test_a_dead_broker_with_the_only_copy_of_a_segment_keeps_its_replica(self):
        self.begin([[11, 12]], **{"segment.bytes": "1048576"})
        self.write(40)
        self.second.stop()
        self.first.stop()
        sorted((self.first.data / "t-0").glob("*.log"))[1].unlink()
        self.first.start()
        self.wait_for_log(self.first, "Broker 13 does not copy past them, because broker 12 may have them")
        self.second.start()
        self.wait_for_records(self.wait_for_replicas([11, 13]), 40)

    def replace_leader_uncleanly(self, take_away, bring_back):
        self.begin([[11, 12]])
        self.write(1)
        self.second.stop()
        self.write(3)
        take_away()
        self.second.start()
        wait_until(lambda: self.state()[0] == -1, 60, "the partition has no leader")
        election = "leader-election --election-type unclean --topic t --partition 0 --bootstrap-server"
        subprocess.run([castellan_binary(), *election.split(), self.third.bootstrap], check=True, capture_output=True)
        self.wait_for_replicas([12, 13])
        bring_back()
        self.wait_for_log(self.first, "is kept, because")
        (log,) = self.first.data.glob("t-0.*-stray/*.log")
        self.assertGreater(log.stat().st_size, 400_000)

    def test_the_stopped_leader_of_an_unclean_election_keeps_its_folder(self):
        self.replace_leader_uncleanly(self.first.stop, self.first.start)

    def test_the_paused_leader_of_an_unclean_election_keeps_its_folder(self):
        self.replace_leader_uncleanly(self.first.pause, lambda: self.first.process.send_signal(signal.SIGCONT))

    def test_a_move_takes_the_records_above_a_high_watermark_that_stands_still(self):
        self.begin([[11, 12]], **{"min.insync.replicas": "2"})
        self.write(1)
        self.second.stop()
        with self.first.connect(timeout=60) as producer:
            self.assertEqual(producer.set_configs(BROKER, "", {"castellan.balance.broker.failure.ms": "-1"}), 0)
            for _ in range(60):
                self.assertEqual(producer.produce("t", 0, wire.record_batch([(None, bytes(100_000))]), acks=1)[0], 0)
        self.cordon(self.first)
        wait_until(lambda: self.state()[0] == 13, 60, lambda: str(self.state()))
        self.second.start()
        self.wait_for_records(self.wait_for_replicas([12, 13]), 61)

    def test_a_moved_replica_is_synced_before_the_old_one_is_removed(self):
        disk = self.disk_for(self.third, LoopDisk.under(self.third, megabytes=64))
        self.begin([[11]])
        self.write(20)
        self.cordon(self.second)
        wait_until(lambda: "cordoned" in self.status(), 60, self.status)
        self.cordon(self.first)
        self.wait_for_replicas([13])
        cut_power([(self.third, disk)])
        self.third.start()
        self.wait_for_records(self.third, 20)

    def status(self):
        command = [castellan_binary(), "balance", "status", "--bootstrap-server", self.first.bootstrap]
        return subprocess.run(command, capture_output=True, text=True).stdout

    def test_new_replicas_go_to_the_disk_that_has_room(self):
        sizes = {"small": 32, "large": 128}
        disks = [self.disk_for(self.third, LoopDisk(self.third.folder / name, sizes[name])) for name in sizes]
        self.third.properties["log.dirs"] = ",".join(str(disk.path / "data") for disk in disks)
        self.third.properties["metadata.log.dir"] = str(self.third.data)
        self.begin([[11, 12]] * 2)
        for partition in 0, 1:
            self.write(60, 500_000, partition)
        self.second.kill()
        for partition in 0, 1:
            self.wait_for_replicas([11, 13], partition)
        self.assertEqual(list(disks[0].path.glob("data/t-*")), [])

    def test_a_copy_on_a_disk_that_fills_goes_to_another_broker(self):
        self.third.properties["metadata.log.dir"] = str(self.third.folder / "metadata")
        disk = self.disk_for(self.third, LoopDisk.under(self.third, megabytes=64))
        self.begin([[11]])
        self.write(100)
        self.second.stop()
        with self.first.connect(timeout=60) as admin:
            self.assertEqual(admin.set_configs(BROKER, "", {"castellan.balance.throttle.bytes.per.second": "1"}), 0)
            self.cordon(self.first)
            wait_until(lambda: any(self.third.data.glob("t-0/*.log")), 60, "the copy begins")
            disk.fill()
            self.wait_for_log(self.controller, "takes broker 13 out of the reassignment of t-0")
            self.second.start()
            self.assertEqual(admin.set_configs(BROKER, "", {"castellan.balance.throttle.bytes.per.second": None}), 0)
        self.wait_for_records(self.wait_for_replicas([12]), 100)


if __name__ == "__main__":
    unittest.main()
