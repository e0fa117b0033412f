# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""Apache Kafka's tools give the same answers on Apache Kafka's brokers whichever controller they live on.

Two clusters, first one with Apache Kafka's controller, then one with ours, get the commands of commands/ in
the same order, with all brokers and with one that is stopped, killed, unregistered and back (lib/twins.py).

ALL_COMMANDS=1 runs every file, COMMANDS=topics,configs picks some. Else it is those of QUICK, and the answers under
Apache Kafka's controller are those in golden/same_answers.json, which RECORD=1 renews. VERBOSE=1 shows the answers.
SUT=kafka compares Apache Kafka with itself, which tells whether a command can be compared at all.
"""

import difflib
import json
import os
import re
import sys
import time
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from lib import command_files, maven  # noqa: E402
from lib.paths import system_under_test  # noqa: E402
from lib.twins import Twin  # noqa: E402

COMMANDS = Path(__file__).resolve().parent / "commands"
QUICK = "reassign"
RECORDED = COMMANDS.parents[2] / "golden" / "same_answers.json"
LIVE = os.environ.get("ALL_COMMANDS") or os.environ.get("COMMANDS")
TIMEOUT = 30  # seconds until an answer must have what its line waits for

REPLACED = [  # what is different in every run
    (r'(?m)(TopicId: |"directoryId": "|^\d+ +\t)[\w-]{22}\b', r"\1<id>"),
    (r"(?m)^\[\d{4}-\S+ \S+\] (?!ERROR).*\n", ""),  # warnings of clients
    (r"(?m)^null\nToolBox\$Exited\n", ""),  # a tool that reports that it is told to end
    (r"(?m)^(\s+at |\s+\.\.\. \d+ more).*\n", ""),
    (r"\[\d{4}-\S+ \S+\]|\d{4}-\d\d-\d\dT[\d:.]+Z?", "<time>"),
    (r"adminclient-\d+", "<client>"),
    (r"( Epoch: |HighWatermark: +|MaxFollowerLag: +|MaxFollowerLagTimeMs: +)\d+", r"\1<number>"),
    # Of each node in the quorum: its log's end, how far behind it is, when it fetched and had caught up.
    (r"(?m)^(\d+ +\t<id>\t)\d+ *\t\d+ *\t\d+ *\t\d+ *\t", r"\1<offset>\t<lag>\t<time>\t<time>\t"),
    (r"\b1\d{12}\b", "<time>"),
    (r"(?m)^\d+ +(\t\d+ +\t-1 +\t)", r"<producer>\1"),  # depends on the broker that it asked first
    # Each kind of controller has its own words for an error. This tool shows them without the error's name.
    (r"(?m)^((?:Could|Can) not \w+ \S+ to \d+\. ).+", r"\1<message>"),
]
# Where Apache Kafka gives no order: lists in a line, and tools whose lines come in any.
LISTS = [r"(?<=CurrentObservers:       \[).+(?=\])", r"SCRAM-SHA-\d+=\S+, SCRAM-SHA-\d+=\S+"]
LINES = {"kafka-broker-api-versions", "kafka-console-consumer", "kafka-leader-election", "kafka-metadata-quorum"}


def comparable(tool, text):
    for pattern, instead in REPLACED:
        text = re.sub(pattern, instead, text)
    # Elsewhere the error's name stands before its words at least once.
    for message in sorted(set(re.findall(r"\.errors\.\w+: (.+)", text)), key=len, reverse=True):
        text = text.replace(message, "<message>")
    for pattern in LISTS:
        text = re.sub(pattern, lambda found: ", ".join(sorted(re.split(r", (?=\{|SCRAM)", found[0]))), text)
    return "\n".join(sorted(text.splitlines())) if tool in LINES else text


def wanted():
    names = os.environ.get("COMMANDS", QUICK).split(",")
    return [path for path in sorted(COMMANDS.glob("*.txt")) if os.environ.get("ALL_COMMANDS") or path.stem in names]


def answer(twin, command, earlier):
    """(exit code, text); of a line with "until", the first that has it."""
    deadline = time.monotonic() + TIMEOUT
    while True:
        code, *texts = twin.answer(command)
        text = "--\n".join(comparable(command.tool, text) for text in texts)
        if not command.until or re.search(command.until, text):
            return code, text
        if time.monotonic() > deadline:
            raise AssertionError(f"{twin.kind}: not within {TIMEOUT} s: {command.text}\n{text}\nafter {earlier[-1:]}")


def answers(kind, files):
    """[(phase and command, answer)]"""
    found = []
    with Twin(kind) as twin:
        for phase in twin.phases():
            for command in [command for phases in files for command in phases.get(phase, [])]:
                found.append((f"[{phase}] {command.text}", answer(twin, command, found)))
                if os.environ.get("VERBOSE"):
                    print(f"\n{kind} {found[-1][0]}\n{found[-1][1][0]} {found[-1][1][1]}", file=sys.stderr)
    return found


def recorded(files):
    if os.environ.get("RECORD"):
        RECORDED.write_text("[\n" + ",\n".join(map(json.dumps, answers("kafka", files))) + "\n]\n")
    return [(command, tuple(said)) for command, said in json.loads(RECORDED.read_text())]


def difference(command, theirs, ours):
    sides = [f"exit {code}\n{text}".splitlines() for code, text in (theirs, ours)]
    return "\n".join([command, *difflib.unified_diff(*sides, "Apache Kafka's controller", "ours", lineterm="")])


class SameAnswersTest(unittest.TestCase):
    def test_whichever_controller(self):
        maven.libraries()
        files = [command_files.read(path) for path in wanted()]
        theirs = answers("kafka", files) if LIVE else recorded(files)
        ours = answers(system_under_test(), files)
        self.assertTrue([one[0] for one in theirs] == [one[0] for one in ours], "the lines have changed: RECORD=1")
        different = [difference(command, a, b) for (command, a), (_, b) in zip(theirs, ours, strict=True) if a != b]
        print(f"\n{len(theirs)} commands, {len(different)} answered differently", file=sys.stderr)
        if different:
            self.fail("\n\n".join(["", *different]))


if __name__ == "__main__":
    unittest.main()
