# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""Makes strays on real nodes, and follows doc/operations/runbooks/stray-replicas.md for them."""

import re
import subprocess
from pathlib import Path

from lib.messages import ask
from lib.node import Node, wait_until
from lib.runbook import TOPIC, Records, Runbook, node_id

PAGE = Runbook("stray-replicas")
EXAMPLE = "/data/orders-0.HEX-stray"


def strays(node: Node, partition: str = f"{TOPIC}-0") -> list[Path]:
    directories = map(Path, node.properties["log.dirs"].split(","))
    return sorted(stray for directory in directories for stray in directory.glob(f"{partition}.*-stray"))


def diagnose(node: Node) -> str:
    """Returns the doctor's findings about strays. The node has at least one warning."""
    report = PAGE.run("castellan doctor", {"server.properties": node.write_properties()}, exit_code=2)
    return "\n".join(finding for finding in report.split("\n\n") if "[stray-replica]" in finding)


def remove_as_the_doctor_says(node: Node) -> None:
    commands = re.findall(r"(?m)^  fix: .*?: (rm -r .*)", diagnose(node))
    assert commands, diagnose(node)
    for command in commands:
        subprocess.run(["sh", "-c", command], check=True, timeout=60)


def adopt(node: Node, stray: Path) -> None:
    """Follows the page for a running broker. The copy lies in the node's folder."""
    node.stop()
    PAGE.run("dump-log --files", {EXAMPLE: stray})
    PAGE.run("cp -a", {EXAMPLE: stray, "/backup": node.folder})
    PAGE.run("storage adopt", {"server.properties": node.write_properties(), EXAMPLE: stray})
    node.start()


def reassign(records: Records, *brokers: Node) -> None:
    """Starts a reassignment of partition 0."""
    partitions = [{"PartitionIndex": 0, "Replicas": list(map(node_id, brokers))}]
    with next(broker for broker in records.brokers if broker.running()).connect(timeout=30) as connection:
        topics = [{"Name": TOPIC, "Partitions": partitions}]
        response = ask(connection, "AlterPartitionReassignments", 0, Topics=topics)
    assert response["Responses"][0]["Partitions"][0]["ErrorCode"] == 0, response


def reassign_and_wait(records: Records, *brokers: Node) -> None:
    reassign(records, *brokers)
    wanted = list(map(node_id, brokers))
    wait_until(lambda: records.state(0)[1] == wanted, 60, lambda: f"{records.state(0)} has the replicas {wanted}")
    records.wait_for_isr(*brokers)


def start_beside_stray(node: Node) -> Path:
    """Starts a broker whose replica was reassigned while it was down. Returns the stray, once the broker keeps it."""
    node.start()
    (stray,) = strays(node)
    wait_until(lambda: f"{stray} is kept" in node.log_text(), 30, node.log_tail)
    return stray
