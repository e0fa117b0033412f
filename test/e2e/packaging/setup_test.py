# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""scripts/setup on several kinds of system. Its PATH has only stand-ins for apt, dpkg's database, sudo and the
compiler. scripts/toolchain is a stand-in too, so it changes nothing on this machine."""

import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from lib.paths import ROOT, need_program

# Each package has the version 99, unless a file of its name in this folder has another one. An empty file means none.
VERSION = 'version=99; [ ! -f "$SYSTEM/{folder}/{name}" ] || version=$(cat "$SYSTEM/{folder}/{name}")\n'
APT = {
    "apt-get": 'echo "$*" >> "$SYSTEM/apt.log"; [ ! -f "$SYSTEM/fails-$2" ] || { echo "E: no $2"; exit 100; }',
    "apt-cache": VERSION.format(folder="offered", name="$2") + 'echo "  Candidate: ${version:-(none)}"',
    "dpkg-query": VERSION.format(folder="installed", name="$4") + '[ -n "$version" ] && echo "installed $version"',
}
BUILD_TOOLS = ["ninja", "pkg-config", "git", "python3", "strip"]


class Setup(unittest.TestCase):
    def setUp(self) -> None:
        self.system = Path(self.enterContext(tempfile.TemporaryDirectory()))
        for folder in ("bin", "installed", "offered", "scripts"):
            (self.system / folder).mkdir()
        for name in "bash cat dirname dpkg env grep mktemp rm sed tail".split():
            (self.system / "bin" / name).symlink_to(need_program(name))
        self.add_commands({**APT, "id": "echo 0", **dict.fromkeys(BUILD_TOOLS, "")})
        self.add_compiler()
        shutil.copy(ROOT / "scripts/setup", self.system / "scripts")
        self.add_commands({"../scripts/toolchain": 'echo "$*" > "$SYSTEM/tools"'})

    def add_commands(self, scripts: dict[str, str]) -> None:
        for name, script in scripts.items():
            (self.system / "bin" / name).write_text(f"#!/bin/sh\n{script}\n")
            (self.system / "bin" / name).chmod(0o755)

    def add_compiler(self, without: str = "no-header") -> None:
        self.add_commands({"c++": f"! grep -qF '<{without}>'"})

    def set_versions(self, folder: str, versions: dict[str, str]) -> None:
        for name, version in versions.items():
            (self.system / folder / name).write_text(version)

    def setup(self, *groups: str, exit_code: int = 0, **variables: str) -> str:
        """Returns what it printed."""
        done = subprocess.run(
            [self.system / "scripts/setup", *groups],
            env={"PATH": str(self.system / "bin"), "SYSTEM": str(self.system), **variables},
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            timeout=120,
        )
        self.assertEqual(done.returncode, exit_code, done.stdout)
        return done.stdout

    def installed_by_apt(self) -> list[str]:
        log = self.system / "apt.log"
        calls = log.read_text().splitlines() if log.exists() else []
        return [word for call in calls for word in call.split()[2:] if not word.startswith("-")]

    def test_a_complete_system_is_left_alone(self) -> None:
        self.set_versions("installed", {"libboost-dev": "", "libmimalloc2.0": "", "libmimalloc3": ""})
        self.assertEqual(self.setup("build", "test"), "")
        self.assertFalse((self.system / "apt.log").exists())
        self.assertEqual((self.system / "tools").read_text(), "gcc cmake python\n")

    def test_debian_12_gets_a_newer_boost_than_its_default(self) -> None:
        self.set_versions("installed", {"libboost-dev": "1.74.0.3", "libboost1.81-dev": ""})
        self.set_versions("offered", {"libboost-dev": "1.74.0.3", "libmimalloc3": ""})
        self.setup("build")
        self.assertEqual(self.installed_by_apt(), ["libboost1.81-dev", "libmimalloc2.0"])

    def test_debian_13_gets_its_own_names(self) -> None:
        self.set_versions("installed", {"libboost-dev": "", "libboost1.81-dev": ""})
        self.set_versions("offered", {"libboost-dev": "1.83.0.2+b2", "libboost1.81-dev": "", "libmimalloc2.0": ""})
        self.setup("build")
        self.assertEqual(self.installed_by_apt(), ["libboost-dev", "libmimalloc3"])

    def test_a_system_without_mimalloc_builds(self) -> None:
        self.set_versions("installed", {"ccache": ""})
        self.set_versions("offered", {"libmimalloc2.0": "", "libmimalloc3": ""})
        self.setup("build")
        self.assertEqual(self.installed_by_apt(), ["ccache"])

    def test_a_package_that_apt_lacks_is_named_and_the_others_are_installed(self) -> None:
        self.set_versions("installed", {"clang-22": "", "clang": "", "lld-22": "", "lld": ""})
        self.set_versions("offered", {"clang-22": "", "clang": "1:18.0-59", "lld-22": "", "lld": "1:23.1-1"})
        self.assertIn("do not offer clang-22|clang>=1:22\n", self.setup("fuzz", exit_code=1))
        self.assertEqual(self.installed_by_apt(), ["lld"])

    def test_a_failure_of_apt_is_shown_with_another_way(self) -> None:
        self.set_versions("installed", {"ccache": ""})
        for command in ("install", "update"):
            (self.system / f"fails-{command}").touch()
            self.assertRegex(self.setup("build", exit_code=1), f"(?s)E: no {command}.*ccache.*environment.yml")

    def test_an_ordinary_user_installs_with_sudo(self) -> None:
        self.add_commands({"id": "echo 1000", "sudo": 'echo >> "$SYSTEM/sudo.log"; exec "$@"'})
        self.set_versions("installed", {"kcat": ""})
        self.setup("test")
        self.assertEqual(self.installed_by_apt(), ["kcat"])
        self.assertTrue((self.system / "sudo.log").exists())

    def test_without_sudo_it_lists_only_what_the_compiler_lacks(self) -> None:
        self.add_commands({"id": "echo 1000"})
        self.add_compiler(without="zstd.h")
        self.set_versions("installed", {"libzstd-dev": "", "libfmt-dev": ""})
        self.assertRegex(self.setup("build"), r"root or sudo:\n  zstd.h +\(on Debian: libzstd-dev\)\nsetup: conda")
        self.assertEqual(self.installed_by_apt(), [])

    def test_without_apt_the_build_continues_and_other_work_stops(self) -> None:
        for name in [*APT, "ninja"]:
            (self.system / "bin" / name).unlink()
        self.assertRegex(self.setup("build"), r"no apt to install them:\n  ninja +\(on Debian: ninja-build\)\nsetup: ")
        self.assertIn("dpkg-shlibdeps", self.setup("package", exit_code=1))

    def test_a_conda_environment_replaces_apt_for_the_build(self) -> None:
        self.set_versions("installed", {"libzstd-dev": ""})
        self.assertEqual(self.setup("build", CONDA_PREFIX=str(self.system)), "")
        self.assertEqual((self.system / "tools").read_text(), "\n")
        self.add_compiler(without="snappy.h")
        self.assertRegex(self.setup("build", CONDA_PREFIX=str(self.system)), "snappy.h.*\n.*conda env update")
        self.assertEqual(self.installed_by_apt(), [])

    def test_a_conda_environment_without_a_compiler_is_ignored(self) -> None:
        self.set_versions("installed", {"libzstd-dev": ""})
        self.setup("build", CONDA_PREFIX=str(self.system / "base"))
        self.assertIn("libzstd-dev", self.installed_by_apt())

    def test_an_unknown_group_is_refused(self) -> None:
        self.assertIn("no group 'biuld'. Choose from: build ", self.setup("biuld", exit_code=1))


if __name__ == "__main__":
    unittest.main()
