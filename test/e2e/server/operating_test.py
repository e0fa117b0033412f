# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""A node as operators start, find and watch it: pipes, pgrep, LOG_DIR, address families, and what its log says."""

import os
import subprocess
import unittest

from lib import acls, wire
from lib.messages import ask
from lib.node import Node, wait_until
from lib.paths import castellan_binary, need_program
from lib.ports import free_ports
from lib.privileges import Privilege, in_own_network, need
from lib.secure import PASSWORD, PLAIN
from lib.secured_cluster import by_password, secure_controller


def tool(*words, given=b""):
    done = subprocess.run([castellan_binary(), *words], input=given, capture_output=True, timeout=60)
    return done.returncode, (done.stdout + done.stderr).decode()


class Operating(unittest.TestCase):
    def node(self, **properties):
        node = self.enterContext(Node(start=False, properties={k.replace("_", "."): v for k, v in properties.items()}))
        node.format()
        return node

    def test_properties_may_come_from_a_pipe_with_a_byte_order_mark(self):
        node = self.enterContext(Node(start=False, properties={"node.id": str(1_100_000_000 + os.getpid())}))
        text = "\ufeff".encode() + node.write_properties().read_bytes()
        self.assertEqual(tool(*"storage format -s -t id -c /dev/stdin".split(), given=text)[0], 0)
        node.start(prefix=["bash", "-c", 'exec "$0" "$1" <(cat "$2")'])
        self.assertIn("came from a pipe", tool("stop", f"--node-id={node.properties['node.id']}")[1])
        (node.folder / "client").write_text("\ufeffsecurity.protocol=NONE")
        for line in ("features describe", "topics --list", "quorum describe --status", "console-consumer --topic t"):
            said = tool(*line.split(), "--bootstrap-server", node.bootstrap, "--command-config", node.folder / "client")
            self.assertIn("Invalid value NONE", said[1], line)

    def test_pgrep_finds_it_by_kafkas_names_and_by_ours(self):
        node = self.node().start()
        for pattern in (f" kafka\\.Kafka {node.folder}", f"kafka-server-start.*{node.folder}", f"server {node.folder}"):
            found = subprocess.check_output([need_program("pgrep"), "-f", pattern], text=True)
            self.assertEqual(found.split(), [str(node.process.pid)])

    def test_the_log_goes_to_log_dir_too_and_clients_cannot_write_lines_of_it(self):
        node = self.node()
        logs = node.folder / "logs"
        node.start(prefix=["env", f"LOG_DIR={logs}", "KAFKA_LOG4J_OPTS=-Dlog4j2.configurationFile=/etc/log4j2.yaml"])
        with node.connect() as connection:
            for name in ("a\nforged", "x" * 30000):
                ask(connection, "CreateTopics", 7, Topics=[{"Name": name, "NumPartitions": 1, "ReplicationFactor": 1}])
        self.assertEqual(node.stop(), 0)
        lines = (logs / "server.log").read_text().splitlines()
        self.assertEqual(lines, node.log_text().splitlines())
        self.assertTrue(any("a\\nforged" in line for line in lines) and any("xxx[..." in line for line in lines), lines)
        self.assertEqual([line for line in lines if not line.startswith("[") or len(line) > 2100], [])
        self.assertEqual(sum("/etc/log4j2.yaml" in line and "KAFKA_LOG4J_ROOT_LOGLEVEL" in line for line in lines), 1)

    def test_standard_output_that_is_the_log_file_gets_each_line_once(self):
        node = self.node()
        node.start(prefix=["env", f"LOG_DIR={node.folder}"]).stop()
        self.assertEqual(node.log_text().count("has stopped"), 1)

    def test_no_message_quotes_a_password(self):
        node = self.node()
        path = node.write_properties()
        good = path.read_text()
        path.write_text(f'{good}sasl.jaas.config={PLAIN} \\\n username="CORP\\ulrich" password="{PASSWORD}";')
        code, said = tool("server", path)
        self.assertRegex(said, rf"line {good.count(chr(10)) + 1}: .* sasl.jaas.config")
        path.write_text(f"{good}ssl.key.password=\nA{PASSWORD}\n")
        for scram in (
            f"name=a,password=x,{PASSWORD}",
            f"name=a,salt=AAAA,saltedpassword={PASSWORD}!",
            f"name=a,password=x,A{PASSWORD}=1",
        ):
            code, more = tool(*"storage format -g -s -t id -c".split(), path, "--add-scram", f"SCRAM-SHA-256=[{scram}]")
            self.assertEqual(code, 1)
            said += more
        self.assertNotIn(PASSWORD, said)

    def test_a_password_that_a_stray_backslash_joins_to_another_value_is_masked(self):
        node = self.node()
        secure_controller(node, by_password("PLAIN"))
        path = node.write_properties()
        good, said = path.read_text(), []
        for key in ("num.partitions", "listener.name.controller.sasl.enabled.mechanisms", "security.protocol"):
            path.write_text(f"{good}{key}=x\\\nssl.key.password={PASSWORD}\n")
            client = ("--bootstrap-server", node.bootstrap, "--command-config", path)
            if key == "security.protocol":
                said += [tool(*line.split(), *client) for line in ("topics --list", "features describe")]
                said.append(tool("console-consumer", "--topic", "t", *client))
            else:
                said.append(tool("server", path))
        said.append(
            tool(*"storage format -t id -c".split(), path, "-S", "SCRAM-SHA-256=[name=a,", f"password={PASSWORD}]")
        )
        path.write_text(f"{good}num.partitions=1\\\nssl.keystore.password = {PASSWORD}\n")
        said += [tool("doctor", path), tool(*"storage format -t id -c".split(), path)]
        for code, text in said:
            self.assertTrue(code == 1 and "password=[hidden]" in text and PASSWORD not in text, text)

    def test_unstable_feature_versions_add_no_level(self):
        node = self.node(unstable_feature_versions_enable="true").start(timeout=20)
        node.produce(node.create_topic("t"), 0, wire.record_batch([(None, b"x")]))
        for option, port in (("--bootstrap-server", node.port), ("--bootstrap-controller", node.controller_port)):
            said = tool("features", option, f"127.0.0.1:{port}", "describe")[1]
            self.assertRegex(said, r"SupportedMaxVersion: 4.4-IV2\s+FinalizedVersionLevel: 4.4-IV2")

    def test_a_node_whose_principal_lacks_cluster_action_says_so_until_it_has_it(self):
        warning = "this node is User:node on listener CONTROLLER, and that principal lacks CLUSTER_ACTION"
        node = self.node(**acls.AUTHORIZER, super_users=acls.ANONYMOUS)
        secure_controller(node, by_password("PLAIN"))
        self.assertIn(warning, node.start().log_text())
        with node.connect() as admin:
            acls.grant(admin, "cluster_action cluster", principal="User:node")
        self.assertEqual(node.restart().log_text().count(warning), 1)
        self.assertIn("this node is User:ANONYMOUS", self.node(**acls.AUTHORIZER).start().log_text())

    def test_one_of_several_voters_has_to_be_a_super_user(self):
        node = self.node(**acls.AUTHORIZER, allow_everyone_if_no_acl_found="true")
        self.assertNotIn("CLUSTER_ACTION", node.start().log_text())
        servers = f"127.0.0.1:{node.controller_port},127.0.0.1:{free_ports(1)[0]}"
        self.assertIn(
            "CLUSTER_ACTION", node.restart(properties={"controller.quorum.bootstrap.servers": servers}).log_text()
        )


