# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""`castellan produce` and `castellan consume`. The raw client writes and checks the records on the other side."""

import json
import os
import random
import re
import signal
import struct
import subprocess
import sys
import time
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from lib import wire
from lib.node import Node, wait_until
from lib.paths import sanitized
from lib.plain_tools import ToolCase, words_of
from lib.record_tools import Running
from lib.transactions import NEW, Producer

START = 1_700_000_000_000  # 2023-11-14T22:13:20Z


def field(data):
    return wire.varint(-1) if data is None else wire.varint(len(data)) + data


def batch_of(timestamp, key, value, headers):
    record = b"\0\0\0" + field(key) + field(value) + wire.varint(len(headers))
    record += b"".join(field(name) + field(content) for name, content in headers)
    tail = struct.pack(">hiqqqhii", 0, 0, timestamp, timestamp, -1, -1, -1, 1) + field(record)
    return struct.pack(">qiibI", 0, len(tail) + 9, -1, 2, wire.crc32c(tail)) + tail


def stored(node, topic, partition=0):
    """Returns [(timestamp, key, value, headers)] of a small, uncompressed partition."""
    data, offset = b"", 0
    with node.connect() as connection:
        # A response ends with its segment, and a batch with a much later timestamp starts a new segment.
        while piece := connection.fetch(topic, partition, offset, 1 << 24, max_wait_ms=0)[2]:
            data += piece
            while piece:
                base, size, last_delta = struct.unpack_from(">qi11xi", piece)
                offset, piece = base + last_delta + 1, piece[12 + size :]
    reader = wire.Reader(data)

    def take():
        size = reader.varint()
        return None if size < 0 else reader.raw(size)

    records, left = [], len(data)
    while left:
        size, first_timestamp, count = struct.unpack(">8xi15xq22xi", reader.raw(61))
        left -= 12 + size
        for _ in range(count):
            _, _, delta, _ = reader.varint(), reader.int8(), reader.varint(), reader.varint()
            key, value = take(), take()
            records.append((first_timestamp + delta, key, value, [(take(), take()) for _ in range(reader.varint())]))
    return records


