# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""Listeners and their security settings change while a broker runs (doc/operations/dynamic-listeners.md)."""

import socket
import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from lib import secure, wire  # noqa: E402
from lib.cluster import Cluster, Writer  # noqa: E402
from lib.messages import ask  # noqa: E402
from lib.node import Node, wait_until  # noqa: E402
from lib.ports import free_ports  # noqa: E402
from lib.secure import PASSWORD, PLAIN, SCRAM  # noqa: E402

BROKER, MAP = 4, "listener.security.protocol.map"
JAAS, MECHANISMS = "listener.name.new.plain.sasl.jaas.config", "listener.name.new.sasl.enabled.mechanisms"
ALICE, BOB = ("PLAIN", "alice", PASSWORD), ("PLAIN", "bob", PASSWORD)


def users(*names):
    return PLAIN + "".join(f' user_{name}="{PASSWORD}"' for name in names) + ";"


def alter(node, settings):
    """The error message; None deletes a key."""
    configs = [
        {"Name": key, "ConfigOperation": int(value is None), "Value": value and str(value)}
        for key, value in settings.items()
    ]
    resource = {"ResourceType": BROKER, "ResourceName": str(node.properties["node.id"]), "Configs": configs}
    with node.connect() as admin:
        return ask(admin, "IncrementalAlterConfigs", 1, Resources=[resource])["Responses"][0]["ErrorMessage"]


def with_new(node, port, protocol="SASL_PLAINTEXT"):
    return {
        "listeners": f"{node.properties['listeners']},NEW://127.0.0.1:{port}",
        MAP: f"{node.properties[MAP]},NEW:{protocol}",
    }


def endpoints(port, **options):
    """The ports that Metadata names on that listener; None if it refuses this client."""
    try:
        with secure.connect(port, **options) as connection:
            return sorted(broker["Port"] for broker in ask(connection, "Metadata", 12, Topics=[])["Brokers"])
    except (OSError, secure.Refused):
        return None


class ListenerTest(unittest.TestCase):
    def change(self, node, settings):
        self.assertIsNone(alter(node, settings) or None)

    def expect(self, port, expected, **options):
        what = f"port {port} names {expected}"
        wait_until(lambda: endpoints(port, **options) == expected, 20, lambda: f"{what}: {endpoints(port, **options)}")

    def logged(self, node, text):
        wait_until(lambda: text in node.log_text(), 20, node.log_tail)


class UnderLoad(ListenerTest):
    def test_a_listener_is_added_changed_and_removed(self):
        cluster = self.enterContext(Cluster(["castellan"] * 3))
        cluster.create("t")
        writer = Writer(cluster, "t", pause=0.002).start()
        self.addCleanup(writer.stop)
        ports = dict(zip(cluster.nodes, sorted(free_ports(3)), strict=True))
        for node, port in ports.items():
            self.change(node, with_new(node, port) | {MECHANISMS: "PLAIN", JAAS: users("alice")})
        for port in ports.values():
            self.expect(port, list(ports.values()), login=ALICE)
        leader = cluster.leader("t")
        old = self.enterContext(secure.connect(ports[leader], login=ALICE))
        self.assertTrue(old.read_all("t", 0))

        self.change(leader, {JAAS: users("bob")})
        self.expect(ports[leader], list(ports.values()), login=BOB)
        self.assertIsNone(endpoints(ports[leader], login=ALICE))
        self.assertTrue(old.api_versions())

        former, ports[leader] = ports[leader], free_ports(1)[0]
        self.change(leader, with_new(leader, ports[leader]))
        self.expect(ports[leader], sorted(ports.values()), login=BOB)
        self.assertRaises(ConnectionRefusedError, wire.Connection, former)
        self.assertRaises(OSError, old.api_versions)

        waiting = self.enterContext(secure.connect(ports[leader], login=BOB))
        waiting.socket.settimeout(0.05)
        self.assertRaises(TimeoutError, waiting.fetch, "t", 0, 0, max_wait_ms=500, min_bytes=1 << 30)
        self.change(leader, dict.fromkeys(("listeners", MAP, MECHANISMS, JAAS)))
        self.expect(ports.pop(leader), None, login=BOB)
        self.expect(min(ports.values()), sorted(ports.values()), login=ALICE)

        writer.wait_for_next()
        writer.stop()
        self.assertEqual(writer.errors, {})
        writer.check()
        self.assertIs(cluster.leader("t"), leader)
        for node in cluster.nodes:
            self.assertNotIn(PASSWORD, node.log_text())

    def test_the_brokers_change_their_own_password(self):
        cluster = self.enterContext(Cluster(["castellan"] * 3, start=False))

        def jaas(own, *accepted):
            return users(*accepted).removesuffix(";") + f' username="{own}" password="{PASSWORD}";'

        for node in cluster.nodes:
            settings = {"sasl.enabled.mechanisms": "PLAIN", "plain.sasl.jaas.config": jaas("old", "old")}
            secure.listen(node, NEW=("SASL_PLAINTEXT", settings))
            node.properties.update(
                {"inter.broker.listener.name": "NEW", "sasl.mechanism.inter.broker.protocol": "PLAIN"}
            )
            node.format()
            node.start(wait=False)
        for node in cluster.nodes:
            node.wait_ready()
        cluster.create("t", 3)
        self.assertIn("needs the options username and password", alter(cluster.nodes[0], {JAAS: users("old")}) or "")
        writer = Writer(cluster, "t", pause=0.002).start()
        self.addCleanup(writer.stop)
        for value in (jaas("old", "old", "new"), jaas("new", "old", "new"), jaas("new", "new")):
            for node in cluster.nodes:
                self.change(node, {JAAS: value})
        cluster.nodes[0].restart()  # so that connections are made in both directions
        cluster.wait_in_sync("t", 3)
        writer.wait_for_next()
        writer.stop()
        writer.check()


