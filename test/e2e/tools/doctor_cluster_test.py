# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""`castellan doctor` with peers: it names the cause in broken clusters, and reports nothing in sound set-ups."""

import re
import shutil
import socket
import socketserver
import struct
import subprocess
import sys
import threading
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from lib import secure
from lib.doctor import OTHER_CLUSTER_ID, DoctorCase, format_node
from lib.node import CLUSTER_ID, wait_until
from lib.paths import castellan_binary
from lib.ports import free_ports
from lib.quorum import Broker, Controller, Quorum
from lib.static_quorum import static_quorum

AUTHORIZER = "org.apache.kafka.metadata.authorizer.StandardAuthorizer"
SERVERS = "controller.quorum.bootstrap.servers"


def tool(*arguments):
    subprocess.run([castellan_binary(), *arguments], check=True, capture_output=True, timeout=60)


def plain_login(password):
    """The settings of a controller listener with SASL."""
    return {
        "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,CONTROLLER:SASL_PLAINTEXT",
        "sasl.mechanism.controller.protocol": "PLAIN",
        "listener.name.controller.sasl.enabled.mechanisms": "PLAIN",
        "listener.name.controller.plain.sasl.jaas.config": (
            f'{secure.PLAIN} username="node" password="{password}" user_node="{password}";'
        ),
    }


class BrokerWithZooKeeper(socketserver.StreamRequestHandler):
    """Responds to ApiVersions 3 without features, and to Metadata 4 with itself and no topic."""

    tagged_fields = b"\0"  # of ApiVersions

    def handle(self):
        while size := self.rfile.read(4):
            key, _, correlation = struct.unpack_from(">hhi", self.rfile.read(int.from_bytes(size, "big")))
            host, port = self.server.server_address
            versions = struct.pack(">hb" + "hhhb" * 2 + "i", 0, 3, 3, 4, 4, 0, 18, 0, 3, 0, 0) + self.tagged_fields
            metadata = struct.pack(">iiih9sihhii", 0, 1, 1, 9, host.encode(), port, -1, -1, 1, 0)
            body = versions if key == 18 else metadata
            self.wfile.write(struct.pack(">ii", len(body) + 4, correlation) + body)


class BrokerOfALaterRelease(BrokerWithZooKeeper):
    """Supports metadata.version 7 to 34, and has finalized 34."""

    tagged_fields = b"\2" + b"".join(
        bytes([tag, 23]) + b"\2\x11metadata.version" + struct.pack(">hhb", *levels, 0)
        for tag, levels in ((0, (7, 34)), (2, (34, 34)))
    )


class WithPeers(DoctorCase):
    def joining(self, node, node_id=7, kind=Broker, settings=None, cluster_id=CLUSTER_ID):
        """A formatted node that has `node` as its controller."""
        new = self.enterContext(kind("castellan", node_id))
        new.properties.update({SERVERS: f"127.0.0.1:{node.controller_port}", **(settings or {})})
        format_node(new, *(["--no-initial-controllers"] if kind is Controller else []), cluster_id=cluster_id)
        return new


