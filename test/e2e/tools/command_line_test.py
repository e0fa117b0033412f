# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""What `castellan TOOL` does differently from the script of the same tool, and that the script stays as it is."""

import json
import os
import subprocess
import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from lib.dev import Dev
from lib.group_members import Member, settle
from lib.live_groups import LONG_SESSIONS
from lib.plain_tools import ToolCase, words_of
from lib.routed_network import own_network
from lib.transactions import NEW, Producer


class Tools(ToolCase):
    PROPERTIES = {
        **ToolCase.PROPERTIES,
        **LONG_SESSIONS,
        "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
        "super.users": "User:ANONYMOUS",
    }

    def topics(self, pattern):
        return self.printed(f"topics list --topic '{pattern}'").split()

    def test_a_name_in_a_change_is_not_a_pattern(self):
        self.tool("topics create orders-v1")
        for selection in ("orders.v1", "--topic orders.v1", "--topic 'orders.v1,other.*'", "--topic 'x|orders.v1'"):
            self.tool("topics create orders.v1")
            grown = self.printed(f"topics alter {selection} --partitions 2")
            self.assertEqual(grown, "Topic orders.v1 now has 2 partitions.\n")
            self.assertEqual(self.printed(f"topics delete {selection}"), "Deleted topic orders.v1.\n")
            # Now only orders-v1 would match.
            self.assertIn("does not exist", self.error(f"topics delete {selection}"))
            self.assertEqual(self.printed(f"topics delete {selection} --if-exists"), "")
        self.assertIn("use --topic", self.error("topics delete 'orders.*'"))
        self.assertIn("Did you mean 'orders-v1'?", self.error("topics delete orders-v1 ordres-v1"))
        self.tool("topics create orders.v1")
        self.assertEqual(self.printed("get-offsets orders.v1"), "orders.v1:0:0\n")
        self.assertEqual(len(json.loads(self.printed("topics describe orders.v1 --json"))), 1)
        self.assertEqual(self.printed("kafka-topics.sh --delete --topic orders.v1"), "")
        self.assertEqual(self.topics("orders.*"), [])

    def test_a_pattern_still_selects_several_topics(self):
        self.assertEqual(self.printed("topics create p1 p2"), "Created topic p1.\nCreated topic p2.\n")
        self.tool("topics alter p1 --partitions 3")
        done = self.tool("topics alter --topic 'p[12]' --partitions 2", code=1)
        self.assertEqual(done.stdout, b"Topic p2 now has 2 partitions.\n")
        self.assertTrue(done.stderr.startswith(b"Topic p1: "), done)
        self.assertEqual(self.printed("topics --delete --topic 'p[12]'"), "Deleted topic p1.\nDeleted topic p2.\n")

    def test_one_command_empties_a_topic(self):
        self.node.create_topic("filled", 2)
        for partition in (0, 1):
            self.tool(f"produce filled -p {partition}", b"a\nb\n")
        self.assertEqual(self.printed("topics empty filled"), "Emptied topic filled.\n")
        self.assertEqual(self.printed("get-offsets filled --time earliest"), "filled:0:2\nfilled:1:2\n")
        self.node.create_topic("table", cleanup_policy="compact")
        self.assertIn("cleanup.policy", self.error("topics empty table"))
        refusal = self.tool("kafka-topics.sh --empty --topic filled", code=1).stderr
        self.assertTrue(refusal.startswith(b"empty is not a recognized option\nOption"), refusal)
        self.assertNotIn(b"--empty", refusal)

    def test_settings_accept_units(self):
        self.tool("topics create units --config retention.ms=30d --config segment.bytes=1GB")
        self.tool("configs alter units --add-config retention.bytes=2GiB,flush.ms=5m,cleanup.policy=delete")
        configs = json.loads(self.printed("configs describe units --json"))[0]["configs"]
        names = "retention.ms", "segment.bytes", "retention.bytes", "flush.ms"
        self.assertEqual([int(configs[name]["value"]) for name in names], [30 * 86_400_000, 10**9, 2**31, 300_000])
        for command in ("topics create other --config", "configs alter units --add-config"):
            self.assertIn("retention.ms: '1GB' is not a time", self.error(f"{command} retention.ms=1GB"))
            self.assertIn("Did you mean 'retention.ms'?", self.error(f"{command} retension.ms=1"))
        self.tool("kafka-configs.sh --alter --topic units --add-config retention.ms=7d", code=1)

    def test_a_failure_has_an_exit_code_except_under_the_name_of_the_script(self):
        self.node.create_topic("t", max_message_bytes=200)
        settle(Member(self.node, "Consumer", "billing", "member"))
        offsets = self.node.folder / "offsets.json"
        offsets.write_text('{"partitions": [{"topic": "t", "partition": 0, "offset": 99}]}')
        for line in (
            "consumer-groups --reset-offsets --group billing --topic t --to-earliest --execute",
            "consumer-groups --reset-offsets --group idle --topic t --by-duration soon --execute",
            "consumer-groups --delete --group unknown",
            "consumer-groups --describe --group unknown",
            "consumer-groups --delete-offsets --group unknown --topic t",
            "consumer-groups --validate-regex (",
            "share-groups --delete --group unknown",
            "streams-groups --delete --group unknown",
            "configs --describe --topic unknown",
            "client-metrics --describe --name unknown",
            "acls --remove --force --topic t --allow-principal User:nobody",
            "console-producer --topic t",
            "console-consumer --topic a/b",
            "verifiable-producer --topic a/b --max-messages 1",
            "verifiable-consumer --topic a/b --group-id g",
            "producer-perf-test --topic t --num-records 1 --record-size 300 --throughput -1",
            "consumer-perf-test --topic t --num-records 1 --timeout 1",
        ):
            with self.subTest(line):
                self.tool(line, b"x" * 300, code=1)
                self.tool(f"kafka-{line}", b"x" * 300)
        for name in "delete-records", "kafka-delete-records":
            self.tool(f"{name} --offset-json-file {offsets}", code=1)
        self.assertIn("idle", self.printed("consumer-groups reset-offsets idle --topic t --by-duration 1h --execute"))
        self.assertEqual(self.tool("console-consumer t --timeout-ms 1").stderr, b"Processed a total of 0 messages\n")

    def test_a_mistake_gets_a_few_lines(self):
        self.tool("topics create twice")
        self.assertEqual(self.error("topics create twice"), "Topic 'twice' already exists.\n")
        for line, words in (
            ("topics list --bootstrap-sever x:1", "Did you mean '--bootstrap-server'?"),
            ("topics alter twice --config a=b", "castellan configs alter TOPIC --add-config"),
            ("topics create", "Missing required argument --topic"),
            ("consumer-groups describe", "--all-groups, --group"),
            ("console-consumer a b", "unexpected argument 'b'"),
            ("transactions describe", "--transactional-id is required"),
            ("quorum describe --staus", "Did you mean '--status'?"),
            ("metadata-shell --snapshto x", "Did you mean '--snapshot'?"),
            ("server --overide a=b", "Did you mean '--override'?"),
            ("stop --nod-id 1", "Did you mean '--node-id'?"),
        ):
            text = self.error(line)
            self.assertIn(words, text)
            self.assertTrue(text.endswith("shows the options and examples.\n"), text)
        reset = "consumer-groups reset-offsets g --topic none --to-latest --execute"
        self.assertEqual(self.error(reset), "Topic 'none' does not exist.\n")
        done = self.tool("kafka-topics.sh --create --topic twice", code=1)
        self.assertIn(b"org.apache.kafka.common.errors.TopicExistsException", done.stderr)
        refusal = self.tool("kafka-topics.sh --alter --topic twice --config a=b", code=1).stderr
        self.assertIn(b"the kafka-configs tool", refusal)
        self.assertNotIn(b"literally", refusal)

    def test_a_change_of_nothing_is_a_failure(self):
        self.node.create_topic("kept")
        for line, words in (
            ("consumer-groups --reset-offsets --group absent --all-topics --to-earliest --execute", "selects nothing"),
            ("share-groups --reset-offsets --group lacking --all-topics --to-earliest --execute", "selects nothing"),
            ("client-metrics --delete --name absent", "'absent' does not exist"),
            ("configs --alter --topic kept --delete-config retention.mss", "Did you mean 'retention.ms'?"),
            ("configs --alter --broker-defaults --delete-config log.retention.mss", "Did you mean 'log.retention.ms'?"),
        ):
            with self.subTest(line):
                groups = self.printed("groups list")
                self.assertIn(words, self.error(line))
                self.assertEqual(self.printed("groups list"), groups)
                self.tool(f"kafka-{line}")
        self.tool("configs alter kept --delete-config retention.ms")
        self.tool("client-metrics alter --name present --interval 60000")
        self.tool("client-metrics delete --name present")

    def test_a_reset_says_what_it_does(self):
        self.node.create_topic("rewound")
        for tool in ("consumer-groups", "share-groups"):
            line = f"{tool} reset-offsets new-{tool} --topic rewound --to-earliest --execute"
            self.assertIn(b"did not exist. The reset has created it", self.tool(line).stderr)
            self.assertEqual(self.tool(line).stderr, b"")
        self.assertIn("Empty", self.printed("consumer-groups describe --state new-consumer-groups"))
        line = "consumer-groups --reset-offsets --group g --topic rewound --to-earliest"
        self.assertEqual(self.tool(line).stderr, b"This is a dry run. Add --execute to reset the offsets.\n")
        self.assertIn(b"In version 5.0", self.tool(f"kafka-{line}").stderr)

    def test_changes_are_printed(self):
        rule = "--topic guarded --allow-principal User:a --operation Read"
        self.tool(f"acls add {rule}")
        self.assertIn("No ACL was removed", self.error(f"acls remove {rule}", b"n\n"))
        self.assertRegex(self.printed(f"acls remove --force {rule}"), r"^Removed ACLs .*guarded.*\n.*User:a")
        with Producer([self.node], "fenced", NEW):
            printed = self.printed("transactions forceTerminateTransaction --transactionalId fenced")
        self.assertEqual(printed, "Fenced the producer of fenced.\n")

    def test_a_terminal_gets_no_control_character_of_a_client(self):
        name = "a\x1b[2J\nforged"
        self.node.create_topic("read")
        self.tool("produce read", b"x")
        self.tool(f"consume read --group '{name}' -X 'client.id={name}'")
        Producer([self.node], name, NEW).__exit__()
        for line in (
            "groups list",
            "consumer-groups list",
            "consumer-groups list --state",
            "consumer-groups describe --all-groups",
            "transactions list",
        ):
            shown = self.on_terminal(line)
            self.assertIn(rb"a\x1b[2J\nforged", shown, line)
            self.assertNotRegex(shown, rb"\x1b\[2J|\nforged")
            self.assertIn(name, self.printed(line))
        self.tool("produce read", b"\x1b[2J")
        dump = f"dump-log --print-data-log --files {self.node.data}/read-0/{0:020}.log"
        self.assertIn(rb"payload: \x1b[2J", self.on_terminal(dump, has_address=False))


