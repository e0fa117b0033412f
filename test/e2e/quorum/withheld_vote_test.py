# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""A controller that does not vote names the cause, and a command that works without a leader."""

import shutil
import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from lib.node import CLUSTER_ID, Node, wait_until  # noqa: E402
from lib.quorum import Quorum, offline_command  # noqa: E402

RECOVER = "castellan quorum recover --config FILE"


class WithheldVote(unittest.TestCase):
    def wait_for_warning(self, node, cause):
        def warnings():
            return [line for line in node.log_text().splitlines() if cause in line]

        self.assertIn(RECOVER, wait_until(warnings, 30, node.log_tail)[0])
        self.assertEqual(len(warnings()), 1)

    def recover(self, node):
        node.kill()
        recovered = offline_command(node, "recover", "--yes")
        self.assertEqual(recovered.returncode, 0, recovered.stderr)
        node.start()

    def test_a_voter_that_starts_for_the_first_time_names_the_voter_that_it_waits_for(self):
        with Quorum(start=False) as quorum:
            first, second, third = quorum.controllers
            for node in (first, second, quorum.broker):
                node.format()
                node.start(wait=False)
            quorum.broker.wait_ready().create_topic("kept")
            quorum.broker.kill()
            quorum.wait_caught_up(first)
            second.kill()
            first.restart()
            third.format()
            third.start()
            self.wait_for_warning(third, "does not vote: it has started with an empty metadata log")
            self.assertIn("Start voter 2", third.log_text())
            third.kill()
            self.recover(first)
            quorum.broker.start()
            self.assertIn("kept", quorum.topics())

    def test_voters_that_all_lack_acknowledged_records_say_so_without_a_candidate(self):
        with Quorum() as quorum:
            quorum.broker.create_topic("kept")
            quorum.wait_caught_up()
            for node in quorum.controllers:
                shutil.copytree(node.metadata_log, node.folder / "old-log")
            quorum.broker.create_topic("lost")
            quorum.broker.kill()
            quorum.wait_caught_up()
            for node in quorum.controllers:
                node.kill()
            for node in quorum.controllers:
                shutil.rmtree(node.metadata_log)
                (node.folder / "old-log").rename(node.metadata_log)
                node.start()
            for node in quorum.controllers:
                self.wait_for_warning(node, "lacks records that it has acknowledged")
            for node in quorum.controllers[1:]:
                node.kill()
            self.recover(quorum.controllers[0])
            self.assertEqual(offline_command(quorum.broker, "drop-metadata", "--yes").returncode, 0)
            quorum.broker.start()
            self.assertEqual(set(quorum.topics()), {"kept"})

    def test_the_only_voter_that_was_formatted_again_recovers_its_quorum(self):
        with Node() as node:
            node.create_topic("kept")
            node.stop()
            identity = node.data / "meta.properties"
            identity.write_text(f"version=1\nnode.id=1\ncluster.id={CLUSTER_ID}\ndirectory.id=anotherDirectoryId000A\n")
            node.start(wait=False)
            self.wait_for_warning(node, "no leader can be elected without that entry")
            self.assertNotIn("remove-controller", node.log_text())
            self.recover(node)
            with node.connect() as connection:
                self.assertIn("kept", connection.metadata(None)[1])


if __name__ == "__main__":
    unittest.main()