class Broken(WithPeers):
    def test_a_broker_of_another_cluster(self):
        """https://github.com/jpotts/alfresco-kafka/issues/6, with a controller in the place of ZooKeeper"""
        broker = self.joining(self.node().start(), cluster_id=OTHER_CLUSTER_ID)
        self.assert_finds(broker, "error cluster-id", CLUSTER_ID, OTHER_CLUSTER_ID)

    def test_a_controller_logs_a_broker_of_another_cluster(self):
        controller = self.node().start()
        self.joining(controller, cluster_id=OTHER_CLUSTER_ID).start(wait=False)
        line = f"node 7, which has another cluster id: {OTHER_CLUSTER_ID}, not {CLUSTER_ID}"
        wait_until(lambda: line in controller.log_text(), 30, controller.log_tail)

    def test_a_broker_logs_that_it_has_the_id_of_the_active_controller_or_of_a_standby(self):
        quorum = self.quorum()
        servers = {SERVERS: quorum.bootstrap_controllers}
        for controller in quorum.controllers:
            broker = self.joining(controller, controller.node_id, settings=servers).start(wait=False)
            line = f"this broker has node.id {controller.node_id}, which belongs to a controller"
            wait_until(lambda broker=broker, line=line: line in broker.log_text(), 30, broker.log_tail)
            broker.kill()

    def test_controllers_with_different_cluster_ids_and_no_leader(self):
        first, second, _ = self.quorum(start=False).controllers
        first.format()
        format_node(second, *second.initial, cluster_id=OTHER_CLUSTER_ID)
        first.start()
        self.assert_finds(second, "error cluster-id", first.controller_port, also=["peer-unreachable"])

    def test_each_controller_was_formatted_standalone(self):
        first, second = self.node().start(), self.node({"node.id": "2"}, formatted=False)
        second.properties[SERVERS] += f",{first.properties[SERVERS]}"
        format_node(second, "--standalone")
        self.assert_finds(second, "error split-quorum", "[1]", "[2]", "--no-initial-controllers", "first copy")
        self.assert_finds(second.start(), "error split-quorum", "two quorums")

    def test_the_controller_is_down(self):
        node = self.node()
        findings = self.assert_finds(self.joining(node), "error no-leader", "0 of 1", also=["peer-unreachable"])
        self.assertIn(f"127.0.0.1:{node.controller_port}: Connection refused", findings[1]["problem"])

    def test_the_controller_does_not_respond(self):
        node = self.node()
        with socket.create_server(("127.0.0.1", node.controller_port)):
            findings = self.findings(self.joining(node), "--timeout-ms", "100")
        self.assertEqual([finding["check"] for finding in findings], ["no-leader", "peer-unreachable"])

    def test_a_majority_is_down(self):
        first = self.quorum(start=False).controllers[0]
        first.format()
        self.assert_finds(first.start(), "error no-leader", "1 of 3", also=["peer-unreachable"])

    def test_the_bootstrap_server_is_a_broker(self):
        node = self.node().start()
        broker = self.joining(node, settings={SERVERS: node.bootstrap})
        self.assert_finds(broker, "error peer-protocol", "a broker's listener")

    def test_the_controller_needs_a_login(self):
        node = self.node(plain_login("secret")).start()
        self.assert_finds(self.joining(node), "error peer-protocol", "same protocol")
        broker = self.joining(node, settings=plain_login("wrong"))
        self.assert_finds(broker, "error peer-authentication", "Invalid username or password")

    def test_the_controller_denies_the_broker(self):
        settings = plain_login("secret") | {"authorizer.class.name": AUTHORIZER, "super.users": "User:node"}
        jaas = "listener.name.controller.plain.sasl.jaas.config"
        node = self.node(settings | {jaas: settings[jaas].replace(";", ' user_guest="secret";')}).start()
        broker = self.joining(node, settings=settings | {jaas: settings[jaas].replace('"node"', '"guest"')})
        self.assert_finds(broker, "error authorization", "This node is User:guest", "super.users")

    def test_the_controller_has_a_space_in_the_name_of_a_super_user(self):
        authority = secure.Authority(self.folder())
        protocols = "PLAINTEXT:PLAINTEXT,CONTROLLER:SSL"
        settings = {"listener.security.protocol.map": protocols, "ssl.client.auth": "required"}
        rights = {"authorizer.class.name": AUTHORIZER, "super.users": "User:CN=node;User:CN=broker, O=Big Shop"}
        node = self.node(settings | rights | secure.stores(authority.issue("node"), authority)).start()
        own = authority.issue("broker", "/O=Big Shop/CN=broker")
        broker = self.joining(node, settings=settings | secure.stores(own, authority))
        self.assert_finds(broker, "error authorization", "This node is User:CN=broker,O=Big Shop")
        self.assert_finds(node, "warning doubtful-setting", "Write User:CN=broker,O=Big Shop")

    def test_the_cluster_has_a_lower_min_insync_replicas_than_the_file_of_a_broker(self):
        quorum = self.enterContext(Quorum(["castellan"], start=False))
        broker = quorum.broker
        broker.properties["min.insync.replicas"] = "2"
        quorum.controllers[0].properties["min.insync.replicas"] = "1"
        quorum.start()
        cluster = ["--bootstrap-server", broker.bootstrap]
        self.assert_finds(cluster, "warning shadowed-setting", "min.insync.replicas=2", "default is 1")
        (command,) = re.findall(r"min.insync.replicas=2 .* default is 1\. .* kafka-configs.sh (.*)", broker.log_text())
        tool("configs", *command.replace("HOST:PORT", broker.bootstrap).split())
        self.assert_sound(cluster)
        broker.restart()
        self.assertEqual(broker.log_text().count("has no effect"), 1)

    def test_a_running_node_has_the_same_id(self):
        node = self.node().start()
        self.joining(node).start()
        self.assert_finds(self.joining(node), "error node-id", "Another running node has the id 7")

    def test_a_new_controller_was_never_added(self):
        controller = self.joining(self.node().start(), kind=Controller).start()
        self.wait_until_found(controller, "not-a-voter")
        self.assert_finds(controller, "warning not-a-voter", "add-controller")

    def test_a_replaced_disk_is_not_the_voter(self):
        quorum = self.quorum()
        replaced = quorum.controllers[2]
        replaced.kill()
        shutil.rmtree(replaced.data)
        format_node(replaced, "--no-initial-controllers")
        replaced.start()
        wait_until(lambda: replaced.directory_id in str(self.findings(replaced)), 30, "the old directory id is named")
        self.assertIn("remove-controller", str(self.findings(replaced)))

    def test_the_static_voters_differ_between_nodes(self):
        with static_quorum(["castellan"] * 3) as quorum:
            broker = quorum.broker
            broker.properties["controller.quorum.voters"] = broker.properties["controller.quorum.voters"].split(",")[0]
            self.assert_finds(broker, "warning static-voters", "[1]", "[1, 2, 3]")

    def test_a_broker_advertises_a_port_that_nobody_serves(self):
        node = self.node().start()
        broker = self.joining(node)
        [unused] = free_ports(1)
        broker.properties["advertised.listeners"] = f"PLAINTEXT://127.0.0.1:{unused}"
        broker.start()
        self.wait_until_found(node, "broker-unreachable")
        self.assert_finds(node, "error broker-unreachable", "Broker 7", unused)
        self.assert_finds(["--bootstrap-server", node.bootstrap], "error broker-unreachable", "Broker 7", unused)

    def test_two_brokers_advertise_the_same_address(self):
        node = self.node().start()
        self.joining(node, settings={"advertised.listeners": f"PLAINTEXT://{node.bootstrap}"}).start()
        self.wait_until_found(node, "advertised-address")
        self.assert_finds(node, "error advertised-address", "brokers 1 and 7 both advertise")

    def test_a_cluster_that_is_down(self):
        target = ["--bootstrap-server", self.node().bootstrap, "--timeout-ms", "300"]
        self.assert_finds(target, "error cluster-unreachable", "Connection refused")

    def test_a_cluster_with_a_stopped_broker(self):
        node = self.node().start()
        broker = self.joining(node).start()
        for topic, replicas in (("alone", "7"), ("shared", "1:7")):
            tool(
                "topics",
                "--bootstrap-server",
                node.bootstrap,
                "--create",
                "--topic",
                topic,
                "--replica-assignment",
                replicas,
            )
        broker.stop()
        target = ["--bootstrap-server", node.bootstrap]
        self.wait_until_found(target, "under-replicated")
        findings = self.assert_finds(target, "error offline-partitions", "alone-0", also=["under-replicated"])
        self.assertIn("shared-0", findings[1]["problem"])

    def test_a_tiered_topic(self):
        controller = self.enterContext(Controller("castellan", 1))
        controller.properties["remote.log.storage.system.enable"] = "true"
        format_node(controller, "--standalone")
        broker = self.joining(controller.start()).start()
        with broker.connect() as connection:
            self.assertEqual(connection.create_topic("archive", 1, {"remote.storage.enable": "true"}), 0)
        self.wait_until_found(["--bootstrap-server", broker.bootstrap], "tiered-topic")
        broker.stop()
        self.assert_finds(broker, "error tiered-topic", "archive", options=["--offline"])

    def test_dynamic_settings_are_examined_too(self):
        node = self.node().start()
        [port] = free_ports(1)
        listeners = f"listeners=[{node.properties['listeners']},ADDED://127.0.0.1:{port}]"
        protocols = (
            f"listener.security.protocol.map=[{node.properties['listener.security.protocol.map']},ADDED:PLAINTEXT]"
        )
        alter = ["configs", "--bootstrap-server", node.bootstrap, "--alter", "--broker", "1", "--add-config"]
        tool(*alter, f"{listeners},{protocols}")
        self.assert_sound(node)
        node.stop()
        with socket.create_server(("127.0.0.1", port)):
            self.assert_finds(node, "error port-in-use", "ADDED")
        for key in ("listeners", "advertised.listeners"):
            node.properties[key] += f",NEW://127.0.0.1:{port}"
        node.properties["listener.security.protocol.map"] += ",NEW:PLAINTEXT"
        self.assert_finds(node, "warning dynamic-setting", "contradict", port)

    def test_a_dynamic_setting_for_a_listener_that_does_not_exist(self):
        node = self.node().start()
        alter = ["configs", "--bootstrap-server", node.bootstrap, "--alter", "--broker", "1", "--add-config"]
        tool(*alter, "listener.name.plaintxt.max.connections=100")
        self.assert_finds(node, "warning shadowed-setting", "listener.name.plaintxt.max.connections", "no listener")

    def test_the_cluster_keeps_the_min_isr_that_it_was_formed_with(self):
        node = self.node({"min.insync.replicas": "1"}).start()
        self.joining(node).start()
        node.properties["min.insync.replicas"] = "2"
        self.assert_finds(node, "warning shadowed-setting", "dynamic default is 1", "min.insync.replicas=2")

    def test_a_feature_level_that_is_not_supported(self):
        target = self.serve(BrokerOfALaterRelease)
        self.assert_finds(target, "error feature-level", "metadata.version at level 34", also=["incomplete"])

    def test_an_unfinished_migration_from_zookeeper(self):
        node = self.node({"zookeeper.metadata.migration.enable": "true"})
        self.assert_finds(node, "error zookeeper", "not finished", "Apache Kafka 3.9")

    def serve(self, broker):
        server = self.enterContext(socketserver.ThreadingTCPServer(("127.0.0.1", 0), broker))
        threading.Thread(target=server.serve_forever, args=[0.01]).start()
        self.addCleanup(server.shutdown)
        return ["--bootstrap-server", f"127.0.0.1:{server.server_address[1]}"]

    def test_a_cluster_with_zookeeper(self):
        target = self.serve(BrokerWithZooKeeper)
        self.assert_finds(target, "error kafka-version", "Broker 1 uses ZooKeeper", also=["incomplete"])

    def test_brokers_with_different_inter_broker_listeners(self):
        node = self.node().start()
        broker = self.joining(node)
        for key in ("listeners", "advertised.listeners", "listener.security.protocol.map"):
            broker.properties[key] = broker.properties[key].replace("PLAINTEXT", "INTERNAL", 1)
        broker.properties["inter.broker.listener.name"] = "INTERNAL"
        broker.start()
        self.wait_until_found(node, "listener")
        self.assert_finds(node, "error listener", "Broker 7 has no listener PLAINTEXT")

    def test_a_voter_that_never_started(self):
        first, second, _ = self.quorum(start=False).controllers
        for controller in (first, second):
            controller.format()
            controller.start()
        target = ["--bootstrap-controller", f"127.0.0.1:{first.controller_port}"]
        self.wait_until_found(target, "voter-down")
        self.assert_finds(target, "warning voter-down", "voter 3")

    def test_a_client_that_may_not_read_the_settings(self):
        node = self.node(
            plain_login("secret") | {"authorizer.class.name": AUTHORIZER, "super.users": "User:node"}
        ).start()
        self.assert_finds(["--bootstrap-server", node.bootstrap], "warning incomplete", "Broker 1", "DescribeConfigs")


