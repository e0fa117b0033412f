# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""The doctor reports the waits of doc/internals/waits.md that concern the metadata log and transactions."""

import shutil
import subprocess
import time
import unittest
from unittest import mock

from lib import transactions, wire
from lib.doctor import DoctorCase
from lib.levels import raise_stored_level
from lib.node import CLUSTER_ID, wait_until
from lib.paths import castellan_binary
from lib.quorum import Quorum, committed_offset, offline_command
from lib.static_quorum import static_quorum

LOG = "__cluster_metadata-0"
SHORT_LOG = {
    "metadata.log.max.record.bytes.between.snapshots": 500,
    "metadata.log.segment.ms": 100,
    "metadata.max.idle.interval.ms": 20,
    "metadata.max.retention.ms": 100,
}


def tool(node, name, *arguments):
    command = [castellan_binary(), name, "--bootstrap-server", node.bootstrap, *arguments]
    return subprocess.run(command, check=True, capture_output=True, text=True, timeout=60).stdout


def wait_until_deleted(node, offset):
    wait_until(lambda: min(int(path.stem) for path in (node.data / LOG).glob("*.log")) > offset, 90, node.log_tail)


def replace_folder(folder, copy):
    shutil.rmtree(folder)
    copy.rename(folder)


class WaitCase(DoctorCase):
    def stopped_node(self):
        node = self.node().start()
        node.create_topic("orders")
        node.stop()
        return node

    def assert_exits(self, node):
        self.assertEqual(node.start(wait=False).process.wait(30), 1, node.log_tail())

    def assert_has_topics(self, node, *names):
        with node.connect() as connection:
            self.assertEqual(set(connection.metadata(None)[1]), set(names))


class MetadataLog(WaitCase):
    def test_the_only_voter_lacks_what_it_has_acknowledged(self):
        node = self.stopped_node()
        old_log = shutil.copytree(node.data / LOG, node.folder / "old-log")
        node.start().create_topic("later")
        node.stop()
        self.assert_sound(node)
        replace_folder(node.data / LOG, old_log)
        self.assert_exits(node)
        self.assert_finds(node, "error lost-metadata", "recover --config FILE --from DIR", "leave out --from")
        self.assertEqual(offline_command(node, "recover", "--yes").returncode, 0)
        self.assert_sound(node)

    def test_one_of_several_voters_only_gets_a_warning(self):
        quorum = self.quorum()
        quorum.wait_caught_up(*quorum.controllers)
        voter = quorum.controllers[0]
        voter.stop()
        for path in voter.metadata_log.glob("*.log"):
            path.unlink()
        self.assert_finds(voter, "warning lost-metadata", "has acknowledged", "votes again", options=["--offline"])
        shutil.rmtree(voter.metadata_log)
        self.assert_finds(voter, "warning lost-metadata", "is missing", "votes again", options=["--offline"])
        quorum.wait_caught_up(voter.start())

    def test_the_only_metadata_log_is_missing_until_it_is_restored(self):
        node = self.stopped_node()
        backup = (node.data / LOG).rename(node.folder / "backup")
        self.assert_exits(node)
        self.assert_finds(node, "error lost-metadata", LOG, "recover --config FILE --from DIR", "restore the folder")
        backup.rename(node.data / LOG)
        self.assert_has_topics(node.start(), "orders")

    def test_unreadable_quorum_files_are_restored_or_removed(self):
        node = self.stopped_node()
        state, acknowledged = node.data / LOG / "quorum-state", node.data / "castellan.acknowledged"
        content = state.read_bytes()
        state.write_text("{")
        self.assert_exits(node)
        self.assert_finds(node, "error quorum-state", state, "Restore the file")
        state.write_bytes(content)
        acknowledged.write_text("garbage")
        self.assert_exits(node)
        self.assert_finds(node, "error quorum-state", acknowledged, "Remove the file")
        acknowledged.unlink()
        self.assert_has_topics(node.start(), "orders")

    def test_a_broker_removes_its_unreadable_quorum_state(self):
        broker = self.enterContext(Quorum(["castellan"])).broker
        broker.stop()
        state = broker.data / LOG / "quorum-state"
        state.write_text("{")
        self.assert_exits(broker)
        self.assert_finds(broker, "error quorum-state", "Remove the file")
        state.unlink()
        broker.start()

    def test_the_snapshots_before_the_log_are_missing(self):
        node = self.node(SHORT_LOG).start()
        wait_until_deleted(node, 0)
        node.stop()
        for path in (node.data / LOG).glob("*.checkpoint"):
            path.unlink()
        self.assert_exits(node)
        self.assert_finds(node, "error corrupt-metadata", "no whole snapshot", "drop-metadata")

    def test_a_feature_level_is_not_supported(self):
        node = self.stopped_node()
        raise_stored_level(node)
        self.assert_exits(node)
        self.assert_finds(node, "error feature-level", "metadata.version at level 34", "Install a newer release")

    def test_the_only_voter_has_another_directory_id(self):
        node = self.stopped_node()
        identity = f"version=1\nnode.id=1\ncluster.id={CLUSTER_ID}\ndirectory.id=anotherDirectoryId000A\n"
        (node.data / "meta.properties").write_text(identity)
        self.assert_finds(node, "error not-a-voter", "castellan quorum recover")
        self.assertEqual(offline_command(node, "recover", "--yes").returncode, 0)
        self.assert_sound(node)


