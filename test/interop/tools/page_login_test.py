# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""The web page's login in a real browser, over TLS."""

import unittest

from lib import secure, wire
from lib.browser import Browser
from lib.logins import OVERVIEW, LoginNode
from lib.node import wait_until
from lib.page_case import PageCase


class PageLogin(PageCase):
    @classmethod
    def setUpClass(cls):
        cls.node = cls.enterClassContext(LoginNode())
        cls.url = f"https://127.0.0.1:{cls.node.http_port}/"
        for topic in "hers", "his":
            cls.node.create_topic(topic)
            cls.node.produce(topic, 0, wire.record_batch([(None, f"value of {topic}".encode())]))
        cls.browser = cls.enterClassContext(Browser())
        cls.browser.call("Security.setIgnoreCertificateErrors", ignore=True)

    def setUp(self):
        self.browser.open("about:blank")
        self.browser.call("Network.clearBrowserCookies")

    def text(self, section):
        """Returns nothing while another page is open, or while the element is hidden."""
        script = f"[document.getElementById('{section}')].map((e) => e?.checkVisibility() ? e.innerText : '')[0]"
        return " ".join(self.browser.run(script).split())

    def submit(self, form, **fields):
        self.see(form, ".")
        for name, value in fields.items():
            self.browser.run(f"document.getElementById('{name}').focus(); document.activeElement.select()")
            self.browser.call("Input.insertText", text=value)
        self.browser.press_enter()

    def log_in(self, user, password=secure.PASSWORD):
        self.submit("login", name=user, password=password)

    def test_the_history_has_only_what_the_user_may_describe(self):
        self.node.add_user("historian", "describe topic hers")
        self.browser.open(self.url + "history")
        self.log_in("historian")
        self.see("changes", "topic hers: created")
        self.assertNotRegex(self.text("changes"), "topic his|ACL|credential|User:")

    def test_an_operator_sees_the_overview_until_an_acl_or_the_credential_is_removed(self):
        self.node.add_user("operator", *OVERVIEW)
        self.browser.open(self.url)
        self.log_in("operator", "wrong")
        self.see("message", "the password is wrong")
        self.assert_fits_a_phone()
        self.log_in("operator")
        self.see("topics", "hers.*his")
        self.see("user", "User:operator")
        self.assertEqual(self.browser.run("document.cookie"), "")
        self.press("topics", "hers")
        self.see("topics", "You need DescribeConfigs")

        self.node.revoke("operator", "kafka-cluster")
        self.see("message", "User:operator lacks Describe on the cluster")
        self.assertEqual(self.text("topics"), "")
        self.node.grant("operator", "describe cluster")
        self.browser.open(self.url)
        self.see("topics", "hers")

        self.node.remove_user("operator")
        self.log_in("operator")
        self.see("message", "the password is wrong")

    def test_a_tenant_reads_her_topic_is_refused_another_and_logs_out(self):
        self.node.add_user("alice", "read topic hers")
        self.browser.open(f"{self.url}records#topic=his")
        self.log_in("alice")
        self.see("notes", "User:alice lacks Read on the topic his")
        self.assertNotIn("value of", self.text("records"))

        self.browser.open(self.url)
        self.submit("open-topic", topic="hers")
        self.see("records", "value of hers")
        self.browser.run("document.getElementById('live').click()")
        self.node.revoke("alice", "hers")
        self.see("notes", "User:alice lacks Read on the topic hers")

        self.press("user", "Log out")
        self.see("login", "Log in")
        wait_until(lambda: self.node.audit_events(event="logout", principal="User:alice"), 30, "the logout's event")


if __name__ == "__main__":
    unittest.main()
