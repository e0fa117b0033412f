# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""The admin tools where Apache Kafka's are no measure: trouble, Ctrl-C, terminals, --json, scripts, manuals."""

import concurrent.futures
import json
import os
import pty
import re
import select
import signal
import socket
import socketserver
import subprocess
import sys
import tempfile
import threading
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from lib.node import Node, wait_until  # noqa: E402
from lib.paths import castellan_binary, need_program, sanitized  # noqa: E402
from lib.ports import free_ports  # noqa: E402
from lib.tool_stage import OurTools, Stage  # noqa: E402

# A good line of each tool, without its cluster.
LINES = [
    "topics --list",
    "configs --describe --topic t",
    "acls --list",
    "leader-election --election-type preferred --all-topic-partitions",
    "reassign-partitions --list",
    "log-dirs --describe",
    "broker-api-versions",
    "get-offsets",
    "delete-records --offset-json-file cut.json",
    "client-metrics --list",
    "delegation-tokens --describe",
    "transactions list",
    "groups --list",
    "consumer-groups --list",
    "share-groups --list",
    "streams-groups --list",
    "streams-application-reset --application-id a --dry-run",
]
OF_THE_QUORUM = ["cluster cluster-id", "features describe", "quorum describe --status"]
END_WITH_0_ANYWAY = ("consumer-groups", "share-groups")  # under the names of their scripts


def setUpModule():
    global stage, folder, brokers, variables
    folder = Path(unittest.enterModuleContext(tempfile.TemporaryDirectory()))
    stage = unittest.enterModuleContext(Stage("castellan", OurTools()))
    stage.start()
    brokers = stage.brokers[0].bootstrap
    (folder / "hasty").write_text("default.api.timeout.ms=500\nrequest.timeout.ms=400\nacks=all\n")
    (folder / "cut.json").write_text('{"partitions": [{"topic": "t", "partition": 0, "offset": 0}]}')
    for name in ["castellan", *run("script-names").stdout.split()]:
        (folder / name).symlink_to(castellan_binary().resolve())
    variables = {**os.environ, "PATH": f"{folder}:{os.environ['PATH']}", "HOME": str(folder), "B": brokers}
    variables["OTHER"] = stage.brokers[2].bootstrap


def run(line, typed=""):
    command = [castellan_binary().resolve(), *line.split()]
    return subprocess.run(command, cwd=folder, input=typed, capture_output=True, text=True, timeout=30)


def script(text, shell=("bash", "-euo", "pipefail")):
    done = subprocess.run([*shell, "-c", text], cwd=folder, env=variables, capture_output=True, text=True, timeout=90)
    assert done.returncode == 0, done
    return done.stdout


