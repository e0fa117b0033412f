# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""The tools that write and read records answer golden/record_tools/lines.txt as Apache Kafka's do.

Exit code and standard output are the same, but for times. Each line of our errors is part of theirs, which have stack
traces around it. Their answers are recorded: RECORD=1 records them again, and
test/interop/tools/same_record_tools_test.py compares with the live tools.
"""

import json
import os
import re
import shlex
import string
import struct
import subprocess
import unittest

from lib import kafka_tools, maven, wire
from lib.node import Node
from lib.paths import ROOT, castellan_binary
from lib.ports import free_ports

GOLDEN = ROOT / "test" / "golden" / "record_tools"
LINES = [line for line in (GOLDEN / "lines.txt").read_text().splitlines() if line and not line.startswith("#")]
GROUP_RESOURCE = 32
WORDS = {
    "R": "--reader-property",
    "F": "--formatter-property",
    "K": "--formatter-property print.key=true --key-deserializer org.apache.kafka.common.serialization",
    "V": "--value-deserializer org.apache.kafka.common.serialization",
    "TOOLS": "org.apache.kafka.tools.consumer.",
    "NEW": "--command-property group.protocol=consumer",
    "FIRST": "--from-beginning --max-messages",
    "AT": "--partition 0 --offset",
    "LOAD": "--topic load --throughput -1 --num-records",
    "TRIP": "--topic trip --num-records 5 --producer-acks",
}
FILES = {
    "client": "# of an application\r\nclient.id : app\r\nlinger.ms = 1 \r\nschema.registry.url=none\r\n",
    "impatient": "max.block.ms=200\ndefault.api.timeout.ms=200\n",
    "reader": "parse.key=true\nparse.headers=true\nignore.error=true\nnull.marker=-\n",
    "formatter": "print.key=true\nprint.headers=true\nkey.separator=|\nline.separator=;\\n\n"
    "headers.separator=+\nnull.literal=?\n",
    "payloads": "\nred\n\ngreen\nblue\n",
    "empty": "",
}
OFFSET_KEY = b"\0\1" + wire.string("g") + wire.string("t") + bytes(4)
RECORDS = {
    "typed": [(struct.pack(">f", number), struct.pack(">d", number)) for number in (0.1, -1.5e7, float("inf"))]
    + [(b"\1", b"\xff\xfe"), (None, b"1-A-3-4-5")],
    "offsets": [
        (OFFSET_KEY, struct.pack(">hqihq", 3, 42, 1, 0, 1000)),
        (OFFSET_KEY, None),
        (b"\0\2" + wire.string("g"), b"\0\3" + wire.string("consumer") + struct.pack(">ihhqi", 2, -1, -1, 1000, 0)),
        (b"\7\7", b""),
        (OFFSET_KEY, b"\0\3"),
    ],
}
TIMES = [
    (r"\d{4}-\d\d-\d\d \d\d:\d\d:\d\d[:,]\d{3}|(?<!\.)\b\d{13}\b", "TIME"),
    (r"[\d.]+ (records/sec|MB/sec|ms avg|ms max|ms [\d.]+th)", r"N \1"),
    (r"(?m), [\d.]+(, \d+), [\d.]+, \d+, \d+, [\d.]+, [\d.]+$", r", N\1, N, N, N, N, N"),
    (r'(Avg latency: |th = |"avg_throughput":)[\d.]+', r"\1N"),
    (r"(?m)^0\t[\d.]+(?=\nAvg)", "0\tN"),
]


def ours(tool, arguments, text):
    return alone([castellan_binary(), f"kafka-{tool}.sh", *arguments], text)


def theirs(tool, arguments, text):
    words = [kafka_tools.MAIN_CLASSES[f"kafka-{tool}"], *arguments]
    if tool.startswith("verifiable"):  # they end the virtual machine
        return alone(maven.java(*words), text)
    return kafka_tools._toolbox().run(words, text, 90)


def alone(command, text):
    done = subprocess.run(command, input=text.encode(), capture_output=True, timeout=60)
    return done.returncode, done.stdout.decode(errors="replace"), done.stderr.decode(errors="replace")


def output_of(text):
    # The order of an event's members depends on the virtual machine.
    text = re.sub(r'(?m)^{"timestamp".*', lambda m: json.dumps(json.loads(m[0]), sort_keys=True, separators=",:"), text)
    for pattern, replacement in TIMES:
        text = re.sub(pattern, replacement, text)
    return text


def errors_of(text):
    """Without help, stack traces, warnings and the frame of a log line."""
    text = re.sub(r"(?ms)^Option +Description.*", "", text)
    text = re.sub(r"(?ms)^usage: .*?: +error:(.*)", lambda m: " ".join(m[1].split()), text)
    text = re.sub(r"(?m)^(\t.*|\[.*?\] WARN .*|\[.*?\] ERROR )| \(org\.apache\S*\)$", "", text)
    return list(dict.fromkeys(line.strip() for line in text.splitlines() if line.strip()))


def prepare(node):
    for name, text in FILES.items():
        (node.folder / name).write_text(text)
    for topic in ("t", "text", "fields", "load", "numbers", *RECORDS):
        node.create_topic(topic)
    node.create_topic("three", 3)
    node.create_topic("compacted", cleanup_policy="compact")
    for topic, records in RECORDS.items():
        node.produce(topic, 0, wire.record_batch(records))
    with node.connect() as connection:
        assert connection.set_configs(GROUP_RESOURCE, "queue", {"share.auto.offset.reset": "earliest"}) == 0
    ports = {"B": node.port, "CONTROLLER": node.controller_port, "NOBODY": free_ports(1)[0]}
    servers = {name: f"--bootstrap-server 127.0.0.1:{port}" for name, port in ports.items()}
    return {**WORDS, **servers, "ADDRESS": node.bootstrap, "DIR": node.folder}


def answers(run, kind=None):
    found = {}
    with Node(kind, {"share.coordinator.state.topic.num.partitions": "1"}) as node:
        words = prepare(node)
        for line in LINES:
            command, _, text = line.removeprefix("~").partition(" < ")
            tool, *arguments = shlex.split(string.Template(command).substitute(words))
            code, out, errors = run(tool, arguments, json.loads(f'"{text}"'))
            errors = bool(errors) if line.startswith("~") else errors_of(errors)
            found[line] = [code, output_of(out.replace(str(node.folder), "$DIR")), errors]
    return found


class RecordTools(unittest.TestCase):
    def compare(self, expected, found):
        for line in LINES:
            with self.subTest(line):
                (code, out, errors), wanted = found[line], expected[line]
                if re.search("(Offsets|GroupMetadata)MessageFormatter", line):  # 4.4.0 ends no line (KAFKA-21559)
                    wanted = [wanted[0], re.sub(r'}(?={"key"|\Z)', "}\n", wanted[1]), wanted[2]]
                self.assertEqual([code, out, bool(errors)], [*wanted[:2], bool(wanted[2])], errors)
                for error in [] if line.startswith("~") else errors:
                    # Their parser breaks and pads lines.
                    self.assertIn(re.sub(r"^\S+ConfigException: | ", "", error), "\n".join(wanted[2]).replace(" ", ""))

    def test_answers_are_the_recorded_ones(self):
        path = GOLDEN / "answers.jsonl"
        if os.environ.get("RECORD"):
            path.write_text("".join(json.dumps(entry) + "\n" for entry in answers(theirs, "kafka").items()))
        self.compare(dict(map(json.loads, path.read_text().splitlines())), answers(ours))