class Sound(WithPeers):
    def test_a_formatted_node(self):
        self.assert_sound(self.node())

    def test_a_running_node_with_topics(self):
        node = self.node({"castellan.http.address": f"127.0.0.1:{free_ports(1)[0]}"}).start()
        node.create_topic("orders", 8)
        self.assert_sound(node)
        self.assert_sound(["--bootstrap-server", node.bootstrap])
        self.assertNotRegex(node.log_text(), " warning (?!an event loop stalled)")  # that one depends on the machine

    def test_a_stopped_node_and_a_killed_one(self):
        node = self.node().start()
        node.stop()
        self.assert_sound(node)
        node.start().kill()
        self.assert_sound(node)

    def test_several_disks_and_a_separate_metadata_directory(self):
        node = self.node(formatted=False)
        node.properties.update({"log.dirs": f"{node.data},{node.folder}/b", "metadata.log.dir": node.folder / "meta"})
        node.format()
        self.assert_sound(node.start())

    def test_a_dynamic_quorum_and_its_broker(self):
        quorum = self.quorum()
        for node in quorum.nodes():
            self.assert_sound(node)
        self.assert_sound(["--bootstrap-controller", quorum.bootstrap_controllers])

    def test_a_static_quorum_and_its_broker(self):
        with static_quorum(["castellan"] * 3) as quorum:
            for node in quorum.nodes():
                self.assert_sound(node)

    def test_a_broker_and_a_controller_that_are_about_to_join(self):
        node = self.node().start()
        self.assert_sound(self.joining(node))
        self.assert_sound(self.joining(node, kind=Controller))

    def test_mutual_tls_with_an_authorizer(self):
        authority = secure.Authority(self.folder())
        node = self.node(secure.stores(authority.issue("node"), authority))
        node.properties["listener.security.protocol.map"] = "PLAINTEXT:PLAINTEXT,CONTROLLER:SSL"
        node.properties.update(
            {"ssl.client.auth": "required", "authorizer.class.name": AUTHORIZER, "super.users": "User:CN=node"}
        )
        self.assert_sound(node.start())

    def test_sasl_between_nodes_and_scram_for_clients(self):
        node = self.node(plain_login("secret"))
        scram = {"sasl.enabled.mechanisms": "SCRAM-SHA-256", "scram-sha-256.sasl.jaas.config": f"{secure.SCRAM};"}
        secure.listen(node, CLIENTS=("SASL_PLAINTEXT", scram))
        self.assert_sound(node.start())
        self.assert_sound(self.joining(node, settings=plain_login("secret")))

    def test_a_client_listener_behind_a_port_mapping(self):
        node = self.node()
        port = secure.listen(node, HOST=("PLAINTEXT", {}))["HOST"]
        advertised = node.properties["advertised.listeners"]
        node.properties["advertised.listeners"] = advertised.replace(
            f"127.0.0.1:{port}", f"localhost:{free_ports(1)[0]}"
        )
        self.assert_sound(node)

    def test_the_built_in_classes_and_a_secret_from_a_file(self):
        node = self.node()
        (node.folder / "secrets").write_text("key=secret\n")
        node.properties.update(
            {
                "config.providers": "file",
                "config.providers.file.class": "org.apache.kafka.common.config.provider.FileConfigProvider",
                "ssl.key.password": f"${{file:{node.folder}/secrets:key}}",
                "replica.selector.class": "org.apache.kafka.common.replica.RackAwareReplicaSelector",
                "ssl.engine.factory.class": "org.apache.kafka.common.security.ssl.DefaultSslEngineFactory",
                "num.io.threads": "8",
            }
        )
        self.assert_sound(node)


if __name__ == "__main__":
    unittest.main()
