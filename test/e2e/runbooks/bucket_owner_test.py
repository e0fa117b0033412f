# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""doc/internals/protocols/bucket-ownership.md: drills, backups, wrong prefixes and lost disks on real nodes."""

import json
import shutil
import subprocess
import threading
import unittest
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

from lib import tiered, wire
from lib.doctor import doctor
from lib.earlier import expected, unpack
from lib.node import Node, wait_until
from lib.paths import castellan_binary
from lib.tiered import TieredCase, folder_settings, local_segments, s3_settings
from lib.watching import metrics, watched

CATALOG = "__remote_log_metadata"


def restore(node, *arguments):
    command = [castellan_binary(), "restore", *map(str, arguments), "--config", node.write_properties()]
    return subprocess.run(command, capture_output=True, text=True, timeout=60)


class StoreWithoutListing(BaseHTTPRequestHandler):
    """As Amazon S3 does for a caller without s3:ListBucket, it denies the request for an absent object."""

    def respond(self):
        objects, status, body, headers = self.server.objects, 200, b"", {}
        if self.command == "PUT":
            objects[self.path] = self.rfile.read(int(self.headers["content-length"]))
        elif self.command == "DELETE":
            objects.pop(self.path, None)
        elif self.path not in objects:
            status, body = 403, b"<Error><Code>AccessDenied</Code></Error>"
        elif self.headers["range"]:
            first, last = map(int, self.headers["range"].removeprefix("bytes=").split("-"))
            status, body = 206, objects[self.path][first : last + 1]
            headers["content-range"] = f"bytes {first}-{first + len(body) - 1}/{len(objects[self.path])}"
        else:
            body = objects[self.path]
        self.send_response(status)
        for name, value in {**headers, "content-length": len(body)}.items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(b"" if self.command == "HEAD" else body)

    do_GET = do_HEAD = do_PUT = do_DELETE = respond  # noqa: N815

    def log_message(self, *_):
        pass


