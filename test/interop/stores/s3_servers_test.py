# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""Tiered storage on a real MinIO and a real SeaweedFS."""

import json
import sys
import unittest
from pathlib import Path
from urllib.parse import quote

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from lib import object_stores, tiered
from lib.doctor import doctor
from lib.effort import FULL
from lib.node import Node, wait_until
from lib.object_stores import listed_keys, request
from lib.tiered import STORAGE, TieredCase, s3_settings

PREFIX = "zone a=1+b/"  # Each of these characters needs care in a signature.
ORPHANS = 1001 if FULL else 2  # A page of a listing has 1,000 keys.
STORE_CHECKS = ("object-store", "missing-objects", "unreadable-segment", "orphan-objects", "incomplete")


class S3Servers(TieredCase):
    @classmethod
    def setUpClass(cls):
        cls.binaries = object_stores.programs()

    def findings(self, node, *options):
        report = json.loads(doctor(node.write_properties(), "--json", "--timeout-ms", 30000, *options).stdout)
        return {one["check"]: one["problem"] for one in report["findings"] if one["check"] in STORE_CHECKS}

    def exercise(self, start_server):
        """It returns the node's log."""
        server = start_server(self.binaries, self.root)
        self.addCleanup(server.close)
        server.wait_ready()
        node = self.enterContext(Node("castellan", s3_settings(object_stores.URL) | {"rsm.config.key.prefix": PREFIX}))
        node.create_topic("t", **tiered.TOPIC)
        self.write_segments(node, "t", 2)
        self.wait_offloaded(node, "t")
        self.write_segments(node, "t", 1, batches=13, size=900_000)  # It is uploaded in three parts.
        self.write_segments(node, "t", 1)
        self.wait_offloaded(node, "t")
        self.assertNotRegex(node.log_text(), " warning (?!an event loop stalled)")  # A busy machine causes that one.
        self.assert_serves(node, "t")
        self.assertEqual(self.findings(node, "--test-upload"), {})
        keys = listed_keys()
        self.assertEqual(len(keys), 3 * 3, keys)

        # A crash leaves such an upload of an unfinished segment. That segment's deletion aborts it.
        log_key = max(key for key in keys if key.endswith(".log"))
        uploads = f"prefix={quote(log_key, safe='')}&uploads="
        self.assertTrue(request("POST", f"/{quote(log_key)}?uploads="))
        self.assertEqual(listed_keys(uploads), [log_key])
        self.assertTrue(request("DELETE", "/" + quote(log_key)))
        self.assertIn(log_key, self.findings(node)["missing-objects"])
        node.stop()
        self.drop_last_catalog_batch(node)
        with node.start().connect() as connection:
            self.assertEqual(connection.delete_topic("t"), 0)
        wait_until(lambda: not listed_keys() and not listed_keys(uploads), 60, node.log_tail, interval=0.1)

        self.assertTrue(request("PUT", f"/{quote(PREFIX)}[1-{ORPHANS}].log", "x"))
        self.assertIn(f"{ORPHANS} objects", self.findings(node)["orphan-objects"])
        for key, value, code in [
            ("aws.secret.access.key", "wrong", "SignatureDoesNotMatch"),
            ("s3.bucket.name", "absent", "NoSuchBucket"),
        ]:
            self.assertIn(code, self.findings(node, "--override", f"{STORAGE}{key}={value}")["object-store"])
        self.assertEqual(node.stop(), 0)
        return node.log_text()

    def test_minio_checks_crc32c(self):
        self.assertNotIn("uploads use MD5", self.exercise(object_stores.minio))

    def test_seaweedfs_needs_md5(self):
        self.assertIn("uploads use MD5", self.exercise(object_stores.seaweedfs))


if __name__ == "__main__":
    unittest.main()
