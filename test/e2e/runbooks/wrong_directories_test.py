# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""Nodes start with the wrong metadata log, or without a disk. The manual's steps bring their records back."""

import re
import subprocess
import unittest

from lib import wire
from lib.cluster import Cluster
from lib.contents import committed
from lib.doctor import format_node
from lib.group_members import call
from lib.node import Node, wait_until
from lib.paths import castellan_binary
from lib.restore import kill_all
from lib.runbook import SHORT_TIMEOUTS, TOPIC, Records, Runbook, start
from lib.strays import EXAMPLE, PAGE, adopt, diagnose, remove_as_the_doctor_says, strays

METADATA = Runbook("../metadata-directory")
GROUP = "readers"


def commit(nodes, offset):
    topics = [{"Name": TOPIC, "Partitions": [{"PartitionIndex": 0, "CommittedOffset": offset}]}]

    def is_committed(node):
        call(node, "FindCoordinator", 2, Key=GROUP)
        response = call(node, "OffsetCommit", 8, GroupId=GROUP, GenerationIdOrMemberEpoch=-1, Topics=topics)
        return response["Topics"][0]["Partitions"][0]["ErrorCode"] == 0

    wait_until(lambda: any(map(is_committed, nodes)), 60, "the offset is committed")


def committed_offset(node):
    with node.connect() as connection:
        return committed(connection, GROUP, TOPIC, 1)[0]


class WrongMetadataLog(unittest.TestCase):
    def start_with(self, metadata):
        for node in self.nodes:
            node.properties["metadata.log.dir"] = str(node.folder / metadata)
            format_node(node, *getattr(node, "initial", ["--standalone"]), "--ignore-formatted")
        start(*self.nodes)

    def kill_all(self):
        for node in self.nodes:
            node.kill()

    def write_and_start_with_the_wrong_log(self, nodes):
        """Leaves the nodes stopped. Their other cluster has the same topic names, and has deleted some records."""
        self.nodes = nodes
        self.start_with("right")
        self.records = Records(nodes, partitions=len(nodes), min_isr=min(len(nodes), 2))
        self.records.write(5)
        commit(nodes, 3)
        self.kill_all()
        self.start_with("wrong")
        other = Records(nodes, min_isr=1)
        other.write(8)
        with other.leader().connect() as connection:
            self.assertEqual(connection.delete_records(TOPIC, 0, 7), (0, 7))
        commit(nodes, 8)
        self.kill_all()

    def adopt_all_and_check(self):
        for node in self.nodes:
            node.properties["metadata.log.dir"] = str(node.folder / "right")
            values = {"server.properties": node.write_properties()}
            self.assertIn(f"as {TOPIC}-0", METADATA.run("--dry-run", values))
            METADATA.run("--all\n", values)
        start(*self.nodes)
        self.records.assert_all_served()
        wait_until(lambda: 3 in map(committed_offset, self.nodes), 60, "the group has its offset")
        self.records.write(1)
        for node in self.nodes:
            self.assertIn("the node's metadata lacks its partition", diagnose(node))

    def single_node(self):
        return [self.enterContext(Node("castellan", SHORT_TIMEOUTS, start=False))]

    def three_nodes(self):
        return self.enterContext(Cluster(["castellan"] * 3, SHORT_TIMEOUTS, start=False)).nodes

    def test_a_single_node_adopts_its_strays(self):
        self.write_and_start_with_the_wrong_log(self.single_node())
        self.adopt_all_and_check()

    def test_three_combined_nodes_adopt_their_strays(self):
        self.write_and_start_with_the_wrong_log(self.three_nodes())
        self.adopt_all_and_check()

    def test_the_tool_changes_nothing_before_the_setting_is_restored(self):
        self.write_and_start_with_the_wrong_log(self.single_node())
        values = {"server.properties": self.nodes[0].write_properties()}
        self.assertIn("Nothing was changed", METADATA.run("--all\n", values))

    def start_before_the_adoption(self, nodes):
        self.write_and_start_with_the_wrong_log(nodes)
        self.start_with("right")
        wait_until(lambda: any("castellan storage adopt" in node.log_text() for node in nodes), 60, self.records.logs)
        for node in nodes:
            self.assertIn(f"has records of {TOPIC}-0, and this broker's replica has none", diagnose(node))
            with node.connect() as connection:
                self.assertNotEqual(connection.produce(TOPIC, 0, wire.record_batch([(None, b"too early")]))[0], 0)
        self.kill_all()
        self.adopt_all_and_check()

    def test_a_single_node_that_starts_before_the_adoption_waits_for_it(self):
        self.start_before_the_adoption(self.single_node())

    def test_three_nodes_that_start_before_the_adoption_wait_for_it(self):
        self.start_before_the_adoption(self.three_nodes())

    def test_a_replica_outside_the_isr_is_not_elected_before_the_others_adopt_their_strays(self):
        *current, stale = nodes = self.three_nodes()
        self.nodes = nodes
        self.start_with("right")
        records = Records(nodes)
        records.write(5)
        stale.stop()
        records.wait_for_isr(*current)
        records.write(5)
        self.kill_all()
        self.nodes = current
        self.start_with("wrong")
        self.kill_all()
        self.nodes = nodes
        self.start_with("right")
        wait_until(lambda: any("castellan storage adopt" in node.log_text() for node in current), 60, records.logs)
        wait_until(lambda: any("is unavailable" in node.log_text() for node in nodes), 60, records.logs)
        self.kill_all()
        for node in current:
            METADATA.run("--all\n", {"server.properties": node.write_properties()})
        start(*nodes)
        records.assert_all_served()


