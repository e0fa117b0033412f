# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""Settings and steps that are wrong or incomplete, and what the controllers make of them."""

import subprocess
import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from lib.node import wait_until  # noqa: E402
from lib.paths import castellan_binary  # noqa: E402
from lib.quorum import Controller, Quorum  # noqa: E402
from lib.static_quorum import static_quorum  # noqa: E402


def tool(*arguments):
    return subprocess.run([castellan_binary(), *map(str, arguments)], capture_output=True, text=True, timeout=60)


class OperatorMistakes(unittest.TestCase):
    def test_static_voters_that_advertise_a_wrong_address_serve_and_fail_over(self):
        def prepare(node):
            if isinstance(node, Controller):  # Nothing listens on its second port.
                node.properties["advertised.listeners"] = f"CONTROLLER://127.0.0.1:{node.port}"
            node.format()

        with static_quorum(["castellan"] * 3, prepare=prepare) as quorum:
            quorum.broker.create_topic("before")
            quorum.leader().kill()
            quorum.broker.create_topic("after")
            self.assertLess(quorum.leader().newest_epoch(), 10)

    def test_a_replacement_joins_only_when_the_voter_with_its_id_has_stopped(self):
        with Quorum(["castellan"] * 3) as quorum:
            leader = quorum.leader()
            old = next(c for c in quorum.controllers if c is not leader)
            new = quorum.new_controller(old.node_id, properties={"controller.quorum.auto.join.enable": "true"})
            wait_until(lambda: "still fetches" in new.log_text(), 30, new.log_tail)
            self.assertIn(old.directory_id, quorum.status()["CurrentVoters"])
            old.kill()
            wait_until(lambda: new.written_directory_id() in quorum.status()["CurrentVoters"], 60, new.log_tail, 0.2)

    def test_a_voter_is_unregistered_only_when_it_has_stopped(self):
        with Quorum(["castellan"] * 3) as quorum:
            leader = quorum.leader()
            voter = next(c for c in quorum.controllers if c is not leader)
            command = ("cluster", "unregister-controller", "-b", quorum.broker.bootstrap, "--id", voter.node_id)
            self.assertIn("is running", tool(*command).stderr)
            voter.stop()
            done = tool(*command)
            self.assertEqual(done.returncode, 0, done.stderr)

    def test_an_upgrade_keeps_the_min_isr_that_only_the_brokers_file_has(self):
        with Quorum(["castellan"], start=False) as quorum:
            quorum.controllers[0].initial += ["--release-version", "4.0"]
            quorum.broker.properties["min.insync.replicas"] = "2"
            quorum.start()
            server = ("--bootstrap-server", quorum.broker.bootstrap)
            done = tool("features", *server, "upgrade", "--release-version", "4.4")
            self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
            described = tool("configs", *server, "--describe", "--entity-type", "brokers", "--entity-default")
            self.assertIn("min.insync.replicas=2", described.stdout)

    def test_a_migration_from_zookeeper_is_refused_before_any_write(self):
        with Quorum(["castellan"], start=False) as quorum:
            controller = quorum.controllers[0]
            controller.format()
            before = sorted(controller.data.rglob("*"))
            controller.properties["zookeeper.metadata.migration.enable"] = "true"
            controller.start(wait=False)
            self.assertEqual(controller.process.wait(20), 1)
            self.assertIn("Apache Kafka 3.9", controller.log_text())
            self.assertEqual(sorted(controller.data.rglob("*")), before)


if __name__ == "__main__":
    unittest.main()
