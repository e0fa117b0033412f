# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""Command lines of Apache Kafka's tools as they stand in test/interop/tools/commands, one file for each job.

    [stopped]                                        the phase that the lines below belong to
    kafka-topics --create --topic t \\
        --replica-assignment 101                     words as a shell takes them; \\ at the end goes on in the next line
    until 'Isr: 101' kafka-topics --describe         asked again until the answer has that (a regular expression)
    kafka-console-producer --topic t <<< 'a\\nb\\n'    what the tool reads from its standard input

BROKERS and CONTROLLERS are the nodes' addresses; a line without either gets `--bootstrap-server BROKERS`. An option of
FILES is followed by what the file holds, not by its name. NOWHERE stands for no address at all.
"""

import re
import shlex
from dataclasses import dataclass
from pathlib import Path

FILES = {
    "--add-config-file",
    "--admin.config",
    "--command-config",
    "--config-file",
    "--from-file",
    "--offset-json-file",
    "--path-to-json-file",
    "--reassignment-json-file",
    "--topics-to-move-json-file",
}
BEFORE_THE_VERB = {"kafka-features", "kafka-metadata-quorum", "kafka-transactions"}  # where these take the addresses
# Whatever does not only look changes something that every broker has to hear of before the next command.
LOOKING = {"describe", "list", "verify", "cluster-id", "list-endpoints", "describe-producers", "find-hanging"}
LOOKING_TOOLS = {"kafka-get-offsets", "kafka-log-dirs", "kafka-broker-api-versions"}


@dataclass
class Command:
    text: str  # as it stands in the file
    tool: str
    arguments: list[str]
    input: str = ""
    until: str | None = None

    @property
    def only_looks(self) -> bool:
        return self.tool in LOOKING_TOOLS or any(word.removeprefix("--") in LOOKING for word in self.arguments)


def unescaped(text: str) -> str:
    return text.replace("\\n", "\n")


def parsed(line: str) -> Command:
    words = shlex.split(line)
    until = None
    if words[0] == "until":
        until, words = words[1], words[2:]
    tool, arguments, given = words[0], words[1:], ""
    if "<<<" in arguments:
        place = arguments.index("<<<")
        arguments, given = arguments[:place], unescaped(arguments[place + 1])
    if "NOWHERE" in arguments:
        arguments.remove("NOWHERE")
    elif not {"BROKERS", "CONTROLLERS"} & set(arguments):
        where = ["--bootstrap-server", "BROKERS"]
        arguments = [*where, *arguments] if tool in BEFORE_THE_VERB else [*arguments, *where]
    return Command(line, tool, arguments, given, until)


def read(path: Path) -> dict[str, list[Command]]:
    """{phase: its commands}"""
    phases: dict[str, list[Command]] = {}
    for line in re.sub(r"\\\n\s*", "", path.read_text()).splitlines():
        if not line or line.startswith("#"):
            continue
        if line.startswith("["):
            phase = phases.setdefault(line.strip("[]"), [])
        else:
            phase.append(parsed(line))
    return phases