class AddressFamilies(unittest.TestCase):
    """In a network of its own, where a wildcard address exposes nothing."""

    def accepted_at(self, listeners, options=""):
        with Node(start=False) as node:
            node.properties["listeners"] = f"{listeners},CONTROLLER://127.0.0.1:{node.controller_port}"
            node.properties["listener.security.protocol.map"] += ",SIX:PLAINTEXT"
            node.format()
            need(Privilege.IPV6)
            node.start(wait=False, prefix=[*in_own_network(), "env", f"KAFKA_OPTS={options}"])
            wait_until(lambda: "Kafka Server started" in node.log_text(), 30, node.log_tail)
            probe = ["nsenter", "-n", "-t", str(node.process.pid), "bash", "-c", ": < /dev/tcp/$0/9092"]
            return [
                host
                for host in ("127.0.0.1", "::1")
                if subprocess.run([*probe, host], capture_output=True).returncode == 0
            ]

    def test_the_ipv4_wildcard_accepts_both_families_as_in_java(self):
        self.assertEqual(self.accepted_at("PLAINTEXT://0.0.0.0:9092"), ["127.0.0.1", "::1"])
        self.assertEqual(self.accepted_at("PLAINTEXT://0.0.0.0:9092", "-Djava.net.preferIPv4Stack=true"), ["127.0.0.1"])

    def test_two_listeners_share_a_port_by_family(self):
        for listeners in ("PLAINTEXT://0.0.0.0:9092,SIX://[::]:9092", "SIX://[::1]:9092,PLAINTEXT://0.0.0.0:9092"):
            self.assertEqual(self.accepted_at(listeners), ["127.0.0.1", "::1"])
