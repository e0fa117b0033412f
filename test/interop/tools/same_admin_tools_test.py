# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""Our admin tools print what Apache Kafka's print, and end with the same code: the lines of admin_commands/, one after
the other on a cluster (lib/tool_stage.py).

Standard output and the exit code are the same. On standard error ours have one line where theirs have a stack trace;
theirs must have its words. Under [own words] only the exit code is compared, and that something is said.

Apache Kafka's answers are those in golden/admin_tools.json; RECORD=1 asks for them anew, which is also due when the
server's own words change. ALL_COMMANDS=1 asks live, on a cluster of each kind (or of SUT), and adds the lines of
commands/, with brokers that stop and come back; with it, COMMANDS=topics,configs picks some files.
"""

import difflib
import json
import os
import re
import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from lib import command_files  # noqa: E402
from lib.kafka_tools import ToolBox  # noqa: E402
from lib.node import wait_until  # noqa: E402
from lib.tool_stage import OurTools, Stage  # noqa: E402

HERE = Path(__file__).resolve().parent
RECORDED = HERE.parents[1] / "golden" / "admin_tools.json"
LIVE = bool(os.environ.get("ALL_COMMANDS"))
PICKED = LIVE and os.environ.get("COMMANDS")
OWN_WORDS = "own words"
COMPARED_ELSEWHERE = ("kafka-console-", "kafka-metadata-quorum")

REPLACED = [
    (r"(?s)Option[^\n]* Description *\n---.*", ""),  # help
    (r"(?m)^usage: .*\n( .*\n)*", ""),
    (r"(?m)^(Error while executing ACL command: )?null\nToolBox\$Exited\n\n?", ""),  # a tool that catches its own exit
    (r"\nError: Executing \w+ group command failed due to null\n", ""),
    (r"(?m)^(\s+at |\s+\.\.\. \d+ more).*\n", ""),
    (r"(?m)^\[\d{4}-\S+ \S+\] (?!ERROR (?!\[)|WARN New offset).*\n", ""),  # the log of Java's clients
    (r"\[\d{4}-\S+ \S+\] ", ""),
    (r"(?<=TopicId: )[\w-]{22}|[0-9a-f]{8}-[0-9a-f-]{27}", "<id>"),
    (r"\b1\d{12}\b( *\t\d+ *(?=\t(paid| |\n)))?", "<time>"),
    (r"(?<=\terror: org.apache.kafka.common.errors.TimeoutException: ).*", "<when>"),
    (r"(?m)^WARN \S+ does not exist\n", ""),  # ours say why
    (r"(?m)(?<=PartitionException: )$", "This server does not host this topic-partition."),  # ours say it for ""
    (r"( Epoch: )\d+", r"\1<number>"),
    (r"(?m)^\d+ +(?=\t\d+ +\t-1 +\t)", "<producer>"),
    (r"(SCRAM-SHA-512=\S+), (SCRAM-SHA-256=\S+)", r"\2, \1"),  # Apache Kafka's brokers have them in any order
]
# A new replica leads by an unclean election. Our broker at once tells the controller that it has recovered, which ends
# the reassignment; Apache Kafka's tells it with the next change of the replicas in sync. A description is made of two
# answers: where the end comes between them, it has the old replicas and no reassignment.
RECOVERING = r"\tIsr: (\d+)\tAdding Replicas: \1\t|orphan\tPartition: 0\tLeader: 102\tReplicas: 102,103\t"
STACK_TRACE = r"(?ms)^(Error(?: while executing ACL command)?: [^\n]*\n)(?:java\.|org\.|com\.|jopt|Caused by).*"
# Their order comes of addresses in memory, of chance, or of ports.
IN_ANY_ORDER = {"kafka-acls", "kafka-broker-api-versions", "kafka-delete-records", "kafka-streams-groups"}
# What ours add around Apache Kafka's words on standard error.
FRAME = r"^(ERROR:? |Error while executing config command: |Error occurred: )?(org\.\S+: )?| \(.*\)$"
# Apache Kafka has fixed these answers since 4.4.0. e2e/tools/admin_tools_test.py checks the right ones.
FIXED_SINCE = (
    r"streams-groups --describe --all-groups"
    r"|streams-groups --reset-offsets --group stopped --input-topic t --"
    r"|topics --create .*--config retention.ms=$"
)


def answer(stage, command):
    def attempt():
        code, *texts = stage.answer(command)
        for pattern, instead in REPLACED:
            texts = [re.sub(pattern, instead, text) for text in texts]
        out = re.sub(STACK_TRACE, r"\1", texts[0])
        if command.tool in IN_ANY_ORDER:
            out = "\n".join(sorted(line.lstrip(" ") for line in out.split("\n")))
        errors = "\n".join(dict.fromkeys(texts[1].strip().splitlines()))
        if stage.kind == "castellan" and re.search(RECOVERING, out):
            return None
        return re.search(command.until or "", out) and [code, out, errors]

    return wait_until(attempt, 30, command.text)


def answers(kind, tools):
    """[[phase, command, exit code, standard output, standard error]]"""
    folders = ["admin_commands", "commands"] if LIVE else ["admin_commands"]
    paths = [path for folder in folders for path in sorted((HERE / folder).glob("*.txt"))]
    files = [command_files.read(path) for path in paths if not PICKED or path.stem in PICKED.split(",")]
    found = []
    with Stage(kind, tools) as stage:
        for reached in stage.phases():
            for phase in (OWN_WORDS, "up") if reached == "up" else (reached,):
                for command in [command for phases in files for command in phases.get(phase, [])]:
                    code, out, errors = answer(stage, command)
                    if phase == OWN_WORDS:
                        out, errors = "says why" if out or errors else "", ""
                    found.append([phase, command.text, code, out, errors])
            if not LIVE:
                break
    return [one for one in found if not any(tool in one[1] for tool in COMPARED_ELSEWHERE)]


def agree(theirs, ours):
    if re.search(FIXED_SINCE, ours[1]):
        return theirs[2] == ours[2]
    if ours[1].startswith("kafka-delete-records") and "\terror: " in theirs[3]:  # 4.4.0 exits with 0 (KAFKA-21816)
        theirs = [*theirs[:2], 1, *theirs[3:]]
    said = [" ".join(re.sub(FRAME, "", line).split()) for line in ours[4].splitlines()]
    heard = " ".join(theirs[4].split())
    return theirs[:4] == ours[:4] and bool(said) == bool(heard) and all(line in heard for line in said)


def difference(theirs, ours):
    sides = ["exit {2}\n{3}--\n{4}".format(*side).splitlines() for side in (theirs, ours)]
    lines = list(difflib.unified_diff(*sides, lineterm="", n=1))[3:]
    return "\n".join([f"[{ours[0]}] {ours[1]}", *lines])


class SameAdminTools(unittest.TestCase):
    def compare(self, theirs, ours):
        self.assertTrue([one[1] for one in theirs] == [one[1] for one in ours], "the lines have changed: RECORD=1")
        different = [difference(a, b) for a, b in zip(theirs, ours, strict=True) if not agree(a, b)]
        if different:
            self.fail("\n\n".join([f"{len(different)} of {len(ours)} (- Apache Kafka's, + ours)", *different]))

    def test_same_output_and_exit_code(self):
        if LIVE:
            for kind in [os.environ["SUT"]] if "SUT" in os.environ else ["castellan", "kafka"]:
                with self.subTest(kind):
                    self.compare(answers(kind, ToolBox()), answers(kind, OurTools()))
            return
        if os.environ.get("RECORD"):
            RECORDED.write_text("[\n" + ",\n".join(map(json.dumps, answers("castellan", ToolBox()))) + "\n]\n")
        self.compare(json.loads(RECORDED.read_text()), answers("castellan", OurTools()))


if __name__ == "__main__":
    unittest.main()
