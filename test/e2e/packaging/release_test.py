# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""What a release needs beside a working program: hardening, crash reports, debug symbols, the licence, the manual."""

import os
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from e2e.packaging.docs_test import links
from lib import containers
from lib.licence import assert_licence_in
from lib.node import Node
from lib.paths import ROOT, castellan_binary, sanitized, skip


def output_of(*command: str | Path, **variables: str) -> str:
    return subprocess.check_output(command, env={**os.environ, **variables}, text=True, timeout=300)


class InAFolder(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))


class Documents(InAFolder):
    def test_cmake_installs_the_program_the_licence_and_a_manual_without_dead_links(self) -> None:
        build = castellan_binary().parent
        if not (build / "cmake_install.cmake").exists():
            skip("needs the build folder of the program")
        output_of("cmake", "--install", build, "--prefix", "/opt/my kafka", DESTDIR=str(self.folder))
        prefix = self.folder / "opt/my kafka"
        self.assertRegex(output_of(prefix / "bin/kafka-storage.sh", "random-uuid"), r"^[\w-]{22}$")
        documents = prefix / "share/doc/castellan"
        assert_licence_in(documents)
        found = [(page, target) for page in documents.rglob("*.md") for target, _ in links(page)]
        self.assertGreater(len(found), 200)
        self.assertEqual([f"{page}: {target}" for page, target in found if not target.exists()], [])

    def test_the_chart_has_the_licence(self) -> None:
        output_of("tar", "-xf", containers.build("helm", self.folder), "-C", self.folder)
        assert_licence_in(self.folder / "castellan")

    def test_a_notice_file_goes_with_the_licence(self) -> None:
        (self.folder / "scripts").mkdir()
        script = shutil.copy(ROOT / "scripts/install-licence", self.folder / "scripts")
        for count, name in enumerate(["LICENSE.txt", "NOTICE"], 1):
            (self.folder / name).write_text(name)
            output_of(script, self.folder / "package")
            self.assertEqual((self.folder / "package" / name).read_text(), name)
            self.assertEqual(len(list((self.folder / "package").iterdir())), count)


class Program(InAFolder):
    def setUp(self) -> None:
        super().setUp()
        if sanitized():
            skip("a sanitizer replaces the crash handler and the fortified calls")

    def test_it_is_hardened(self) -> None:
        elf = output_of("readelf", "--wide", "--segments", "--dynamic", "--dyn-syms", castellan_binary())
        self.assertNotIn("(RPATH)", elf)
        for sign in (r"Flags: NOW PIE", r"GNU_RELRO", r"GNU_STACK .* RW ", r"__stack_chk_fail", r"__\w+_chk@"):
            self.assertTrue(re.search(sign, elf), f"readelf does not show {sign}")

    def crash_report(self, *prefix: str) -> str:
        """The log of a node that gets SIGSEGV while it waits in run_server."""
        node = self.enterContext(Node("castellan", start=False))
        node.format()
        node.start(prefix=["prlimit", "--core=0", *prefix])
        node.process.send_signal(signal.SIGSEGV)
        self.assertEqual(node.process.wait(60), -signal.SIGSEGV)
        return node.log_text()

    def test_the_separate_symbols_resolve_the_stack_trace_of_a_node(self) -> None:
        report = self.crash_report()
        commit = output_of(castellan_binary(), "version").split()[-1]
        self.assertRegex(report, rf"castellan \S+ commit {commit}: SIGSEGV in thread castellan\nStack trace:\n")
        addresses = re.findall(r"#\d+ castellan\+(0x\w+)", report)
        symbols = containers.build("symbols", self.folder)
        self.assertIn("castellan::node::run_server(", output_of("addr2line", "-Cfi", "-e", symbols, *addresses))

    def test_a_node_that_starts_through_a_loader_as_in_the_tarball_names_its_functions(self) -> None:
        [loader] = re.findall(r"interpreter: (.*)]", output_of("readelf", "-l", castellan_binary(), LC_ALL="C"))
        self.assertRegex(self.crash_report(loader), r"castellan\+0x\w+ _ZN9castellan4node10run_server")


if __name__ == "__main__":
    unittest.main()
