# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""Logins by Kerberos; and a node of Apache Kafka and two of ours as one secured cluster, each kind logging in to the
other. That cluster has mutual TLS and GSSAPI; ALL_COMMANDS=1 adds two with the other mechanisms.
"""

import os
import signal
import subprocess
import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from lib import acls, maven, wire  # noqa: E402
from lib.cluster import Cluster  # noqa: E402
from lib.kerberos import MODULE, REALM, SERVICE, Realm, jaas  # noqa: E402
from lib.messages import ask  # noqa: E402
from lib.node import Node, produce_by, wait_until  # noqa: E402
from lib.paths import castellan_binary, need_program, skip  # noqa: E402
from lib.privileges import Privilege, need  # noqa: E402
from lib.secure import OAUTH, listen  # noqa: E402
from lib.secured_cluster import by_login, by_password, mutual_tls, secure, start  # noqa: E402

RULES = "sasl.kerberos.principal.to.local.rules"
SERVICE_NAME = {"sasl.kerberos.service.name": "kafka"}
CLIENT = {"security.protocol": "SASL_PLAINTEXT", "sasl.mechanism": "GSSAPI", **SERVICE_NAME}


def run(*command, given=""):
    return subprocess.run(command, input=given, capture_output=True, text=True, timeout=60)


class Kerberos(unittest.TestCase):
    """Each user may see one topic, which has its name."""

    @classmethod
    def setUpClass(cls):
        cls.realm = cls.enterClassContext(Realm())
        cls.alice = cls.realm.add("alice")
        rules = rf"RULE:[2:$1-$2@$0](.*-ops@{REALM})s/@.*///L,RULE:[1:$1]"
        properties = {**acls.AUTHORIZER, **SERVICE_NAME, "super.users": acls.ANONYMOUS, RULES: rules}
        cls.node = cls.enterClassContext(Node("castellan", properties, start=False))
        cls.address = f"127.0.0.1:{listen(cls.node, KERBEROS=('SASL_PLAINTEXT', {}))['KERBEROS']}"
        cls.node.format()
        cls.service_keytab = cls.realm.add(SERVICE)
        cls.node.start(prefix=cls.with_jaas_file("KafkaServer", jaas(SERVICE, cls.service_keytab)))
        with cls.node.connect() as admin:
            for user in ("alice", "bob-ops", "carol"):
                acls.grant(admin, f"all topic {cls.node.create_topic(user)}", principal=f"User:{user}")

    @classmethod
    def with_jaas_file(cls, section, line):
        path = cls.realm.folder / f"{section}.conf"
        path.write_text(f"{section} {{\n  {line}\n}};\n")
        return ["env", f"KAFKA_OPTS={cls.realm.java_option} -Djava.security.auth.login.config={path}"]

    def test_a_replay_cache_that_cannot_be_written_is_reported_at_the_start(self):
        missing = self.realm.folder / "missing"
        with Node("castellan", SERVICE_NAME, start=False) as node:
            listen(node, KERBEROS=("SASL_PLAINTEXT", {}))
            node.format()
            prefix = self.with_jaas_file("KafkaServer", jaas(SERVICE, self.service_keytab))
            node.start(prefix=[*prefix, "KRB5RCACHETYPE=dfl", f"KRB5RCACHEDIR={missing}"])
            wait_until(lambda: f"the replay cache {missing}/" in node.log_text(), 30, node.log_tail)
        self.assertNotIn("the replay cache", self.node.log_text())

    def topics(self, line, in_file=False):
        settings = CLIENT if in_file else {**CLIENT, "sasl.jaas.config": line}
        path = self.realm.folder / "client.properties"
        path.write_text("".join(f"{key}={value}\n" for key, value in settings.items()))
        prefix = self.with_jaas_file("KafkaClient", line) if in_file else self.realm.prefix
        return run(
            *prefix,
            castellan_binary(),
            "topics",
            "--list",
            "--bootstrap-server",
            self.address,
            "--command-config",
            path,
        )

    def assert_prints(self, done, text):
        self.assertEqual((done.returncode, done.stdout.strip()), (0, text), done.stderr + self.node.log_tail(5))

    def test_a_node_stops_while_the_kerberos_server_is_silent(self):
        with Realm() as realm, Cluster(["castellan"] * 2, SERVICE_NAME, start=False) as cluster:
            way = by_login("GSSAPI", jaas(SERVICE, realm.add(SERVICE)))
            secure(cluster, way, way)
            realm.process.send_signal(signal.SIGSTOP)
            for node in cluster.nodes:
                node.format()
                node.start(wait=False, prefix=realm.prefix)
            threads = Path(f"/proc/{node.process.pid}/task")
            wait_until(lambda: "greeter\n" in [path.read_text() for path in threads.glob("*/comm")], 30, "it logs in")
            self.assertEqual(node.stop(), 0)

    def assert_refused(self, done, pattern):
        self.assertNotEqual(done.returncode, 0)
        self.assertRegex(done.stdout + done.stderr, pattern)

    def test_kcat_writes_and_reads(self):
        if not any(Path("/usr").glob("lib/*/sasl2/libgssapiv2.so*")):
            skip("needs libsasl2-modules-gssapi-mit: not installed")
        self.realm.log_in("alice", self.alice)
        settings = {**CLIENT, "sasl.kerberos.min.time.before.relogin": 0}
        own = self.realm.folder / "kcat.conf"  # it leaves the name of a numeric address to the library
        own.write_text(self.realm.configuration.read_text().replace("rdns = false", "rdns = true"))
        kcat = ["env", f"KRB5_CONFIG={own}", need_program("kcat"), "-b", self.address, "-t", "alice"]
        kcat += [f"-X{key}={value}" for key, value in settings.items()]
        self.assert_prints(run(*kcat, "-P", given="one\ntwo\n"), "")
        self.assert_prints(run(*kcat, "-C", "-e"), "one\ntwo")

    def test_a_tool_logs_in_by_a_keytab(self):
        self.assert_prints(self.topics(jaas("alice", self.alice)), "alice")

    def test_a_tool_reads_the_files_that_kafka_opts_names(self):
        self.assert_prints(self.topics(jaas("alice", self.alice), in_file=True), "alice")

    def test_a_tool_logs_in_by_a_ticket_cache(self):
        self.realm.log_in("alice", self.alice)
        other = self.realm.log_in("carol", self.realm.add("carol"), cache="other")
        self.assert_prints(self.topics(f"{MODULE} useTicketCache=true;"), "alice")
        self.assert_prints(self.topics(f'{MODULE} useTicketCache=true ticketCache="{other}";'), "carol")

    def test_the_ticket_cache_goes_first_and_then_the_keytab(self):
        cache, missing = self.realm.log_in("alice", self.alice, cache="first"), self.realm.folder / "missing"
        for tickets, keytab in ((cache, missing), (missing, self.alice)):
            line = jaas("alice", keytab).replace(";", f' useTicketCache=true ticketCache="{tickets}";')
            self.assert_prints(self.topics(line), "alice")

    def test_an_indented_configuration_and_a_read_only_var_tmp_work_as_in_java(self):
        lines = [line for line in self.realm.configuration.read_text().splitlines() if "rcache" not in line]
        (self.realm.folder / "parts").mkdir()
        (self.realm.folder / "parts/all.conf").write_text("".join(f"  {line}\n" for line in lines))
        (self.realm.folder / "indented").write_text(f"\tincludedir {self.realm.folder}/parts\n")
        # The checkout and the node's folder ($0) can be in /var/tmp. Both stay visible, and the folder stays writable.
        mounts = 'mount --bind "$0" "$0" && mount --rbind /var/tmp /var/tmp && mount -o remount,bind,ro /var/tmp'
        need(Privilege.MOUNT_NAMESPACE)
        with Node("castellan", SERVICE_NAME, start=False) as node:
            line = jaas(SERVICE, self.service_keytab)
            self.address = (
                f"127.0.0.1:{listen(node, KERBEROS=('SASL_PLAINTEXT', {'gssapi.sasl.jaas.config': line}))['KERBEROS']}"
            )
            node.format()
            read_only = ["unshare", "-m", "sh", "-c", f'{mounts} && exec "$@"', str(node.folder)]
            node.start(prefix=[*read_only, "env", f"KAFKA_OPTS=-Djava.security.krb5.conf={self.realm.folder}/indented"])
            self.assert_prints(self.topics(jaas("alice", self.alice)), "")

    def test_a_rule_makes_a_user_of_a_principal(self):
        self.assert_prints(self.topics(jaas("Bob/ops", self.realm.add("Bob/ops"))), "bob-ops")

    def test_a_principal_that_no_rule_fits_is_refused(self):
        self.assert_refused(self.topics(jaas("alice/home", self.realm.add("alice/home"))), "Authentication failed")
        wait_until(lambda: "alice/home" in self.node.log_text(), 10, self.node.log_tail)

    def test_a_tool_with_a_wrong_keytab_says_so(self):
        outdated = self.realm.add("dave")
        self.realm.new_keytab("dave")
        for keytab in (outdated, self.alice, self.realm.folder / "missing"):
            with self.subTest(keytab.name):
                self.assert_refused(self.topics(jaas("dave", keytab)), "Kerberos")

    def test_a_node_with_a_wrong_keytab_does_not_start(self):
        with Node("castellan", SERVICE_NAME, start=False) as node:
            listen(node, KERBEROS=("SASL_PLAINTEXT", {"gssapi.sasl.jaas.config": jaas(SERVICE, self.alice)}))
            node.format()
            self.assert_refused(run(*self.realm.prefix, *node.server_command()), f"KERBEROS.*{self.alice.name}")


class MixedCluster(unittest.TestCase):
    def setUp(self):
        maven.libraries(maven.VERSION)
        self.cluster = self.enterContext(Cluster(["castellan", "castellan", "kafka"], start=False))
        self.tls = mutual_tls(self.cluster.nodes[0].folder)

    def active_controller(self):
        def attempt(connection):
            asked = [{"TopicName": "__cluster_metadata", "Partitions": [{"PartitionIndex": 0}]}]
            topics = ask(connection, "DescribeQuorum", 0, Topics=asked)["Topics"]
            return topics and not topics[0]["Partitions"][0]["ErrorCode"] and topics[0]["Partitions"][0]["LeaderId"]

        return self.cluster.node(self.cluster.ask(attempt, 60, "an active controller"))

    def assert_each_copies_from_each(self, topic):
        self.cluster.create(topic, 3, min_insync_replicas=3)
        leaders = [self.cluster.leader(topic, partition) for partition in range(3)]
        self.assertCountEqual(leaders, self.cluster.nodes)
        for partition, leader in enumerate(leaders):
            value = os.urandom(100_000)
            with leader.connect(timeout=60) as connection:
                produce_by(connection, topic, partition, wire.record_batch([(None, value)]))
            for node in self.cluster.nodes:
                self.assertTrue(value in self.cluster.log_bytes(node, topic, partition), node.log_tail())
        self.cluster.wait_in_sync(topic, 3)

    def assert_one_cluster(self, controllers, brokers, prefix=()):
        *ours, theirs = self.cluster.nodes
        secure(self.cluster, controllers, brokers)
        start(self.cluster, prefix)
        self.assert_each_copies_from_each("t")
        # Ours were there first, so one of them leads. With it gone and the other behind, only Apache Kafka can.
        active = self.active_controller()
        self.assertIn(active, ours)
        behind = next(node for node in ours if node is not active)
        behind.kill()
        with theirs.connect(timeout=60) as admin:
            acls.grant(admin, "read topic forwarded-by-theirs")
        active.kill()
        behind.start(prefix=prefix)
        self.assertIs(self.active_controller(), theirs)
        with behind.connect(timeout=60) as admin:
            acls.grant(admin, "read topic forwarded-by-ours")

    def test_mutual_tls_and_gssapi(self):
        realm = self.enterContext(Realm())
        for node in self.cluster.nodes:
            node.properties.update({**SERVICE_NAME, RULES: "RULE:[2:$1](kafka)s/kafka/node/"})
        prefix = ["env", f"KAFKA_OPTS={realm.java_option}", f"JAVA_TOOL_OPTIONS={realm.java_option}"]
        self.assert_one_cluster(self.tls, by_login("GSSAPI", jaas(SERVICE, realm.add(SERVICE))), prefix)

    @unittest.skipUnless(os.environ.get("ALL_COMMANDS"), "needs ALL_COMMANDS=1")
    def test_plain_and_scram(self):
        self.assert_one_cluster(by_password("PLAIN"), by_password("SCRAM-SHA-512", self.tls))

    @unittest.skipUnless(os.environ.get("ALL_COMMANDS"), "needs ALL_COMMANDS=1")
    def test_oauthbearer_and_mutual_tls(self):
        token = by_login("OAUTHBEARER", f'{OAUTH} unsecuredLoginStringClaim_sub="node";', self.tls)
        self.assert_one_cluster(token, self.tls)


if __name__ == "__main__":
    unittest.main()
