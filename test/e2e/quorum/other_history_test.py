# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""A broker keeps its metadata when the controllers have another history: after a recovery, or on a wrong volume."""

import shutil
import signal
import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from lib.node import wait_until  # noqa: E402
from lib.quorum import Quorum, committed_offset, offline_command  # noqa: E402

FOLDER = "__cluster_metadata-0"
SEGMENT = f"{FOLDER}/{0:020}.log"


class OtherHistory(unittest.TestCase):
    def start(self, controllers=1):
        self.quorum = self.enterContext(Quorum(["castellan"] * controllers))
        self.controller, self.broker = self.quorum.controllers[0], self.quorum.broker
        self.broker.create_topic("old")

    def kill_all(self):
        for node in reversed(self.quorum.nodes()):
            if node.running():
                node.kill()
        self.brokers_log = (self.broker.data / SEGMENT).read_bytes()
        self.end = max(committed_offset(controller) for controller in self.quorum.controllers)

    def start_and_outgrow_the_broker(self):
        self.controller.properties["metadata.max.idle.interval.ms"] = "10"
        self.controller.start()
        wait_until(lambda: committed_offset(self.controller) > self.end + 5, 30, "the other log is longer")

    def recover(self, *flags):
        return offline_command(self.controller, "recover", "--yes", *flags)

    def drop_the_brokers_metadata(self):
        dropped = offline_command(self.broker, "drop-metadata", "--yes")
        self.assertEqual(dropped.returncode, 0, dropped.stderr)
        self.broker.start()

    def assert_broker_refuses(self):
        for _ in range(2):
            self.broker.start(wait=False)
            self.assertEqual(self.broker.process.wait(30), 1, self.broker.log_tail())
            self.assertIn("contradict each other", self.broker.log_tail(5))
            self.assertEqual((self.broker.data / SEGMENT).read_bytes(), self.brokers_log)

    def unmount(self):
        self.kill_all()
        self.controller.data.rename(self.controller.folder / "own")

    def assert_serves_with_the_own_volume(self):
        self.controller.kill()
        shutil.rmtree(self.controller.data)
        (self.controller.folder / "own").rename(self.controller.data)
        self.controller.start()
        if not self.broker.running():
            self.broker.start(wait=False)
        self.broker.wait_ready()
        self.broker.create_topic("new")
        self.quorum.wait_for_topics(["old", "new"])
        self.assertEqual(list(self.broker.data.glob("*-stray")), [])

    def test_a_broker_without_a_snapshot_that_was_down_during_a_recovery_refuses_at_every_start(self):
        self.start(3)
        self.quorum.wait_caught_up()
        self.controller.kill()
        self.quorum.create("lost")
        self.quorum.wait_for_topics(["lost"])
        self.kill_all()
        self.assertEqual(self.recover().returncode, 0)
        self.start_and_outgrow_the_broker()
        self.assert_broker_refuses()
        self.drop_the_brokers_metadata()
        self.assertEqual(set(self.quorum.topics()), {"old"})

    def test_a_broker_waits_beside_an_empty_controller_of_an_earlier_epoch(self):
        self.start()
        self.controller.restart()
        self.broker.create_topic("in-epoch-2")
        self.unmount()
        self.controller.format()
        self.controller.start()
        self.broker.start(wait=False)
        for node in self.quorum.nodes():
            wait_until(lambda node=node: "empty volume" in node.log_text(), 30, node.log_tail)
        self.assertEqual((self.broker.data / SEGMENT).read_bytes(), self.brokers_log)
        self.assert_serves_with_the_own_volume()

    def test_a_broker_refuses_an_empty_controller_with_the_same_epoch_and_a_longer_log(self):
        self.start()
        self.unmount()
        self.controller.format()
        self.start_and_outgrow_the_broker()
        self.assert_broker_refuses()
        self.assert_serves_with_the_own_volume()

    def test_a_broker_refuses_an_old_copy_that_leads_the_same_epoch_again(self):
        self.start()
        self.controller.stop()
        backup = shutil.copytree(self.controller.data, self.controller.folder / "backup")
        self.controller.start()
        self.broker.create_topic("after-the-backup")
        self.unmount()
        backup.rename(self.controller.data)
        self.start_and_outgrow_the_broker()
        self.assert_broker_refuses()
        self.assert_serves_with_the_own_volume()

    def test_a_broker_beside_a_copy_of_an_earlier_epoch_names_the_cause_and_the_command(self):
        self.start()
        self.controller.stop()
        backup = shutil.copytree(self.controller.data, self.controller.folder / "backup")
        for _ in range(3):
            self.controller.restart()
        self.broker.create_topic("after-the-backup")
        self.unmount()
        backup.rename(self.controller.data)
        self.controller.start()
        self.broker.properties["controller.quorum.fetch.timeout.ms"] = "700"
        self.broker.start(wait=False)
        wait_until(lambda: "castellan quorum recover" in self.broker.log_text(), 30, self.broker.log_tail)
        self.assertIn("an old copy", self.broker.log_text())
        self.kill_all()
        self.assertEqual(self.recover("--from", self.broker.data).returncode, 0)
        self.controller.start()
        self.broker.start()
        self.assertEqual(set(self.quorum.topics()), {"old", "after-the-backup"})

    def test_a_broker_serves_at_once_after_it_has_given_up_a_snapshot_far_beyond_the_leaders_log(self):
        self.start()
        self.broker.properties["metadata.log.max.snapshot.interval.ms"] = "100"
        self.controller.restart(properties={"metadata.max.idle.interval.ms": "2"})
        self.broker.restart()
        self.broker.create_topic("last")
        self.controller.pause()
        backup = shutil.copytree(self.controller.data, self.controller.folder / "backup")
        self.controller.process.send_signal(signal.SIGCONT)
        far = committed_offset(self.controller) + 400
        wait_until(lambda: committed_offset(self.broker) > far, 60, "the idle quorum writes")
        self.controller.pause()
        self.unmount()
        backup.rename(self.controller.data)
        self.controller.restart(properties={"metadata.max.idle.interval.ms": "500"})
        self.broker.start(timeout=30)
        self.assertIn("gives up offsets", self.broker.log_text())
        self.assertEqual(set(self.quorum.topics()), {"old", "last"})

    def damage_the_only_controllers_log(self):
        self.start()
        for name in ("damaged-topic", "later"):
            self.broker.create_topic(name)
        self.kill_all()
        segment = self.controller.data / SEGMENT
        segment.write_bytes(segment.read_bytes().replace(b"damaged-topic", b"DAMAGED-TOPIC"))

    def test_the_only_controller_replaces_its_damaged_log_by_a_brokers(self):
        self.damage_the_only_controllers_log()
        self.controller.start(wait=False)
        self.assertEqual(self.controller.process.wait(30), 1)
        self.assertRegex(self.controller.log_tail(3), "--from DIR.*--truncate-at-damage")
        self.assertEqual(self.recover("--from", self.broker.data).returncode, 0)
        self.controller.start()
        self.broker.start()
        self.assertEqual(set(self.quorum.topics()), {"old", "damaged-topic", "later"})

    def test_the_only_controller_gives_up_damaged_records_only_when_it_is_told_to(self):
        self.damage_the_only_controllers_log()
        self.assertIn("--truncate-at-damage", self.recover().stderr)
        self.assertRegex(self.recover("--truncate-at-damage").stdout, "(?s)are lost.*Creating topic later")
        self.controller.start()
        self.assert_broker_refuses()
        self.drop_the_brokers_metadata()
        self.assertEqual(set(self.quorum.topics()), {"old"})


if __name__ == "__main__":
    unittest.main()
