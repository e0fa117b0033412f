# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""scripts/toolchain in a copy of the tree. Its PATH has stand-ins for the tools, and it downloads nothing."""

import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from lib.paths import ROOT, need_program

CONDA_INSTALL = """echo "$2" >> "$TOP/downloads"; mkdir "$1"
[ ! -f "$TOP/offline" ] || { echo "no network" >&2; exit 1; }
mkdir -p "$1/bin" "$1/lib/gcc/target/16"
echo "-lc %{!static:-rpath $1/lib}" > "$1/lib/gcc/target/16/specs"
for name in cmake "$(uname -m)-conda-linux-gnu-c++"; do cp "$TOP/new" "$1/bin/$name"; done"""


class Toolchain(unittest.TestCase):
    def setUp(self):
        self.top = Path(self.enterContext(tempfile.TemporaryDirectory())) / "my tree"
        self.bin = self.top / "build/toolchain/bin"
        for folder in ("scripts", "path"):
            (self.top / folder).mkdir(parents=True)
        for name in "bash chmod cp dirname flock ln mkdir mv realpath rm sed sort uname".split():
            (self.top / "path" / name).symlink_to(need_program(name))
        shutil.copy(ROOT / "scripts/toolchain", self.top / "scripts")
        shutil.copy(ROOT / ".python-version", self.top)
        (self.top / "downloads").touch()
        self.add_script("scripts/conda-install", CONDA_INSTALL)
        self.add_script("new", 'echo "tool 16.1.0 $*"')
        self.add_script("path/c++", "echo 'c++ (Debian 12.2.0-14) 12.2.0'")

    def add_script(self, name, script):
        (self.top / name).write_text(f"#!/bin/sh\n{script}\n")
        (self.top / name).chmod(0o755)

    def provide(self, *tools, exit_code=0, **variables):
        """Returns what it printed."""
        variables |= {"PATH": str(self.top / "path"), "TOP": str(self.top)}
        command = [self.top / "scripts/toolchain", *tools]
        done = subprocess.run(command, env=variables, capture_output=True, text=True, timeout=120)
        self.assertEqual(done.returncode, exit_code, done.stderr)
        return done.stdout + done.stderr

    def downloads(self):
        return (self.top / "downloads").read_text().split()

    def test_tools_that_are_new_enough_are_left_alone(self):
        self.add_script("path/c++", "echo 'x86_64-linux-gnu-g++ (GCC) 16.2.0'")
        self.add_script("path/cmake", "echo 'cmake version 4.10.0'")
        self.add_script("path/mvn", "echo 'Apache Maven 3.10.0'")
        self.assertEqual(self.provide("gcc", "cmake", "maven"), "")
        self.assertEqual(list(self.bin.iterdir()), [])

    def test_an_old_compiler_is_replaced_once_by_one_for_the_systems_libraries(self):
        for _ in range(2):
            self.provide("gcc")
        self.assertRegex(" ".join(self.downloads()), r"^gxx_impl_linux-\w+=16$")
        self.assertEqual(subprocess.check_output([self.bin / "c++", "a.cc"]), b"tool 16.1.0 --sysroot=/ a.cc\n")
        self.assertEqual((self.bin / "../gcc/lib/gcc/target/16/specs").read_text(), "-lc \n")

    def test_clang_does_not_count_as_gcc(self):
        self.add_script("path/c++", "echo 'Debian clang version 19.1.7'")
        self.assertIn("installing gxx_impl", self.provide("gcc"))

    def test_a_compiler_that_the_user_has_chosen_is_kept(self):
        self.assertEqual(self.provide("gcc", CXX="clang++"), "")

    def test_a_failed_download_is_named_and_repeated(self):
        (self.top / "offline").touch()
        self.assertRegex(self.provide("cmake", exit_code=1), "no network\n.*could not install cmake. Put the version")
        (self.top / "offline").unlink()
        self.provide("cmake")
        self.assertEqual(self.downloads(), ["cmake=4.4"] * 2)
        self.assertTrue((self.bin / "cmake").exists())

    def test_a_download_that_is_too_old_is_refused(self):
        self.add_script("new", "echo 'cmake version 3.31.6'")
        self.assertIn("could not install cmake", self.provide("cmake", exit_code=1))

    def test_python_is_downloaded_only_if_the_path_lacks_that_version(self):
        (self.top / "path/python3").symlink_to(sys.executable)
        (self.top / ".python-version").write_text(f"{sys.version_info.major}.{sys.version_info.minor}\n")
        self.assertEqual(self.provide("python"), "")
        self.assertTrue((self.bin / "python3").samefile(sys.executable))
        (self.top / ".python-version").write_text("3.99\n")
        self.provide("python", exit_code=1)
        self.assertEqual(self.downloads(), ["python=3.99"])

    def test_an_unknown_tool_is_refused(self):
        self.assertIn("no tool 'gc'. Choose from: gcc ", self.provide("gc", exit_code=1))


if __name__ == "__main__":
    unittest.main()
