# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""/ready?scope=node, which the image's health check requests, depends on no other node."""

import re
import subprocess
import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from lib.doctor import format_node
from lib.node import Node, wait_until
from lib.ports import free_ports
from lib.privileges import in_own_network
from lib.quorum import Quorum, offline_command
from lib.watching import get, watched

ROUTE = "/ready?scope=node"
READY, LIVE = (200, "ready\n"), (200, "live\n")


class SingleNode(unittest.TestCase):
    def setUp(self):
        self.node = self.enterContext(watched(Node("castellan", start=False)))

    def first_success(self):
        def success():
            response = get(self.node, ROUTE)
            return response if response[0] == 200 else None

        return wait_until(success, 60, self.node.log_tail, interval=0)

    def assert_has_no_leader(self):
        self.node.start(wait=False)
        wait_until(lambda: "the quorum has no leader" in get(self.node, ROUTE)[1], 30, self.node.log_tail)
        # The first response can be older than the start of the quorum's replica.
        self.assertEqual(get(self.node, ROUTE)[0], 503)

    def test_it_passes_only_when_it_is_ready_also_after_a_restart(self):
        self.node.properties["controller.quorum.bootstrap.servers"] += f",127.0.0.1:{free_ports(1)[0]}"
        self.node.format()
        for _ in range(5):
            self.node.start(wait=False)
            self.assertEqual(self.first_success(), READY)
            self.node.kill()

    def test_it_fails_if_it_was_formatted_without_voters(self):
        format_node(self.node, "--no-initial-controllers")
        for host in ("127.0.0.1", "localhost"):
            with self.subTest(host):
                self.node.properties["controller.quorum.bootstrap.servers"] = f"{host}:{self.node.controller_port}"
                self.assert_has_no_leader()
            self.node.kill()

    def assert_responds_in_own_network(self, bound, server, expected):
        """Starts a node without voters on a machine whose name is 127.0.0.4."""
        port, properties = self.node.controller_port, self.node.properties
        broker = f"PLAINTEXT://{self.node.bootstrap}"
        properties["listeners"] = f"{broker},CONTROLLER://{bound}:{port}"
        properties["advertised.listeners"] = f"{broker},CONTROLLER://127.0.0.3:{port}"
        properties["controller.quorum.bootstrap.servers"] = f"{server}:{port}"
        format_node(self.node, "--no-initial-controllers")
        with_host_name = ["unshare", "--uts", "sh", "-ec", 'hostname 127.0.0.4; exec "$@"', "-"]
        self.node.start(wait=False, prefix=[*in_own_network(), *with_host_name])

        def response(route):
            script = 'exec 3<> /dev/tcp/127.0.0.1/$0; printf "GET $1 HTTP/1.0\\r\\n\\r\\n" >&3; cat <&3'
            network = f"--net=/proc/{self.node.process.pid}/ns/net"
            command = ["nsenter", network, "bash", "-c", script, str(self.node.http_port), route]
            return subprocess.run(command, capture_output=True, text=True, timeout=30, check=False).stdout

        wait_until(lambda: "the quorum has no leader" in response("/ready"), 30, self.node.log_tail)
        wait_until(lambda: expected in response(ROUTE), 30, lambda: response(ROUTE))
        # The first response can be older than the start of the quorum's replica.
        self.assertIn(expected, response(ROUTE))

    def test_its_bound_address_is_no_other_controller(self):
        self.assert_responds_in_own_network("127.0.0.2", "127.0.0.2", "the quorum has no leader")

    def test_its_host_name_is_no_other_controller_if_it_listens_on_all_addresses(self):
        self.assert_responds_in_own_network("", "127.0.0.4", "the quorum has no leader")

    def test_its_host_name_is_another_controller_if_it_listens_on_another_address(self):
        self.assert_responds_in_own_network("127.0.0.2", "127.0.0.4", "\nlive\n")

    def test_it_fails_if_the_only_voter_has_another_directory_id(self):
        self.node.format()
        path = self.node.data / "meta.properties"
        path.write_text(re.sub(r"directory.id=.*", "directory.id=MvDxzVmcRsaTz33bUuRU6A", path.read_text()))
        self.assert_has_no_leader()


class Cluster(unittest.TestCase):
    def setUp(self):
        self.quorum = self.enterContext(Quorum(["castellan"], start=False))
        self.first = watched(self.quorum.controllers[0])
        self.first.initial = ["--standalone"]
        watched(self.quorum.broker)
        self.quorum.start()
        wait_until(lambda: get(self.first, ROUTE) == READY, 30, self.first.log_tail)

    def assert_live_without_a_leader(self, node):
        wait_until(lambda: "the quorum has no leader" in get(node, "/ready")[1], 30, node.log_tail)
        self.assertEqual(get(node, ROUTE), LIVE)

    def test_it_follows_the_voter_set_of_a_controller_whose_settings_name_only_itself(self):
        second = self.quorum.new_controller(2)
        self.assertEqual(get(self.first, ROUTE), READY, "an observer is not needed")
        self.quorum.add_voter(second)
        self.assertEqual(get(self.first, ROUTE), LIVE)

        second.kill()
        self.first.kill()
        self.first.start()
        self.assert_live_without_a_leader(self.first)

        second.start()
        self.quorum.leader()
        self.quorum.remove_voter(second)
        wait_until(lambda: get(self.first, ROUTE) == READY, 30, self.first.log_tail)

    def test_a_voter_that_has_dropped_its_metadata_is_live_until_the_leader_contacts_it(self):
        others = [self.quorum.new_controller(node_id) for node_id in (2, 3)]
        for other in others:
            self.quorum.add_voter(other)
        self.first.stop()
        self.quorum.leader()
        self.first.start()
        wait_until(lambda: get(self.first, "/ready") == READY, 30, self.first.log_tail)
        self.first.stop()
        for other in others:
            other.kill()
        dropped = offline_command(self.first, "drop-metadata", "--yes")
        self.assertEqual(dropped.returncode, 0, dropped.stderr)
        self.first.start()
        self.assertEqual(get(self.first, "/ready")[0], 503)
        self.assertEqual(get(self.first, ROUTE), LIVE)

    def test_a_broker_is_live_without_its_only_controller(self):
        self.first.kill()
        wait_until(lambda: get(self.quorum.broker, "/ready")[0] == 503, 30, self.quorum.broker.log_tail)
        self.assertEqual(get(self.quorum.broker, ROUTE), LIVE)

    def test_a_first_voter_that_has_lost_its_log_is_live_while_it_looks_for_the_other_controllers(self):
        second = self.quorum.new_controller(2)
        self.quorum.add_voter(second)
        self.quorum.create("acknowledged")
        second.kill()
        self.first.stop()
        for segment in self.first.metadata_log.glob("*.log"):
            segment.unlink()
        self.first.properties["controller.quorum.bootstrap.servers"] += f",127.0.0.1:{second.controller_port}"
        self.first.start()
        self.assertIn("If it is the only voter", self.first.log_text())
        self.assert_live_without_a_leader(self.first)


if __name__ == "__main__":
    unittest.main()
