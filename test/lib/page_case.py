# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""A test that reads and operates the web page. Its class sets `browser`."""

import json
import re
import unittest
from typing import Any

from lib.browser import Browser
from lib.node import wait_until

HOSTILE = "</td>\"'><img src=x onerror=alert(1)><script>alert(2)</script>"


def url_of(node: Any) -> str:
    return f"http://127.0.0.1:{node.http_port}/"


class PageCase(unittest.TestCase):
    browser: Browser

    def tearDown(self) -> None:
        self.assertEqual(self.browser.faults, [])

    def text(self, section: str) -> str:
        return " ".join(self.browser.run(f"document.getElementById('{section}').innerText").split())

    def see(self, section: str, pattern: str) -> None:
        wait_until(lambda: re.search(pattern, self.text(section)), 60, lambda: f"{pattern} in {self.text(section)}")

    def press(self, section: str, label: str) -> None:
        self.see(section, re.escape(label))
        buttons = f"[...document.querySelectorAll('#{section} button')]"
        self.browser.run(f"{buttons}.find((button) => button.textContent == {json.dumps(label)}).focus()")
        self.browser.press_enter()

    def assert_fits_a_phone(self) -> None:
        self.browser.resize(360, 700)
        too_wide = "[...document.querySelectorAll('html, section')].filter((e) => e.scrollWidth > e.clientWidth)"
        self.assertEqual(self.browser.run(f"{too_wide}.map((e) => e.innerText.slice(0, 20))"), [])
