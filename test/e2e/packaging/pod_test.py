# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""The steps of the Helm chart, and its readiness probe, without Kubernetes."""

import contextlib
import http.client
import os
import re
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from lib import secure
from lib.doctor import OTHER_CLUSTER_ID, format_node
from lib.node import CLUSTER_ID, Node, wait_until
from lib.paths import castellan_binary
from lib.ports import free_ports
from lib.quorum import Broker, Controller

# The tests may themselves run in a pod.
ENVIRONMENT = {name: value for name, value in os.environ.items() if not name.startswith("KUBERNETES_")}


def castellan(*arguments, given=None, check=True):
    command = [castellan_binary(), *map(str, arguments)]
    done = subprocess.run(command, input=given, env=ENVIRONMENT, capture_output=True, text=True, timeout=60)
    assert not check or done.returncode == 0, done
    return done


def get(port, path):
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port, timeout=10)) as connection:
        connection.request("GET", path)
        response = connection.getresponse()
        return response.status, response.read().decode()


class Prepare(unittest.TestCase):
    """The pod with ordinal N has the address 127.0.0.(N+1)."""

    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="castellan-pod-")))
        self.http, self.controller = free_ports(2)
        self.members = self.folder / "members"
        self.members.write_text(f"127.0.0.1:{self.http}\n127.0.0.2:{self.http}\n")
        self.settings = {}

    def command(self, ordinal, *options, host=None):
        host = host or f"127.0.0.{ordinal + 1}"
        settings = {
            "process.roles": "controller",
            "node.id": "@NODE_ID@",
            "controller.listener.names": "CONTROLLER",
            "listeners": f"CONTROLLER://{host}:{self.controller}",
            "controller.quorum.bootstrap.servers": f"127.0.0.1:{self.controller}",
            "castellan.http.address": f"127.0.0.{ordinal + 1}:{self.http}",
            "log.dirs": self.folder / "@POD_NAME@",
        }
        template = self.folder / f"template-{ordinal}"
        template.write_text("".join(f"{key}={value}\n" for key, value in (settings | self.settings).items()))
        files = ["--template", template, "--output", self.folder / f"output-{ordinal}", "--members", self.members]
        return ["pod", "prepare", *files, "--pod-name", f"pod-{ordinal}", "--first-node-id", "10", *options]

    def start(self, ordinal, *options, variables=None, **changes):
        command = [castellan_binary(), *self.command(ordinal, *options, **changes)]
        process = self.enterContext(
            subprocess.Popen(command, env=ENVIRONMENT | (variables or {}), stdout=subprocess.PIPE, text=True)
        )
        self.addCleanup(process.kill)
        return process

    def assert_waits(self, process, reason):
        self.assertRegex(process.stdout.readline(), f"^Waiting: .*{reason}")

    def assert_refused(self, reason, *options):
        done = castellan(*self.command(0, *options), check=False)
        self.assertEqual(done.returncode, 1, done)
        self.assertIn(reason, done.stderr)

    def identity(self, ordinal):
        path = self.folder / f"pod-{ordinal}/meta.properties"
        return path.read_text() if path.exists() else ""

    def test_the_first_member_forms_a_cluster_once_the_others_confirm_empty_volumes(self):
        first = self.start(0)
        self.assert_waits(first, "127.0.0.2 has not confirmed")
        self.assertEqual(self.identity(0), "")
        self.assert_waits(self.start(1), "Only the first controller")
        self.assertEqual(first.wait(30), 0)
        self.assertIn("node.id=10", self.identity(0))
        self.assertEqual(self.identity(1), "")

    def test_another_pod_at_the_address_of_a_member_confirms_nothing(self):
        self.assert_waits(self.start(1, host="127.0.0.3"), "Only the first controller")
        self.assert_waits(self.start(0), "127.0.0.2 has not confirmed")

    def test_a_running_node_without_a_leader_confirms_nothing(self):
        with Controller("castellan", 11) as other:
            other.properties["castellan.http.address"] = f"127.0.0.2:{self.http}"
            format_node(other, "--no-initial-controllers")
            other.start()
            self.assert_waits(self.start(0), "127.0.0.2 has not confirmed")

    def test_a_record_that_cannot_be_read_forbids_a_new_cluster(self):
        self.members.write_text(f"127.0.0.1:{self.http}\n")
        variables = {"KUBERNETES_SERVICE_HOST": "127.0.0.1"}  # without a port, so no request is sent
        self.assert_waits(self.start(0, "--cluster-record", "record", variables=variables), "KUBERNETES_SERVICE_PORT")
        self.assertEqual(self.identity(0), "")

    def test_the_first_member_joins_a_running_quorum(self):
        with Node("castellan") as node:
            self.settings["controller.quorum.bootstrap.servers"] = f"127.0.0.1:{node.controller_port}"
            self.assert_refused(f"The running quorum has the cluster id {CLUSTER_ID}", "--cluster-id", OTHER_CLUSTER_ID)
            self.assertNotIn("voter directory", castellan(*self.command(0)).stdout)
        identity = self.identity(0)
        self.assertIn(f"cluster.id={CLUSTER_ID}", identity)
        castellan(*self.command(0))  # a formatted volume needs no peer
        self.assertEqual(self.identity(0), identity)
        self.assert_refused(f"The volume has the cluster id {CLUSTER_ID}", "--cluster-id", OTHER_CLUSTER_ID)

    def test_data_without_meta_properties_is_not_formatted(self):
        (self.folder / "pod-0/orders-0").mkdir(parents=True)
        (self.folder / "pod-0/orders-0/00000000000000000000.log").touch()
        self.assert_refused("Do not format")

    def test_invalid_input(self):
        self.assert_refused("does not end with the ordinal", "--pod-name", "pod")
        self.settings = {"broker.rack": "@RACK@"}
        self.assert_refused("needs --rack-label")
        self.settings = {"castellan.http.address": ""}
        self.assert_refused("must set castellan.http.address")
        nameless = secure.Authority(self.folder).issue("node", subject="/")
        self.settings = secure.stores(nameless) | {"ssl.principal.mapping.rules": "RULE:@NODE_SUBJECT@/node/"}
        self.assert_refused("Give it a commonName")
        self.settings = {}
        for text, reason in (("", "lists no member"), ("pod-0\n", "is not HOST:PORT")):
            self.members.write_text(text)
            self.assert_refused(reason)


