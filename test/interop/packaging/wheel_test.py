# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""An ordinary user installs the wheel in a fresh Debian 12 without a compiler, and runs pytest. Needs PACKAGES=1."""

import os
import re
import shutil
import sys
import tempfile
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from lib import clients, conda, containers, fixture_examples
from lib.debian import debootstrap
from lib.licence import assert_licence_in
from lib.node import wait_until
from lib.paths import INTEROP, ROOT, skip

PACKAGES = [fixture_examples.PYTEST, *(one for one in clients.PYTHON_PACKAGES if re.match("confluent|kafka-py", one))]
HOME = "/home/my user"
PYTHON = (ROOT / ".python-version").read_text().strip()


def client_wheels():
    """The machine has no network, so they are downloaded here."""

    def download(folder):
        options = ["-q", "--only-binary=:all:", f"--python-version={PYTHON}", "--dest", folder / "wheels"]
        clients._run_or_skip("wheels from PyPI", [sys.executable, "-m", "pip", "download", *options, *PACKAGES])

    return clients._once("client-wheels", " ".join([PYTHON, *PACKAGES]), download) / "wheels"


class Wheel(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        if not os.environ.get("PACKAGES"):
            skip("scripts/proof packages runs these")
        containers.need_containers()
        wheel = containers.build("wheel", cls.enterClassContext(tempfile.TemporaryDirectory()))
        system = containers.System(debootstrap(INTEROP / "debian-12-procps", "procps"))
        cls.machine = cls.enterClassContext(containers.Network(system, ["laptop"]))["laptop"]
        cls.home = cls.machine.root / HOME.lstrip("/")
        shutil.copytree(client_wheels(), cls.home / "wheels")
        shutil.copytree(conda.environment(f"python-{PYTHON}", [f"python={PYTHON}"]), cls.home / "python", symlinks=True)
        shutil.copy(wheel, cls.home)
        shutil.copy(Path(__file__).with_name("wheel_suite.py"), cls.home)
        (cls.home / "manual.py").write_text(fixture_examples.example("python", "castellan_cluster"))
        os.chown(cls.home, 1000, 1000)
        cls.machine.start(user="1000:1000", HOME=HOME).wait_for_log("booted")
        cls.machine.shell("""cd; python/bin/python3 -m venv venv
            venv/bin/pip install --no-index --no-compile ./castellan_kafka-*.whl wheels/*.whl""")

    def execute(self, command):
        return self.machine.execute("sh", "-ec", f"cd; . venv/bin/activate; {command}")

    def leftovers(self):
        processes = self.machine.shell("ps -eo stat=,args=").splitlines()
        running = [line for line in processes if "castellan" in line and not line.startswith("Z")]
        return running + list(self.machine.root.glob("tmp/castellan-*"))

    def test_the_command_runs_without_root_and_without_a_compiler(self):
        self.assertEqual(self.execute("id -u; ! command -v cc gcc c++ clang"), (0, "1000\n"))
        self.assertEqual(self.execute("castellan no-such-tool")[0], 1)
        code, output = self.execute("echo restart 1 | castellan dev --control")
        self.assertEqual(code, 0, output)
        self.assertRegex(output, r"running on localhost:9092(.|\n)* \| castellan produce(.|\n)*Node 1 is running")
        [information] = self.home.glob("venv/lib/*/site-packages/castellan_kafka-*.dist-info")
        assert_licence_in(information / "licenses")
        self.assertTrue((information / "../castellan_kafka/tree/share/doc/castellan/licences/SOURCES").exists())

    def test_a_suite_uses_tls_and_scram_restarts_nodes_and_leaves_nothing(self):
        code, output = self.execute(
            "pytest --strict-markers -W error::pytest.PytestWarning manual.py wheel_suite.py -k 'not on_purpose'"
        )
        self.assertEqual(code, 0, output)
        self.assertIn("5 passed", output)
        self.assertEqual(self.leftovers(), [])

    def test_a_failed_test_names_a_log_that_is_kept(self):
        output = self.execute("pytest wheel_suite.py -k fails_on_purpose")[1]
        [log] = re.findall(r"Node 1 logs to /(\S+)", output)
        self.assertIn("Kafka Server started", (self.machine.root / log).read_text())
        self.assertEqual(self.leftovers(), [])

    def test_nothing_is_left_if_pytest_is_killed(self):
        self.assertEqual(self.execute("pytest wheel_suite.py -k kills_pytest || exit")[0], 137)
        wait_until(lambda: not self.leftovers(), 60, self.leftovers)


if __name__ == "__main__":
    unittest.main()