class QuorumSettings(WaitCase):
    def test_a_static_controller_leads_once_it_has_its_voters_again(self):
        quorum = self.enterContext(static_quorum(["castellan"]))
        [controller] = quorum.controllers
        controller.stop()
        voters = controller.properties.pop("controller.quorum.voters")
        controller.properties["controller.quorum.bootstrap.servers"] = quorum.bootstrap_controllers
        self.assert_finds(controller, "error static-voters", "Set controller.quorum.voters again")
        controller.properties["controller.quorum.voters"] = voters
        controller.start()
        quorum.broker.create_topic("orders")

    def test_a_denied_broker_starts_once_it_is_a_super_user(self):
        authorizer = {"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer"}
        quorum = self.enterContext(Quorum(["castellan"], start=False, properties=authorizer))
        controller, broker = quorum.controllers[0], quorum.broker
        controller.format()
        broker.format()
        controller.start()
        self.assert_exits(broker)
        self.assert_finds(broker, "error authorization", "super.users")
        controller.restart(properties={"super.users": "User:ANONYMOUS"})
        broker.start()

    def test_a_broker_that_could_not_register_starts_after_its_controller(self):
        quorum = self.enterContext(Quorum(["castellan"], start=False))
        broker = quorum.broker
        broker.format()
        broker.properties["initial.broker.registration.timeout.ms"] = "200"
        self.assert_exits(broker)
        self.assertIn("peer-unreachable", [finding["check"] for finding in self.findings(broker)])
        del broker.properties["initial.broker.registration.timeout.ms"]
        quorum.controllers[0].format()
        quorum.controllers[0].start()
        broker.start()


class DivergedMetadata(WaitCase):
    def setUp(self):
        quorum = self.enterContext(Quorum(["castellan"], properties={"metadata.max.idle.interval.ms": "20"}))
        self.controller, self.broker = quorum.controllers[0], quorum.broker
        self.broker.create_topic("old")

    def copy_controller(self):
        self.controller.pause()
        self.backup = shutil.copytree(self.controller.data, self.controller.folder / "backup")
        self.controller.resume()

    def restore_controller(self):
        end = committed_offset(self.controller) + 5
        wait_until(lambda: committed_offset(self.broker) >= end, 30, "the idle quorum writes")
        self.assert_sound(self.broker)
        self.broker.kill()
        self.controller.kill()
        replace_folder(self.controller.data, self.backup)
        self.controller.start()

    def assert_diverged(self, *words):
        self.wait_until_found(self.broker, "diverged-metadata")
        self.assert_finds(self.broker, "error diverged-metadata", "drop-metadata --config", *words)

    def test_lost_records_that_change_nothing_are_no_finding(self):
        self.copy_controller()
        self.restore_controller()
        wait_until(lambda: self.findings(self.broker) == [], 30, lambda: self.findings(self.broker))
        self.assertIn("gives up offsets", self.broker.start().log_text())

    def test_the_leader_lacks_a_change(self):
        self.copy_controller()
        self.broker.create_topic("lost")
        self.restore_controller()
        self.assert_diverged("Leader 1 lacks")
        self.assert_exits(self.broker)

    def test_the_leader_has_other_records_in_the_same_epoch(self):
        self.controller.stop()
        self.backup = shutil.copytree(self.controller.data, self.controller.folder / "backup")
        self.controller.start()
        self.broker.create_topic("lost")
        self.restore_controller()
        wait_until(lambda: committed_offset(self.controller) > committed_offset(self.broker), 30, "a longer log")
        self.assert_diverged("Leader 1 lacks")

    def test_a_snapshot_has_replaced_the_records_that_the_leader_lacks(self):
        self.broker.restart(properties=SHORT_LOG)
        self.copy_controller()
        self.broker.create_topic("lost")
        wait_until_deleted(self.broker, committed_offset(self.controller) + 1)
        self.restore_controller()
        self.assert_diverged("Leader 1 lacks")
        self.assert_exits(self.broker)

    def test_the_leader_is_in_an_earlier_epoch(self):
        self.copy_controller()
        for _ in range(3):
            self.controller.restart()
        self.restore_controller()
        self.assert_diverged("is in epoch")


class HangingTransaction(WaitCase):
    def test_only_an_old_transaction_is_reported_until_it_is_aborted(self):
        node = self.node({"transaction.partition.verification.enable": "false"}).start()
        cluster = ["--bootstrap-server", node.bootstrap]
        node.create_topic("t", 3)
        producer = self.enterContext(transactions.Producer([node], "p", transactions.OLD))
        producer.write("t", 0, b"recent", add=False)
        with mock.patch.object(wire, "time", mock.Mock(wraps=time, time=lambda: time.time() - 3600)):
            producer.write("t", 1, b"an old timestamp in a recent transaction")
            self.assert_sound(cluster)
            producer.write("t", 2, b"unknown to the coordinator", add=False)
        [finding] = self.assert_finds(cluster, "warning hanging-transaction", "wait in: t-2")
        arguments = finding["remedy"].split("ADDRESS")[1].split(",")[0].split()
        self.assertRegex(tool(node, "transactions", *arguments), r"\nt\s+2\s")
        tool(node, "transactions", "abort", "--topic", "t", "--partition", "2", "--start-offset", "0")
        self.assert_sound(cluster)


if __name__ == "__main__":
    unittest.main()