class NodeDown(unittest.TestCase):
    def test_emptying_a_topic_names_the_partitions_that_keep_their_records(self):
        with Dev("--nodes", 3, "--control") as dev:
            address = dev.wait_ready()["nodes"][0]["broker"]

            def run(line, text=""):
                return subprocess.run(words_of(line, address), input=text, capture_output=True, text=True, timeout=120)

            run("topics create split --replica-assignment 1,3")
            for partition in (0, 1):
                run(f"produce split -p {partition}", "a\nb\n")
            dev.execute("stop 3")
            done = run("topics empty split --command-config /dev/stdin", "default.api.timeout.ms=3000")
            self.assertEqual((done.returncode, done.stdout), (1, ""))
            self.assertIn("The records of split-1 were not deleted", done.stderr)
            dev.execute("start 3")
            self.assertEqual(run("get-offsets split --time earliest").stdout, "split:0:2\nsplit:1:0\n")


class DefaultAddress(unittest.TestCase):
    """In a network namespace of its own, so that localhost:9092 can only be this test's node."""

    def test_the_tools_try_localhost(self):
        variables = {name: value for name, value in os.environ.items() if not name.startswith("CASTELLAN_")}

        def run(line, text=""):
            options = {"input": text, "capture_output": True, "text": True, "timeout": 30, "env": variables}
            return subprocess.run(words_of(line, None), **options)

        with own_network():
            done = run("topics list")
            self.assertEqual(done.returncode, 1)
            self.assertIn("nothing listens on localhost:9092", done.stderr)
            self.assertIn("TOPIC is required", run("consume").stderr)
            self.assertIn("cluster-unreachable", run("doctor --timeout-ms 200").stdout)
            with Dev("--port", 9092) as dev:
                dev.wait_ready()
                self.assertEqual(run("topics create t").stderr, "Using the cluster at localhost:9092 (the default).\n")
                self.assertEqual(run("produce t", "hello").returncode, 0)
                done = run("consume t")
                self.assertEqual((done.stdout, done.stderr), ("hello\n", ""))
                for line in ("cluster cluster-id", "features describe", "quorum describe --status", "get-offsets"):
                    self.assertEqual(run(line).returncode, 0, line)
                self.assertIn("--bootstrap-server must be specified", run("kafka-topics.sh --list").stderr)


if __name__ == "__main__":
    unittest.main()
