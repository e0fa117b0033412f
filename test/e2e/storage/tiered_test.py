# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""Tiered storage with the file system back end: a cluster, an outage of the store, and refused settings."""

import shutil
import subprocess
import time
import unittest
from pathlib import Path

from lib import acls, messages, tiered, wire
from lib.cluster import Cluster
from lib.failing_disks import fill, mount_small_disk
from lib.node import Node, wait_until
from lib.paths import need_program
from lib.sharing import REJECT, Queue
from lib.tiered import BACK_ENDS, STORAGE, TieredCase, folder_settings, local_segments
from lib.watching import metrics, watched

TOPIC_AUTHORIZATION_FAILED = 29


def thread_names(node):
    return {(task / "comm").read_text().strip() for task in Path(f"/proc/{node.process.pid}/task").iterdir()}


class Tiered(TieredCase):
    def test_each_leader_serves_the_remote_records_and_an_empty_replica_copies_only_the_rest(self):
        cluster = self.enterContext(Cluster(properties=folder_settings(self.root, replicas=3)))
        cluster.create("t", **tiered.TOPIC)
        first = cluster.leader("t")
        self.write_segments(first, "t", 4)
        for node in cluster.nodes:
            wait_until(lambda node=node: local_segments(node, "t") == [9], 60, node.log_tail)
        self.assertEqual(len(self.objects()), 3 * 3)
        self.assert_serves(first, "t")

        first.stop()
        shutil.rmtree(first.data / "t-0")
        second = cluster.leader("t")
        self.write_segments(second, "t", 2)
        self.wait_offloaded(second, "t")
        self.assert_serves(second, "t")

        first.start()
        cluster.wait_in_sync("t")
        self.assertEqual(local_segments(first, "t"), [15])
        self.assertEqual(cluster.ask(lambda connection: [connection.delete_topic("t")]), [0])
        wait_until(lambda: not self.objects(), 60, self.objects)

    def test_a_timestamp_in_the_future_leaves_the_disk_and_the_log_names_it(self):
        node = self.enterContext(Node("castellan", folder_settings(self.root)))
        node.create_topic("t", remote_storage_enable="true", local_retention_ms=100, retention_ms=200)
        ahead = int(time.time() * 1000) + 3_000_000
        self.written.append((node.produce("t", 0, wire.record_batch([(None, b"v")], timestamp=ahead)), None, b"v"))
        wait_until(lambda: local_segments(node, "t") == [1], 60, node.log_tail)
        wait_until(lambda: "t-0 at offset 0 has a timestamp in the future" in node.log_text(), 60, node.log_tail)
        self.assert_serves(node, "t")

    def test_cluster_action_suffices_for_the_catalog(self):
        node = acls.guarded(self.enterContext(Node("castellan", folder_settings(self.root), start=False)))
        node.create_topic("t", **tiered.TOPIC)
        self.write_segments(node, "t", 2)
        self.wait_offloaded(node, "t")
        with node.connect() as admin:
            acls.grant(admin, "cluster_action cluster", host="127.0.0.2")
        batch = wire.record_batch([(None, b"v")])

        def errors(host, topic):
            with acls.ConnectionFrom(host, node.port) as client:
                return {
                    client.fetch(topic, 0, 0)[0],
                    client.list_offset(topic, 0)[0],
                    client.produce(topic, 0, batch)[0],
                }

        self.assertEqual(errors("127.0.0.2", "__remote_log_metadata"), {0})
        self.assertEqual(errors("127.0.0.2", "t"), {TOPIC_AUTHORIZATION_FAILED})
        self.assertEqual(errors("127.0.0.3", "__remote_log_metadata"), {TOPIC_AUTHORIZATION_FAILED})

    def test_a_dead_letter_has_the_value_of_a_remote_record(self):
        settings = {"share.coordinator.state.topic.num.partitions": 1}
        node = self.enterContext(Node("castellan", folder_settings(self.root) | settings))
        node.create_topic("t", **tiered.TOPIC)
        node.create_topic("dlq.t", errors_deadletterqueue_group_enable="true")
        self.write_segments(node, "t", 1)
        copies = {"errors_deadletterqueue_topic_name": "dlq.t", "errors_deadletterqueue_copy_record_enable": "true"}
        queue = Queue(node, "t", create=False, **copies)
        with queue.member() as member:
            member.take()
            self.write_segments(node, "t", 1)
            self.wait_offloaded(node, "t")
            member.acknowledge((0, 2, REJECT))
            queue.wait_done(3)
            self.assertEqual(member.read_all("dlq.t", 0), self.written[:3])

    def test_no_client_creates_the_metadata_topic_automatically(self):
        asked = [{"Name": "__remote_log_metadata"}, {"Name": "other"}]
        with Node("castellan") as node, node.connect() as connection:
            messages.ask(connection, "Metadata", 4, Topics=asked, AllowAutoTopicCreation=True)
            self.assertEqual(list(wait_until(connection.replicas, 30, "a topic")), ["other"])

    def test_an_outage_stops_no_producer_deletes_nothing_and_skips_no_record(self):
        store, away = self.root / "store", self.root / "away"
        store.mkdir()
        node = self.enterContext(Node("castellan", folder_settings(store)))
        node.create_topic("t", **tiered.TOPIC)
        self.write_segments(node, "t", 2)
        self.wait_offloaded(node, "t")

        store.rename(away)
        node.restart()
        self.write_segments(node, "t", 2)
        wait_until(lambda: f"the root {store} is not a directory" in node.log_text(), 30, node.log_tail)
        with node.connect() as connection:
            wait_until(lambda: connection.fetch("t", 0, 0)[0] == tiered.STORE_ERROR, 30, node.log_tail)
            self.assertEqual(connection.list_offset("t", 0, -2), (0, 0))
        self.assertEqual(local_segments(node, "t"), [3, 6, 9])

        away.rename(store)
        self.wait_offloaded(node, "t")
        node.kill()
        self.assert_serves(node.start(), "t")
        self.assertEqual(node.stop(), 0)

    def test_a_disk_that_has_filled_during_an_outage_empties_by_itself(self):
        store, away = self.root / "store", self.root / "away"
        store.mkdir()
        node = self.enterContext(Node("castellan", folder_settings(store), start=False))
        mount_small_disk(self, node.data, 12)
        watched(node).format()
        node.start().create_topic("t", **tiered.TOPIC)
        self.write_segments(node, "t", 2)
        self.wait_offloaded(node, "t")

        store.rename(away)
        with node.connect() as connection:
            error = 0
            while not error:
                self.timestamp += 2 * 3_600_000
                batch = wire.record_batch([(None, bytes(200_000))], timestamp=self.timestamp)
                error, _ = connection.produce("t", 0, batch)
        gauge = "castellan_remote_overdue_bytes{"
        wait_until(lambda: any(size for name, size in metrics(node).items() if gauge in name), 30, node.log_tail)
        # The metadata log may take half of the reserve, which is 8 % of the volume.
        (node.data / "filler").write_bytes(bytes(shutil.disk_usage(node.data).free - 400_000))

        away.rename(store)
        wait_until(lambda: len(local_segments(node, "t")) <= 2, 60, node.log_tail)

    def test_local_retention_frees_a_disk_that_another_program_has_filled(self):
        node = self.enterContext(Node("castellan", folder_settings(self.root), start=False))
        node.properties["metadata.log.dir"] = node.folder / "metadata"
        mount_small_disk(self, node.data, 12)
        node.format()
        node.start().create_topic("t", **tiered.TOPIC | {"local_retention_bytes": 1 << 20})
        self.write_segments(node, "t", 4)
        wait_until(lambda: "offsets 6 to 8 are uploaded" in node.log_text(), 30, node.log_tail)
        for snapshot in node.data.glob("t-0/*.snapshot"):
            snapshot.rename(node.data / snapshot.stem)  # The deletion must now write one.
        fill(node.data)
        node.restart()
        setting = {"Name": "local.retention.bytes", "ConfigOperation": 0, "Value": "1"}
        with node.connect() as connection:
            topic = {"ResourceType": 2, "ResourceName": "t", "Configs": [setting]}
            messages.ask(connection, "IncrementalAlterConfigs", 1, Resources=[topic])
        self.wait_offloaded(node, "t")

    def test_local_segments_are_uploaded_again_after_their_key_was_replaced(self):
        private, public = self.root / "private.pem", self.root / "public.pem"

        def make_key():
            for arguments in (
                ["genpkey", "-algorithm", "RSA", "-out", private],
                ["pkey", "-in", private, "-pubout", "-out", public],
            ):
                subprocess.run([need_program("openssl"), *arguments], check=True, capture_output=True)

        make_key()
        keys = {"enabled": "true", "key.pair.id": "k", "key.pairs": "k"}
        keys |= {"key.pairs.k.private.key.file": private, "key.pairs.k.public.key.file": public}
        settings = folder_settings(self.root) | {f"rsm.config.encryption.{key}": value for key, value in keys.items()}
        node = self.enterContext(Node("castellan", settings))
        node.create_topic("t", **tiered.TOPIC | {"local_retention_bytes": 20_000})
        self.write_segments(node, "t", 4)
        wait_until(lambda: "offsets 6 to 8 are uploaded" in node.log_text(), 30, node.log_tail)

        make_key()
        node.restart()
        self.write_segments(node, "t", 1, size=10_000)
        self.wait_offloaded(node, "t")
        self.assert_serves(node, "t")

    def test_a_node_without_tiered_storage_has_no_thread_or_library_for_it(self):
        settings = tiered.s3_settings("http://127.0.0.1:9") | {"remote.log.storage.system.enable": "false"}
        node = self.enterContext(Node("castellan", settings))
        self.assertEqual([name for name in thread_names(node) if name.startswith(("remote", "tier"))], [])
        self.assertNotIn("libcurl", Path(f"/proc/{node.process.pid}/maps").read_text())

    def test_a_start_with_unusable_settings_names_them(self):
        node = self.enterContext(Node("castellan", start=False))
        node.format()
        usable = node.properties | folder_settings(self.root)
        for key, value in [
            (STORAGE + "backend.class", BACK_ENDS + "gcs.GcsStorage"),
            (STORAGE + "backend.class", BACK_ENDS + "azure.AzureBlobStorage"),
            ("remote.log.storage.manager.class.name", "com.example.Storage"),
        ]:
            node.properties = usable | {key: value}
            self.assertEqual(node.start(wait=False).process.wait(30), 1)
            self.assertRegex(node.log_tail(3), f"{key}.*{value}")


if __name__ == "__main__":
    unittest.main()