class Trouble(unittest.TestCase):
    def each_says(self, options, words, lines=LINES + OF_THE_QUORUM):
        with concurrent.futures.ThreadPoolExecutor(6) as pool:
            results = pool.map(lambda line: run(f"{line} {options}"), lines)
        for line, done in zip(lines, results, strict=True):
            with self.subTest(line):
                self.assertEqual(done.returncode, 1, done)
                self.assertIn(words, done.stdout + done.stderr)
                self.assertLessEqual(len(done.stderr.splitlines()), 1, done)

    def stranger(self, reply):
        """The address of a server that has one answer for everything."""

        class Handler(socketserver.BaseRequestHandler):
            def handle(self):
                try:
                    while self.request.recv(1000):
                        self.request.sendall(reply)
                except ConnectionError:
                    pass

        server = self.enterContext(socketserver.ThreadingTCPServer(("127.0.0.1", 0), Handler))
        server.socket.listen(64)
        threading.Thread(target=server.serve_forever, args=(0.02,)).start()
        self.addCleanup(server.shutdown)
        return f"127.0.0.1:{server.server_address[1]}"

    def test_no_arguments_and_wrong_ones(self):
        for line in LINES + OF_THE_QUORUM:
            script_name = "kafka-" + line.split()[0].replace("quorum", "metadata-quorum")
            for done, words in ((run(script_name), "usage: "), (run(f"{line} --colour"), "colour")):
                self.assertEqual((done.returncode, done.stdout), (1, ""), line)
                self.assertIn(words, done.stderr)

    def test_nobody_listens(self):
        self.each_says(f"--bootstrap-server 127.0.0.1:{free_ports(1)[0]} --command-config hasty", "Connection refused")

    def test_some_scripts_exit_with_0_without_a_cluster(self):
        for line in LINES:
            done = run(f"kafka-{line} --bootstrap-server {stage.quorum.bootstrap_controllers}")
            self.assertEqual(done.returncode, int(not line.startswith(END_WITH_0_ANYWAY)), done)

    def test_a_controller_listens(self):
        self.each_says(
            f"--bootstrap-server {stage.quorum.bootstrap_controllers} --command-config /dev/null",
            "a controller's listener",
            lines=LINES,
        )

    def test_something_else_listens(self):
        for reply, words, config in (
            (b"HTTP/1.1 400 Bad Request\r\n\r\n", "not a Kafka listener", "/dev/null"),
            (b"\x15\x03\x03\x00\x02\x02\x50", "speaks TLS", "/dev/null"),
            (b"", "no answer from", "hasty"),
        ):
            self.each_says(f"--bootstrap-server {self.stranger(reply)} --command-config {config}", words)

    def test_a_failed_handshake_is_not_called_a_failed_login(self):
        address = self.stranger(b"\x15\x03\x03\x00\x02\x02\x28")
        (folder / "tls").write_text("security.protocol=SSL")
        for line in ("topics --list", "console-consumer --topic t"):
            done = run(f"kafka-{line} --bootstrap-server {address} --command-config tls")
            self.assertRegex(done.stderr, "SslAuthenticationException: .*SSL handshake failed")

    def test_one_good_address_is_enough(self):
        addresses = f"127.0.0.1:{free_ports(1)[0]},{self.stranger(b'SSH-2.0')},PLAINTEXT://{brokers}"
        self.assertEqual(run(f"topics --list --topic t --bootstrap-server {addresses}").stdout, "t\n")

    def test_a_port_alone_is_on_this_machine(self):
        for line in ("topics --list", "cluster cluster-id", "console-producer --topic t"):
            done = run(f"{line} --bootstrap-server :{stage.brokers[0].port}")
            self.assertEqual((done.returncode, done.stderr), (0, ""), line)

    def test_an_advertised_address_that_leads_nowhere_is_named(self):
        with Node("castellan", start=False) as node:
            node.properties["advertised.listeners"] = f"PLAINTEXT://127.0.0.1:{free_ports(1)[0]}"
            node.format()
            node.start()
            times = "default.api.timeout.ms=5000\nrequest.timeout.ms=4000"  # the node has to answer within them
            done = run(f"groups --list --bootstrap-server {node.bootstrap} --command-config /dev/stdin", times)
        self.assertIn("the address that node 1 advertises", done.stderr)

    def test_a_file_that_cannot_be_read(self):
        self.each_says(f"--bootstrap-server {brokers} --command-config none", "none: No such file", lines=LINES)
        self.each_says(f"--bootstrap-server {brokers} --command-config .", "Is a directory")
        (folder / "deep").write_text("[" * 5000 + "]" * 5000)
        (folder / "wide").write_text("{}", encoding="utf-16")
        for name, words in (("none", "No such file"), ("deep", "nested"), ("wide", "UTF-16"), ("hasty", "line 1")):
            done = run(f"delete-records --bootstrap-server {brokers} --offset-json-file {name}")
            self.assertEqual(done.returncode, 1)
            self.assertRegex(done.stderr, rf"^.*{name}.*{words}.*\n$")

    def test_properties_may_come_through_a_pipe(self):
        for line in [LINES[0], *OF_THE_QUORUM]:
            done = run(f"{line} --bootstrap-server {brokers} --command-config /dev/stdin", "security.protocol=PIGEON")
            self.assertIn("Invalid value PIGEON", done.stderr, line)

    def test_providers_fill_in_a_clients_settings_and_not_those_for_the_cluster(self):
        (folder / "secrets").write_text("time=soon")
        provider = "org.apache.kafka.common.config.provider.FileConfigProvider"
        text = f"config.providers=f\nconfig.providers.f.class={provider}\nrequest.timeout.ms=${{f:secrets:time}}"
        for line in ("topics --list", "cluster cluster-id", "console-producer --topic t", "console-consumer --topic t"):
            self.assertIn("soon", run(f"{line} --bootstrap-server {brokers} --command-config /dev/stdin", text).stderr)
        (folder / "secrets").unlink()
        done = run(f"configs --bootstrap-server {brokers} --alter --topic t --add-config-file /dev/stdin", text)
        self.assertIn("Unknown topic config name", done.stderr)

    def test_no_error_repeats_a_password(self):
        for value in ("[pasword=hunter2]", "[iterations=99999,password=hunter2]"):
            done = run(f"configs --bootstrap-server {brokers} --alter --user u --add-config SCRAM-SHA-256={value}")
            self.assertEqual(done.returncode, 1)
            self.assertNotIn("hunter2", done.stdout + done.stderr)


