# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""The tree of make install, laid over what is there."""

import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

from lib.paths import ROOT, castellan_binary, skip


def output(*command):
    return subprocess.check_output(command, text=True, timeout=300)


class Install(unittest.TestCase):
    def test_it_replaces_links_to_an_earlier_program_in_a_bin_that_lies_elsewhere(self):
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        prefix, programs = folder / "my home", folder / "my programs"
        prefix.mkdir()
        programs.mkdir()
        (prefix / "bin").symlink_to(programs)
        shutil.copy("/bin/false", programs / "castellan")
        script = prefix / "bin/kafka-storage.sh"
        script.symlink_to("castellan")
        for _ in range(2):
            output(ROOT / "scripts/install-tree", prefix, castellan_binary())
            for command in [script], ["sh", script], [script.with_suffix("")]:
                self.assertRegex(output(*command, "random-uuid"), r"^[\w-]{22}$")

    def test_the_installed_program_loads_the_installed_cxx_runtime(self):
        if not castellan_binary().resolve().with_name("runtime").exists():
            skip("the program uses the system's C++ runtime")
        prefix = Path(self.enterContext(tempfile.TemporaryDirectory()))
        output(ROOT / "scripts/install-tree", prefix, castellan_binary())
        libraries = output("ldd", prefix / "bin/castellan")
        for name in "libstdc++.so.6", "libgcc_s.so.1":
            self.assertIn(f"{name} => {prefix}/bin/../lib/castellan/{name} ", libraries)
            self.assertNotRegex(output("readelf", "-d", prefix / "lib/castellan" / name), "RPATH|RUNPATH")


if __name__ == "__main__":
    unittest.main()
