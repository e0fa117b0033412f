# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""ARM64 nodes under qemu: with kcat, beside x86-64 nodes, and on their directories. Only with ARM64_BIN."""

import random
import sys
import tempfile
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from lib import arm64
from lib.cluster import Cluster, Writer
from lib.node import Node, wait_until
from lib.paths import castellan_binary, need_program
from lib.secure import run

CODECS = ("none", "gzip", "snappy", "lz4", "zstd")
# Bytes above 127 show a wrong sign of char.
BYTES = bytes(byte for byte in range(256) if byte != ord("\n"))
LINES = b"".join(bytes(random.Random(size).choices(BYTES, k=size)) * 3 + b"\n" for size in range(1, 400))


def setUpModule():
    global X86, ARM, ARM_64K_PAGES
    folder = Path(unittest.enterModuleContext(tempfile.TemporaryDirectory()))
    ARM = arm64.launcher(folder / "arm64")
    ARM_64K_PAGES = arm64.launcher(folder / "arm64-64k", "-p", "65536", "-cpu", "cortex-a53")
    X86 = castellan_binary()
    need_program("kcat")


def produce(node, codec):
    """To the topic of the codec's name."""
    run("kcat", "-b", node.bootstrap, "-P", "-t", codec, "-z", codec, "-X", "enable.idempotence=true", given=LINES)


def consume(node, topic):
    return run("kcat", "-b", node.bootstrap, "-C", "-t", topic, "-e", "-X", "check.crcs=true")


def consume_in_group(node, topic):
    return run("kcat", "-b", node.bootstrap, "-G", "group", "-X", "auto.offset.reset=earliest", "-e", topic)


class OneNode(unittest.TestCase):
    def start(self, program):
        node = self.enterContext(Node("castellan", {"castellan.reactors": "2"}, start=False))
        node.program = program
        node.format()
        return node.start()

    def serve_kcat(self, program):
        node = self.start(program)
        for codec in CODECS:
            with self.subTest(codec):
                produce(node, node.create_topic(codec))
                self.assertEqual(consume(node, codec), LINES)
        self.assertEqual(consume_in_group(node, "gzip"), LINES)
        self.assertEqual(node.stop(), 0)

    def test_it_serves_kcat(self):
        self.serve_kcat(ARM)

    def test_it_serves_kcat_with_64_kib_pages_on_armv8_0(self):
        self.serve_kcat(ARM_64K_PAGES)

    def test_each_architecture_opens_the_directories_of_the_other(self):
        node = self.start(X86)
        for codec in CODECS:
            node.create_topic(codec, compression_type=codec.replace("none", "uncompressed"))
        steps = [(node.stop, ARM), (node.stop, X86), (node.kill, ARM), (node.kill, X86)]
        for rounds, (end, successor) in enumerate(steps, 1):
            for codec in CODECS:
                produce(node, codec)
            self.assertEqual(consume_in_group(node, "lz4"), LINES, "the group resumes at its committed offset")
            end()
            node.program = successor
            node.start()
            for codec in CODECS:
                self.assertEqual(consume(node, codec), LINES * rounds, codec)
        self.assertEqual(node.last_errors(), [])

    def test_what_it_compresses_is_read_by_kcat_and_by_both_architectures(self):
        """The topic's codec differs from the producer's, so that the broker compresses."""
        node = self.start(ARM)
        for codec in CODECS[1:]:
            node.create_topic(codec, compression_type=codec)
            run("kcat", "-b", node.bootstrap, "-P", "-t", codec, given=LINES)
            self.assertEqual(consume(node, codec), LINES)
            dump = ["dump-log", "--deep-iteration", "--files", next((node.data / f"{codec}-0").glob("*.log"))]
            text = run(X86, *dump)
            self.assertIn(f"compresscodec: {codec}".encode(), text)
            self.assertEqual(run(ARM, *dump), text)


class MixedCluster(unittest.TestCase):
    def test_replicas_are_identical_with_a_leader_of_either_architecture(self):
        cluster = self.enterContext(Cluster(["castellan"] * 3, start=False))
        for node, program in zip(cluster.nodes, (ARM, X86, X86), strict=True):
            node.program = program
            node.format()
            node.start(wait=False)
        for node in cluster.nodes:
            node.wait_ready()
        cluster.create("t", partitions=3)
        cluster.wait_in_sync("t", partitions=3)
        self.assertEqual({cluster.leader("t", partition) for partition in range(3)}, set(cluster.nodes))
        for partition, codec in enumerate(("gzip", "lz4", "zstd")):
            run("kcat", "-b", cluster.bootstrap, "-P", "-t", "t", "-p", partition, "-z", codec, given=LINES)
        self.wait_for_identical_replicas(cluster, "t", 3)

        # With one x86-64 node down, every metadata record and every acknowledgement needs the ARM64 node.
        cluster.create("w")
        writer = Writer(cluster, "w", pause=0.02).start()
        for node in reversed(cluster.nodes):
            self.assertEqual(node.stop(), 0)
            writer.wait_for_next()
            node.start()
            cluster.wait_all_in_sync()
        writer.stop()
        writer.check()
        self.wait_for_identical_replicas(cluster, "w", 1)

    def wait_for_identical_replicas(self, cluster, topic, partitions):
        def identical():
            logs = [{cluster.log_bytes(node, topic, number) for node in cluster.nodes} for number in range(partitions)]
            return all(len(copies) == 1 and b"" not in copies for copies in logs)

        wait_until(identical, 60, f"the replicas of {topic} are identical")


if __name__ == "__main__":
    unittest.main()
