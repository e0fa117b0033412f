# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""What a program offers, as lines that can be compared with those of another one. Each ends with the thing's name."""

import re
import subprocess

from lib.node import Node
from lib.paths import castellan_binary
from lib.watching import metrics, watched


def output_of(*arguments: str) -> str:
    return subprocess.check_output([castellan_binary(), *arguments], text=True, timeout=20)


def completions(*words: str) -> list[str]:
    lines = output_of("completion", "words", "--", "castellan", *words).splitlines()
    return [line.split("\t")[0] for line in lines]


def offered() -> set[str]:
    """Returns the tools with their commands and flags, the settings, the API versions and the metrics."""
    found = {f"script {name}" for name in output_of("script-names").split()}
    for tool in completions("help"):
        for word in completions(tool):
            found.add(f"tool {tool} {word}")
            if not word.startswith("-") and f"--{word}" not in completions(tool):
                found |= {f"tool {tool} {word} {flag}" for flag in completions(tool, word)}
    found |= {f"key {key}" for key in re.findall(r"(?m)^\| `([\w.]+)` \|", output_of("config-doc"))}
    with watched(Node(start=False)) as node:
        node.format()
        node.start().create_topic("one")
        with node.connect() as connection:
            for key, (low, high) in connection.api_versions().items():
                found |= {f"api {key}:{version}" for version in range(low, high + 1)}
        return found | {f"metric {re.split(r'[{ ]', name)[0]}" for name in metrics(node)}
