# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""The checks of the build: CMake's check of the compiler, its search for headers, and scripts/headers."""

import json
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from lib.paths import ROOT, need_program


class BuildChecks(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def output_of(self, *command: str | Path, exit_code: int) -> str:
        """With single spaces between the words, because CMake wraps its messages."""
        done = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=120)
        self.assertEqual(done.returncode, exit_code, done.stdout)
        return " ".join(done.stdout.split())

    def test_cmake_refuses_an_old_compiler(self) -> None:
        compiler = ["-DCMAKE_CXX_COMPILER=g++", "-DCMAKE_CXX_COMPILER_ID=GNU", "-DCMAKE_CXX_COMPILER_VERSION=14.2.0"]
        refusal = self.output_of("cmake", *compiler, "-P", ROOT / "cmake/compiler.cmake", exit_code=1)
        self.assertIn("g++ has version 14.2.0, and the build needs GCC 16 or clang 22", refusal)

    def test_cmake_names_a_missing_header_and_an_old_boost(self) -> None:
        project = "cmake_minimum_required(VERSION 4.4)\nproject(check NONE)\n"
        (self.folder / "CMakeLists.txt").write_text(f'{project}include("{ROOT}/cmake/header_libraries.cmake")\n')
        include = self.folder / "include"
        (include / "boost").mkdir(parents=True)
        only_there = [f"-DCMAKE_FIND_ROOT_PATH={self.folder}", "-DCMAKE_FIND_ROOT_PATH_MODE_INCLUDE=ONLY"]
        configure = ["cmake", "-GNinja", "-S", self.folder, "-B", self.folder / "build", *only_there]
        (include / "snappy.h").touch()
        self.assertIn("The header xxhash.h is missing", self.output_of(*configure, exit_code=1))
        (include / "xxhash.h").touch()
        (include / "boost/version.hpp").write_text('#define BOOST_LIB_VERSION "1_74"\n')
        self.assertIn("has Boost 1.74, and the build needs 1.81", self.output_of(*configure, exit_code=1))
        (include / "boost/version.hpp").write_text('#define BOOST_LIB_VERSION "1_100"\n')
        self.output_of(*configure, exit_code=0)

    def test_the_header_check_finds_a_missing_include(self) -> None:
        check = [ROOT / "scripts/headers", "--build", self.folder, self.folder]
        self.assertIn("has no header", self.output_of(*check, exit_code=2))
        (self.folder / "complete.h").write_text("#include <cstddef>\nstd::size_t size();\n")
        self.assertIn("has no compile_commands.json", self.output_of(*check, exit_code=2))
        main = {"file": "/src/main.cc", "command": f"{need_program('c++')} -std=c++23 -o main.o -c /src/main.cc"}
        (self.folder / "compile_commands.json").write_text(json.dumps([main]))
        self.assertEqual(self.output_of(*check, exit_code=0), "1 passed, 0 failed")
        (self.folder / "incomplete.h").write_text("std::size_t size();\n")
        self.assertRegex(self.output_of(*check, exit_code=1), "incomplete.h does not compile.*1 passed, 1 failed$")


if __name__ == "__main__":
    unittest.main()
