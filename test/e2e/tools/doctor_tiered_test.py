# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""The doctor tries the store of tiered storage, and compares it with the catalog."""

import itertools
import socket
import threading
import unittest

from lib import acls, tiered
from lib.doctor import DoctorCase, doctor
from lib.tiered import BACK_ENDS, STORAGE, TieredCase, folder_settings, s3_settings

TOPIC_RESOURCE = 2


class DoctorTiered(TieredCase, DoctorCase):
    def offloaded_node(self):
        node = self.node(folder_settings(self.root)).start()
        node.create_topic("t", **tiered.TOPIC)
        self.write_segments(node, "t", 4)
        self.wait_offloaded(node, "t")
        return node

    def test_the_bucket_is_compared_with_the_catalog(self):
        node = self.offloaded_node()
        before = self.objects()
        self.assert_sound(node, "--test-upload")
        self.assert_sound(node, "--bootstrap-server", node.bootstrap)
        self.assertEqual(self.objects(), before)

        _, log, manifest, *_ = before
        (log.parent / "notes.txt").write_text("This is not part of a segment.")
        upload = log.with_name(f"{log.name}.{0:016x}.unfinished")
        upload.touch()
        self.assert_finds(node, "warning unfinished-uploads", log.name)
        upload.unlink()

        orphan = log.rename(log.with_name("other.log"))
        findings = self.assert_finds(node, "error missing-objects", "1 of 3", log.name, also=["orphan-objects"])
        self.assertIn("other.log", findings[1]["problem"])
        orphan.rename(log)

        manifest.write_text("{")
        self.assert_finds(node, "error unreadable-segment")
        node.stop()
        self.assert_finds(node, "note incomplete", "--bootstrap-server")

    def test_an_empty_or_truncated_object_is_found(self):
        node = self.offloaded_node()
        indexes, log, manifest = self.objects()[3:6]  # This segment is neither the oldest nor the newest.
        for path, size in itertools.product([indexes, log, manifest], [0, 20]):
            content = path.read_bytes()
            path.write_bytes(content[:size])
            self.assert_finds(node, "error unreadable-segment", "1 of the", path.name)
            path.write_bytes(content)

    def test_uploads_and_deletions_meanwhile_cause_no_finding(self):
        node = self.offloaded_node()
        done = threading.Event()

        def churn():
            with node.connect() as connection:
                while not done.is_set():
                    self.write_segments(node, "t", 1, batches=1)
                    connection.delete_records("t", 0, max(self.written[-1][0] - 20, 0))
                    done.wait(0.005)

        writer = threading.Thread(target=churn)
        writer.start()
        self.addCleanup(writer.join)
        self.addCleanup(done.set)
        for _ in range(10):
            self.assert_sound(node)

    def test_the_metadata_topic_must_keep_its_records_and_its_partition_count(self):
        node = self.offloaded_node()
        node.properties["rlmm.config.remote.log.metadata.topic.num.partitions"] = 50
        self.assert_finds(node, "warning remote-metadata", "3 partitions", options=["--offline"])
        with node.connect() as connection:
            self.assertEqual(connection.set_configs(TOPIC_RESOURCE, "t", {"retention.ms": "3600000"}), 0)
            self.assertEqual(
                connection.set_configs(TOPIC_RESOURCE, "__remote_log_metadata", {"retention.ms": "86400000"}), 0
            )
        self.wait_until_found(["--bootstrap-server", node.bootstrap], "remote-metadata")

    def test_the_catalog_may_have_acls_for_another_principal(self):
        listener = {"remote.log.metadata.manager.listener.name": "PLAINTEXT", "super.users": acls.ANONYMOUS}
        node = self.node(folder_settings(self.root) | acls.AUTHORIZER | listener)
        [found] = [one for one in self.findings(node, "--offline") if one["check"] == "remote-metadata"]
        self.assertIn("Read and Write", found["remedy"])

    def test_a_store_that_is_down_or_silent(self):
        silent = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        node = self.node(s3_settings(f"http://127.0.0.1:{silent.getsockname()[1]}"))
        self.assert_sound(node, "--offline")
        self.assert_finds(node, "error object-store", "--timeout-ms", options=["--timeout-ms", "200"])
        silent.close()
        self.assert_finds(node, "error object-store", "s3://segments/", "connect")
        self.assertEqual(doctor(node.write_properties(), "--offline", "--test-upload").returncode, 3)

    def test_other_back_ends_and_classes_block_a_migration(self):
        for key, value in [
            (STORAGE + "backend.class", BACK_ENDS + "gcs.GcsStorage"),
            ("remote.log.storage.manager.class.name", "com.example.Storage"),
        ]:
            self.assert_finds(self.node(folder_settings(self.root) | {key: value}), "error tiered-storage", key, value)


if __name__ == "__main__":
    unittest.main()
