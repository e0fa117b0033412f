# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""A real Prometheus on the loopback interface.

with Prometheus({node.http_port: {"label": "value"}}) as prometheus:
    prometheus.query("up")
"""

import json
import shutil
import subprocess
import tempfile
import urllib.parse
import urllib.request
from pathlib import Path

from lib.node import wait_until
from lib.paths import INTEROP, skip
from lib.ports import free_ports


def program(name: str) -> str:
    """prometheus or promtool. Debian's package is only unpacked, because installing it starts a public server."""
    folder = INTEROP / "prometheus"
    if not shutil.which(name) and not folder.exists():
        INTEROP.mkdir(parents=True, exist_ok=True)
        with tempfile.TemporaryDirectory(dir=INTEROP) as work:
            # Debian 13 has promtool in a package of its own.
            unpack = (
                "apt-get download prometheus $(apt-cache pkgnames promtool) && "
                'for package in *.deb; do dpkg -x "$package" root || exit; done'
            )
            result = subprocess.run(unpack, shell=True, cwd=work, capture_output=True, text=True, timeout=300)
            if result.returncode:
                skip(f"needs Debian's package prometheus: {result.stderr.strip()}")
            Path(work, "root").rename(folder)
    return shutil.which(name) or str(folder / "usr/bin" / name)


class Prometheus:
    def __init__(self, targets: dict[int, dict[str, str]], rules: str = "", interval: str = "2s") -> None:
        """Scrapes each port as the job "castellan", and adds the port's labels. `rules` is the text of a rule file."""
        command = [program("prometheus")]
        self.folder = tempfile.TemporaryDirectory(prefix="castellan-prometheus-")
        self.address = f"127.0.0.1:{free_ports(1)[0]}"
        self.set_targets(targets)
        job = {"job_name": "castellan", "scrape_interval": interval, "file_sd_configs": [{"files": ["targets.json"]}]}
        config = {"global": {"evaluation_interval": "1s"}, "rule_files": ["rules.yml"], "scrape_configs": [job]}
        Path(self.folder.name, "rules.yml").write_text(rules)
        Path(self.folder.name, "config.yml").write_text(json.dumps(config))
        command += ["--config.file=config.yml", "--storage.tsdb.path=data", f"--web.listen-address={self.address}"]
        self.process = subprocess.Popen(command, cwd=self.folder.name, stderr=subprocess.DEVNULL)

    def __enter__(self) -> "Prometheus":
        def ready() -> bool:
            try:
                return bool(self.query("vector(1)"))
            except OSError:
                return False

        try:
            wait_until(ready, 60, "Prometheus serves queries")
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_: object) -> None:
        self.process.kill()
        self.process.wait()
        self.folder.cleanup()

    def set_targets(self, targets: dict[int, dict[str, str]]) -> None:
        groups = [{"targets": [f"127.0.0.1:{port}"], "labels": labels} for port, labels in targets.items()]
        draft = Path(self.folder.name, "targets.draft")
        draft.write_text(json.dumps(groups))
        draft.rename(draft.with_suffix(".json"))

    def alerts(self) -> set[str]:
        """The names of the alerts whose condition holds. Their `for` need not have passed."""
        return {series["metric"]["alertname"] for series in self.series("ALERTS")}

    def query(self, expression: str) -> list[float]:
        """The value of each series of the result."""
        return [float(series["value"][1]) for series in self.series(expression)]

    def series(self, expression: str) -> list[dict]:
        url = f"http://{self.address}/api/v1/query?{urllib.parse.urlencode({'query': expression})}"
        with urllib.request.urlopen(url, timeout=30) as response:
            return json.load(response)["data"]["result"]
