# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""`castellan dev`: the commands of --control, the logs, the summary, and the settings of topics and groups."""

import subprocess
import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from lib.dev import BATCH, RECORDS, DevCase
from lib.messages import ask
from lib.node import pause_process
from lib.paths import castellan_binary

SMALL = "--override", "offsets.topic.num.partitions=3"


class Control(DevCase):
    def test_the_only_node_returns_with_its_records_after_each_kind_of_end(self):
        dev = self.start("--control", "--topic", "t", *SMALL)
        self.assert_serves(dev)
        pids = {dev.ready["nodes"][0]["pid"]}
        for end in "stop 1", "kill 1":
            for _ in range(2):
                self.assertEqual(dev.execute(end), {"id": 1, "pid": None})
            self.assertRaises(ConnectionRefusedError, dev.connect)
            pids.add(dev.execute("start 1")["pid"])
            with dev.connect() as connection:
                self.assertEqual(connection.read_all("t", 0), RECORDS)
        self.assertIn(dev.execute("start 1")["pid"], pids)
        pids.add(dev.execute("restart 1")["pid"])
        self.assertEqual(len(pids), 4)
        for line in "start 2", "start", "pause 1":
            self.assertIn(f"'{line}' is not a command", dev.execute(line)["error"])
        self.assertEqual(dev.wait(), (0, "", ""))
        self.assertEqual(list(self.temporary.iterdir()), [])

    def test_a_cluster_is_in_sync_after_each_restart_and_starts_again_from_none(self):
        dev = self.start("--control", "--nodes", 3, "--topic", "t", *SMALL)

        def write(in_sync):
            with dev.connect(in_sync[0]) as connection:
                leader, _, found = connection.replicas()["t"][0]
            self.assertEqual(sorted(found), in_sync)
            with dev.connect(leader) as connection:
                error, offset = connection.produce("t", 0, BATCH)
            self.assertEqual(error, 0)
            return offset

        for node in 1, 2, 3:
            self.assertNotIn("error", dev.execute(f"restart {node}"))
            write([1, 2, 3])
        for command in "kill 1", "kill 2", "kill 3", "start 3", "start 2", "start 1":
            self.assertNotIn("error", dev.execute(command))
        self.assertEqual(write([1, 2, 3]), 3)
        for command in "stop 1", "kill 2", "start 2":
            self.assertNotIn("error", dev.execute(command))
        self.assertEqual(write([2, 3]), 4)

    def test_a_failed_command_has_an_error_and_the_next_one_works(self):
        dev = self.start("--control", "--timeout", "5s", *SMALL)
        pause_process(dev.ready["nodes"][0]["pid"])
        self.assertIn("node 1 has not stopped after 5 s", dev.execute("stop 1")["error"])
        dev.execute("kill 1")
        Path(dev.ready["dataFolder"], "log/meta.properties").write_text("damaged")
        self.assertIn("a node has ended", dev.execute("start 1")["error"])
        self.assertIn("meta.properties", dev.stop()[2])

    def test_the_logs_outlive_the_data_and_keep_each_start(self):
        for starts in 2, 4:
            dev = self.start("--control", "--logs", "my logs", *SMALL)
            dev.execute("restart 1")
            dev.stop()
            log = self.folder / "my logs/node-1.log"
            self.assertEqual(dev.ready["nodes"][0]["log"], str(log))
            self.assertEqual(log.read_text().count("Kafka Server started"), starts)
        self.assert_refused(str(log), "--logs", log)


class Summary(DevCase):
    def output_of(self, commands, *options):
        command = [castellan_binary(), "dev", "--port", "0", "--control", *SMALL, *options]
        done = subprocess.run(command, input=commands, capture_output=True, text=True, timeout=120)
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stdout.splitlines(), done.stderr.splitlines()

    def test_the_start_prints_a_few_lines_and_commands_are_executed_before_the_end_of_input(self):
        output, errors = self.output_of("kill 1\n\nstop 7\nstart 1")
        self.assertEqual([line for line in errors if "stalled" not in line], [])  # The machine may be busy.
        self.assertRegex(output[0], "^Castellan is running on")
        self.assertLess(len(output), 14, output)
        self.assertRegex("\n".join(output[-3:]), r"^Node 1 has stopped.\nError: 'stop 7' .*\nNode 1 is running as")
        self.assertTrue(any("Kafka Server started" in line for line in self.output_of("", "--logs=-")[0]))

    def test_each_warning_of_the_start_is_printed_once(self):
        options = "--data", self.data, "--topic", "t", "--override", "colour=red"
        dev = self.start(*options, *SMALL)
        self.assert_serves(dev)
        dev.stop()
        (self.data / "log/recovery-point-offset-checkpoint").write_text("damaged\n")
        errors = self.output_of("", *options)[1]
        self.assertEqual([sum(word in line for line in errors) for word in ("colour", "damaged")], [1, 1], errors)


class Settings(DevCase):
    def test_a_topic_gets_its_settings_and_no_group_protocol_waits_for_seconds(self):
        dev = self.start("--topic", "t:2,cleanup.policy=compact,delete,retention.ms=5000", *SMALL)

        def settings(kind, name):
            with dev.connect() as connection:
                resources = [{"ResourceType": kind, "ResourceName": name, "ConfigurationKeys": None}]
                [result] = ask(connection, "DescribeConfigs", 4, Resources=resources)["Results"]
            return {one["Name"]: one["Value"] for one in result["Configs"]}

        topic, group = settings(2, "t"), settings(32, "g")
        self.assertEqual((topic["cleanup.policy"], topic["retention.ms"]), ("compact,delete", "5000"))
        for protocol in "consumer", "share", "streams":
            self.assertEqual(
                [group[f"{protocol}.{key}.interval.ms"] for key in ("heartbeat", "assignment")], ["200", "0"]
            )
        self.assertEqual(group["streams.initial.rebalance.delay.ms"], "0")
        dev.stop()
        self.assert_refused("cannot create the topic t: Unknown topic config name: colour", "--topic", "t,colour=red")


if __name__ == "__main__":
    unittest.main()