class BucketOwner(TieredCase):
    def new_node(self, settings=None):
        node = self.enterContext(Node("castellan", settings or folder_settings(self.root), start=False))
        node.format()
        return node

    def production(self, node=None):
        node = (node or self.new_node()).start()
        node.create_topic("t", 2, **tiered.TOPIC)
        self.offload(node)
        return node

    def offload(self, node):
        self.write_segments(node, "t", 3)
        self.wait_offloaded(node, "t")

    def contents(self):
        return {path: path.read_bytes() for path in self.root.rglob("*") if path.is_file()}

    def succeeds(self, node, *arguments):
        done = restore(node, *arguments)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)

    def restored(self, *choices):
        node = self.new_node()
        plan = node.folder / "plan.json"
        self.succeeds(node, "cluster", "--broker-list", 1, "--output", plan, "--yes", *choices)
        self.succeeds(node, "controller", plan)
        return node.start()

    def wait_refusal(self, node, reason):
        """Each task interval repeats the line, so the node has had the time for any change."""
        before = node.log_text().count(reason)
        wait_until(lambda: node.log_text().count(reason) > before, 90, node.log_tail)

    def forget_active_segment(self):
        del self.written[-3:]

    def lose_folders(self, node, *patterns):
        """The checkpoints go too, as on a new disk. The metadata log stays."""
        node.stop()
        for path in node.data.iterdir():
            if path.is_file() and path.name != "meta.properties":
                path.unlink()
            elif any(map(path.match, patterns)):
                shutil.rmtree(path)
        self.forget_active_segment()

    def test_a_drill_changes_nothing_also_in_a_bucket_without_an_owner(self):
        self.production().stop()
        self.forget_active_segment()
        for has_owner in (True, False):
            if not has_owner:
                shutil.rmtree(self.root / "tiered/castellan")
            before = self.contents()
            drill = self.restored()
            self.assert_serves(drill, "t")
            self.assertIn("run again with --yes", restore(drill, "take-over").stderr)
            with drill.connect() as connection:
                self.assertEqual(connection.delete_topic("t"), 0)
            self.wait_refusal(drill, "it was restored from")
            drill.stop()
            self.assertEqual(self.contents(), before)

    def test_a_copy_of_running_disks_deletes_nothing(self):
        original = self.production()
        copy = self.enterContext(Node("castellan", folder_settings(self.root), start=False))
        original.pause()
        shutil.copytree(original.data, copy.data)
        original.resume()
        with copy.start().connect() as connection:
            self.assertEqual(connection.delete_topic("t"), 0)
        self.wait_refusal(copy, "as after a start from a backup")
        self.assert_serves(original, "t")
        self.assertNotIn("only reads the remote storage", original.log_text())

    def test_a_take_over_stops_the_former_owner_until_it_takes_the_bucket_back(self):
        former = self.production()
        former.stop()
        self.forget_active_segment()
        successor = self.restored()
        self.succeeds(successor, "take-over", "--yes")
        self.offload(successor)
        with former.start().connect() as connection:
            self.assertEqual(connection.delete_topic("t"), 0)
        self.wait_refusal(former, "has taken it over")
        self.assert_serves(successor, "t")
        successor.stop()
        self.succeeds(former, "take-over", "--yes", "--discard-uploads")
        successor.start()
        wait_until(lambda: "has taken it over" in successor.log_text(), 30, successor.log_tail)

    def test_a_return_to_a_backup(self):
        node = self.production()
        node.stop()
        backup, common = shutil.copytree(node.data, node.folder / "backup"), list(self.written)
        self.offload(node.start())
        self.offload(node)
        node.stop()
        shutil.rmtree(node.data)
        backup.rename(node.data)
        before, abandoned, self.written = self.contents(), self.written, common
        self.write_segments(node.start(), "t", 2)
        self.wait_refusal(node, "a start from a backup")
        node.restart()
        self.wait_refusal(node, "a start from a backup")
        self.assertEqual(self.contents(), before)
        self.assertIn("lacks the uploaded offsets", restore(node, "take-over", "--yes").stdout)
        self.succeeds(node, "take-over", "--yes", "--discard-uploads")
        self.offload(node)
        self.lose_folders(node, "t-*", CATALOG + "-*")
        self.assert_serves(node.start(), "t")
        node.stop()

        refused = restore(self.new_node(), "cluster", "--broker-list", 1, "--output", node.folder / "plan", "--yes")
        self.assertRegex(refused.stdout, "(?s)History t-0:1 has offsets 0 to 23 .*History t-0:2 has offsets 0 to 20 ")
        self.assertIn("--history t-0:1", refused.stderr)
        self.assert_serves(self.restored("--history", "newest"), "t")
        self.written = abandoned[:-3]
        self.assert_serves(self.restored("--history", "t-0:1"), "t")

    def test_a_segment_that_was_given_up_can_be_restored_when_its_object_returns(self):
        node = self.production()
        self.lose_folders(node, "t-0")
        last = max(self.root.rglob("*.log"))
        away = last.rename(node.folder / "away")
        watched(node).start()
        wait_until(lambda: "the last of them is not usable" in node.log_text(), 30, node.log_tail)
        self.assertGreater(metrics(node)["castellan_remote_bad_segments_total"], 0)
        node.properties["unclean.leader.election.enable"] = "true"
        node.restart()
        abandoned, self.written = self.written[:6], self.written[:3]
        self.offload(node)
        self.lose_folders(node, "t-0")
        away.rename(last)

        refused = restore(node, "replica", "--topic", "t", "--partition", 0, "--history", "t-0:2", "--yes")
        self.assertIn("an abandoned history needs `restore cluster`", refused.stderr)
        self.forget_active_segment()
        self.assert_serves(self.restored(), "t")
        self.written = abandoned
        self.assert_serves(self.restored("--history", "t-0:2"), "t")

    def test_a_backup_only_reads_also_after_its_metadata_log_has_lost_the_position(self):
        short_log = {"metadata.log.max.record.bytes.between.snapshots": 1000, "metadata.log.segment.ms": 1000}
        short_log |= {"metadata.max.idle.interval.ms": 20}
        node = self.production(self.new_node(folder_settings(self.root) | short_log))
        node.stop()
        backup = shutil.copytree(node.data, node.folder / "backup")
        self.offload(node.start())
        node.stop()
        shutil.rmtree(node.data)
        backup.rename(node.data)
        owner = next(self.root.glob("tiered/castellan/owners/*")).read_text()
        position, before = json.loads(owner.splitlines()[0])["metadataOffset"], self.contents()

        def catalog_bytes():
            return sum(path.stat().st_size for path in node.data.glob(CATALOG + "-*/*.log"))

        without_lineage = catalog_bytes()
        node.start()
        wait_until(lambda: catalog_bytes() > without_lineage, 90, node.log_tail)
        node.restart(properties={"metadata.max.retention.ms": 2000})
        metadata = node.data / "__cluster_metadata-0"
        wait_until(lambda: min(int(path.stem) for path in metadata.glob("*.log")) > position, 90, node.log_tail)
        node.stop()
        node.log_path.unlink()
        findings = doctor(node.start().write_properties()).stdout
        self.assertRegex(findings, "bucket-owner.*a start from a backup")
        self.assertNotIn("orphan-objects", findings)
        with node.connect() as connection:
            self.assertEqual(connection.delete_topic("t"), 0)
        wait_until(lambda: "a start from a backup" in node.log_text(), 30, node.log_tail)
        self.assertEqual(self.contents(), before)

    def test_a_backup_does_not_claim_a_bucket_that_an_earlier_release_has_continued(self):
        node = self.production()
        node.stop()
        backup = shutil.copytree(node.data, node.folder / "backup")
        self.offload(node.start())
        node.stop()
        shutil.rmtree(self.root / "tiered/castellan")
        shutil.rmtree(node.data)
        backup.rename(node.data)
        before = self.contents()
        with node.start().connect() as connection:
            self.assertEqual(connection.delete_topic("t"), 0)
        node.stop()
        node.log_path.unlink()
        node.start()
        wait_until(lambda: "that this cluster has not uploaded" in node.log_text(), 30, node.log_tail)
        self.assertEqual(self.contents(), before)

    def test_an_outdated_leader_without_checkpoints_names_the_remedy(self):
        node = self.production()
        node.stop()
        outdated = shutil.copytree(node.data / "t-0", node.folder / "outdated")
        self.offload(node.start())
        self.lose_folders(node, "t-0")
        outdated.rename(node.data / "t-0")
        node.start()
        wait_until(lambda: "does not serve the later records" in node.log_text(), 30, node.log_tail)
        node.stop()
        shutil.rmtree(node.data / "t-0")
        self.succeeds(node, "replica", "--topic", "t", "--partition", 0, "--yes")
        self.assert_serves(node.start(), "t")

    def test_a_wrong_prefix_stops_changes(self):
        node = self.production()
        before = self.contents()
        node.restart(properties={"rsm.config.key.prefix": "tiered"})
        self.write_segments(node, "t", 2)
        self.wait_refusal(node, "Correct the bucket or the prefix")
        self.assertEqual((self.contents(), len(local_segments(node, "t"))), (before, 3))
        node.restart(properties={"rsm.config.key.prefix": tiered.PREFIX})
        self.offload(node)
        self.assert_serves(node, "t")

    def test_a_recorded_prefix_may_change_but_makes_no_backup_the_owner(self):
        recorded = {"rsm.config.custom.metadata.fields.include": "OBJECT_PREFIX"}
        node = self.production(self.new_node(folder_settings(self.root) | recorded))
        node.stop()
        backup = shutil.copytree(node.data, node.folder / "backup")
        self.offload(node.start())
        node.restart(properties={"rsm.config.key.prefix": "new/"})
        self.offload(node)
        self.assert_serves(node, "t")
        node.stop()
        shutil.rmtree(node.data)
        backup.rename(node.data)
        node.properties["rsm.config.key.prefix"] = "drill/"
        node.start()
        wait_until(lambda: "a start from a backup" in node.log_text(), 30, node.log_tail)

    def test_an_only_replica_without_records_needs_no_store_after_a_crash(self):
        (self.root / "store").mkdir()
        node = self.production(self.new_node(folder_settings(self.root / "store")))
        node.kill()
        (self.root / "store").rename(self.root / "away")
        self.assertEqual(node.start().produce("t", 1, wire.record_batch([(None, b"first")])), 0)

    def test_unrelated_clusters_share_a_prefix(self):
        first = self.production()
        self.production()
        first.restart()
        self.offload(first)

    def test_a_restored_replica_serves_a_segment_that_the_catalog_has_not_finished(self):
        node = self.production()
        self.lose_folders(node, "t-*")
        self.drop_last_catalog_batch(node)
        self.succeeds(node, "replica", "--topic", "t", "--partition", 0, "--yes")
        self.assert_serves(node.start(), "t")
        self.assertIn("1 segment(s) that __remote_log_metadata lacks", node.log_text())

    def node_without_listings(self):
        server = self.enterContext(ThreadingHTTPServer(("127.0.0.1", 0), StoreWithoutListing))
        server.objects = {}
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        self.addCleanup(server.shutdown)
        return self.new_node(s3_settings(f"http://127.0.0.1:{server.server_port}")), server

    def test_a_new_bucket_needs_listings(self):
        node, server = self.node_without_listings()
        watched(node).start().create_topic("t", **tiered.TOPIC)
        denied = 'castellan_remote_blocked_replicas{reason="denied"}'
        wait_until(lambda: metrics(node)[denied] == 1, 60, node.log_tail, 0.2)
        self.assertIn("s3:ListBucket", node.log_text())
        self.assertEqual(server.objects, {})

    def test_a_bucket_that_was_claimed_without_listings_keeps_working(self):
        node, server = self.node_without_listings()
        shutil.rmtree(node.data)
        unpack("1.1.0/tiered", node)
        bucket = node.folder / "bucket"
        for path in filter(Path.is_file, bucket.rglob("*")):
            server.objects[f"/{tiered.BUCKET}/{path.relative_to(bucket)}"] = path.read_bytes()
        before = expected("1.1.0/tiered")
        self.written = [(offset, None, bytes.fromhex(value)) for offset, value in enumerate(before["values"])]
        self.timestamp = before["last_timestamp"]
        self.assert_serves(node.start(), "tiered")
        self.write_segments(node, "tiered", 2)
        self.wait_offloaded(node, "tiered")
        node.create_topic("t", **tiered.TOPIC)
        self.lose_folders(node, "t-*")
        node.start()
        wait_until(lambda: "t-0 continues without a search" in node.log_text(), 30, node.log_tail)
        self.assertRegex(doctor(node.write_properties()).stdout, "cannot list .*AccessDenied")


if __name__ == "__main__":
    unittest.main()
