# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""One tab of a headless Chromium, driven by the DevTools protocol over a pipe.

with Browser() as browser:
    browser.open("http://127.0.0.1:8080/")
    browser.run("document.title")
"""

import json
import os
import signal
import socket
import subprocess
import tempfile
from typing import Any

from lib.node import wait_until
from lib.paths import need_program

FLAGS = [
    "--headless",
    "--disable-gpu",
    "--disable-quic",
    "--no-first-run",
    "--disable-background-networking",
    "--disable-component-update",
    "--disable-sync",
    "--disable-extensions",
    "--disable-dev-shm-usage",
    "--no-proxy-server",
    "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1",
    "--no-startup-window",
    "--remote-debugging-pipe",
]


class PageLeftError(Exception):
    """A navigation has cancelled the call."""


class Browser:
    def __init__(self) -> None:
        need_program("chromium")
        # A short path, since sockets are made in it.
        self.profile = tempfile.TemporaryDirectory(prefix="castellan-browser-", dir="/tmp", ignore_cleanup_errors=True)
        self.pipe, theirs = socket.socketpair()
        self.pipe.settimeout(120)
        flags = [*FLAGS, f"--user-data-dir={self.profile.name}", *["--no-sandbox"] * (os.geteuid() == 0)]
        with theirs:  # it reads descriptor 3, writes 4, and ends with them
            command = ["sh", "-c", 'exec chromium "$@" 3<&0 4>&0 </dev/null >/dev/null 2>&1', "sh", *flags]
            environment = {**os.environ, "TMPDIR": self.profile.name, "HOME": self.profile.name}
            self.process = subprocess.Popen(command, stdin=theirs.fileno(), env=environment, start_new_session=True)
        self.unread = b""
        self.calls = 0
        self.session: dict[str, str] = {}
        self.faults: list[Any] = []  # exceptions of scripts, and what the page's policy has refused
        tab = self.call("Target.createTarget", url="about:blank")
        self.session = self.call("Target.attachToTarget", flatten=True, **tab)
        self.call("Runtime.enable")
        self.call("Log.enable")

    def __enter__(self) -> "Browser":
        return self

    def __exit__(self, *_: object) -> None:
        os.killpg(self.process.pid, signal.SIGKILL)
        self.process.wait()
        self.pipe.close()
        self.profile.cleanup()

    def call(self, method: str, **parameters: Any) -> Any:
        self.calls += 1
        request = {"id": self.calls, "method": method, "params": parameters, **self.session}
        self.pipe.sendall(json.dumps(request).encode() + b"\0")
        while (message := self._receive()).get("id") != self.calls:
            event = message.get("params", {})
            if "exceptionDetails" in event or event.get("entry", {}).get("source") == "security":
                self.faults.append(event)
        if "target navigated" in message.get("error", {}).get("message", ""):
            raise PageLeftError(f"{method}: {message}")
        assert "result" in message, f"{method}: {message}"
        return message["result"]

    def _receive(self) -> Any:
        while b"\0" not in self.unread:
            more = self.pipe.recv(1 << 20)
            assert more, "chromium has ended"
            self.unread += more
        message, self.unread = self.unread.split(b"\0", 1)
        return json.loads(message)

    def open(self, url: str) -> None:
        self.run("window.isLeft = true")
        self.call("Page.navigate", url=url)
        wait_until(lambda: self.run("!window.isLeft && document.readyState == 'complete'"), 60, f"{url} is loaded")

    def run(self, script: str) -> Any:
        try:
            answer = self.call("Runtime.evaluate", expression=script, returnByValue=True)
        except PageLeftError:  # An earlier click has replaced the page before the script ran.
            answer = self.call("Runtime.evaluate", expression=script, returnByValue=True)
        assert "exceptionDetails" not in answer, f"{script}: {answer}"
        return answer["result"].get("value")

    def press_enter(self) -> None:
        self.call("Input.dispatchKeyEvent", type="keyDown", key="Enter", text="\r", windowsVirtualKeyCode=13)
        self.call("Input.dispatchKeyEvent", type="keyUp", key="Enter", windowsVirtualKeyCode=13)

    def resize(self, width: int, height: int) -> None:
        self.call("Emulation.setDeviceMetricsOverride", width=width, height=height, deviceScaleFactor=1, mobile=False)

    def prefer(self, scheme: str) -> None:
        self.call("Emulation.setEmulatedMedia", features=[{"name": "prefers-color-scheme", "value": scheme}])
