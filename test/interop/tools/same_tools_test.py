# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""Our tools and Apache Kafka's, asked the same of the same node, print the same and end with the same code."""
import subprocess
import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from lib import kafka_tools, maven, wire  # noqa: E402
from lib.node import Node  # noqa: E402
from lib.paths import castellan_binary  # noqa: E402


def setUpModule():
    global node, connections
    maven.libraries()
    # The metadata log stands still but for what the test does, so that both tools see the same.
    node = Node(properties={"metadata.max.idle.interval.ms": "0"})
    controller = next(one for one in node.properties["listeners"].split(",") if one.startswith("CONTROLLER"))
    connections = (("--bootstrap-server", node.bootstrap), ("--bootstrap-controller", controller.removeprefix("CONTROLLER://")))


def tearDownModule():
    node.close()


class SameTools(unittest.TestCase):
    maxDiff = None

    def same(self, tool, *arguments, code=0):
        ours = subprocess.run([castellan_binary(), tool.removeprefix("kafka-"), *map(str, arguments)], capture_output=True, text=True, timeout=60)
        theirs = kafka_tools.run(tool, *arguments, code=code)
        self.assertEqual((ours.returncode, ours.stdout), (code, str(theirs)), arguments)

    def test_cluster(self):
        for connection in connections:
            for command in ("cluster-id", "list-endpoints", "api-versions"):
                self.same("kafka-cluster", command, *connection)
            self.same("kafka-cluster", "unregister-controller", *connection, "--id", 77, code=1)

    def test_broker_api_versions(self):
        self.same("kafka-broker-api-versions", *connections[0])

    def test_features(self):
        self.same("kafka-features", "version-mapping", "--release-version", "4.0")
        self.same("kafka-features", "feature-dependencies", "--feature", "eligible.leader.replicas.version=1")
        for connection in connections:
            self.same("kafka-features", *connection, "describe")
            self.same("kafka-features", *connection, "upgrade", "--release-version", "4.4", "--dry-run")
            self.same("kafka-features", *connection, "downgrade", "--release-version", "4.3", "--dry-run", code=1)
            self.same("kafka-features", *connection, "upgrade", "--feature", "metadata.version=99", code=1)
            self.same("kafka-features", *connection, "disable", "--feature", "streams.version", "--dry-run")

    def test_dump_log(self):
        node.create_topic("dumped")
        for i in range(3):
            node.produce("dumped", 0, wire.record_batch([(b"k%d" % i, b"v")] * 5))
        node.stop()
        self.addCleanup(node.start)
        for folder, decoder in (("dumped-0", "--print-data-log"), ("__cluster_metadata-0", "--cluster-metadata-decoder")):
            files = sorted(path for path in (node.data / folder).iterdir() if path.suffix in (".log", ".checkpoint", ".index", ".timeindex", ".snapshot"))
            self.assertGreater(len(files), 3)
            self.same("kafka-dump-log", decoder, "--files", ",".join(map(str, files)))


if __name__ == "__main__":
    unittest.main()