class Person(unittest.TestCase):
    def start(self, line, stderr):
        command, nowhere = [castellan_binary().resolve(), *line.split()], subprocess.DEVNULL
        process = self.enterContext(subprocess.Popen(command, cwd=folder, stdout=nowhere, stderr=stderr, text=True))
        self.addCleanup(process.kill)
        return process

    def test_ctrl_c_says_what_stays(self):
        special = {"topics --list": "Nothing was changed", "topics --delete --topic t": "may still"}
        for line, words in (dict.fromkeys(LINES + OF_THE_QUORUM, r"\w") | special).items():
            listener = self.enterContext(socket.create_server(("127.0.0.1", 0)))
            listener.settimeout(30)
            where = f"--bootstrap-server 127.0.0.1:{listener.getsockname()[1]} --command-config /dev/null"
            process = self.start(f"{line} {where}", subprocess.PIPE)
            connection = self.enterContext(listener.accept()[0])
            process.send_signal(signal.SIGINT)
            if sanitized():
                connection.sendall(b"\0")  # ThreadSanitizer can defer the handler until the next call returns.
            self.assertRegex(process.communicate(timeout=30)[1], rf"^Interrupted\. .*{words}.*\n$")
            # ThreadSanitizer blocks signals in a handler, so the tool exits instead.
            self.assertIn(process.returncode, (-signal.SIGINT, 130) if sanitized() else (-signal.SIGINT,))

    def test_a_terminal_shows_what_is_waited_for(self):
        nobody = f"--bootstrap-server 127.0.0.1:{free_ports(1)[0]}"
        for line in ("topics --list", "features describe"):
            screen, terminal = (self.enterContext(open(end, "r+b", buffering=0)) for end in pty.openpty())
            self.start(f"{line} {nobody}", terminal)
            self.assertTrue(select.select([screen], [], [], 30)[0], line)
            self.assertIn(b"refused", screen.read(1000))

    def test_a_terminal_shows_how_many_records_have_gone_into_a_file(self):
        screen, terminal = (self.enterContext(open(end, "r+b", buffering=0)) for end in pty.openpty())
        run(f"topics --create --topic counted --bootstrap-server {brokers}")
        self.start(f"verifiable-producer --topic counted --throughput 20 --bootstrap-server {brokers}", None)
        self.start(f"console-consumer --topic counted --partition 0 --bootstrap-server {brokers}", terminal)
        wait_until(lambda: select.select([screen], [], [], 1)[0] and b" records" in screen.read(1000), 30, "progress")

    def test_elsewhere_there_is_no_progress(self):
        line = f"topics --list --bootstrap-server 127.0.0.1:{free_ports(1)[0]} --command-config /dev/stdin"
        self.assertRegex(run(line, "default.api.timeout.ms=1200").stderr, r"^Timed out .*\n$")

    def test_rules_are_removed_only_after_a_yes(self):
        acls = f"acls --bootstrap-server {brokers} --topic asked"
        run(f"{acls} --add --allow-principal User:a")
        for typed, left in (("", True), ("n\n", True), ("y\n", False)):
            self.assertIn("(y/n)", run(f"{acls} --remove", typed).stdout)
            self.assertEqual("User:a" in run(f"{acls} --list").stdout, left)

    def test_a_dry_run_changes_nothing(self):
        run(f"streams-application-reset --bootstrap-server {brokers} --application-id classic --force --dry-run")
        self.assertEqual(
            run(f"consumer-groups --bootstrap-server {brokers} --delete --group resting --dry-run").returncode, 1
        )
        self.assertRegex(run(f"consumer-groups --bootstrap-server {brokers} --list --state").stdout, r"classic +Stable")


