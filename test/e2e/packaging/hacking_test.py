# SPDX-License-Identifier: Apache-2.0
# Castellan authors
# Runs alone: it starts the unit test programs, which may still be compiling while the other files run.
"""Each command in HACKING.md is tried. One that takes long, or changes the tree, is tried as far as it can be: the
targets, presets, options and names that it gives must be there."""

import json
import re
import shlex
import subprocess
import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from lib.paths import ROOT, castellan_binary, skip

BUILD = ROOT / "build" / "dev"


def commands():
    for quoted in re.findall(r"`([^`\n]+)`", (ROOT / "HACKING.md").read_text()):
        if re.match(r"([A-Z_]+=\S* )*(make |cmake |scripts/|bench/run|build/dev/)", quoted):
            yield from quoted.split(" && ")


def output_of(*words):
    return subprocess.run(words, cwd=ROOT, capture_output=True, text=True, timeout=600, check=True).stdout


def text_of(*patterns):
    return "".join(path.read_text() for pattern in patterns for path in ROOT.glob(pattern))


class Hacking(unittest.TestCase):
    def setUp(self):
        if Path(castellan_binary()).parent != BUILD or not (BUILD / "tests.txt").exists():
            skip("needs the build of the preset dev")

    def assert_preset(self, name):
        self.assertIn(name, [preset["name"] for preset in json.loads(text_of("CMakePresets.json"))["configurePresets"]])

    def try_script(self, program, words):
        script = text_of(program)
        self.assertTrue(script, "no such script")
        if words[:1] == ["-p"]:
            self.assert_preset(words[1])
            words = words[2:]
        for word in words:
            if word.startswith("--"):
                self.assertIn(f'"{word}"', script)
            elif program == "scripts/build":
                self.assertRegex(text_of("build/dev/build.ninja"), f"\nbuild {word}:")
            elif program == "scripts/setup":
                self.assertIn(f"\n{word}=", script)
            elif program == "scripts/test":
                files = [path.name for path in ROOT.glob("test/*/*/*_test.py")]
                self.assertTrue(any(word in name for name in [*files, *text_of("build/dev/tests.txt").split()]), word)
            elif program == "scripts/proof":
                self.assertRegex(script, rf'Check\(\s*"{word}"')
            elif program == "scripts/fuzz":
                self.assertTrue(word.isdigit() or text_of(f"fuzz/**/*{word}*_fuzz.cc"), word)
            elif program == "bench/run":
                self.assertTrue(text_of(f"bench/{word}.py"), word)
            else:
                self.assertEqual(program, "scripts/lint", "only that one takes any file")

    def try_command(self, program, *words):
        if setting := re.match(r"([A-Z_]+)=", program):
            self.assertIn(
                setting[1], text_of("Makefile", "scripts/*", "test/**/*.py", "bench/*.py", "src/**/fuzz_test.cc")
            )
            self.try_command(*words)
        elif program == "make":
            self.assertRegex(output_of("make", "--dry-run", *words), r"scripts/|rm -rf")
        elif program == "cmake":
            self.assert_preset(words[1])
            self.assertIn(f"\n{words[2].removeprefix('-D').split('=')[0]}:", text_of("build/dev/CMakeCache.txt"))
        elif program.endswith("_test"):
            self.assertRegex(output_of(program, *words, "--gtest_list_tests"), r"\n  \w", "the filter picks nothing")
        elif ">" in words:
            self.assertEqual(output_of(castellan_binary(), *words[:-2]), text_of(words[-1]))
        elif "FILE" in words:
            self.assertRegex(output_of(castellan_binary(), "--help"), rf"\n +{words[0]} ")
        elif program.startswith("build/"):
            self.assertTrue(output_of(program, *words))
        else:
            self.try_script(program, list(words))

    def test_its_commands_name_what_is_there(self):
        found = sorted(set(commands()))
        self.assertGreater(len(found), 20)
        for command in found:
            with self.subTest(command):
                self.try_command(*shlex.split(command))


if __name__ == "__main__":
    unittest.main()
