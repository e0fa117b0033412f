# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""The quorum and replication over TLS and SASL, with ACLs: they stand what they stand without.

CRASH_ROUNDS sets how often a node is harmed, CRASH_SEED which and how.
"""

import os
import random
import re
import signal
import sys
import time
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from lib import acls, watching  # noqa: E402
from lib.cluster import Cluster, Writer  # noqa: E402
from lib.node import wait_until  # noqa: E402
from lib.secure import listen  # noqa: E402
from lib.secured_cluster import GUARDED, by_password, mutual_tls, secure, secure_controller, start  # noqa: E402

ROUNDS = int(os.environ.get("CRASH_ROUNDS", 6))
SEED = int(os.environ.get("CRASH_SEED", 1))
SESSION = {"broker.session.timeout.ms": "2500", "broker.heartbeat.interval.ms": "250"}
TOPIC_AUTHORIZATION_FAILED = 29


def key_of(number):
    """Most are small; some are about one TLS record, and some are many."""
    chance = random.Random(number)
    return chance.randbytes(chance.choices((0, 16_100, 400_000), (90, 9, 1))[0] + chance.randrange(400))


def paced_key_of(number):
    time.sleep(0.01)  # a steady load, which leaves the processors to the nodes
    return key_of(number)


class SecuredCluster(unittest.TestCase):
    def setUp(self):
        self.cluster = self.enterContext(Cluster(["castellan"] * 3, start=False))
        self.nodes = self.cluster.nodes
        self.tls = mutual_tls(self.nodes[0].folder)

    def start_under_load(self, properties=None):
        for node in self.nodes:
            node.properties.update(properties or {})
            watching.watched(node)
        start(self.cluster)
        self.writer = Writer(self.cluster, self.cluster.create("t"), key=paced_key_of).start()

    def logins(self, listener):
        name = f'kafka_server_socket_server_metrics_successful_authentication_total{{listener="{listener}"}}'
        return sum(watching.metrics(node)[name] for node in self.nodes)

    def recover(self):
        self.cluster.wait_all_in_sync()
        self.writer.wait_for_next()

    def assert_nothing_is_lost(self):
        self.writer.stop()
        self.cluster.wait_all_in_sync()
        self.writer.check()
        for offset, key, value in self.cluster.ask(lambda connection: connection.read_all("t", 0)):
            self.assertTrue(key == key_of(int(value)), f"the record at {offset} has changed")
        wait_until(lambda: len({self.cluster.log_bytes(n, "t") for n in self.nodes}) == 1, 30, "replicas are equal")

    def freeze_until_given_up(self, victim):
        victim.pause()
        with next(node for node in self.nodes if node is not victim).connect() as other:
            wait_until(lambda: victim.node_id not in other.replicas(["t"])["t"][0][2], 60, "it leaves the ISR")
        victim.process.send_signal(signal.SIGCONT)

    def test_mutual_tls_loses_nothing_when_nodes_are_killed_stopped_and_frozen(self):
        secure(self.cluster, self.tls, self.tls)
        self.start_under_load(SESSION)
        print(f"CRASH_SEED={SEED}", flush=True)
        chance = random.Random(SEED)
        harms = [(harm, leads) for harm in ("kill", "stop", "freeze") for leads in (True, False)]
        for harm, leads in chance.sample(harms * -(-ROUNDS // len(harms)), ROUNDS):
            leader = self.cluster.leader("t")
            victim = chance.choice([node for node in self.nodes if (node is leader) == leads])
            if harm == "freeze":
                self.freeze_until_given_up(victim)
            else:
                self.assertFalse(victim.kill() if harm == "kill" else victim.stop(), victim.log_tail())
                for _ in range(chance.randrange(2, 30)):
                    self.writer.wait_for_next()
                victim.start()
            self.recover()
        self.assert_nothing_is_lost()

    def test_a_quorum_logs_in_by_scram_at_its_first_start_and_after_all_were_killed(self):
        secure(self.cluster, by_password("SCRAM-SHA-512", self.tls), by_password("SCRAM-SHA-256"))
        self.start_under_load()
        for node in self.nodes:
            node.kill()
        for node in self.nodes:
            node.start(wait=False)
        for node in self.nodes:
            node.wait_ready()
        self.recover()
        self.assert_nothing_is_lost()

    def test_nodes_log_in_anew_before_their_sessions_end(self):
        secure(self.cluster, by_password("PLAIN", self.tls), by_password("SCRAM-SHA-256"))
        # A request may be sent until 85 % of a session are over: its receiver must not stall for longer than the rest.
        self.start_under_load({"connections.max.reauth.ms": "20000"})
        wanted = {listener: self.logins(listener) + 6 for listener in ("CONTROLLER", "BROKERS")}
        wait_until(lambda: all(self.logins(name) >= wanted[name] for name in wanted), 120, "new logins", interval=0.2)
        self.cluster.create("by-connections-that-were-idle")
        self.assert_nothing_is_lost()
        for node in self.nodes:
            self.assertNotIn("was not renewed", node.log_text())

    def assert_both_sides_say(self, way, plain_says, secured_says):
        plain, *secured = self.nodes
        for node in secured:
            secure_controller(node, way)
        for node in self.nodes:
            node.format()
            node.start(wait=False)
        for node in secured:
            node.wait_ready()
        wait_until(lambda: re.search(plain_says, plain.log_text()), 20, plain.log_tail)
        wait_until(lambda: any(re.search(secured_says, node.log_text()) for node in secured), 20, secured[0].log_tail)

    def test_a_plain_node_and_nodes_with_tls_say_what_is_wrong(self):
        self.assert_both_sides_say(self.tls, "TLS.*does not fit", "does not speak TLS")

    def test_a_plain_node_and_nodes_with_sasl_say_what_is_wrong(self):
        self.assert_both_sides_say(by_password("PLAIN"), "another security protocol", "SASL.*does not fit")

    def roll(self, change):
        for node in self.nodes:
            change(node)
            self.assertEqual(node.stop(), 0, node.log_tail())
            node.start()
            self.recover()

    def test_an_open_cluster_is_secured_node_by_node_under_load(self):
        self.start_under_load()
        self.roll(lambda node: listen(node, BROKERS=(self.tls.protocol, self.tls.settings)))
        self.roll(lambda node: node.properties.update({"inter.broker.listener.name": "BROKERS"}))
        self.roll(lambda node: node.properties.update(GUARDED))
        self.assert_nothing_is_lost()
        self.assertGreaterEqual(self.logins("BROKERS"), 2)
        with self.cluster.leader("t").connect() as client:
            acls.grant(client, "read topic t", principal="User:alice")
            self.assertEqual(client.fetch("t", 0, 0)[0], TOPIC_AUTHORIZATION_FAILED)


if __name__ == "__main__":
    unittest.main()