class AllStartWithoutADisk(unittest.TestCase):
    def test_no_empty_replica_leads_until_the_strays_are_adopted(self):
        nodes = self.enterContext(Cluster(["castellan"] * 3, SHORT_TIMEOUTS, start=False)).nodes

        def start_with(*names, cordoned=False):
            kill_all(nodes)
            for node in nodes:
                node.properties["log.dirs"] = ",".join(str(node.folder / name) for name in (node.data.name, *names))
                node.properties["cordoned.log.dirs"] = str(node.data) if cordoned else None
                format_node(node, *node.initial, "--ignore-formatted")
            start(*nodes)

        start_with("second", cordoned=True)
        records = Records(nodes)
        records.write(5)
        start_with()
        records.wait_for_isr(*nodes)
        start_with("second")
        wait_until(lambda: any("castellan storage adopt" in node.log_text() for node in nodes), 60, records.logs)
        kill_all(nodes)
        for node in nodes:
            METADATA.run("--all\n", {"server.properties": node.write_properties()})
        start(*nodes)
        records.assert_all_served()


class StartWithoutADisk(unittest.TestCase):
    def setUp(self):
        """The only replica is on the second disk, and the node runs once without it."""
        self.node = node = self.enterContext(Node("castellan", SHORT_TIMEOUTS, start=False))
        both = {"log.dirs": f"{node.data},{node.folder / 'second'}"}
        node.properties |= both | {"cordoned.log.dirs": str(node.data)}
        node.format()
        self.records = Records([node.start()], min_isr=1)
        self.records.write(5)
        node.restart(properties={"log.dirs": str(node.data), "cordoned.log.dirs": None})
        wait_until((node.data / f"{TOPIC}-0").exists, 30, node.log_tail)
        node.restart(properties=both)
        wait_until(lambda: "castellan storage adopt" in node.log_text(), 30, node.log_tail)
        (self.stray,) = strays(node)

    def assert_command_brings_the_records_back(self, command):
        self.node.stop()
        command = command.replace("castellan", str(castellan_binary()), 1)
        subprocess.run(["sh", "-c", command], cwd=self.node.folder, check=True, capture_output=True, timeout=60)
        for _ in range(2):
            self.node.restart()
            self.records.assert_all_served()
            self.records.write(1)

    def test_the_command_of_the_brokers_message_brings_the_records_back(self):
        command = re.search(r"castellan storage adopt --config \S+ \S+-stray", self.node.log_text())[0]
        self.assert_command_brings_the_records_back(command)

    def test_the_command_of_the_doctor_does_so_too(self):
        self.assert_command_brings_the_records_back(re.search(r"castellan storage adopt .*", diagnose(self.node))[0])

    def test_the_runbook_leaves_no_stray(self):
        adopt(self.node, self.stray)
        self.records.assert_all_served()
        self.assertIn("have no records", diagnose(self.node))
        remove_as_the_doctor_says(self.node)
        self.assertEqual(strays(self.node), [])

    def test_the_partition_continues_without_a_stray_that_is_moved_away(self):
        PAGE.run("mv ", {EXAMPLE: self.stray, "/backup": self.node.folder})
        self.node.restart()
        self.records.values[0].clear()
        self.records.write(1)
        self.records.assert_all_served()


if __name__ == "__main__":
    unittest.main()
