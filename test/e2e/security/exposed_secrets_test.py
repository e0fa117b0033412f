# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""Files with passwords are closed to other users, and the doctor reports what it may not see."""

import contextlib
import os
import stat
import subprocess
import unittest

from lib import secure, wire
from lib.doctor import doctor
from lib.logins import LoginNode
from lib.messages import send
from lib.node import Node, wait_until
from lib.paths import castellan_binary


class ExposedSecrets(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.addClassCleanup(os.umask, os.umask(0o022))
        cls.node = cls.enterClassContext(LoginNode())
        cls.node.add_user("monitor", "describe cluster", "describe_configs cluster")
        cls.metadata = cls.node.data / "__cluster_metadata-0"

    def test_a_start_closes_a_log_directory_but_only_the_partitions_of_a_shared_one(self):
        def is_open(path):
            return bool(path.stat().st_mode & stat.S_IRWXO)

        node = self.enterContext(Node("castellan", start=False))
        node.properties["metadata.log.dir"] = str(node.folder)
        node.folder.chmod(0o755)
        node.format()
        node.start()
        self.assertEqual([is_open(path) for path in (node.folder, node.data)], [True, False])
        self.assertFalse(is_open(node.folder / "__cluster_metadata-0"))

    def test_other_users_have_no_access_to_any_file(self):
        paths = [path for path in self.node.data.rglob("*") if path.is_file()]
        self.assertGreater(len(paths), 3)
        self.assertEqual([path for path in paths if path.stat().st_mode & stat.S_IRWXO], [])

    def test_the_doctor_warns_of_secrets_that_every_user_can_read(self):
        def exposed():
            found = doctor("--offline", self.node.write_properties()).stdout.splitlines()
            return [line.split("can read ")[1].split(",")[0] for line in found if "Every user" in line]

        self.assertEqual(exposed(), [])  # The node's folder is private.
        for folder in self.node.folder, self.metadata:
            self.addCleanup(folder.chmod, folder.stat().st_mode)
            folder.chmod(0o755)
        self.assertEqual(exposed(), [str(self.node.folder / "server.properties")])
        (self.node.folder / "server.properties").chmod(0o640)
        (self.metadata / "00000000000000000000.log").chmod(0o644)  # as an earlier release has left it
        self.addCleanup((self.metadata / "00000000000000000000.log").chmod, 0o640)
        self.assertEqual(exposed(), [str(self.metadata)])

    def test_a_deleted_user_loses_its_connections_but_a_new_password_closes_none(self):
        self.node.create_topic("later")
        self.addCleanup(self.node.admin, "DeleteTopics", 4, TopicNames=["later"], TimeoutMs=30000)
        self.node.add_user("leaver", "read topic later")
        with self.node.connect_as("leaver") as idle, self.node.connect_as("leaver") as waiting:
            self.node.set_password("leaver", "another password")
            self.assertEqual(idle.read_all("later", 0), [])
            partitions = [{"Partition": 0, "FetchOffset": 0, "PartitionMaxBytes": 1000}]
            limits = {"ReplicaId": -1, "MaxWaitMs": 20000, "MinBytes": 1, "MaxBytes": 1000}
            send(waiting, "Fetch", 4, **limits, Topics=[{"Topic": "later", "Partitions": partitions}])
            self.node.remove_user("leaver")
            wait_until(lambda: not self.can_read(idle), 30, "the connection is closed")
            self.node.produce("later", 0, wire.record_batch([(None, b"secret")]))
            self.assertEqual(waiting.socket.recv(1000), b"")

    @staticmethod
    def can_read(connection):
        with contextlib.suppress(OSError):
            return connection.read_all("later", 0) == []
        return False

    def test_a_denial_that_cannot_match_is_refused_and_reported(self):
        def acls(line):
            words = [castellan_binary(), "acls", *line.split(), "--bootstrap-server", self.node.bootstrap]
            return subprocess.run(words, capture_output=True, text=True, timeout=60, check=False)

        for denial, advice in (
            ("user:billing --topic orders", "Write User:billing"),
            ("User:billing --topic ord*", "--topic ord --resource-pattern-type prefixed"),
            ("User:billing --topic orders --deny-host localhost", "Write its IP address"),
        ):
            with self.subTest(denial):
                self.assertIn(advice, acls(f"add --deny-principal {denial}").stderr)
                self.assertNotIn("billing", acls("list").stdout)
                self.assertEqual(acls(f"add --force --deny-principal {denial}").returncode, 0)
                self.assertIn(advice, doctor("--bootstrap-server", self.node.bootstrap).stdout)
                self.assertIn(advice, doctor("--offline", self.node.write_properties()).stdout)
                self.assertEqual(acls(f"remove --force --deny-principal {denial}").returncode, 0)

    def test_the_doctor_is_incomplete_without_describe_on_a_topic(self):
        def report():
            return doctor("--bootstrap-server", f"127.0.0.1:{self.node.users_port}", "--command-config", settings)

        settings = self.node.folder / "client.properties"
        jaas = f'{secure.SCRAM} username="monitor" password="{secure.PASSWORD}";'
        settings.write_text(f"security.protocol=SASL_PLAINTEXT\nsasl.mechanism=SCRAM-SHA-256\nsasl.jaas.config={jaas}\n")
        self.node.create_topic("hidden")
        done = report()
        self.assertIn("[incomplete]: 1 topic(s) (hidden) could not be checked", done.stdout)
        self.assertEqual(done.returncode, 2)
        self.node.grant("monitor", "describe topic *", "describe_configs topic *")
        self.assertNotIn("incomplete", report().stdout)


if __name__ == "__main__":
    unittest.main()