class Json(unittest.TestCase):
    def test_each_tool_that_shows_state_has_it(self):
        run(f'acls --bootstrap-server {brokers} --add --group g"\\ü --allow-principal User:a')
        run(f"client-metrics --bootstrap-server {brokers} --alter --name m --interval 5000")
        run(f"configs --bootstrap-server {brokers} --alter --user q --add-config producer_byte_rate=5")
        for line, path, value in (
            ("topics --list --topic t", [], ["t"]),
            ("topics --describe --topic t", [0, "partitions", 1, "replicas"], [102, 101]),
            ("configs --describe --topic t --all", [0, "configs", "cleanup.policy", "value"], "delete"),
            ("configs --describe --user q", [0, "quotas"], {"producer_byte_rate": 5}),
            ('acls --list --group g"\\ü', [0, "name"], 'g"\\ü'),
            ("reassign-partitions --list", [], []),
            ("log-dirs --describe --broker-list 102", [0, "broker"], 102),
            ("broker-api-versions", [0, "apis", 0, "name"], "Produce"),
            ("get-offsets --topic t", [1], {"topic": "t", "partition": 1, "offset": 5}),
            ("client-metrics --describe", [0, "configs", "interval.ms"], "5000"),
            ("transactions describe --transactional-id open", [0, "transactionState"], "Ongoing"),
            ("groups --list --share", [0, "group"], "sharing"),
            ("consumer-groups --describe --group classic", [0, "lag"], 3),
            ("consumer-groups --describe --group classic", [1, "currentOffset"], None),
            ("share-groups --describe --group sharing --state", [0, "members"], 1),
            ("streams-groups --describe --group streaming --state", [0, "coordinator", "id"], 101),
            ("cluster cluster-id", ["clusterId"], "castellanTestCluster01"),
            ("cluster list-endpoints", [0, "endpointType"], "broker"),
            ("features describe", [0, "feature"], "eligible.leader.replicas.version"),
            ("quorum describe --replication", ["voters", 0, "lag"], 0),
        ):
            with self.subTest(line):
                found = json.loads(run(f"{line} --bootstrap-server {brokers} --json").stdout)
                for step in path:
                    found = found[step]
                self.assertEqual(found, value)
        info = run(f"storage info --json -c {stage.brokers[0].write_properties()}")
        self.assertEqual(json.loads(info.stdout)["nodeId"], 101)

    def test_dump_log_has_an_object_in_each_line(self):
        files = ",".join(map(str, (stage.brokers[0].data / "paid-0").glob("*.log")))
        rows = [
            json.loads(line) for line in run(f"dump-log --json --print-data-log --files {files}").stdout.splitlines()
        ]
        self.assertEqual([row["type"] for row in rows[:4]], ["batch", "record"] * 2)
        self.assertEqual((rows[0]["isTransactional"], rows[1]["payload"]), (True, "open"))

    def test_the_metadata_shell_has_an_element_for_each_path(self):
        log = min((stage.controllers[0].data / "__cluster_metadata-0").glob("*.log"))
        (folder / log.name).write_bytes(log.read_bytes())
        shell, topic = f"metadata-shell --json -s {log.name}", "/image/topics/byName/heavy"
        files = [{"path": f"{topic}/{name}", "directory": False} for name in ("0", "id", "name")]
        self.assertEqual(json.loads(run(f"{shell} ls {topic}").stdout), files)
        self.assertEqual(json.loads(run(f"{shell} find {topic}").stdout), [{"path": topic, "directory": True}, *files])
        for command in (f"cat {topic}/n*", "tree /"):
            self.assertIn({**files[2], "text": "heavy"}, json.loads(run(f"{shell} {command}").stdout))
        for command, words in (("ls /none", "/none: No such"), ("pwd", "goes with"), ("", "goes with")):
            done = run(f"{shell} {command}")
            self.assertEqual((done.returncode, done.stdout), (1, ""))
            self.assertIn(words, done.stderr)

    def test_errors_stay_out_of_it(self):
        for line in (
            "consumer-groups --describe --group none",
            "topics --describe --topic none",
            "topics --delete --topic t",
        ):
            done = run(f"{line} --bootstrap-server {brokers} --json")
            self.assertEqual((done.returncode, done.stdout, len(done.stderr.splitlines())), (1, "", 1), line)


