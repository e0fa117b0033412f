# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""`castellan doctor` on set-ups from public bug reports: it names the cause, and its advice removes that cause."""

import unittest

from lib import secure
from lib.doctor import DoctorCase, format_node

SCRAM = "org.apache.kafka.common.security.scram.ScramLoginModule"


def between_brokers(protocol):
    return {
        "listener.security.protocol.map": f"PLAINTEXT:{protocol},CONTROLLER:PLAINTEXT",
        "inter.broker.listener.name": "PLAINTEXT",
    }


class Reports(DoctorCase):
    def test_the_inter_broker_listener_is_in_no_list(self):
        """https://github.com/bitnami/bitnami-docker-kafka/issues/252"""
        node = self.node({"inter.broker.listener.name": "CLIENT"})
        self.assert_finds(node, "error listener", "CLIENT", "to a name in listeners")

    def test_values_are_in_quotes(self):
        """https://github.com/bitnami/bitnami-docker-kafka/issues/252"""
        node = self.node({"controller.quorum.voters": '"1@localhost:9093"'})
        self.assert_finds(node, "error invalid-setting", "controller.quorum.voters is in quotes")
        node = self.node({"ssl.key.password": "'hunter2'"})
        self.assertNotIn("hunter2", str(self.assert_finds(node, "warning doubtful-setting", "Remove the quotes")))

    def test_a_comment_or_quotes_are_part_of_a_path(self):
        node = self.node()
        for value, words in ("{} # a comment", "own line"), ("{}\t// note", "own line"), ('"{}"', "Remove the quotes"):
            node.properties["log.dirs"] = value.format(node.data)
            self.assert_finds(node, "error invalid-setting", "log.dirs", words)
        for key, value in ("broker.rack", "a # first floor"), ("super.users", "User:a # the admin"):
            self.assert_finds(self.node({key: value}), "warning doubtful-setting", key, "includes a comment")
        self.assert_sound(self.node({"broker.rack": "rack#1", "ssl.key.password": "a #b"}))

    def test_two_listeners_have_one_name(self):
        """https://github.com/strimzi/strimzi-kafka-operator/pull/4847"""
        node = self.node()
        node.properties["advertised.listeners"] += ",PLAINTEXT://127.0.0.2:9093"
        self.assert_finds(node, "error listener", "List each name once")

    def test_the_authorizer_is_that_of_zookeeper(self):
        """https://github.com/bitnami/charts/issues/16855"""
        node = self.node({"authorizer.class.name": "kafka.security.authorizer.AclAuthorizer"})
        self.assert_finds(node, "error java-plugin", "StandardAuthorizer")

    def test_the_certificate_is_only_for_servers(self):
        """https://github.com/bitnami/containers/issues/46945"""
        authority = secure.Authority(self.folder())
        extensions = ["basicConstraints=CA:FALSE", "subjectAltName=IP:127.0.0.1", "extendedKeyUsage=serverAuth"]
        own = secure.Certificate(authority.folder, "node", "/CN=node", authority, extensions)
        node = self.node({**between_brokers("SSL"), **secure.stores(own, authority), "ssl.client.auth": "required"})
        self.assert_finds(node, "error tls", "clientAuth")

    def test_the_scram_user_of_the_brokers_has_no_credential(self):
        """https://github.com/bitnami/charts/issues/31010"""
        node = self.node(formatted=False)
        format_node(node, "--standalone", "--add-scram", "SCRAM-SHA-256=[name=node,password=secret]")
        node.start().stop()

        def log_in_with(mechanism):
            login = f'{SCRAM} required username="node" password="secret";'
            node.properties.update(between_brokers("SASL_PLAINTEXT"))
            node.properties["sasl.enabled.mechanisms"] = mechanism
            node.properties["sasl.mechanism.inter.broker.protocol"] = mechanism
            node.properties[f"listener.name.plaintext.{mechanism.lower()}.sasl.jaas.config"] = login

        log_in_with("SCRAM-SHA-256")
        self.assert_sound(node)
        log_in_with("SCRAM-SHA-512")
        self.assert_finds(node, "warning sasl", "no SCRAM-SHA-512 credential", "--add-scram")

    def test_the_client_does_not_log_in(self):
        """https://github.com/kafka-dev/kafka/issues/109"""
        node = self.node()
        login = {"sasl.enabled.mechanisms": "PLAIN", "plain.sasl.jaas.config": f'{secure.PLAIN} user_a="b";'}
        port = secure.listen(node, CLIENTS=("SASL_PLAINTEXT", login))["CLIENTS"]
        node.start()
        self.assert_finds(["--bootstrap-server", f"127.0.0.1:{port}"], "error cluster-unreachable", "SASL login")


if __name__ == "__main__":
    unittest.main()
