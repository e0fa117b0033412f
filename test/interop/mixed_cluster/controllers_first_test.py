# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""The commands of doc/operations/controllers-first.md replace the controllers of Apache Kafka's brokers and go back.

A producer writes throughout. Each controller that is replaced is followed by a change of the metadata.
"""

import copy
import re
import time
import unittest

from interop.mixed_cluster.migration_guide_test import GuideCase
from lib import maven
from lib.cluster import Cluster, Writer
from lib.node import wait_until
from lib.paths import ROOT

REPLACE = "Replace the controllers"
SESSION_SECONDS = 9  # broker.session.timeout.ms


def setUpModule():
    maven.libraries()


class ControllersFirst(GuideCase):
    GUIDE = ROOT / "doc/operations/controllers-first.md"

    def start_cluster(self):
        """Afterwards self.cluster has only the brokers, which are all that a client knows."""
        everything = self.enterContext(Cluster(["kafka"] * 5, {"min.insync.replicas": "1"}, start=False))
        self.controllers, brokers = everything.nodes[:3], everything.nodes[3:]
        addresses = {node: f"127.0.0.1:{node.controller_port}" for node in self.controllers}
        voters = ",".join(f"{node.node_id}@{address}:{node.directory_id}" for node, address in addresses.items())
        for node in everything.nodes:
            is_broker = node in brokers
            listener = f"PLAINTEXT://{node.bootstrap}" if is_broker else f"CONTROLLER://{addresses[node]}"
            node.properties |= dict.fromkeys(("listeners", "advertised.listeners"), listener)
            node.properties["process.roles"] = "broker" if is_broker else "controller"
            node.properties["controller.quorum.bootstrap.servers"] = ",".join(addresses.values())
            node.initial = [] if is_broker else ["--initial-controllers", voters]
            node.format()
        for node in self.controllers:
            node.start(wait=False)
        # A broker exits if it cannot register within a minute, and five JVMs can start slowly on a busy machine.
        wait_until(lambda: any(node.claimed_epoch() for node in self.controllers), 300, self.controller_logs)
        for node in brokers:
            node.start(wait=False)
        for node in brokers:
            node.wait_ready(300)
        cluster = copy.copy(everything)
        cluster.nodes = brokers
        self.install(cluster)

    def controller_logs(self):
        return "\n".join(["a controller leads", *(node.log_tail() for node in self.controllers)])

    def variables(self, node):
        return super().variables(node) | {"NODE_ID": str(node.node_id)}

    def replace_all(self, kind, start_command):
        status = self.shell(self.block(REPLACE), self.controllers[0])
        leader = int(re.search(r"LeaderId:\s+(\d+)", status)[1])
        for node in sorted(self.controllers, key=lambda node: node.node_id == leader):
            self.restart_with(node, kind, stop=self.block(REPLACE, 1), start=start_command)
            self.assertRegex(self.shell(self.block(REPLACE, 3), node), rf"(?m)^{node.node_id}\s.*(Leader|Follower)")
            self.assert_runs(node, kind)
            self.cluster.create(f"after-{kind}-{node.node_id}")
            self.writer.wait_for_next()

    def crash_the_leader_of_the_partition(self):
        self.cluster.wait_in_sync("orders")
        crashed = self.cluster.leader("orders")
        crashed.kill()
        begun = time.monotonic()
        self.assertIsNot(self.cluster.leader("orders"), crashed)
        self.assertLess(time.monotonic() - begun, SESSION_SECONDS / 2)
        self.writer.wait_for_next()
        crashed.start(timeout=300)
        self.cluster.wait_in_sync("orders")

    def test_its_commands_replace_the_controllers_and_go_back(self):
        self.start_cluster()
        self.writer = Writer(self.cluster, self.cluster.create("orders"), pause=0.2).start()
        first = self.controllers[0]
        self.assertEqual(re.findall(r"(?m)^\w+", self.block("Requirements")), list(self.variables(first)))
        report = self.shell(self.block("Requirements", 1), first, check=False)
        self.assertRegex(report, r"Errors: 0\.|No problems found")  # It warns if the data is under /tmp.
        self.replace_all("castellan", self.block(REPLACE, 2))
        self.crash_the_leader_of_the_partition()
        self.replace_all("kafka", self.block("Go back"))
        self.writer.stop()
        self.writer.check()
        self.assert_all_blocks_ran()


if __name__ == "__main__":
    unittest.main()
