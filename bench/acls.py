# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""What do ACLs cost? A question to an index of 100,000, a change of one, and the instructions of a small request from
a client that is no super user, beside the same without an authorizer (callgrind)."""

import json
import re
import subprocess
import sys

from figures import PRESET, ROOT, load
from lib import acls
from lib.node import Node
from results import report

REQUESTS = 5000


def instructions(with_acls: bool) -> dict[str, float]:
    """For one request of each verb."""
    node = Node(kind="castellan", properties={"metadata.max.idle.interval.ms": "0"}, start=not with_acls)
    with node:
        if with_acls:
            with acls.guarded(node).connect() as admin:
                acls.grant(admin, *(f"read topic small-{i}" for i in range(1000)))
        node.create_topic("small")
        node.stop()
        node.start(timeout=300, prefix=["valgrind", "--tool=callgrind", "--callgrind-out-file=counted"])
        counted = {}
        for number, verb in enumerate(("produce", "fetch"), 1):
            for requests, then in ((100, "--zero"), (REQUESTS, "--dump")):
                load(verb, node, "small", requests=requests, connections=1)
                subprocess.run(["callgrind_control", then, str(node.process.pid)], check=True, capture_output=True)
            dump = (node.folder / f"counted.{number}").read_text()
            counted[verb] = int(re.findall(r"^totals: (\d+)", dump, re.MULTILINE)[0]) / REQUESTS
        return counted


print("\nACLs")
index = json.loads(subprocess.check_output([ROOT / "build" / PRESET / "bench_acl_index"]))
for question, value, unit in (
    ("a lookup in 100,000 ACLs, 1,000 of them in use", index["some_ns"], "ns"),
    ("the same, all of them in turn", index["all_ns"], "ns"),
    ("one changed ACL, of the time to index all", 100 * index["change_ns"] / index["build_ns"], "%"),
):
    report(question, value, unit)
met = []
plain, guarded = instructions(False), instructions(True)
for verb, count in plain.items():
    report(f"a small {verb} without an authorizer", count, "instructions")
    met.append(report(f"a small {verb}: added by ACLs", 100 * (guarded[verb] / count - 1), "%", 3))
sys.exit(0 if all(met) else 1)
