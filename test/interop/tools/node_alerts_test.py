# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""The alerts for failures of one broker, its disks and its clients, each on a real node that is broken on purpose."""

import functools
import itertools
import re
import resource
import shutil
import struct
import subprocess
import time
import unittest
from pathlib import Path
from unittest import mock

from lib import secure, transactions, wire
from lib.alert_case import RULES, AlertCase
from lib.loop_disk import LoopDisk
from lib.messages import ask
from lib.node import Node, wait_until
from lib.page_stage import commit
from lib.sealed_segments import append, flip_byte, segment
from lib.slow_journal import with_slow_journal

DESCRIBE_CONFIGS = 32
BATCH = wire.record_batch([(b"key", b"value")])


class BrokenNode(AlertCase):
    def setUp(self):
        self.node = self.enterContext(Node("castellan", start=False))

    def start(self, properties=None):
        self.node.properties.update(properties or {})
        self.start_watched(self.node)
        self.assert_quiet()

    def start_on_a_disk_of_its_own(self):
        self.node.properties["metadata.log.dir"] = str(self.node.folder / "metadata")
        disk = LoopDisk.under(self.node)
        self.addCleanup(disk.close)
        self.addCleanup(self.node.close)
        self.start()
        self.node.create_topic("t")
        self.node.produce("t", 0, BATCH)
        return disk

    def test_a_disk_fills_up_and_then_hangs(self):
        disk = self.start_on_a_disk_of_its_own()
        filling = f'ALERTS{{alertname="CastellanDiskFilling", job="{self.id()}", alertstate="firing"}}'

        def is_reported():
            return str(self.node.data) in str(self.prometheus.series(filling))

        self.assertFalse(is_reported())
        disk.fill(leave_bytes=8 << 20)
        wait_until(is_reported, 60, self.alerts, 0.1)
        disk.free()

        fsfreeze = shutil.which("fsfreeze", path="/usr/sbin:/sbin:/usr/bin")
        subprocess.run([fsfreeze, "--freeze", disk.path], check=True)
        try:
            self.enterContext(self.node.connect()).send_produce("t", 0, BATCH)
            self.assert_fires("BrokerHangs")
        finally:
            subprocess.run([fsfreeze, "--unfreeze", disk.path], check=True)
        self.assert_fires("EventLoopStalled")

    def test_one_of_two_disks_fails(self):
        disk = LoopDisk(self.node.folder / "second")
        self.addCleanup(disk.close)
        self.addCleanup(self.node.close)
        self.start({"log.dirs": f"{self.node.data},{disk.path / 'data'}"})
        self.node.create_topic("t", 4)
        disk.shut_down()
        with self.node.connect() as client:
            for partition in range(4):
                client.produce("t", partition, BATCH)
        self.assert_fires("LogDirectoryOffline", "OfflinePartitions", also=("OfflineReplicas",))

    def test_a_segment_is_corrupt(self):
        self.start()
        self.node.create_topic("t", segment_bytes=1 << 20, cleanup_policy="compact", min_compaction_lag_ms=3600000)
        append(self.node, "t", "abcdefghij")
        flip_byte(segment(self.node, "t", 0), 300_000)
        with self.node.connect() as admin:
            self.assertEqual(admin.set_configs(2, "t", {"min.compaction.lag.ms": "0"}), 0)
        self.assert_fires("CleanerStuck", "DamagedPartitions")

    def test_the_journal_is_slow_and_then_loses_a_file(self):
        self.start()
        self.node.create_topic("t")
        self.node.stop()
        (self.node.folder / "slow").touch()
        self.node.start(prefix=with_slow_journal(self.node))

        def is_slow():
            self.node.produce("t", 0, BATCH)
            return "SlowSyncs" in self.alerts("firing")

        wait_until(is_slow, 60, self.alerts)
        self.node.kill()
        (self.node.data / "castellan.journal.0").unlink()
        self.node.start()
        self.assert_fires("JournalDamaged", also=("UncleanElection",))

    def test_a_log_cannot_be_recovered(self):
        self.start()
        self.node.create_topic("t")
        self.node.produce("t", 0, BATCH)
        self.node.stop()
        obstacle = self.node.data / "t-0" / "leader-epoch-checkpoint"
        obstacle.unlink()
        obstacle.mkdir()
        self.node.start()
        self.assert_fires("LogRecoverySlow", "OfflineReplicas", also=("MetadataApplyErrors",))
        obstacle.rmdir()
        wait_until(lambda: "LogRecoverySlow" not in self.alerts(), 60, self.alerts, 0.1)

    def test_a_client_saturates_an_event_loop(self):
        self.start()
        wait_until(lambda: "EventLoopSaturated" not in self.alerts(), 60, self.alerts, 0.1)
        client = self.enterContext(self.node.connect(timeout=60))
        # The client does not decode the responses, so it spends far less time than the node.
        all_broker_settings = wire.array([b"\x04" + wire.string(str(self.node.properties["node.id"])) + b"\xff" * 4])

        def is_reported():
            for _ in range(500):
                client.send(DESCRIBE_CONFIGS, 1, all_broker_settings + b"\x01")
            for correlation in range(client.correlation - 499, client.correlation + 1):
                client.receive(correlation)
            return "EventLoopSaturated" in self.alerts("firing")

        wait_until(is_reported, 60, self.alerts, 0)

    def test_a_folder_belongs_to_no_partition(self):
        self.start()
        self.node.create_topic("t")
        self.node.produce("t", 0, BATCH)
        self.node.stop()
        unknown = shutil.copytree(self.node.data / "t-0", self.node.data / "unknown-0")
        (unknown / "partition.metadata").write_text("version: 0\ntopic_id: AAAAAAAAAAcAAAAAAAAABw")
        self.node.start()
        self.assert_fires("StrayReplicas")

    def test_a_transaction_stays_open_and_a_consumer_falls_behind(self):
        self.start()
        self.node.create_topic("t")
        producer = self.enterContext(transactions.Producer([self.node], "p", transactions.NEW))
        with mock.patch.object(wire, "time", mock.Mock(wraps=time, time=lambda: time.time() - 3600)):
            producer.write("t", 0, b"written an hour ago")
        self.assert_fires("HangingTransaction")
        producer.end(False)
        self.assert_quiet()

        commit([self.node], "slow", "t", [0])

        def is_reported():
            self.node.produce("t", 0, wire.record_batch([(None, b"")] * 200))
            return "ConsumerLagGrowing" in self.alerts("firing")

        wait_until(is_reported, 60, self.alerts, 0.1)

    def test_descriptors_and_series_reach_their_limits(self):
        self.start()
        self.node.create_topic("t", 3)
        for _ in range(100):
            self.enterContext(self.node.connect()).api_versions()
        used = len(list(Path(f"/proc/{self.node.process.pid}/fd").iterdir()))
        with self.node.connect() as admin:
            self.assertEqual(admin.set_configs(4, "", {"castellan.metrics.max.series": "5"}), 0)
        resource.prlimit(self.node.process.pid, resource.RLIMIT_NOFILE, (used + 5, used + 5))
        self.assert_fires("DescriptorsRunOut", "SeriesOmitted")

    def test_an_application_creates_a_producer_for_each_record(self):
        self.start()
        self.node.create_topic("t")
        with self.node.connect() as client:
            for producer_id in range(501):
                client.produce("t", 0, wire.record_batch([(None, b"value")], producer_id, 0, 0))
        self.assert_fires("ManyProducerIds")

    def test_stalled_producers_fill_the_memory_for_requests(self):
        self.start({"castellan.request.memory.max.bytes": str(16 << 20)})
        for _ in range(20):
            self.enterContext(self.node.connect()).send_raw(struct.pack(">ih", 900_000, wire.PRODUCE) + bytes(40_000))
        self.assert_fires("RequestMemoryFull")

    def test_committed_offsets_fill_the_memory_of_a_small_node(self):
        self.node.properties["castellan.reactors"] = "1"
        self.node.start = functools.partial(self.node.start, prefix=("prlimit", f"--data={256 << 20}"))
        self.start()
        self.node.create_topic("t", 100)
        commit([self.node], "first", "t", [0])
        offsets = [{"PartitionIndex": index, "CommittedMetadata": "m" * 4000} for index in range(100)]
        with self.node.connect() as client:
            for group in range(250):
                ask(client, "OffsetCommit", 8, GroupId=str(group), Topics=[{"Name": "t", "Partitions": offsets}])
        self.assert_fires("MemoryFilling")

    def test_a_certificate_expires_within_days(self):
        authority = secure.Authority(self.node.folder)
        own = authority.issue("node")
        secure.listen(self.node, SAFE=("SSL", secure.stores(own, authority)))
        self.start()
        short = secure.run("openssl", "x509", "-in", own.crt, "-days", "3", "-signkey", own.key)
        own.pem.write_bytes(own.key.read_bytes() + short)
        self.node.restart()
        self.assert_fires("CertificateExpires")


class Coverage(unittest.TestCase):
    def test_each_alert_has_a_test_with_real_nodes(self):
        files = Path(__file__).parent.glob("*alerts_test.py")
        named = set(itertools.chain(*(re.findall(r'"(?:Castellan)?(\w+)"', path.read_text()) for path in files)))
        self.assertLessEqual(set(re.findall(r"alert: Castellan(\w+)", RULES)), named)


if __name__ == "__main__":
    unittest.main()
