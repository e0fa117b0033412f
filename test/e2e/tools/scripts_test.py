# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""What published scripts do with the tools of an installation. admin_tools_test.py has those that need a cluster."""

import os
import re
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from lib import wire  # noqa: E402
from lib.kafka_tools import MAIN_CLASSES  # noqa: E402
from lib.node import Node, wait_until  # noqa: E402
from lib.paths import ROOT, castellan_binary  # noqa: E402

RESET = "kafka-consumer-groups.sh --bootstrap-server $B --group g --reset-offsets --dry-run --export"


def setUpModule():
    global folder, variables
    folder = Path(unittest.enterModuleContext(tempfile.TemporaryDirectory()))
    (folder / "castellan").symlink_to(castellan_binary().resolve())
    # As scripts/install-tree lays them out, without its copy of the program.
    (folder / "castellan-script").write_bytes((ROOT / "packaging/kafka-script").read_bytes())
    (folder / "castellan-script").chmod(0o755)
    for name in subprocess.check_output([castellan_binary(), "script-names"], text=True, timeout=60).split():
        (folder / name).symlink_to("castellan-script" if name.endswith(".sh") else "castellan")
    node = unittest.enterModuleContext(Node("castellan"))
    node.create_topic("t", 2)
    for second in range(5):  # from 2023-11-14T22:13:20 on
        node.produce("t", 0, wire.record_batch([(b"k", b"v")], timestamp=1_700_000_000_000 + 1000 * second))
    variables = {**os.environ, "PATH": f"{folder}:{os.environ['PATH']}", "B": node.bootstrap}


def script(text, code=0):
    """Standard output and error."""
    command = ["bash", "-euo", "pipefail", "-c", f"exec 2>&1; {text}"]
    done = subprocess.run(command, cwd=folder, env=variables, stdout=subprocess.PIPE, text=True, timeout=120)
    assert done.returncode == code, done
    return done.stdout


class Idioms(unittest.TestCase):
    def test_a_loop_over_lines_keeps_its_input_and_stray_words_do_no_harm(self):
        said = script(r"""printf 'one:2\ntwo:3\n' | while IFS=: read -r name count; do
                kafka-topics -bootstrap-server $B --create --topic=$name --partitions $count {} \; > /dev/null
            done
            kafka-topics --bootstrap-server $B --describe --topic one,two | awk '/PartitionCount/ { print $2, $6 }'""")
        self.assertEqual(sorted(said.splitlines()), ["one 2", "two 3"])

    def test_several_may_make_sure_of_a_topic_at_once(self):
        script("seq 4 | xargs -P4 -n1 kafka-topics.sh --bootstrap-server $B --create --if-not-exists --topic raced")

    def test_a_tool_may_be_read_into_the_shell(self):
        self.assertEqual(script("source kafka-topics.sh --bootstrap-server $B --list --topic t | cat"), "t\n")


class Classes(unittest.TestCase):
    def test_each_main_class_is_its_tool(self):
        for name, main in {**MAIN_CLASSES, "kafka-metadata-shell": "org.apache.kafka.shell.MetadataShell"}.items():
            self.assertEqual(script(f"kafka-run-class {main} --help || :"), script(f"{name} --help || :"), name)

    def test_records_are_counted_by_a_class_in_its_new_package_or_its_old_one(self):
        for package in ("org.apache.kafka.tools", "kafka.tools"):
            said = script(f"""kafka-run-class.sh {package}.GetOffsetShell --bootstrap-server $B --topic t |
                awk -F: '{{ sum += $3 }} END {{ print sum }}'""")
            self.assertEqual(said, "5\n")

    def test_what_cannot_be_run_is_one_line(self):
        for line, words in (
            ("com.example.Main", "no JVM here to run 'com.example.Main'"),
            ("-name x", "name a class"),
            ("-daemon kafka.tools.StorageTool", "-daemon applies only to"),
            ("kafka.tools.StorageTool random-uuid > /dev/full", "could not be written"),
        ):
            self.assertRegex(script(f"kafka-run-class.sh {line}", code=1), rf"^.*{words}.*\n$")
        self.assertIn("-name needs a value", script("kafka-run-class.sh -name", code=1))

    def test_a_server_that_is_started_by_its_class_is_found_and_stopped(self):
        number = 1_000_000_000 + os.getpid()  # nothing else on this machine is to be stopped
        stop = [folder / "kafka-server-stop", f"--node-id={number}"]
        self.addCleanup(subprocess.run, stop, capture_output=True, timeout=60)
        for name in ("kafka-run-class.sh", "kafka-run-class"):
            node = self.enterContext(Node("castellan", {"node.id": str(number)}, start=False))
            node.format()
            script(f"""LOG_DIR=. {name} -daemon -name kafkaServer -loggc kafka.Kafka '{node.write_properties()}'
                kafka-topics.sh --bootstrap-server {node.bootstrap} --list
                kafka-server-stop.sh --node-id={number}""")
            wait_until(lambda: subprocess.run(stop, capture_output=True, timeout=60).returncode, 60, "it has ended")


class Offsets(unittest.TestCase):
    def test_times_as_programs_print_them(self):
        for time in (
            "2023-11-14T22:13:23.000000",
            "2023-11-14T22:13:23.000000000Z",
            "2023-11-14T23:13:23.000+01:00[Europe/Zurich]",
            "2023-11-15T03:43:23.000+0530",
            " 2023-11-14T22:13:23.000Z\r",
        ):
            self.assertEqual(script(f"{RESET} --topic t:0 --to-datetime '{time}'"), "t,0,3\n\n", time)
        self.assertIn("Unparseable", script(f"{RESET} --topic t:0 --to-datetime 2023-11-14T22:13:23.123456"))
        self.assertEqual(script(f"{RESET} --topic t:0 --by-duration P36500DT0,5S"), "t,0,0\n\n")

    def test_a_negative_offset_in_a_file_ends_a_script(self):
        said = script(rf"{RESET} --from-file <(printf 't,0,1\nt,1,-1\n')", code=1)
        self.assertRegex(said, r"^Invalid negative offset: line 2 of ")

    def test_an_unknown_topic_in_a_file_is_named(self):
        self.assertIn("topic `none` could not be found", script(rf"{RESET} --from-file <(printf 't,0,1\nnone,0,1')"))


class Rights(unittest.TestCase):
    def test_a_plan_is_generated_without_rights_on_the_cluster(self):
        authorizer = "org.apache.kafka.metadata.authorizer.StandardAuthorizer"
        with Node("castellan", {"authorizer.class.name": authorizer, "allow.everyone.if.no.acl.found": "true"}) as node:
            node.create_topic("t")
            said = script(f"""at="--bootstrap-server {node.bootstrap}"
                kafka-acls.sh $at --add --cluster --allow-principal User:ANONYMOUS --operation ClusterAction
                until ! kafka-acls.sh $at --list; do :; done
                echo '{{"topics": [{{"topic": "t"}}]}}' > move.json
                kafka-reassign-partitions.sh $at --generate --broker-list 1 --topics-to-move-json-file move.json""")
        self.assertEqual(re.findall(r'"log_dirs":(\[.*?\])', said), ['["any"]'] * 2)


if __name__ == "__main__":
    unittest.main()