class Consume(ToolCase):
    @classmethod
    def setUpClass(cls):
        """Topic t has the values 0 to 9, one a second. Partition 0 has the even ones, 1 the odd ones, and 2 none."""
        super().setUpClass()
        cls.node.create_topic("t", 3)
        for number in range(10):
            batch = batch_of(START + 1000 * number, b"k%d" % number, b"%d" % number, [(b"a", b"b"), (b"c", None)])
            cls.node.produce("t", number % 2, batch)

    def values(self, line):
        return "".join(self.printed(f"consume {line}").split())

    def test_it_reads_to_the_end_and_leaves_nothing_behind(self):
        self.node.create_topic("nothing")
        groups = self.printed("groups list")
        done = self.tool("consume t nothing -X group.id=application")
        self.assertEqual((b"".join(sorted(done.stdout.split())), done.stderr), (b"0123456789", b""))
        self.assertEqual(self.values("nothing"), "")
        self.assertIn("Topic 'nothin' does not exist. Did you mean 'nothing'?", self.error("consume nothin"))
        self.assertEqual(self.printed("topics list --topic nothin"), "\n")
        self.assertEqual(self.printed("groups list"), groups)
        self.assertIn(b"Created topic asked", self.tool("consume asked --create-topic").stderr)

    def test_the_options_select_the_records(self):
        for options, values in (
            ("-p 1", "13579"),
            ("-p 0 -o 3", "68"),
            ("-p 0 -o 5", ""),
            ("-o latest", ""),
            ("-p 1 -n 2", "13"),
            ("--last 3", "789"),
            ("--last 3 -n 2", "78"),
            ("--last 2 -p 0", "68"),
            ("--last 99", "0123456789"),
            ("--last 0", ""),
            (f"-p 0 --since {START + 3000} --until {START + 8000}", "46"),
            ("-p 1 --since 2023-11-14T23:13:26.5+01:00", "79"),
            ("--until 2023-11-14T22:13:25 --last 2", "34"),
            ("--since 1h", ""),
            ("-p 0 --since 36500d", "02468"),
        ):
            self.assertEqual(self.values(f"t {options}"), values, options)

    def test_formats(self):
        for options, text in (
            (r"-K '\t'", "k9\t9\n"),
            (r"--format '%t %p %o %k %v %h %K %V %%\n'", "t 1 4 k9 9 a=b,c 2 1 %\n"),
            ("--format '%T %d'", "1700000009000 2023-11-14T22:13:29.000Z"),
        ):
            self.assertEqual(self.printed(f"consume t --last 1 {options}"), text)
        place = {"topic": "t", "partition": 1, "offset": 4, "timestamp": START + 9000, "timestampType": "CreateTime"}
        content = {"key": "k9", "value": "9", "headers": [{"key": "a", "value": "b"}, {"key": "c", "value": None}]}
        self.assertEqual(json.loads(self.printed("consume t --last 1 --json")), place | content)

    def test_mistakes(self):
        for options, words in (
            ("", "TOPIC is required"),
            ("t -p 3", "has no partition 3"),
            ("t -o 6", "after the end, which is offset 5"),
            ("t -o -5", "--last N"),
            ("t --last -1", "must not be negative"),
            ("t --since yesterday", "'yesterday' is not a time"),
            ("t --since 20270105", "January 1970"),
            ("t -f '%k %s'", "Give a format with --format"),
            ("t --format %y", "unknown field '%y'"),
            ("t --group g --last 1", "--group cannot be used with --last"),
            ("t --folow", "Did you mean '--follow'?"),
            ("t -X colour", "KEY=VALUE"),
            ("t -X securty.protocol=SSL", "Did you mean 'security.protocol'"),
            ("t -X sasl.username=billing", "sasl.jaas.config"),
            ("t --timeout 0", "must be positive"),
            ("a/b", "Invalid topics"),
        ):
            self.assertIn(words, self.error(f"consume {options}"))

    def test_a_group_continues_after_what_it_has_printed(self):
        for protocol in ("classic", "consumer"):
            line = f"t --group {protocol} -X group.protocol={protocol}"
            first, second = self.values(f"{line} -n 3"), self.values(line)
            self.assertEqual((len(first), "".join(sorted(first + second))), (3, "0123456789"))
            self.assertEqual(self.values(line), "")

    def test_only_the_command_line_turns_commits_off(self):
        (client := self.node.folder / "client").write_text("enable.auto.commit=false")
        for options, count in (("-X enable.auto.commit=false", 10), (f"--command-config {client}", 10), ("", 0)):
            self.assertEqual(len(self.values(f"t --group careful {options}")), count, options)

    def test_a_client_file_does_not_make_a_new_group_skip_records(self):
        (client := self.node.folder / "latest").write_text("auto.offset.reset=latest")
        self.assertEqual(len(self.values(f"t --group fresh --command-config {client}")), 10)
        self.assertEqual(self.values("t --group skipping -X auto.offset.reset=latest"), "")

    def test_last_prints_more_than_it_can_hold(self):
        self.node.create_topic("heavy", 2)
        for partition in (0, 1):
            self.tool(f"produce heavy -p {partition} -z lz4", (b"x" * 99_999 + b"\n") * 1000)
        words = words_of("consume heavy --last 1990 --follow --format '%p %o %v\\n'", self.node.bootstrap)
        with Running(words, listen=False) as consumer:
            places = [tuple(map(int, consumer.process.stdout.readline()[:20].split()[:2])) for _ in range(1990)]
            peak = re.search(r"VmHWM:\s+(\d+)", Path(f"/proc/{consumer.process.pid}/status").read_text())[1]
        for partition, first in ((0, 10), (1, 0)):
            self.assertEqual([offset for index, offset in places if index == partition], list(range(first, 1000)))
        if not sanitized():
            self.assertLess(int(peak), 150_000, "KiB, of 194,000 that it has printed")

    def test_a_group_without_a_free_partition_is_reported(self):
        self.node.create_topic("single")
        self.tool("produce single", b"x")
        line = "consume single --group busy -X group.protocol=consumer"
        with Running(words_of(f"{line} --follow", self.node.bootstrap)) as member:
            member.wait_for_lines(1)
            self.assertIn("assigned no partition", self.error(f"{line} --timeout 2s"))

    def test_a_group_commits_nothing_that_was_not_written(self):
        with open("/dev/full", "wb") as full:
            self.assertIn(b"could not be written", self.tool("consume t --group full", code=1, stdout=full).stderr)
        self.assertEqual(len(self.values("t --group full")), 10)

    def test_it_follows_new_records_and_new_partitions(self):
        self.node.create_topic("growing")
        self.tool("produce growing", b"older\nold\n")
        line = "consume growing -f --last 1 -X metadata.max.age.ms=100"
        with Running(words_of(line, self.node.bootstrap)) as follower:
            follower.wait_for_lines(1)
            self.tool("produce growing", b"new\n")
            follower.wait_for_lines(2)
            self.tool("topics alter growing --partitions 2")
            self.tool("produce growing -p 1", b"beside\n")
            follower.wait_for_lines(3)
            self.assertEqual((follower.end(signal.SIGINT), follower.lines), (130, ["old", "new", "beside"]))

    def test_transactions(self):
        self.node.create_topic("paid")
        with Producer([self.node], "payer", NEW) as producer:
            for keys, commit in (([b"a"], True), ([b"b"], True), ([b"x"] * 20, False)):
                producer.write("paid", 0, *keys)
                producer.end(commit)
            producer.write("paid", 0, b"o")
            done = self.tool("consume paid --format %k --last 2")
            self.assertEqual(done.stdout, b"ab")
            self.assertIn(b"paid-0 has an open transaction at offset 25", done.stderr)
            (client := self.node.folder / "uncommitted").write_text("isolation.level=read_uncommitted")
            self.assertEqual(self.values(f"paid --format %k --command-config {client}"), "ab")
            self.assertIn("open transaction at offset 25", self.error("consume paid -o 26"))
            self.assertIn(b"open transaction at offset 25", self.tool("consume paid --until 2999-01-01").stderr)
            self.assertEqual(self.tool("consume paid --until 0").stderr, b"")
            everything = "paid --format %k --isolation-level read_uncommitted"
            self.assertEqual(self.values(everything), "ab" + "x" * 20 + "o")

    def test_a_terminal_gets_no_control_character_of_a_record(self):
        self.node.create_topic("hostile")
        value = b"\x1b[2J\xc2\x9b\xff\nforged \xc3\xbc"
        self.node.produce("hostile", 0, batch_of(START, b"\t", value, []))
        shown = self.on_terminal(r"consume hostile -K '\t'")
        self.assertEqual(shown, b"\\t\t" + rb"\x1b[2J\xc2\x9b\xff\nforged " + b"\xc3\xbc\n")
        self.assertEqual(self.tool("consume hostile").stdout, value + b"\n")
        self.assertNotIn(b"\x1b[2J", self.on_terminal("console-consumer hostile --from-beginning --max-messages 1"))