class OneNode(ListenerTest):
    def setUp(self):
        self.node = self.enterContext(Node(start=False))
        self.port = free_ports(1)[0]

    def start(self, properties=None):
        self.node.properties.update(properties or {})
        self.node.format()
        return self.node.start()

    def test_tls_and_mechanisms_change_and_hold_after_a_restart(self):
        node = self.start()
        authority = secure.Authority(node.folder)
        stores = secure.stores(authority.issue("localhost"), authority)
        settings = {f"listener.name.new.{key}": value for key, value in stores.items()}
        self.change(
            node, with_new(node, self.port, "SASL_SSL") | settings | {MECHANISMS: "PLAIN", JAAS: users("alice")}
        )
        self.expect(self.port, [self.port], trusted=authority, login=ALICE)
        self.change(node, {"listener.name.new.ssl.client.auth": "required"})
        self.expect(self.port, None, trusted=authority, login=ALICE)
        client = {"trusted": authority, "own": authority.issue("alice")}
        node.restart()
        self.expect(self.port, [self.port], login=ALICE, **client)
        self.assertIsNone(endpoints(self.port, trusted=authority, login=ALICE))
        scram = {MECHANISMS: "SCRAM-SHA-256", "listener.name.new.scram-sha-256.sasl.jaas.config": SCRAM + ";"}
        self.change(node, scram)
        self.expect(self.port, None, login=ALICE, **client)
        self.change(node, dict.fromkeys(("listeners", MAP, *settings)))
        self.logged(node, f"listener NEW on 127.0.0.1:{self.port} is closed")
        self.assertEqual(node.stop(), 0)

    def test_a_removed_user_cannot_authenticate_again(self):
        node = self.start()
        settings = {MECHANISMS: "PLAIN", JAAS: users("alice"), "listener.name.new.connections.max.reauth.ms": 60000}
        self.change(node, with_new(node, self.port) | settings)
        self.expect(self.port, [self.port], login=ALICE)
        with secure.connect(self.port, login=ALICE) as connection:
            self.change(node, {JAAS: users("bob")})
            self.expect(self.port, [self.port], login=BOB)
            self.assertRaisesRegex(secure.Refused, "Invalid username", secure.log_in, connection, *ALICE)

    def test_settings_that_cannot_work_are_refused(self):
        secrets = self.node.folder / "secrets.properties"
        secrets.write_text(f"password={PASSWORD}\n")
        provider = "org.apache.kafka.common.config.provider.FileConfigProvider"
        node = self.start({"config.providers": "file", "config.providers.file.class": provider})
        sasl, variable = with_new(node, self.port) | {MECHANISMS: "PLAIN"}, f"${{file:{secrets}:password}}"
        for settings, reason in (
            (with_new(node, self.port, "SSL"), "ssl.keystore.location"),
            (sasl, "JAAS"),
            (sasl | {MECHANISMS: "GUESS", JAAS: users("alice")}, "GUESS is not known"),
            (sasl | {JAAS: "com.example.Module required;"}, "Java class"),
            (sasl | {JAAS: f"x{variable} required;"}, "The reason is not shown"),
            (with_new(node, node.port), "on the same port"),
            ({"advertised.listeners": "PLAINTEXT://elsewhere:1"}, "Cannot update these configs dynamically"),
        ):
            self.assertIn(reason, alter(node, settings) or "")
        self.change(node, sasl | {JAAS: f'{PLAIN} user_alice="{variable}";'})
        self.expect(self.port, [self.port], login=ALICE)
        self.assertNotIn(PASSWORD, node.log_text())

    def test_a_mistyped_revocation_is_refused_or_logged(self):
        node = self.start()
        self.change(node, with_new(node, self.port) | {MECHANISMS: "PLAIN", JAAS: users("alice")})
        self.expect(self.port, [self.port], login=ALICE)
        for key in JAAS.replace("new", "NEW"), JAAS.replace("plain", "PLAIN"):
            self.assertIn(f"Write {JAAS}", alter(node, {key: users("bob")}) or "")
        self.assertIn("at least 1024", alter(node, {"listener.name.new.sasl.server.max.receive.size": 10}) or "")
        self.assertNotIn("has no effect", node.log_text())
        unknown = JAAS.replace("new", "nwe")
        self.change(node, {unknown: users("bob")})
        self.logged(node, f"warning the dynamic setting {unknown} has no effect")

    def test_a_listener_that_is_added_to_the_file_opens_beside_the_dynamic_ones(self):
        node = self.start()
        self.change(node, with_new(node, self.port) | {MECHANISMS: "PLAIN", JAAS: users("alice")})
        node.stop()
        later = secure.listen(node, LATER=("PLAINTEXT", {}))["LATER"]
        node.start()
        self.expect(later, [later])
        self.expect(self.port, [self.port], login=ALICE)
        self.change(node, {JAAS: users("bob")})
        self.expect(self.port, None, login=ALICE)

    def test_a_moved_listener_whose_old_port_is_advertised_is_logged(self):
        node = self.start()
        self.change(node, {"listeners": node.properties["listeners"].replace(f":{node.port}", f":{self.port}")})
        self.logged(node, f"to port {self.port}, but advertised.listeners still has port {node.port}")

    def test_a_port_in_use_is_tried_again_and_stops_no_start(self):
        node = self.start()
        with socket.create_server(("127.0.0.1", self.port)):
            self.change(node, with_new(node, self.port, "PLAINTEXT"))
            self.logged(node, "listener NEW: cannot bind")
            node.restart()
        self.expect(self.port, [self.port])

    def test_invalid_settings_that_a_controller_has_stored_are_not_applied(self):
        node = self.start()
        with wire.Connection(node.controller_port) as controller:
            self.assertEqual(controller.set_configs(BROKER, "1", {"listeners": "nonsense"}), 0)
        self.logged(node, "the dynamic listener settings are not applied")
        node.restart()
        self.change(node, with_new(node, self.port, "PLAINTEXT"))
        self.expect(self.port, [self.port])

    def test_the_inter_broker_listener_moves_with_a_restart(self):
        node = self.start({"advertised.listeners": None})
        self.change(node, {"listeners": node.properties["listeners"].replace(f":{node.port}", f":{self.port}")})
        self.logged(node, "listener PLAINTEXT stays at")
        self.assertEqual(endpoints(node.port), [node.port])
        node.stop()
        node.start(wait=False)
        self.expect(self.port, [self.port])
        self.assertIsNone(endpoints(node.port))

    def test_the_inter_broker_listener_keeps_its_address_if_the_new_one_cannot_be_bound(self):
        node = self.start({"advertised.listeners": None})
        self.change(node, {"listeners": node.properties["listeners"].replace(f":{node.port}", f":{self.port}")})
        with socket.create_server(("127.0.0.1", self.port)):
            node.restart()
            self.logged(node, "It keeps the address")
            self.expect(node.port, [node.port])
            self.change(node, {"listeners": None})

    def test_a_removed_user_does_not_return_when_the_dynamic_settings_fail_at_a_start(self):
        secrets = self.node.folder / "secrets.properties"
        secrets.write_text(f"password={PASSWORD}\n")
        provider = "org.apache.kafka.common.config.provider.FileConfigProvider"
        settings = {"config.providers": "file", "config.providers.file.class": provider, "advertised.listeners": None}
        node = self.start(settings | with_new(self.node, self.port) | {MECHANISMS: "PLAIN", JAAS: users("alice")})
        self.change(node, {JAAS: f'{PLAIN} user_bob="${{file:{secrets}:password}}";'})
        self.expect(self.port, [self.port], login=BOB)
        away = secrets.rename(node.folder / "away")
        node.restart()
        self.assertIsNone(endpoints(self.port, login=ALICE))
        away.rename(secrets)
        self.expect(self.port, [self.port], login=BOB)
        self.assertIsNone(endpoints(self.port, login=ALICE))


if __name__ == "__main__":
    unittest.main()