class Scripts(unittest.TestCase):
    """Of the kinds that people publish."""

    def test_a_list_waits_for_the_broker(self):
        with Node("castellan", start=False) as node, concurrent.futures.ThreadPoolExecutor() as pool:
            script(f"! kafka-broker-api-versions --bootstrap-server {node.bootstrap}")
            topics = f"kafka-topics --bootstrap-server {node.bootstrap}"
            waiting = pool.submit(script, f"{topics} --list && {topics} --create --if-not-exists --topic first")
            node.format()
            node.start()
            self.assertEqual(waiting.result(), "\nCreated topic first.\n")

    def test_every_broker_knows_a_change_when_the_tool_ends(self):
        script("""for name in n{1..10}; do
            kafka-topics.sh --bootstrap-server $B --create --topic $name --partitions 2 --replication-factor 3
            kafka-topics.sh --bootstrap-server $OTHER --list | grep -qx $name
            kafka-configs.sh --bootstrap-server $B --alter --topic $name --add-config retention.ms=777
            kafka-topics.sh --bootstrap-server $OTHER --describe --topic $name | grep -q retention.ms=777
            kafka-topics.sh --bootstrap-server $B --delete --topic $name
            test -z "$(kafka-topics.sh --bootstrap-server $OTHER --list --topic $name)"
        done""")

    def test_every_broker_knows_a_features_level_when_the_tool_ends(self):
        script("""name=eligible.leader.replicas.version
            for change in downgrade=0 upgrade=1; do
                kafka-features.sh --bootstrap-server $B ${change%=*} --feature $name=${change#*=}
                kafka-features.sh --bootstrap-server $B describe --node-id 103 | grep "$name.*Level: ${change#*=}"
            done""")

    def test_a_reader_may_leave_early_but_a_full_disk_is_a_failure(self):
        log = next((stage.brokers[0].data / "heavy-0").glob("*.log"))
        asking = [f"{line} --bootstrap-server $B" for line in ["topics --describe", *OF_THE_QUORUM]]
        # Not a process substitution: bash's wait for one sometimes returns 255.
        without_reader = "mkfifo pipe; exec 4<>pipe 3>pipe 4<&-; rm pipe"
        self.assertEqual(script(f"{without_reader}; /bin/echo >&3 || echo $?"), "141\n", "SIGPIPE")
        for line in [*asking, "storage random-uuid", f"dump-log --print-data-log --files {log}"]:
            script(f"{without_reader}; castellan {line} >&3; castellan {line} >&-")
            self.assertIn("could not be written", script(f"! castellan {line} 2>&1 >/dev/full"))

    def test_offsets_are_saved_reset_and_restored(self):
        said = script("""groups="kafka-consumer-groups.sh --bootstrap-server $B --group resting"
            lag() { $groups --describe | awk '$2 == "t" { sum += $6 } END { print sum }'; }
            $groups --reset-offsets --all-topics --to-current --dry-run --export > saved.csv
            $groups --reset-offsets --all-topics --to-earliest --execute > /dev/null; lag
            $groups --reset-offsets --from-file saved.csv --execute > /dev/null; lag
            $groups --reset-offsets --from-file <(echo t,0,3,) --dry-run --export | grep -qx t,0,3""")
        self.assertEqual(said, "15\n9\n")

    def test_a_plan_is_generated_executed_and_verified(self):
        said = script("""move="kafka-reassign-partitions.sh --bootstrap-server $B"
            kafka-topics.sh --bootstrap-server $B --create --topic moved --replica-assignment 101,101
            $move --generate --broker-list 102,103 --topics-to-move-json-file <(echo '{"topics":[{"topic":"moved"}]}') |
                sed -n '/^Proposed/{n;p}' > plan.json
            $move --execute --throttle 50000000 --reassignment-json-file /dev/stdin < plan.json
            while $move --verify --reassignment-json-file plan.json | grep -q 'in progress'; do :; done
            kafka-topics.sh --bootstrap-server $B --describe --topic moved""")
        self.assertEqual(sorted(re.findall(r"Replicas: (\S+)", said)), ["102", "103"])
        self.assertNotIn("throttled", said)

    def test_every_broker_knows_a_cancellation_when_the_tool_ends(self):
        said = script("""echo '{"partitions": [{"topic": "heavy", "partition": 0, "replicas": [102]}]}' > slow.json
            move="kafka-reassign-partitions.sh --bootstrap-server $B --reassignment-json-file slow.json"
            $move --execute --throttle 1
            $move --cancel --preserve-throttles
            kafka-topics.sh --bootstrap-server $OTHER --describe --topic heavy
            $move --verify""")
        self.assertIn("Replicas: 101\t", said)

    def test_a_replica_moves_to_another_directory(self):
        with Node("castellan", start=False) as node:
            places = [node.folder / "first", node.folder / "second"]
            node.properties["log.dirs"] = ",".join(map(str, places))
            node.format()
            node.start().create_topic("m")
            target = next(place for place in places if not (place / "m-0").exists())
            plan = json.dumps(
                {"partitions": [{"topic": "m", "partition": 0, "replicas": [1], "log_dirs": [str(target)]}]}
            )
            move = f"reassign-partitions --bootstrap-server {node.bootstrap} --reassignment-json-file /dev/stdin"
            started = run(f"{move} --execute --replica-alter-log-dirs-throttle 9000000", plan).stdout
            self.assertIn(f"started moving log directory to {target} for replica m-0", started)
            wait_until(
                lambda: "m-0-1 completed successfully" in run(f"{move} --verify", plan).stdout, 30, "it has moved"
            )
            self.assertTrue((target / "m-0").exists())


