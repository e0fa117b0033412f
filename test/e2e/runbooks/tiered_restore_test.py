# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""doc/operations/tiered-restore.md: all disks are deleted, and the bucket alone brings the records back."""

import json
import shutil
import struct
import subprocess
import tempfile
import unittest
from pathlib import Path

from lib import transactions, wire
from lib.cluster import Cluster
from lib.node import Node, wait_until
from lib.paths import ROOT, castellan_binary
from lib.runbook import SHORT_TIMEOUTS, TOPIC, Runbook, SeparateRoles, start

PAGE = Runbook("../tiered-restore")
GOLDEN = ROOT / "test/golden/tiered/bucket"
STORAGE_ERROR_IN_OLD_FETCH = 6
TIERED = {"remote.storage.enable": "true", "internal.segment.bytes": "1024", "local.retention.bytes": "1"}


def settings(bucket, replicas):
    return {
        **SHORT_TIMEOUTS,
        "remote.log.storage.system.enable": "true",
        "remote.log.manager.task.interval.ms": "200",
        "rlmm.config.remote.log.metadata.topic.num.partitions": "3",
        "rlmm.config.remote.log.metadata.topic.replication.factor": str(replicas),
        "rlmm.config.remote.log.metadata.topic.min.isr": str(min(replicas, 2)),
        "rsm.config.key.prefix": "tiered/",
        "rsm.config.storage.backend.class": "io.aiven.kafka.tieredstorage.storage.filesystem.FileSystemStorage",
        "rsm.config.storage.root": str(bucket),
    }


def objects_in(bucket):
    return {path: path.read_bytes() for path in bucket.rglob("*") if path.is_file()}


def uploaded_end(bucket, partition):
    manifests = bucket.glob(f"tiered/{TOPIC}-*/{partition}/*.rsm-manifest")
    ends = [json.loads(path.read_text())["remoteLogSegmentMetadata"]["endOffset"] + 1 for path in manifests]
    return max(ends, default=0)


def leader_of(nodes, topic, partition):
    return transactions.node_of(nodes, (topic, partition))


def read(nodes, topic, partition, offset=0):
    def attempt():
        try:
            with leader_of(nodes, topic, partition).connect() as connection:
                return connection.read_all(topic, partition, offset)
        except (OSError, ValueError):  # The leader is changing, or is loading its catalog.
            return None

    return wait_until(attempt, 60, lambda: f"{topic}-{partition} is read\n{nodes[0].log_tail()}", interval=0.05)


def write(nodes, partition, count=1):
    """Each record fills half a segment."""
    for _ in range(count):
        offset = leader_of(nodes, TOPIC, partition).produce(TOPIC, partition, wire.record_batch([(b"k", bytes(400))]))
    return offset


def wait_for_replicas(node, topic=TOPIC):
    def are_in_sync():
        with node.connect() as connection:
            states = connection.replicas()[topic].values()
        return all(leader >= 0 and len(isr) == len(replicas) for leader, replicas, isr in states)

    wait_until(are_in_sync, 60, node.log_tail)


def restore(node, *arguments):
    command = [castellan_binary(), "restore", *map(str, arguments), "--config", node.write_properties()]
    return subprocess.run(command, capture_output=True, text=True, timeout=60)