class Produce(ToolCase):
    def contents(self, topic, partition=0):
        return [record[1:] for record in stored(self.node, topic, partition)]

    def test_lines_keep_their_bytes_and_a_new_topic_is_reported(self):
        done = self.tool(r"produce fresh -D '\n'", b"a\r\n\n\xff\x00z")
        self.assertEqual(done.stderr, b"Created topic fresh with 1 partition.\nProduced 3 records to fresh.\n")
        self.assertEqual([value for _, value, _ in self.contents("fresh")], [b"a\r", b"", b"\xff\x00z"])
        self.assertAlmostEqual(stored(self.node, "fresh")[0][0] / 1000, time.time(), delta=600)
        self.tool("produce unused")
        self.assertEqual(self.printed("topics list --topic unused"), "\n")

    def test_utf_16_is_refused_by_name(self):
        done = self.tool("produce wide", "a\r\nb\r\n".encode("utf-16"), code=1)
        self.assertIn(b"the input is UTF-16", done.stderr)
        self.assertEqual(self.printed("topics list --topic wide"), "\n")

    def test_the_options_shape_the_records(self):
        cases = (
            ("-k k -H a=1 -H a=x=y", b"v", [(b"k", b"v", [(b"a", b"1"), (b"a", b"x=y")])]),
            ("-K ::", b"a::b::c\n::", [(b"a", b"b::c", []), (b"", b"", [])]),
            ("-K : -Z", b"a:\n:b", [(b"a", None, []), (None, b"b", [])]),
            ("-K , -Z", b"\xef\xbb\xbfa,\r\nb,c\r\n", [(b"a", None, []), (b"b", b"c", [])]),
            (r"-D '\0'", b"a\nb\0c\0", [(None, b"a\nb", []), (None, b"c", [])]),
            ("--whole-input", b"a\n" * 50_000, [(None, b"a\n" * 50_000, [])]),
            ("--json -H a=b", b'\n{"value":"\\u00fc"}\r\n', [(None, b"\xc3\xbc", [(b"a", b"b")])]),
        )
        self.node.create_topic("shaped", len(cases))
        for partition, (options, data, records) in enumerate(cases):
            self.tool(f"produce shaped -p {partition} {options}", data)
            self.assertEqual(self.contents("shaped", partition), records, options)
        self.assertEqual(self.tool("produce shaped -p 0 -v -z zstd", b"z").stdout, b"line 1: partition 0 offset 1\n")
        self.assertEqual(self.printed("consume shaped -p 0"), "v\nz\n")

    def test_json_copies_a_topic_exactly(self):
        chance = random.Random(1)
        special = [None, b"", b"null", bytes(range(128)), bytes(range(256)), "ü€😀\u2028".encode(), b"\xed\xa0\x80"]

        def some():
            return chance.choice([*special, chance.randbytes(chance.randrange(20)), b'a "quoted\\" text, longer'])

        originals = {0: [], 1: [(START, b"large", chance.randbytes(1_200_000), [])], 2: []}
        for _ in range(200):
            headers = [(chance.choice([b"same", b"", "ü".encode()]), some()) for _ in range(chance.randrange(4))]
            timestamp = chance.choice([-1, 0, START + chance.randrange(10**6)])
            originals[chance.choice([0, 2])].append((timestamp, some(), some(), headers))
        for topic in ("original", "copy"):
            self.node.create_topic(topic, 3, max_message_bytes=2_000_000)
        with self.node.connect() as connection:
            for partition, records in originals.items():
                for record in records:
                    self.assertEqual(connection.produce("original", partition, batch_of(*record))[0], 0)
        text = self.tool("consume original --json").stdout
        self.assertEqual(len([json.loads(line) for line in text.split(b"\n")[:-1]]), 201)
        self.tool("produce copy --json", text)
        for partition, records in originals.items():
            self.assertTrue(stored(self.node, "copy", partition) == records, partition)

        self.node.create_topic("narrow", max_message_bytes=2_000_000)
        self.assertIn("use --repartition", self.error("produce narrow --json", b'{"value":"","partition":1}'))
        self.tool("produce narrow --json --repartition", text)
        self.assertEqual(len(stored(self.node, "narrow")), 201)

    @unittest.skipIf(sanitized(), "a sanitizer keeps freed memory")
    def test_memory_does_not_grow_with_the_topic(self):
        self.tool("produce large -z lz4", (b"x" * 9999 + b"\n") * 15_000)
        self.node.create_topic("larger")

        def start(line, **streams):
            process = self.enterContext(subprocess.Popen(words_of(line, self.node.bootstrap), **streams))
            self.addCleanup(process.kill)
            return process

        consumer = start("consume large --json --follow", stdout=subprocess.PIPE)
        producer = start("produce larger --json -z lz4", stdin=consumer.stdout)
        with self.node.connect() as connection:
            wait_until(lambda: connection.list_offset("larger", 0) == (0, 15_000), 120, "the copy is complete")
        for process in (consumer, producer):
            peak = re.search(r"VmHWM:\s+(\d+)", Path(f"/proc/{process.pid}/status").read_text())[1]
            self.assertLess(int(peak), 75_000, "KiB, which is half of the topic")

    def test_each_record_that_the_broker_refuses_is_named(self):
        self.node.create_topic("small", 3, max_message_bytes=2000)
        lines = [b"%d:%s" % (number, b"x" * (3000 if number in (7, 412) else 30)) for number in range(1, 501)]
        errors = self.error("produce small -K :", b"\n".join(lines))
        for words in ("Not delivered: line 7: ", "Not delivered: line 412: ", "498 records to small. 2 failed."):
            self.assertIn(words, errors)
        keys = set(map(int, self.printed(r"consume small --format '%k\n'").split()))
        self.assertEqual(set(range(1, 501)) - keys, {7, 412})

    def test_only_the_command_line_turns_acknowledgements_off(self):
        self.node.create_topic("strict", max_message_bytes=1000)
        (client := self.node.folder / "client").write_text("acks=0")
        self.assertIn("Not delivered: line 1", self.error(f"produce strict --command-config {client}", b"x" * 5000))
        done = self.tool("produce strict -X acks=0", b"x")
        self.assertEqual(done.stderr, b"Sent 1 record to strict, without acknowledgement.\n")

    def test_the_example_of_the_help_copies_several_partitions(self):
        self.node.create_topic("orders", 3)
        for partition in range(3):
            self.tool(f"produce orders -p {partition}", b"%d" % partition)
        source, target = re.search(r"castellan (consume .*) \| castellan (.*)", self.printed("produce --help")).groups()
        self.tool(target, self.tool(source).stdout)
        self.assertEqual(sorted(self.printed("consume orders-copy").split()), ["0", "1", "2"])

    def test_it_stops_at_a_line_that_it_cannot_parse(self):
        self.node.create_topic("parsed")
        for options, data, words in (
            ("-K :", b"a:1\nb\nc:3\n", "line 2: it lacks the key separator ':'"),
            ("--json", b'{"value":"2"}\n{"vaule":"x"}\n{"value":"3"}', 'line 2: "vaule" is not one of the members'),
        ):
            errors = self.error(f"produce parsed {options}", data)
            self.assertIn(words, errors)
            self.assertIn("Nothing after line 2 was sent", errors)
        self.assertEqual(self.printed("consume parsed"), "1\n2\n")
        self.assertIn("line 1: it has more than", self.error("produce parsed -X max.request.size=9", b"x" * 200_000))

    def test_input_that_cannot_be_read_is_a_failure(self):
        folder = os.open(self.node.folder, os.O_RDONLY)
        self.addCleanup(os.close, folder)
        self.assertIn(b"Is a directory", self.tool("produce unread", None, code=1, stdin=folder).stderr)

    def test_mistakes(self):
        for options, words in (
            ("a b", "one topic"),
            ("a -H x", "KEY=VALUE"),
            ("a -K ''", "must not be empty"),
            ("a -D ''", "must not be empty"),
            ("a -p -1", "must not be negative"),
            ("a --json -k k", "--json cannot be used with --key"),
            ("a -X transactional.id=t", "does not use transactions"),
        ):
            self.assertIn(words, self.error(f"produce {options}", b"x"))


