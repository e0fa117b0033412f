# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""The cluster of doc/operations/three-machines.md, built by the commands of that page.

Three commands are replaced. `apt install` runs the package's postinst, `scp` copies the file from outside, and
`systemctl` is lib/systemctl.
"""

import re
import shutil
from types import TracebackType

from lib.guide import Guide
from lib.machines import PREFIX, Machines, Terminal

HOSTS = ("kafka1", "kafka2", "kafka3")
ADMIN_OPTIONS = "--bootstrap-server kafka1:9092,kafka2:9092 --command-config admin.properties"


def replicas_of_quorum(printed: str) -> dict[int, tuple[str, str]]:
    """Each node's directory id and status in the output of `describe --replication`."""
    rows = re.findall(r"(?m)^(\d+)\s+(\S{22})\s.*\s(Leader|Follower|Observer)\s*$", printed)
    return {int(node): (directory, status) for node, directory, status in rows}


def voters(printed: str) -> list[int]:
    return sorted(node for node, (_, status) in replicas_of_quorum(printed).items() if status != "Observer")


class ThreeMachines(Machines):
    def __init__(self, *spare_hosts: str) -> None:
        super().__init__(["admin", *HOSTS, *spare_hosts])
        self.page = Guide("operations/three-machines")
        self.admin = self.terminal("admin")
        self.nodes: dict[str, Terminal] = {host: self.terminal(host) for host in (*HOSTS, *spare_hosts)}

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> bool | None:
        if error:
            for host in self.nodes:
                error.add_note("\n".join([f"{host}:", *self.log(host).splitlines()[-8:]]))
        return super().__exit__(kind, error, trace)

    def log(self, host: str) -> str:
        path = self.path(host, "/var/log/castellan-combined")
        return path.read_text() if path.exists() else ""

    def run_with_scp(self, block: str) -> None:
        printed = self.admin.run(f'scp() {{ echo scp "$@"; }}\n{block}')
        for files, host, target in re.findall(r"(?m)^scp (.*) root@(\w+):(\S+)$", printed):
            for name in files.split():
                shutil.copy(self.path("admin", f"/root/cluster/{name}"), self.path(host, target))

    def build(self) -> None:
        """Runs the page up to its check of the cluster."""
        self.page.next("apt install")
        for node in self.nodes.values():
            node.run(f"sh /{PREFIX}/deb/postinst configure")
        for words in ("cat > issue", "./issue node", "CLUSTER_ID="):
            self.admin.run(self.page.next(words))
        self.run_with_scp(self.page.next("scp"))
        identity = self.page.next("ID=1 HOST=kafka1")
        self.configure = self.page.next("process.roles")
        start = self.page.next("--initial-controllers")
        for host in HOSTS:
            for block in (identity.replace("1", host[-1]), self.configure, start):
                self.nodes[host].run(block)
        self.admin.repeat(
            self.page.next("list-endpoints"),
            lambda printed: voters(printed) == [1, 2, 3] and all(host in printed for host in HOSTS),
        )

    def read_numbers(self, topic: str, count: int) -> list[int]:
        """The first records of a topic that kafka-verifiable-producer.sh has written, sorted."""
        options = f"--topic {topic} --from-beginning --max-messages {count} --timeout-ms 30000"
        options += " --command-property group.protocol=consumer"
        printed = self.admin.run(f"kafka-console-consumer.sh {ADMIN_OPTIONS} {options}")
        return sorted(map(int, re.findall(r"(?m)^\d+$", printed)))

    def wait_for_more_acknowledgements(self) -> None:
        """Of the producer that writes to load.json."""
        # A shell creates the file of a background command after it has returned to the prompt.
        count = "touch load.json; grep -c producer_send_success load.json || true"
        before = int(self.admin.run(count))
        self.admin.repeat(count, lambda printed: int(printed) >= before + 20)
