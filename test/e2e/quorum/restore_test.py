# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""All nodes are restored from copies that were taken at different moments of a running cluster."""

import shutil
import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from lib.cluster import Cluster, Writer  # noqa: E402
from lib.node import Node, wait_until  # noqa: E402
from lib.quorum import Quorum, offline_command  # noqa: E402
from lib.restore import (
    IDLE_INTERVAL,
    elect_until_epoch,
    named_options,
    restore,
    start_together,
    take_snapshot,
    wait_for_no_ops,
)
from lib.static_quorum import static_quorum  # noqa: E402


def copy_file_by_file(node):
    """The metadata log is copied first, as in alphabetical order."""
    backup = node.folder / "backup"
    shutil.copytree(node.data / "__cluster_metadata-0", backup / "__cluster_metadata-0")
    wait_for_no_ops(node)
    shutil.copytree(node.data, backup, ignore=shutil.ignore_patterns("__cluster_metadata-0"), dirs_exist_ok=True)


def metadata_bytes(node):
    return (node.data / "__cluster_metadata-0" / f"{0:020}.log").read_bytes()


def partition_files(node):
    return {path: path.read_bytes() for path in node.data.glob("orders-0/*")}


class Restore(unittest.TestCase):
    def start_cluster(self, **properties):
        self.cluster = self.enterContext(Cluster(properties={**IDLE_INTERVAL, **properties}))
        self.cluster.create("orders")
        self.writer = Writer(self.cluster, "orders", pause=0.01).start()
        self.writer.stop()
        self.cluster.wait_all_in_sync()
        return self.cluster.nodes

    def assert_serves_with_all_records(self):
        self.cluster.wait_all_in_sync()
        self.writer.check()
        self.cluster.create("after-the-restore")

    def test_the_node_with_the_last_copy_gives_up_its_no_ops_and_the_snapshots_among_them(self):
        *earlier, last = nodes = self.start_cluster(**{"metadata.log.max.record.bytes.between.snapshots": "200"})
        for node in nodes:
            take_snapshot(node)
        restore(nodes)
        start_together(earlier)
        last.start()
        self.assertIn("gives up offsets", last.log_text())
        self.assert_serves_with_all_records()

    def test_a_lost_topic_is_listed_and_one_command_drops_only_the_metadata(self):
        *earlier, last = nodes = self.start_cluster()
        for node in earlier:
            take_snapshot(node)
        self.cluster.create("between")
        take_snapshot(last)
        self.assertIn("cannot lock", offline_command(last, "drop-metadata", "--yes").stderr)
        restore(nodes)
        start_together(earlier)
        last.start(wait=False)
        self.assertEqual(last.process.wait(30), 1, last.log_tail())
        self.assertRegex(last.log_tail(5), "TopicRecord between .*castellan quorum drop-metadata --config FILE --yes")

        partition, log = partition_files(last), (last.metadata_log / f"{0:020}.log").read_bytes()
        options = named_options(last)
        self.assertIn("add that option", offline_command(last, "drop-metadata", "--yes").stderr)
        self.assertEqual(offline_command(last, "drop-metadata", *options).returncode, 1)
        self.assertIn("Creating topic between", offline_command(last, "drop-metadata", "--dry-run", *options).stdout)
        self.assertEqual(offline_command(last, "drop-metadata", "--yes", *options).returncode, 0)
        self.assertEqual([path.read_bytes() for path in last.metadata_log.glob("dropped-*/*.log")], [log])
        self.assertEqual(partition_files(last), partition)
        last.start()
        self.assert_serves_with_all_records()
        self.assertEqual(len(list(last.data.glob("between-0*-stray"))), 1)
        earlier[0].kill()
        self.cluster.ask(lambda connection: connection.create_topic("with-its-vote") == 0)

    def test_a_voter_that_the_majority_needs_votes_after_it_has_dropped_its_tail(self):
        with Quorum(properties=IDLE_INTERVAL) as quorum:
            lost, other, last = quorum.controllers
            for node in (quorum.broker, lost, other):
                take_snapshot(node)
            quorum.broker.create_topic("between")
            take_snapshot(last)
            restore(quorum.nodes())
            start_together([lost, other, quorum.broker])
            quorum.broker.create_topic("after-the-restore")
            lost.kill()
            last.start(wait=False)
            self.assertEqual(last.process.wait(60), 1, last.log_tail())
            options, log = named_options(last), metadata_bytes(last)
            refused = offline_command(last, "drop-metadata", "--yes", "--from-offset", "999999")
            self.assertIn("cannot be truncated at offset 999999", refused.stderr)
            damaged = last.metadata_log / f"{1:020}-{1:010}.checkpoint"
            damaged.write_bytes(b"damage" * 20)
            refused = offline_command(last, "drop-metadata", "--yes", *options)
            self.assertIn("the snapshot before it cannot be read", refused.stderr)
            damaged.unlink()
            self.assertEqual(offline_command(last, "drop-metadata", "--yes", *options).returncode, 0)
            self.assertEqual([path.read_bytes() for path in last.metadata_log.glob("dropped-*/*.log")], [log])
            other.restart()  # It needs the other voter for an election.
            last.start()
            quorum.create("with-its-vote")
            quorum.wait_for_topics({"after-the-restore", "with-its-vote"})

    def test_static_controllers_and_their_broker_start_together(self):
        with static_quorum(properties=IDLE_INTERVAL) as quorum:
            quorum.broker.create_topic("orders")
            for node in quorum.nodes():
                take_snapshot(node)
            restore(quorum.nodes())
            start_together(quorum.nodes())
            self.assertIn("gives up offsets", quorum.broker.log_text())
            quorum.wait_caught_up(*quorum.controllers)
            self.assertIn("orders", quorum.topics())

    def test_a_voter_that_has_seen_later_elections_does_not_undo_what_the_others_have_written(self):
        with Quorum(properties=IDLE_INTERVAL) as quorum:
            *earlier, last = quorum.controllers
            for node in (quorum.broker, *earlier):
                take_snapshot(node)
            quorum.broker.pause()
            for _ in range(3):
                epoch = last.newest_epoch()
                leader = int(quorum.status()["LeaderId"])
                quorum.controllers[leader - 1].restart()
                wait_until(lambda epoch=epoch: last.newest_epoch() > epoch, 30, "another election")
            take_snapshot(last)
            restore(quorum.nodes())
            start_together([*earlier, quorum.broker])
            quorum.broker.create_topic("after-the-restore")
            last.start()
            wait_until(lambda: "gives up offsets" in last.log_text(), 30, last.log_tail)
            quorum.wait_caught_up(*quorum.controllers)
            self.assertIn("after-the-restore", quorum.topics())

    def test_a_broker_gives_up_the_record_that_confirmed_its_lease(self):
        with static_quorum(properties=IDLE_INTERVAL) as quorum:
            quorum.broker.create_topic("orders")
            for node in quorum.controllers:
                take_snapshot(node)
            for node in quorum.controllers:
                node.kill()
            wait_until(lambda: "has no lease" in quorum.broker.log_text(), 30, quorum.broker.log_tail)
            start_together(quorum.controllers)
            wait_until(lambda: "holds its lease again" in quorum.broker.log_text(), 30, quorum.broker.log_tail)
            take_snapshot(quorum.broker)
            restore(quorum.nodes())
            seen_epoch = quorum.broker.newest_epoch()
            quorum.broker.start(wait=False)
            start_together(quorum.controllers)
            # After a split vote the broker has records of a later epoch, and waits for a leader of that epoch.
            elect_until_epoch(quorum.controllers, seen_epoch)
            quorum.broker.wait_ready()
            self.assertIn("gives up offsets", quorum.broker.log_text())

    def test_copies_of_running_nodes_start(self):
        nodes = self.start_cluster()
        for node in nodes:
            copy_file_by_file(node)
        restore(nodes)
        start_together(nodes)
        self.assert_serves_with_all_records()

    def test_the_copy_of_a_single_node_needs_a_command_only_if_it_lacks_a_change(self):
        with Node(properties=IDLE_INTERVAL) as node:
            node.create_topic("orders")
            copy_file_by_file(node)
            restore([node])
            node.start()

            old_log = shutil.copytree(node.data / "__cluster_metadata-0", node.folder / "old-log")
            node.create_topic("later")
            node.kill()
            shutil.rmtree(node.data / "__cluster_metadata-0")
            old_log.rename(node.data / "__cluster_metadata-0")
            node.start(wait=False)
            self.assertEqual(node.process.wait(30), 1)
            self.assertIn("run that command without --from", node.log_tail(3))
            self.assertIn("the only voter", offline_command(node, "drop-metadata", "--yes").stderr)
            self.assertEqual(offline_command(node, "recover", "--yes").returncode, 0)
            with node.start().connect() as connection:
                self.assertEqual(set(connection.metadata(None)[1]), {"orders"})


if __name__ == "__main__":
    unittest.main()