class Restores(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="castellan-restore-")))
        self.bucket, self.plan = self.folder / "bucket", self.folder / "plan.json"
        self.bucket.mkdir()

    def restore_cluster(self, broker, controllers, broker_list, more=""):
        before = objects_in(self.bucket)
        values = {"1,2,3": broker_list, "plan.json": f"{self.plan} --yes {more}"}
        printed = PAGE.run("restore cluster", {**values, "server.properties": broker.write_properties()})
        for node in controllers:
            PAGE.run("restore controller", {"server.properties": node.write_properties(), "plan.json": self.plan})
        self.assertEqual(objects_in(self.bucket), before)
        return printed

    def fill(self, nodes):
        """Partition 0 gets a transaction that commits after the last upload. The result is its first offset."""
        with transactions.Producer(nodes, "writer", transactions.NEW) as producer:
            for key, commits in ((b"committed", True), (b"aborted", False)):
                producer.write(TOPIC, 0, key)
                producer.end(commits)
            transactions.read_committed(nodes, TOPIC)
            first = write(nodes, 0) + 1
            producer.write(TOPIC, 0, b"undecided")
            write(nodes, 0, 5)
            leader_of(nodes, TOPIC, 0).produce(TOPIC, 0, wire.record_batch([(b"k", bytes(900))]))
            write(nodes, 0)
            producer.end(True)
        ends = [first + 7, write(nodes, 1, 7)]
        wait_until(lambda: [uploaded_end(self.bucket, index) for index in (0, 1)] == ends, 30, nodes[0].log_tail)
        return first

    def assert_restored(self, nodes, written):
        for partition, records in enumerate(written):
            end = uploaded_end(self.bucket, partition)
            self.assertLess(end, len(records))
            self.assertEqual(read(nodes, TOPIC, partition)[:end], records[:end])
        keys = [key for key, _ in transactions.read_committed(nodes, TOPIC) if key != b"k"]
        self.assertEqual(keys, [b"committed"])

    def test_a_cluster_whose_disks_are_all_deleted(self):
        cluster = self.enterContext(Cluster(properties=settings(self.bucket, 3)))
        nodes = cluster.nodes
        cluster.create(TOPIC, 3, **TIERED)
        write(nodes, 0, 3)
        leader_of(nodes, TOPIC, 0).restart()
        cluster.wait_all_in_sync()
        self.fill(nodes)
        written = [read(nodes, TOPIC, partition) for partition in (0, 1)]
        for node in nodes:
            node.kill()
            shutil.rmtree(node.data)
            node.format()

        self.restore_cluster(nodes[1], nodes, "1,2,3")
        start(*nodes)
        cluster.wait_all_in_sync()
        server = {"HOST:PORT": nodes[0].bootstrap}
        self.assertEqual(PAGE.run("--under-replicated-partitions", server), "")
        with nodes[0].connect() as connection:
            self.assertEqual(len(connection.replicas()[TOPIC]), 3)
        self.assertIn("local.retention.bytes=1", PAGE.run("--describe --topic", server))
        PAGE.run("take-over", {"server.properties": f"{nodes[0].write_properties()} --yes"})
        PAGE.run("--add-config", server)
        self.assert_restored(nodes, written)
        self.assertGreater(nodes[0].producer_id()[0], 10**6)

        # The replicas that have joined serve the same, and upload what follows.
        nodes[1].stop()
        self.assert_restored(nodes, written)
        end = uploaded_end(self.bucket, 1)
        self.assertEqual(write(nodes, 1), end)
        wait_until(lambda: write(nodes, 1) and uploaded_end(self.bucket, 1) > end, 30, "an upload", interval=0.2)

    def test_partitions_whose_replicas_are_all_lost(self):
        cluster = self.enterContext(SeparateRoles())
        brokers = cluster.brokers
        for node in reversed(cluster.nodes()):
            node.stop()
            node.properties.update(settings(self.bucket, 3))
        start(*cluster.nodes())
        lost = brokers[1:]
        with brokers[0].connect(timeout=30) as connection:
            wait_until(lambda: len(connection.metadata()[0]) == 3, 30, "all brokers are unfenced")
            self.assertEqual(connection.create_topic(TOPIC, configs=TIERED, replicas=[[102, 103], [103, 102]]), 0)
        first = self.fill(brokers)
        written = [read(brokers, TOPIC, partition) for partition in (0, 1)]
        # A replica deletes a local segment only after the upload is finished in the catalog.
        for partition in (0, 1):
            folder = lost[0].data / f"{TOPIC}-{partition}"
            wait_until(lambda folder=folder: len(list(folder.glob("*.log"))) == 1, 30, "the local deletion")
        for broker in lost:
            broker.stop()
        self.assertIn("exists", restore(lost[0], "replica", "--topic", TOPIC, "--partition", 0, "--yes").stderr)
        for broker in lost:
            shutil.rmtree(broker.data)
            broker.format()

        printed = PAGE.run("restore replica", {"server.properties": f"{lost[1].write_properties()} --yes"})
        self.assertIn(f"{TOPIC}-0: the transaction from offset {first} has no outcome", printed)
        start(*lost)
        wait_for_replicas(brokers[0])
        PAGE.run("abort", {"HOST:PORT": brokers[0].bootstrap, "17": first})
        self.assert_restored(brokers, written)

    def test_a_restored_replica_does_not_count_as_complete(self):
        node = self.enterContext(Node("castellan", settings(self.bucket, 1)))
        with node.connect() as connection:
            self.assertEqual(connection.create_topic(TOPIC, configs=TIERED), 0)
        wait_until(lambda: write([node], 0) and any(self.bucket.rglob("*.rsm-manifest")), 30, "an upload", 0.05)
        node.stop()
        shutil.rmtree(node.data / f"{TOPIC}-0")
        self.assertTrue((node.data / ".kafka_cleanshutdown").exists())
        self.assertEqual(restore(node, "replica", "--topic", TOPIC, "--partition", 0, "--yes").returncode, 0)
        self.assertFalse((node.data / ".kafka_cleanshutdown").exists())

    def golden_node(self):
        shutil.copytree(GOLDEN, self.bucket, dirs_exist_ok=True)
        node = self.enterContext(Node("castellan", settings(self.bucket, 1), start=False))
        node.format()
        return node

    def test_chosen_topics_of_a_bucket_that_apache_kafka_wrote(self):
        node = self.golden_node()
        next(self.bucket.glob("tiered/plain-*/0/*15-*.log")).unlink()
        printed = self.restore_cluster(node, [node], "1", "--topic plain --topic compressed")
        self.assertIn("plain-0: offsets 0 to 79 in 3 segment(s)\nplain-0: offsets 15 to 34 are missing\n", printed)
        node.start()
        self.assertEqual([record[0] for record in read([node], "compressed", 0)], list(range(35)))
        self.assertEqual([record[0] for record in read([node], "plain", 0, 35)], list(range(35, 80)))
        self.assertEqual(node.produce("plain", 0, wire.record_batch([(None, b"new")])), 80)
        with node.connect() as connection:
            self.assertEqual(set(connection.replicas()), {"plain", "compressed", "__remote_log_metadata"})
            self.assertEqual(connection.fetch("plain", 0, 15)[0], STORAGE_ERROR_IN_OLD_FETCH)
            self.assertGreater(struct.unpack_from(">i", connection.fetch("plain", 0, 80)[2], 12)[0], 2)

    def test_separate_roles_with_two_log_directories_and_without_elr(self):
        shutil.copytree(GOLDEN, self.bucket, dirs_exist_ok=True)
        cluster = self.enterContext(SeparateRoles())
        (controller,), brokers = cluster.controllers, cluster.brokers
        controller.initial = [*controller.initial, "--feature", "eligible.leader.replicas.version=0"]
        controller.properties["unclean.leader.election.enable"] = "true"
        for broker in brokers:
            broker.properties |= {**settings(self.bucket, 2), "log.dirs": f"{broker.data}/a,{broker.data}/b"}
        for node in reversed(cluster.nodes()):
            node.kill()
            shutil.rmtree(node.data)
            node.format()
        self.restore_cluster(brokers[1], [controller], "103,102")
        configs = [topic["configs"] for topic in json.loads(self.plan.read_text())["topics"]]
        self.assertEqual({each["unclean.leader.election.enable"] for each in configs}, {"false"})
        # The broker without the folders comes first, and must not lead.
        start(controller, brokers[0], brokers[2])
        with brokers[0].connect() as connection:
            self.assertEqual(connection.replicas()["plain"][0][0], -1)
        start(brokers[1])
        wait_for_replicas(brokers[0], "plain")
        self.assertEqual([record[0] for record in read(brokers, "plain", 0)], list(range(80)))
        self.assertEqual([record[0] for record in read(brokers, "plain", 1)], list(range(15)))

    def test_mistakes_are_refused_and_change_nothing(self):
        node = self.golden_node()
        cluster = ["cluster", "--broker-list", 1, "--output", self.plan]

        def refused(words, *arguments):
            done = restore(node, *arguments)
            self.assertEqual(done.returncode, 1, done.stdout)
            self.assertIn(words, done.stderr)

        refused("run again with --yes", *cluster)
        refused("no usable segment of topic other", *cluster, "--yes", "--topic", "other")
        refused("has no topic other", *cluster, "--yes", "--exclude-topics", "plain,other")
        refused("names no listed history", *cluster, "--yes", "--history", "plain-0:2")
        refused("start the cluster first", "take-over", "--yes")
        refused("no usable segment of partition 7", "replica", "--topic", "plain", "--partition", 0, 7, "--yes")
        for brokers, words in (("2,3", "among them 1"), ("1,1", "distinct"), ("1;2", "no list of node ids")):
            refused(words, "cluster", "--broker-list", brokers, "--output", self.plan, "--yes")
        self.assertEqual([path.name for path in node.data.iterdir() if path.is_dir()], ["__cluster_metadata-0"])
        refused("absent", "cluster", "--broker-list", 1, "--output", self.folder / "absent/plan.json", "--yes")

        self.assertEqual(restore(node, *cluster, "--yes").stderr, "")
        refused("exists", *cluster, "--yes")
        plan, other = json.loads(self.plan.read_text()), self.folder / "other.json"
        for words, text in (
            ("is for the cluster x", json.dumps({**plan, "clusterId": "x"})),
            ("occurs twice", json.dumps({**plan, "topics": plan["topics"] * 2})),
            ("7d", self.plan.read_text().replace('"retention.ms":"-1"', '"retention.ms":"7d"')),
            ("is not a plan", self.plan.read_text()[:-9]),
        ):
            other.write_text(text)
            refused(words, "controller", other)
        self.assertEqual(restore(node, "controller", self.plan).stderr, "")
        refused("has restored topics already", "controller", self.plan)
        node.start()
        self.assertEqual(len(read([node], "trimmed", 0, 15)), 40)
        refused("lock", *cluster, "--yes")
        node.stop()
        refused("has run before", *cluster, "--yes")
        refused("has run before", "controller", self.plan)

    def test_two_topics_of_one_name_need_a_choice(self):
        node = self.golden_node()
        trimmed = next(self.bucket.glob("tiered/trimmed-*"))
        for path in trimmed.rglob("*.rsm-manifest"):
            path.write_text(path.read_text().replace('"trimmed"', '"plain"'))
        twin = trimmed.rename(trimmed.with_name(trimmed.name.replace("trimmed", "plain")))
        arguments = ["cluster", "--broker-list", 1, "--output", self.plan, "--yes"]
        refused = restore(node, *arguments)
        self.assertIn(f"--exclude-topics {twin.name}", refused.stderr)
        self.assertRegex(refused.stdout, f"{twin.name} .*\n.*offsets 15 to 54 .* last upload at 20")
        self.assertIn("plain-0: offsets 15 to 54", restore(node, *arguments[:-1], "--topic", twin.name).stdout)
        printed = restore(node, *arguments, "--exclude-topics", twin.name).stdout
        self.assertIn("plain-0: offsets 0 to 79", printed)
        self.assertIn("Restored 3 topic(s)", printed)


if __name__ == "__main__":
    unittest.main()
