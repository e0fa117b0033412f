# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""The doctor and the web page name the same reason for each fault of a running cluster."""

import shutil
import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from lib import secure, wire
from lib.doctor import DoctorCase, format_node
from lib.failing_disks import fill, mount_small_disk
from lib.node import wait_until
from lib.page_stage import block_replica, state
from lib.quorum import Broker
from lib.watching import watched

BROKER = 4
KAFKA_STORAGE_ERROR = 56


class RunningCluster(DoctorCase):
    """Node 1 is the controller and a broker, and serves the page. Broker 7 is formatted by start()."""

    def setUp(self):
        self.first = watched(self.node())
        self.second = self.enterContext(Broker("castellan", 7))
        self.second.properties["controller.quorum.bootstrap.servers"] = f"127.0.0.1:{self.first.controller_port}"
        self.target = ["--bootstrap-server", self.first.bootstrap]

    def start(self):
        self.first.start()
        format_node(self.second)
        self.second.start()
        self.admin = self.enterContext(self.first.connect(timeout=30))

    def create(self, name, replicas, **configs):
        self.assertEqual(self.admin.create_topic(name, configs=configs, replicas=[replicas]), 0)

    def assert_doctor_names(self, target, check, reason, *words):
        def found():
            self.last = self.findings(target)
            return [one for one in self.last if (one["check"], one.get("reason")) == (check, reason)]

        finding = wait_until(found, 30, lambda: self.last, interval=0.2)[0]
        for word in words:
            self.assertIn(str(word), finding["problem"])
        return finding

    def assert_both_name(self, check, effect, reason, *words):
        def rows():
            shown = state(self.first)["problems"]["rows"]
            return [row for row in shown if (row["effect"], row["reason"]) == (effect, reason)]

        row = wait_until(rows, 30, lambda: state(self.first)["problems"], interval=0.2)[0]
        for word in words:
            self.assertIn(str(word), f"{row['cause']} {row['partitions']}")
        return self.assert_doctor_names(self.target, check, reason, *words)

    def test_a_stopped_broker_makes_a_partition_refuse_writes(self):
        self.start()
        self.create("strict", [1, 7], **{"min.insync.replicas": "2"})
        self.second.stop()
        words = "Broker 7 is fenced", "min.insync.replicas is 2", "strict-0"
        for target in self.target, self.first:
            finding = self.assert_doctor_names(target, "under-min-isr", "broker-fenced", *words)
            self.assertEqual((finding["severity"], finding["partitions"]), ("error", ["strict-0"]))

        def reasons():
            key = state(self.first)["topics"]["rows"][0]["key"]
            partition = state(self.first, open=key)["topics"]["rows"][0]["details"]["rows"][0]
            return [(one["effect"], one["reason"]) for one in partition["reasons"]]

        wait_until(lambda: reasons() == [("under_min_isr", "broker-down")], 30, reasons)

    def test_the_only_controller_is_killed(self):
        watched(self.second)
        self.start()
        self.first.kill()
        target = ["--bootstrap-server", self.second.bootstrap, "--timeout-ms", "2000"]
        finding = self.assert_doctor_names(target, "no-leader", "no-quorum-leader", "The quorum has no leader")
        self.assertEqual(finding["severity"], "error")
        self.assertNotIn("principal", str(self.last))

        def rows():
            return [(row["effect"], row["reason"]) for row in state(self.second)["problems"]["rows"]]

        wait_until(lambda: ("no_quorum_leader", "no-quorum-leader") in rows(), 30, rows)

    def test_a_log_directory_is_offline(self):
        spare = self.second.folder / "spare"
        self.second.properties |= {"log.dirs": f"{self.second.data},{spare}", "cordoned.log.dirs": self.second.data}
        self.start()
        self.create("t", [1, 7])
        wait_until((spare / "t-0").exists, 30, self.second.log_tail)
        self.second.stop()
        shutil.rmtree(spare)
        spare.write_text("not a directory")
        self.second.start()
        self.assert_both_name("under-replicated", "under_replicated", "offline-directory", spare, "t-0")
        self.assert_both_name("offline-directory", "directory_offline", "offline-directory", spare)

    def test_the_only_replica_cannot_be_opened(self):
        self.start()
        block_replica(self.second, "alone-0")
        self.create("alone", [7])
        self.assert_both_name("writes-refused", "refuses_writes", "offline-replica", "Broker 7", "alone-0")

    def test_a_forgotten_throttle(self):
        self.start()
        self.create("t", [1, 7], **{"follower.replication.throttled.replicas": "*"})
        with self.second.connect() as admin:
            self.assertEqual(admin.set_configs(BROKER, "7", {"follower.replication.throttled.rate": "1000"}), 0)
        self.wait_until_found(self.target, "stale-throttles")
        [stale] = [finding for finding in self.findings(self.target) if finding["check"] == "stale-throttles"]
        self.assertIn("follower.replication.throttled.rate=1000 on broker 7", stale["problem"])
        self.assertIn("--alter --topic t --delete-config", stale["remedy"])
        self.second.stop()
        batch = wire.record_batch([(None, bytes(600_000))])
        for _ in range(12):
            self.first.produce("t", 0, batch)
        self.second.start()
        self.assert_both_name("under-replicated", "under_replicated", "throttle", "1000 bytes per second on broker 7")

    def test_a_full_disk_under_partitions_that_are_in_sync(self):
        mount_small_disk(self, self.second.data, 30)
        self.start()
        self.create("t", [7])
        batch = wire.record_batch([(None, bytes(10_000))])
        self.second.produce("t", 0, batch)
        with open(self.second.data / "room for the metadata log", "wb") as room:
            room.write(bytes(1 << 20))
        fill(self.second.data)
        Path(room.name).unlink()
        with self.second.connect() as producer:
            wait_until(lambda: producer.produce("t", 0, batch)[0] == KAFKA_STORAGE_ERROR, 30, "a refused write")
        self.assert_both_name("writes-refused", "refuses_writes", "full-disk", self.second.data, "t-0")
        self.assertEqual(state(self.first)["topics"]["rows"][0]["refusing"], 1)

    def test_a_forgotten_cordon(self):
        self.first.properties["default.replication.factor"] = "2"
        self.second.properties["cordoned.log.dirs"] = "*"
        self.start()
        finding = self.assert_both_name("cordoned", "creation_blocked", "cordon", ": 7.", "above 1")
        self.assertEqual(finding["severity"], "error")
        self.second.stop()
        self.assert_finds(self.second, "warning cordoned", "cordoned.log.dirs", options=["--offline"])

    def test_a_running_broker_lacks_the_listener_of_the_doctor(self):
        port = secure.listen(self.first, CLIENTS=("PLAINTEXT", {}))["CLIENTS"]
        self.start()
        self.create("t", [7, 1])
        target = ["--bootstrap-server", f"127.0.0.1:{port}"]
        self.assert_doctor_names(target, "listener", "missing-listener", "Broker 7", "no listener CLIENTS", "t-0")
        self.assertEqual(len(self.last), 1, self.last)

    def test_requests_are_limited_below_the_size_of_a_batch(self):
        self.first.properties["socket.request.max.bytes"] = "500000"
        self.assert_finds(self.first, "warning request-size", "message.max.bytes is 1048588", "is 500000")
        self.start()
        self.create("large", [1], **{"max.message.bytes": "600000"})
        wait_until(lambda: len(self.findings(self.target)) == 2, 30, lambda: self.findings(self.target))
        findings = self.assert_finds(self.target, "warning request-size", "Broker 1")
        self.assertIn("Topic large: max.message.bytes is 600000", findings[1]["problem"])


if __name__ == "__main__":
    unittest.main()
