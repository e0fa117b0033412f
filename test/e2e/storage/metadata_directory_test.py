# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""An operator changes metadata.log.dir or log.dirs (doc/operations/metadata-directory.md), or empties a directory."""

import re
import subprocess
import textwrap
import unittest

from lib import wire
from lib.cluster import Cluster
from lib.doctor import DoctorCase, format_node
from lib.node import Node, wait_until
from lib.paths import ROOT
from lib.quorum import Quorum
from lib.runbook import Records

PAGE = ROOT / "doc/operations/metadata-directory.md"


def produce(node, value):
    return node.produce("t", 0, wire.record_batch([(None, value)]))


def values(node):
    with node.connect() as connection:
        return [value for _, _, value in connection.read_all("t", 0)]


def move_log(node, target):
    """Follows the page for a stopped node."""
    target.mkdir(exist_ok=True)
    script = textwrap.dedent(PAGE.read_text().split("```sh\n")[1].split("```")[0])
    paths = {"/data": str(node.data), "/metadata": str(target)}
    script = re.sub(r"(?<= )/(data|metadata)\b", lambda found: paths[found[0]], script)
    subprocess.run(["sh", "-ec", script], check=True, timeout=60)
    node.properties["metadata.log.dir"] = str(target)


class MetadataDirectory(DoctorCase):
    def node_with_a_record(self, settings=lambda node: {}):
        node = self.enterContext(Node("castellan", start=False))
        node.properties.update(settings(node))
        node.format()
        node.start().create_topic("t")
        produce(node, b"first")
        self.assertEqual(node.stop(), 0)
        return node

    def assert_continues(self, node):
        node.start()
        self.assertEqual(produce(node, b"second"), 1)
        self.assertEqual(values(node), [b"first", b"second"])

    def refusal(self, node):
        """Returns the last line of a start that fails and changes nothing."""
        before = sorted(node.data.rglob("*"))
        self.assertEqual(node.start(wait=False).process.wait(30), 1)
        self.assertEqual(sorted(node.data.rglob("*")), before)
        return node.log_tail(1)

    def test_a_changed_metadata_directory_is_refused_until_the_change_is_undone(self):
        node = self.node_with_a_record()
        node.properties["metadata.log.dir"] = str(node.folder / "metadata")
        format_node(node, "--standalone", "--ignore-formatted")
        words = (node.data / "__cluster_metadata-0", node.folder / "metadata", "metadata-directory.md")
        self.assert_finds(node, "error metadata-location", *words)
        line = self.refusal(node)
        for word in words:
            self.assertIn(str(word), line)
        node.properties["metadata.log.dir"] = re.search(r"set metadata.log.dir=([^,]*),", line)[1]
        self.assert_continues(node)

    def test_a_new_first_entry_of_log_dirs_is_refused_with_commands_that_work(self):
        node = self.node_with_a_record()
        node.properties["log.dirs"] = f"{node.folder / 'added'},{node.data}"
        format_node(node, "--standalone", "--ignore-formatted")
        directory, command = re.search(r"set metadata.log.dir=([^,]*),.*: (rm -r \S+)\. ", self.refusal(node)).groups()
        node.properties["metadata.log.dir"] = directory
        subprocess.run(command, shell=True, check=True)
        self.assert_continues(node)

    def test_the_only_voter_moves_its_log(self):
        for is_log_directory in (False, True):
            with self.subTest(is_log_directory=is_log_directory):
                two = lambda node: {"log.dirs": f"{node.data},{node.folder / 'metadata'}"}  # noqa: E731
                node = self.node_with_a_record(two) if is_log_directory else self.node_with_a_record()
                move_log(node, node.folder / "metadata")
                self.assert_continues(node)
                self.assert_sound(node)

    def test_three_voters_move_their_logs_in_turn(self):
        cluster = self.enterContext(Cluster(["castellan"] * 3))
        records = Records(cluster.nodes, partitions=3)
        for node in cluster.nodes:
            records.write(2)
            node.stop()
            move_log(node, node.folder / "metadata")
            node.start()
            cluster.wait_all_in_sync()
        records.assert_all_served()
        self.assert_sound(["--bootstrap-server", cluster.bootstrap])

    def test_a_directory_that_is_emptied_and_formatted_is_new(self):
        quorum = self.enterContext(Quorum(["castellan"]))
        broker = quorum.broker
        broker.create_topic("t")
        for keeps_id in (False, True):
            self.assertEqual(produce(broker, b"old"), 0)
            broker.stop()
            identity = (broker.data / "meta.properties").read_text()
            subprocess.run(f"rm -rf {broker.data}/*", shell=True, check=True)
            self.assertTrue((broker.data / ".castellan_partitions").exists())
            broker.format()
            if keeps_id:
                (broker.data / "meta.properties").write_text(identity)
            broker.start()
            with broker.connect() as connection:
                wait_until(lambda: connection.list_offset("t", 0) == (0, 0), 30, broker.log_tail)

    def test_the_directory_of_a_zookeeper_broker_is_named(self):
        node = self.node(formatted=False)
        (node.data / "t-0").mkdir(parents=True)
        (node.data / "meta.properties").write_text("version=0\nbroker.id=1\ncluster.id=castellanTestCluster01\n")
        self.assertIn("uses ZooKeeper", self.refusal(node))
        self.assert_finds(node, "error zookeeper", "Apache Kafka 3.9")


if __name__ == "__main__":
    unittest.main()
