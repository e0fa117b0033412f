# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""castellan cluster and castellan features against a running node: what they print, what they change, and what they refuse."""
import subprocess
import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from lib.node import CLUSTER_ID, Node, wait_until  # noqa: E402
from lib.paths import castellan_binary, skip, system_under_test  # noqa: E402
from lib.quorum import Quorum  # noqa: E402
from lib.watching import answered, get, watched  # noqa: E402


def setUpModule():
    global node, connections
    if system_under_test() != "castellan":
        skip("these are our own tools; interop/tools/same_tools_test.py holds them against Apache Kafka's")
    node = Node()
    controller = next(one for one in node.properties["listeners"].split(",") if one.startswith("CONTROLLER"))
    connections = {"broker": ("--bootstrap-server", node.bootstrap), "controller": ("--bootstrap-controller", controller.removeprefix("CONTROLLER://"))}


def tearDownModule():
    node.close()


class Tools(unittest.TestCase):
    def run_tool(self, *arguments, code=0):
        run = subprocess.run([castellan_binary(), *arguments], capture_output=True, text=True, timeout=60)
        self.assertEqual(run.returncode, code, run.stdout + run.stderr)
        return run.stdout if code == 0 else run.stdout + run.stderr

    def test_the_cluster_and_its_nodes(self):
        for kind, connection in connections.items():
            self.assertEqual(self.run_tool("cluster", "cluster-id", *connection), f"Cluster ID: {CLUSTER_ID}\n")
            head, row = self.run_tool("cluster", "list-endpoints", *connection).splitlines()
            self.assertEqual(head.split()[-1], "ENDPOINT_TYPE")
            self.assertEqual((row.split()[0], row.split()[-1]), ("1", kind))
            versions = self.run_tool("cluster", "api-versions", *connection)
            self.assertIn("\tApiVersions(18): 0 to 5 [usable: 5],\n", versions)
            # What is offered only with a subscription to client metrics, and what is a broker's only.
            self.assertIn("(71): UNSUPPORTED" if kind == "broker" else "Produce(0): UNSUPPORTED", versions)

    def test_a_node_that_is_not_there_cannot_be_taken_out(self):
        _, controller = connections.values()
        self.assertIn("Broker ID 77 is not currently registered", self.run_tool("cluster", "unregister", *controller, "--id", "77", code=1))
        self.assertIn("Controller ID 77 is not currently registered", self.run_tool("cluster", "unregister-controller", *controller, "-i", "77", code=1))
        self.assertIn("could not convert 'x' to an integer", self.run_tool("cluster", "unregister", *controller, "--id", "x", code=1))

    def test_a_living_broker_that_is_taken_out_stays_out_until_it_is_restarted(self):
        quorum = Quorum(["castellan"], start=False, properties={"broker.session.timeout.ms": "600000"})
        controller, broker = watched(self.enterContext(quorum).controllers[0]), quorum.broker
        broker.properties["broker.heartbeat.interval.ms"] = "100"
        quorum.start()
        wait_until(lambda: "is ready to serve" in broker.log_text(), 120, broker.log_tail)
        unregister = ("cluster", "unregister", "--bootstrap-controller", quorum.bootstrap_controllers, "--id", "101")
        self.run_tool(*unregister, "--force")
        wait_until(lambda: "it takes part again after a restart" in broker.log_text(), 120, broker.log_tail)
        # This one does not remember whom it took out, and would take it in again: it is the broker that does not ask.
        controller.restart()
        wait_until(lambda: get(controller, "/metrics")[0] == 200, 120, controller.log_tail)
        wait_until(lambda: answered(controller, "BrokerHeartbeat") >= 3, 120, "the broker was refused again and again")
        self.assertEqual(answered(controller, "BrokerRegistration"), 0)
        self.assertIn("Broker ID 101 is not currently registered", self.run_tool(*unregister, "--force", code=1))
        broker.kill()
        broker.start()
        wait_until(lambda: broker.log_text().count("broker 101 registered with epoch") == 2, 120, broker.log_tail)

    def test_a_feature_is_lowered_and_raised(self):
        def finalized(name):
            lines = [line for line in self.run_tool("features", "describe", *connections["controller"]).splitlines() if line.split()[1] == name]
            return lines[0].split("FinalizedVersionLevel: ")[1].split()[0]
        for connection in connections.values():
            self.assertEqual(finalized("group.version"), "1")
            self.assertEqual(self.run_tool("features", *connection, "disable", "--feature", "group.version", "--dry-run"), "group.version can be disabled.\n")
            self.assertEqual(finalized("group.version"), "1")
            self.assertEqual(self.run_tool("features", *connection, "downgrade", "--feature", "group.version=0"), "group.version was downgraded to 0.\n")
            self.assertEqual(finalized("group.version"), "0")
            self.assertEqual(self.run_tool("features", *connection, "upgrade", "--feature", "group.version=1"), "group.version was upgraded to 1.\n")

    def test_a_level_that_cannot_be_is_refused_for_all(self):
        for connection in connections.values():
            told = self.run_tool("features", *connection, "upgrade", "--feature", "metadata.version=99", "--feature", "group.version=1", code=1)
            self.assertRegex(told, r"Could not upgrade group.version to 1\. .*\nCould not upgrade metadata.version to 99\. .*\n2 out of 2 operation\(s\) failed\.\n")

    def test_mistakes_on_the_command_line_are_named(self):
        server = connections["broker"]
        for words, told in ((("kafka-features.sh", "describe"), "You must specify either --bootstrap-controller or --bootstrap-server"),
                            (("features", *server, "upgrade"), "You must specify at least one feature to upgrade"),
                            (("features", *server, "disable", "--feature", "a", "--feature", "a"), "Feature a was specified more than once."),
                            (("features", *server, "upgrade", "--release-version", "4.4", "--feature", "a=1"), "Can not specify `release-version` with other feature flags."),
                            (("features", *server, "describe", "--node-id", "55"), "the cluster has no node 55"),
                            (("kafka-cluster.sh", "cluster-id"), "one of the arguments --bootstrap-server/-b --bootstrap-controller/-C is required"),
                            (("cluster", "cluster-id", *server, "-c", "/no/such/file"), "Properties file /no/such/file does not exist."),
                            (("cluster", "list-endpoints", *connections["controller"], "--include-fenced-brokers"), "only supported with --bootstrap-server")):
            self.assertIn(told, self.run_tool(*words, code=1), words)


if __name__ == "__main__":
    unittest.main()
