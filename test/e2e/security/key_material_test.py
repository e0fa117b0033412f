# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""Keys as operators bring them: from config providers, and twice in one text."""


from lib import secure
from lib.messages import ask
from lib.node import wait_until
from lib.secure import stores
from lib.secured_node import SecuredNodeTest

PROVIDER = {
    "config.providers": "dir",
    "config.providers.dir.class": "org.apache.kafka.common.config.provider.DirectoryConfigProvider",
}


class KeyMaterialTest(SecuredNodeTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        for name in ("static", "dynamic"):
            cls.put(name, cls.server)
        (cls.folder / "trusted").write_text(cls.ca.chain)
        trust = {"ssl.truststore.certificates": f"${{dir:{cls.folder}:trusted}}", "ssl.client.auth": "requested"}
        twice = dict.fromkeys(("ssl.keystore.key", "ssl.keystore.certificate.chain"), cls.server.pem.read_text())
        cls.start(
            PROVIDER,
            STATIC=("SSL", cls.provided("static") | trust),
            DYNAMIC=("SSL", stores(cls.server)),
            TWICE=("SSL", {key: text.replace("\n", " ") for key, text in twice.items()}),
        )

    @classmethod
    def put(cls, name, certificate):
        (cls.folder / f"{name}-key").write_text(certificate.key.read_text())
        (cls.folder / f"{name}-chain").write_text(certificate.chain)

    @classmethod
    def provided(cls, name):
        files = {"ssl.keystore.key": f"{name}-key", "ssl.keystore.certificate.chain": f"{name}-chain"}
        return {key: f"${{dir:{cls.folder}:{file}}}" for key, file in files.items()}

    def shown(self, listener):
        with secure.connect(self.ports[listener], self.ca) as connection:
            return connection.socket.getpeercert(True)

    def alter(self, settings):
        configs = [{"Name": f"listener.name.dynamic.{key}", "Value": value} for key, value in settings.items()]
        with self.node.connect() as admin:
            resources = [{"ResourceType": 4, "ResourceName": "1", "Configs": configs}]
            return ask(admin, "IncrementalAlterConfigs", 1, Resources=resources)["Responses"][0]["ErrorMessage"]

    def test_files_of_a_provider_are_followed_and_a_missing_one_changes_nothing(self):
        (self.folder / "static-key").unlink()
        self.logged("listener STATIC keeps its previous keystore")
        self.assertEqual(self.shown("STATIC"), self.server.der)
        renewed, other = self.ca.issue("renewed", "/CN=localhost"), secure.Authority(self.folder, "other")
        (self.folder / "trusted").write_text(other.chain)
        self.put("static", renewed)
        wait_until(lambda: self.shown("STATIC") == renewed.der, 30, "the new certificate is shown")
        self.assertEqual(self.who("STATIC", self.ca, other.issue("bob")), "CN=bob")
        self.assertRaises(OSError, self.who, "STATIC", self.ca, self.alice)

    def test_the_same_dynamic_value_again_reloads_before_it_is_acknowledged(self):
        settings = self.provided("dynamic") | {"ssl.keystore.location": ""}
        self.assertFalse(self.alter(settings))
        for name in ("second", "third"):
            renewed = self.ca.issue(name, "/CN=localhost")
            self.put("dynamic", renewed)
            self.assertFalse(self.alter(settings))
            self.assertEqual(self.shown("DYNAMIC"), renewed.der)
        self.put("dynamic", self.alice)
        self.assertIn("DistinguishedName", self.alter(settings))
        self.assertEqual(self.shown("DYNAMIC"), renewed.der)

    def test_one_text_may_be_both_the_key_and_the_chain(self):
        self.assertEqual(self.shown("TWICE"), self.server.der)