class TwoBrokers(unittest.TestCase):
    def setUp(self):
        self.first = self.enterContext(Node("castellan", {"node.id": "0"}))
        self.second = self.enterContext(Broker("castellan", 1))
        [self.http] = free_ports(1)
        self.second.properties["controller.quorum.bootstrap.servers"] = f"127.0.0.1:{self.first.controller_port}"
        self.second.properties["castellan.http.address"] = f"127.0.0.1:{self.http}"
        self.second.format()
        self.second.start()
        self.where = ["--bootstrap-server", self.first.bootstrap]
        castellan("topics", *self.where, "--create", "--topic", "orders", "--replica-assignment", "0:1")

    def replicas_of_second(self):
        described = castellan("topics", *self.where, "--describe", "--topic", "single").stdout
        return sum("1" in replicas.split(",") for replicas in re.findall(r"\tReplicas: (\S+)", described))

    def scale(self, command, *options, brokers=1):
        sizes = ["--brokers", str(brokers), "--first-broker-id", "0", "--controllers", "1"]
        return castellan("pod", command, *self.where, *sizes, *options, check=False)

    def test_a_broker_that_is_catching_up_is_ready_but_not_in_sync(self):
        wait_until(lambda: get(self.http, "/in-sync") == (200, "in sync\n"), 30, "the broker is in sync")
        self.second.stop()
        castellan(
            "producer-perf-test",
            *self.where,
            *"--topic orders --num-records 4000 --record-size 1000 --throughput -1".split(),
        )
        alter = ["configs", *self.where, "--alter"]
        castellan(*alter, "--topic", "orders", "--add-config", "leader.replication.throttled.replicas=*")
        castellan(*alter, "--broker", "0", "--add-config", "leader.replication.throttled.rate=1")
        self.second.start()
        wait_until(lambda: get(self.http, "/ready")[0] == 200, 30, "the broker is ready")
        expected = "not in sync: 1 of the broker's replicas are not in the ISR: orders-0\n"
        self.assertEqual(get(self.http, "/in-sync"), (503, expected))
        castellan(*alter, "--broker", "0", "--delete-config", "leader.replication.throttled.rate")
        wait_until(lambda: get(self.http, "/in-sync")[0] == 200, 30, "the broker has caught up")
        self.first.kill()
        wait_until(lambda: get(self.http, "/in-sync")[1].startswith("not ready: "), 30, "the quorum is missed")

    def test_a_stopped_broker_with_replicas_is_neither_removed_nor_unregistered(self):
        self.second.stop()
        for command in ("check-scale", "finish-scale"):
            done = self.scale(command)
            self.assertEqual(done.returncode, 1, done)
            self.assertIn("Broker 1 still holds 1 replicas", done.stderr)
        self.assertIn(
            "fenced", castellan("cluster", "list-endpoints", *self.where, "--include-fenced-brokers").stdout.split()
        )

    def test_a_refusal_prints_commands_only_if_the_replication_factor_fits(self):
        for command in ("check-scale", "finish-scale"):
            refusal = self.scale(command).stderr
            self.assertIn("the replication factor of these topics is higher: orders (2)", refusal)
            self.assertNotIn("balance drain", refusal)
        castellan("topics", *self.where, "--create", "--topic", "single", "--replica-assignment", "1")
        castellan("topics", *self.where, "--delete", "--topic", "orders")
        wait_until(lambda: "drain --brokers 1 " in self.scale("check-scale").stderr, 30, "the command is printed")

    def test_leaving_brokers_are_drained_and_filled_again_when_they_stay(self):
        balance = ["--balance-timeout", "60"]
        self.assertIn("factor of these topics is higher", self.scale("check-scale", *balance).stderr)
        castellan("topics", *self.where, "--create", "--topic", "single", "--replica-assignment", "1,1,1,1,1,1")
        castellan("topics", *self.where, "--delete", "--topic", "orders")
        wait_until(lambda: self.scale("check-scale", *balance).returncode == 0, 60, "the broker is drained")
        self.assertEqual(self.replicas_of_second(), 0)
        self.assertEqual(self.scale("finish-scale", *balance, brokers=2).returncode, 0)
        self.assertEqual(self.replicas_of_second(), 3)
        # An operator's cordon is kept, also through a scale-down.
        castellan("balance", "drain", "--brokers", "1", *self.where)
        self.assertEqual(self.scale("check-scale", *balance).returncode, 0)
        self.assertEqual(self.scale("finish-scale", *balance, brokers=2).returncode, 0)
        self.assertEqual(self.replicas_of_second(), 0)

    def test_a_drain_that_takes_too_long_refuses_the_scale_down_and_goes_on(self):
        castellan("topics", *self.where, "--delete", "--topic", "orders")
        slow = ["--config", "leader.replication.throttled.replicas=*"]
        castellan("topics", *self.where, "--create", "--topic", "single", "--replica-assignment", "1", *slow)
        load = "--topic single --num-records 4000 --record-size 1000 --throughput -1"
        castellan("producer-perf-test", *self.where, *load.split())
        alter = ["configs", *self.where, "--alter", "--broker", "1"]
        castellan(*alter, "--add-config", "leader.replication.throttled.rate=1")
        refusal = self.scale("check-scale", "--balance-timeout", "8")
        self.assertEqual(refusal.returncode, 1)
        self.assertIn("because brokers 1 are not empty.\nThe timeout has passed", refusal.stderr)
        castellan(*alter, "--delete-config", "leader.replication.throttled.rate")
        wait_until(lambda: self.replicas_of_second() == 0, 60, "the move ends by itself")

    def test_a_scale_down_that_is_given_up_loses_its_cordon(self):
        castellan("topics", *self.where, "--delete", "--topic", "orders")
        castellan("topics", *self.where, "--create", "--topic", "single", "--replica-assignment", "0,1")
        marked_cordon = "cordoned.log.dirs=*,castellan.balance.cordon.owner=chart"
        castellan("configs", *self.where, "--alter", "--broker", "1", "--add-config", marked_cordon)
        done = self.scale("finish-scale", "--balance-timeout", "60", brokers=2)
        self.assertIn("The cordon of broker 1 is removed", done.stdout)
        self.assertEqual(self.replicas_of_second(), 1)

    def test_a_new_broker_that_does_not_start_fails_no_upgrade(self):
        done = self.scale("finish-scale", "--balance-timeout", "1", brokers=3)
        self.assertEqual(done.returncode, 0)
        self.assertIn("The cluster is not rebalanced: broker 2 does not run", done.stdout)

    def test_an_unreachable_cluster_blocks_only_a_scale_down(self):
        self.first.kill()
        for command, options, code in [
            ("check-scale", ["--next-pod", "pod-1.invalid"], 0),
            ("check-scale", ["--next-pod", "localhost"], 1),
            ("check-scale", ["--shrinks"], 1),
            ("finish-scale", [], 0),
        ]:
            self.assertEqual(self.scale(command, "--timeout-ms", "100", *options).returncode, code, options)


if __name__ == "__main__":
    unittest.main()