class FixedSinceKafka440(unittest.TestCase):
    """The scripts give the results of Apache Kafka's later fixes."""

    def tool(self, line, code=0):
        done = run(f"kafka-{line} --bootstrap-server {brokers}")
        self.assertEqual(done.returncode, code, done)
        return done.stdout

    def offsets_of_stopped(self):
        rows = self.tool("streams-groups --describe --group stopped --verbose").splitlines()[1:]
        return {int(row.split()[2]): int(row.split()[3]) for row in rows}

    def test_only_the_tool_of_its_kind_resets_a_group(self):
        reset = "--reset-offsets --to-earliest --execute"
        self.assertIn("is a streams group", self.tool(f"consumer-groups {reset} --group stopped --topic t"))
        self.assertEqual(self.offsets_of_stopped(), {0: 4, 1: 2})
        self.assertIn("not a streams group", self.tool(f"streams-groups {reset} --group classic --input-topic t", 1))

    def test_a_streams_application_can_be_reset_twice_before_its_first_start(self):
        self.addCleanup(self.tool, "consumer-groups --delete --group not-started")
        reset = "streams-groups --reset-offsets --execute --export --group not-started --input-topic t:0 --to-offset"
        for offset in 2, 1:
            self.assertIn(f"t,0,{offset}", self.tool(f"{reset} {offset}"))

    def test_a_streams_group_is_reset_for_the_inputs_of_its_topology_also_without_a_commit(self):
        reset = "streams-groups --reset-offsets --to-latest --dry-run --export"
        for group in "stopped", "before-its-first-start":
            rows = self.tool(f"{reset} --group {group} --input-topic t").split()
            self.assertEqual([row.rpartition(",")[0] for row in sorted(rows)], ["t,0", "t,1", "t,2"])
        self.assertIn("not part of the group", self.tool(f"{reset} --group stopped --input-topic paid", 1))

    def test_a_pattern_deletes_no_internal_topic(self):
        self.assertIn("selects no internal topic", self.tool("topics --delete --topic .*offsets.*", 1))
        self.tool("topics --create --topic my-offsets")
        self.tool("topics --delete --topic .*offsets.*")
        self.assertEqual(self.tool("topics --list --topic .*offsets.*").split(), ["__consumer_offsets"])

    def test_a_failed_deletion_of_records_is_a_failure(self):
        (folder / "far.json").write_text('{"partitions": [{"topic": "t", "partition": 0, "offset": 999}]}')
        self.assertIn("OffsetOutOfRange", self.tool("delete-records --offset-json-file far.json", 1))

    def test_a_setting_may_be_empty_but_has_one_equals_sign(self):
        self.addCleanup(self.tool, "topics --delete --topic kept")
        self.tool("topics --create --topic kept --config retention.ms=1000=", 1)
        self.tool("topics --create --topic kept --config cleanup.policy=")
        self.assertRegex(self.tool("topics --describe --topic kept"), r"cleanup.policy=(,|\n)")

    def test_the_minimum_isr_is_at_most_the_number_of_replicas(self):
        self.addCleanup(self.tool, "topics --delete --topic single")
        self.tool("topics --create --topic single --replica-assignment 101 --config min.insync.replicas=2")
        self.assertEqual(self.tool("topics --describe --topic single --under-min-isr-partitions"), "")
        self.assertIn("Partition: 0", self.tool("topics --describe --topic single --at-min-isr-partitions"))

    def test_the_first_partition_does_not_stand_for_its_topic(self):
        self.addCleanup(self.tool, "topics --delete --topic uneven")
        self.tool("topics --create --topic uneven --replica-assignment 101:102,101:102,101:102")
        plan = {"version": 1, "partitions": [{"topic": "uneven", "partition": 0, "replicas": [101]}]}
        (folder / "shrink.json").write_text(json.dumps(plan))
        self.tool("reassign-partitions --execute --reassignment-json-file shrink.json")
        self.assertIn("ReplicationFactor: 2", self.tool("topics --describe --topic uneven"))
        (folder / "uneven.json").write_text('{"version": 1, "topics": [{"topic": "uneven"}]}')
        said = self.tool("reassign-partitions --generate --topics-to-move-json-file uneven.json --broker-list 101,102")
        proposed = json.loads(said.split()[-1])["partitions"]
        self.assertEqual({one["partition"]: len(one["replicas"]) for one in proposed}, {0: 1, 1: 2, 2: 2})