class Failures(ToolCase):
    PROPERTIES = {"auto.create.topics.enable": "false"}

    def test_a_missing_topic_fails_without_the_long_timeout(self):
        self.assertIn("the broker did not create it", self.error("produce missing --timeout 1h", b"x"))

    def test_produce_names_the_lines_that_a_dead_broker_has_not_acknowledged(self):
        with Node("castellan") as node, Running(words_of("produce t -v --timeout 3s", node.bootstrap)) as producer:
            print("first", file=producer.process.stdin, flush=True)
            producer.wait_for("line 1: partition 0 offset 0")
            node.kill()
            print("second\nthird", file=producer.process.stdin, flush=True)
            self.assertEqual(producer.end(None), 1)
            self.assertRegex("\n".join(producer.errors), r"Not acknowledged, but possibly written: lines? 2")
            self.assertEqual(producer.errors[-1], "Produced 1 record to t. 2 failed. Nothing after line 3 was sent.")

    def test_consume_fails_if_it_cannot_reach_the_end_but_not_if_its_reader_leaves(self):
        with Node("castellan") as node:
            lines = (b"x" * 999 + b"\n") * 9000
            subprocess.run(words_of("produce t", node.bootstrap), input=lines, capture_output=True, check=True)
            words, pipe = words_of("consume t --timeout 3s", node.bootstrap), subprocess.PIPE
            with subprocess.Popen(words, stdout=pipe, stderr=pipe) as consumer:
                consumer.stdout.read(1)
                consumer.stdout.close()
                self.assertEqual((consumer.stderr.read(), consumer.wait(60)), (b"", 0))
            with Running(words, listen=False) as consumer:
                consumer.process.stdout.readline()
                node.kill()
                consumer.listen()
                self.assertEqual(consumer.end(None), 1)
                self.assertRegex(consumer.errors[-1], r"t-0 was read up to offset \d+ of 9000")


if __name__ == "__main__":
    unittest.main()
