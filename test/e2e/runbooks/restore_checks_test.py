# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""doc/operations/tiered-restore.md beside a cluster that still runs, and in a prefix that two clusters share."""

import shutil
import subprocess
import unittest

from lib import tiered
from lib.doctor import OTHER_CLUSTER_ID, DoctorCase, format_node
from lib.node import CLUSTER_ID, wait_until
from lib.paths import castellan_binary
from lib.tiered import TieredCase, folder_settings

TOPIC_RESOURCE = 2
OFFSET_OUT_OF_RANGE = 1


def restore(node, *arguments):
    command = [castellan_binary(), "restore", *map(str, arguments), "--config", node.write_properties()]
    return subprocess.run(command, capture_output=True, text=True, timeout=90)


class RestoreChecks(TieredCase, DoctorCase):
    def production(self, topic="t", **configs):
        node = self.node(folder_settings(self.root)).start()
        node.create_topic(topic, **tiered.TOPIC | configs)
        self.offload(node, topic)
        return node

    def offload(self, node, topic="t"):
        self.write_segments(node, topic, 3)
        self.wait_offloaded(node, topic)

    def succeeds(self, node, *arguments):
        done = restore(node, *arguments)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)

    def restored(self, *choices, settings=None, cluster_id=CLUSTER_ID):
        node = self.node(formatted=False)
        format_node(node, "--standalone", cluster_id=cluster_id)
        node.properties.update(folder_settings(self.root) | (settings or {}))
        plan = node.folder / "plan.json"
        self.succeeds(node, "cluster", "--broker-list", 1, "--output", plan, "--yes", *choices)
        self.succeeds(node, "controller", plan)
        return node.start()

    def cluster_objects(self):
        return {path: path.read_bytes() for path in self.root.glob("tiered/castellan/*/*")}

    def test_a_take_over_refuses_to_drop_later_uploads(self):
        old = self.production()
        outdated = self.restored()
        old.create_topic("later", **tiered.TOPIC)
        written = list(self.written)
        self.offload(old, "later")
        self.written = written
        self.offload(old)
        before = self.cluster_objects()
        refused = restore(outdated, "take-over", "--yes")
        self.assertEqual(refused.returncode, 1)
        self.assertIn("t-0: this cluster lacks the uploaded offsets 6 to 14", refused.stdout)
        self.assertIn("later-0: this cluster lacks the uploaded offsets 0 to 5", refused.stdout)
        self.assertIn("restore again", refused.stderr)
        self.assertEqual(self.cluster_objects(), before)

        old.stop()
        outdated.stop()
        del self.written[-3:]
        new = self.restored("--topic", "t")
        self.assertIn("repeat --topic", restore(new, "take-over", "--yes").stderr)
        self.succeeds(new, "take-over", "--yes", "--topic", "t")
        self.offload(new)
        self.assert_serves(new, "t")

    def test_a_drill_serves_what_production_has_not_deleted(self):
        old = self.production()
        drill = self.restored()
        self.offload(old)
        with old.connect() as connection:
            connection.delete_records("t", 0, 3)
        with drill.connect() as connection:
            wait_until(lambda: not list(self.root.rglob(f"{0:020}-*")), 30, old.log_tail)
            wait_until(lambda: connection.fetch("t", 0, 0)[0] == OFFSET_OUT_OF_RANGE, 30, drill.log_tail)
            self.assertEqual(connection.read_all("t", 0, 3), self.written[3:6])
        findings = self.findings(drill)
        self.assertIn("Another cluster owns the objects", " ".join(one["problem"] for one in findings))
        self.assertFalse({one["check"] for one in findings} & {"missing-objects", "orphan-objects"})

    def test_a_drill_says_how_to_pass_a_topic_that_production_has_deleted(self):
        old = self.production()
        drill = self.restored()
        with old.connect() as connection:
            self.assertEqual(connection.delete_topic("t"), 0)
        wait_until(lambda: "delete this cluster's records before offset 6" in drill.log_text(), 30, drill.log_tail)
        with drill.connect() as connection:
            self.assertEqual(connection.delete_records("t", 0, 6), (0, 6))
            self.assertEqual(connection.fetch("t", 0, 0)[0], OFFSET_OUT_OF_RANGE)

    def test_a_take_over_refuses_to_drop_an_upload_whose_records_have_not_arrived(self):
        self.production().stop()
        max(self.root.glob("tiered/t-*/0/*.log")).unlink()
        new = self.restored()
        self.assertIn("t-0: this cluster lacks the uploaded offsets 3 to 5", restore(new, "take-over", "--yes").stdout)
        self.succeeds(new, "take-over", "--yes", "--discard-uploads")

    def test_a_former_cluster_without_an_owner_object_does_not_claim_the_bucket_of_its_successor(self):
        old = self.production()
        old.stop()
        shutil.rmtree(self.root / "tiered/castellan")  # as in a bucket of Apache Kafka
        new = self.restored(cluster_id=OTHER_CLUSTER_ID)
        self.succeeds(new, "take-over", "--yes")
        wait_until(lambda: list(self.root.glob("tiered/castellan/topics/*")), 30, new.log_tail)
        old.start()
        wait_until(lambda: "has taken it over" in old.log_text(), 30, old.log_tail)
        self.assertEqual(len(list(self.root.glob("tiered/castellan/owners/*"))), 1)

    def test_unrelated_clusters_are_not_mixed(self):
        lost = self.production()
        lost.stop()
        [owner] = self.root.glob("tiered/castellan/owners/*")
        written = self.written[:-3]
        running = self.production("other")
        node = self.node(folder_settings(self.root))
        arguments = ["cluster", "--broker-list", 1, "--output", node.folder / "plan.json", "--yes"]
        refused = restore(node, *arguments)
        self.assertIn(f"--owner {owner.name} has the topics t\n", refused.stdout)
        self.assertIn("choose the lost one with --owner", refused.stderr)
        self.assertIn("has no owner x", restore(node, *arguments, "--owner", "x").stderr)
        both = [f"--owner={path.name}" for path in owner.parent.iterdir()]
        self.assertIn("two unrelated owners", restore(node, *arguments, *both).stderr)

        new = self.restored(f"--owner={owner.name}")
        self.succeeds(new, "take-over", "--yes")
        running.restart()
        self.offload(running, "other")
        self.written = written
        self.assert_serves(new, "t")

    def test_settings_that_contradict_each_other_are_restored(self):
        old = self.node(folder_settings(self.root) | {"log.retention.ms": -1}).start()
        old.create_topic("t", remote_storage_enable="true", local_retention_ms=9_000_000)
        old.restart(properties={"log.retention.ms": 8_000_000})
        wait_until(lambda: b"8000000" in b"".join(self.cluster_objects().values()), 30, old.log_tail)
        with self.restored().connect() as connection:
            throttle = {"leader.replication.throttled.replicas": "0:1"}
            self.assertEqual(connection.set_configs(TOPIC_RESOURCE, "t", throttle), 0)


if __name__ == "__main__":
    unittest.main()