class Manuals(unittest.TestCase):
    OFFERS = {
        "castellan top": "topics",
        "kafka-topics.sh --list --if-n": "--if-not-exists",
        "castellan help top": "topics",
        "castellan topics em": "empty",
        "castellan consume t --fol": "--follow",
        "castellan consumer-groups --group g res": "reset-offsets",
        "castellan configs --entity-type us": "users",
        "kafka-features --bootstrap-server a:1 desc": "describe",
        "castellan storage format --stand": "--standalone",
    }

    def test_each_page_has_the_options_of_its_help(self):
        self.assertEqual(run("man pages/man1").returncode, 0)
        for name in run("script-names").stdout.split()[::2]:
            target = (folder / f"pages/man1/{name}.1").read_text().split()[1]
            page = (folder / "pages" / target).read_text().replace("\\-", "-")
            done = run(f"{name} --help")
            for option in re.findall(r"(?m)^ {0,2}(--[\w.-]+\w)", done.stdout + done.stderr):
                self.assertIn(option, page, name)
        self.assertIn("cannot write", run("man hasty").stderr)

    def test_bash_completes(self):
        for typed, offer in self.OFFERS.items():
            words = f"COMP_WORDS=({typed}); COMP_CWORD={typed.count(' ')}"
            said = script(f'source <(castellan completion bash); {words}; _castellan; echo "${{COMPREPLY[@]}}"')
            self.assertEqual(said, offer + "\n")

    def test_fish_completes(self):
        for typed, offer in self.OFFERS.items():
            said = script(f"castellan completion fish | source; complete -C '{typed}'", [need_program("fish")])
            self.assertIn(offer, said.split())

    def test_zsh_completes(self):
        for typed, offer in self.OFFERS.items():
            script(
                f"""zmodload zsh/zpty; zpty z zsh -f
                zpty -w z 'autoload compinit; compinit -u; source <(castellan completion zsh)'
                zpty -wn z $'{typed}\\t'; zpty -r z seen '*{offer}*'; zpty -d z""",
                [need_program("zsh")],
            )


if __name__ == "__main__":
    unittest.main()
