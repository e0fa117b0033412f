# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""The soak's nodes, each on a disk of its own: three voters that are brokers too, and any further brokers."""

import base64
import shutil
import subprocess
from collections import Counter

from lib import messages, watching
from lib.cluster import Cluster, Member
from lib.delay import Delay
from lib.loop_disk import LoopDisk, cut_power
from lib.node import Node
from lib.ports import free_ports
from soak.bucket import Bucket
from soak.conditions import EFFECTS, PRODUCER_BYTE_RATE
from soak.memory_group import MemoryGroup

VOTERS = 3
DISK_MEGABYTES = 320
PROPERTIES = {
    "listener.security.protocol.map": (
        "PLAINTEXT:PLAINTEXT,PRODUCERS:SASL_PLAINTEXT,INTERNAL:PLAINTEXT,CONTROLLER:PLAINTEXT"
    ),
    "inter.broker.listener.name": "INTERNAL",
    "broker.heartbeat.interval.ms": "500",
    "broker.session.timeout.ms": "4000",
    "replica.lag.time.max.ms": "4000",
    "replica.socket.timeout.ms": "5000",
    "replica.fetch.backoff.ms": "200",
    "auto.create.topics.enable": "false",
    "auto.leader.rebalance.enable": "false",
    "log.retention.check.interval.ms": "1000",
    "log.cleaner.backoff.ms": "1000",
    "log.flush.offset.checkpoint.interval.ms": "5000",
    "offsets.topic.num.partitions": "1",
    "transaction.state.log.num.partitions": "2",
    "transaction.abort.timed.out.transaction.cleanup.interval.ms": "1000",
    "metadata.log.max.record.bytes.between.snapshots": "20000",
}
# Counters that stay at 0 without a cause.
ALARMS = {
    "castellan_damage_found_total": "damage",
    "castellan_segments_repaired_total": "repair",
    "castellan_log_directory_failures_total": "offline log directory",
    "castellan_replica_resignations_total": "resignation",
    "castellan_committed_truncations_total": "truncation of committed records",
    "castellan_empty_replica_elections_total": "election of an empty replica",
    "kafka_controller_controllerstats_uncleanleaderelections_total": "unclean election",
    "castellan_remote_bad_segments_total": "bad remote segment",
    "castellan_remote_missing_offsets": "offset in neither tier",
}


class Machine(Member):
    """A node with its disk. It runs unless a fault holds it down."""

    def __init__(self, kind, node_id, folder, file_system, conditions, delay):
        folder.mkdir()
        super().__init__(kind, node_id, folder)
        self.disk = LoopDisk.under(self, megabytes=DISK_MEGABYTES, file_system=file_system)
        self.properties.update(PROPERTIES | conditions.properties())
        self.producer_port = free_ports(1)[0] if conditions.reauthenticates else self.port
        self._delay = delay
        megabytes = conditions.memory_megabytes
        self.memory_group = MemoryGroup(str(node_id), megabytes) if megabytes else None
        self.take_new_addresses()
        if node_id <= VOTERS:
            self.properties["controller.quorum.auto.join.enable"] = "true"
        else:
            self.properties["process.roles"] = "broker"
        if kind == "castellan":
            self.properties.update({"castellan.reactors": "4", "castellan.reactors.random.moves": "true"})
            watching.watched(self)
        else:
            self.properties["log.flush.interval.messages"] = "1"  # for the internal topics
        self.holds = 0
        self.alarms = Counter()  # not yet judged
        self.effects = Counter()  # of the conditions
        self._counted = Counter()  # of the running process

    def server_command(self):
        return [*(self.memory_group.prefix if self.memory_group else []), *super().server_command()]

    def take_new_addresses(self):
        """Changes the ports at which the other nodes reach it. That of the clients stays, as a DNS name would."""
        for_clients = {"PLAINTEXT": self.port}
        if self.producer_port != self.port:
            for_clients["PRODUCERS"] = self.producer_port
        names = ["INTERNAL", "CONTROLLER"] if self.node_id <= VOTERS else ["INTERNAL"]
        bound = dict(zip(names, free_ports(len(names)), strict=True))
        advertised = {name: self._delay.relay_to(port) for name, port in bound.items()} if self._delay else bound
        self.controller_port = advertised.get("CONTROLLER")
        for key, ports in ("listeners", for_clients | bound), ("advertised.listeners", for_clients | advertised):
            self.properties[key] = ",".join(f"{name}://127.0.0.1:{port}" for name, port in ports.items())

    def check_alive(self):
        ended = not self.holds and not self.running()
        assert not ended, f"node {self.node_id} has ended with {self.process.returncode}:\n{self.log_tail(5)}"

    def collect_alarms(self):
        if self.kind != "castellan" or not self.running():
            return
        self.resume()
        totals = Counter()
        for line in watching.get(self, "/metrics")[1].splitlines():
            metric = line.replace("{", " ").partition(" ")[0]
            if event := ALARMS.get(metric) or EFFECTS.get(metric):
                totals[event] += int(float(line.rpartition(" ")[2]))
        for event, count in (totals - self._counted).items():
            (self.effects if event in EFFECTS.values() else self.alarms)[event] += count
        self._counted |= totals

    def hold(self):
        """The caller ends the process. It starts again with the last release()."""
        self.check_alive()
        self.collect_alarms()
        self.holds += 1

    def release(self):
        self.holds -= 1
        if not self.holds:
            self._counted.clear()
            self.start(wait=False)

    def shut_down(self):
        """A controlled shutdown waits for a quorum, which another fault may have taken away."""
        try:
            self.stop(timeout=15)
        except subprocess.TimeoutExpired:
            self.kill()

    def replace_disk(self):
        """As doc/operations/runbooks/failed-disk.md says."""
        self.disk.replace()
        self.format_again()

    def format_again(self):
        self.initial = ["--no-initial-controllers"] if self.node_id <= VOTERS else []
        self.format()

    ready = Node.ready


class SoakCluster(Cluster):
    def __init__(self, folder, kinds, conditions, file_system="ext4", is_tiered=False):
        self._delay = Delay(conditions.round_trip_ms) if conditions.round_trip_ms else None
        self.nodes = [
            Machine(kind, number, folder / f"node-{number}", file_system, conditions, self._delay)
            for number, kind in enumerate(kinds, 1)
        ]
        self.is_mixed = any(kind != "castellan" for kind in kinds)
        self.bucket = Bucket(folder) if is_tiered else None
        self.power_failures = 0

    def start(self):
        voters = self.nodes[:VOTERS]
        initial = ",".join(f"{n.node_id}@127.0.0.1:{n.controller_port}:{n.directory_id}" for n in voters)
        self.set_bootstrap_servers()
        for node in self.nodes:
            node.properties.update(self.bucket.properties() if self.bucket else {})
            node.initial = ["--initial-controllers", initial] if node in voters else []
            node.format()
        for node in self.nodes:
            node.start(wait=False)
        for node in self.nodes:
            node.wait_ready(120)

    @property
    def producer_bootstrap(self):
        return ",".join(f"127.0.0.1:{node.producer_port}" for node in self.nodes)

    def effects(self):
        """Counts what the conditions have caused on the Castellan nodes."""
        return sum((node.effects for node in self.nodes), Counter())

    def limit_producers(self):
        quota = {"Key": "producer_byte_rate", "Value": PRODUCER_BYTE_RATE}
        entry = {"Entity": [{"EntityType": "client-id", "EntityName": None}], "Ops": [quota]}
        [result] = self.request("AlterClientQuotas", 1, Entries=[entry])["Entries"]
        assert not result["ErrorCode"], f"the quota was refused: {result}"

    def set_bootstrap_servers(self):
        """Each node reads them at its next start."""
        servers = ",".join(f"127.0.0.1:{node.controller_port}" for node in self.nodes[:VOTERS])
        for node in self.nodes:
            node.properties["controller.quorum.bootstrap.servers"] = servers

    def create_topic(self, topic, random):
        ids = [node.node_id for node in self.nodes]
        replicas = [random.sample(ids, 3) for _ in topic.partitions]
        configs = {key: str(value) for key, value in topic.configs(bool(self.bucket), self.is_mixed).items()}
        created = (0, 36)  # or TOPIC_ALREADY_EXISTS
        self.ask(lambda c: c.create_topic(topic.name, configs=configs, replicas=replicas) in created, what=topic.name)

    def request(self, api, version, **fields):
        """The first response without an error."""

        def attempt(connection):
            response = messages.ask(connection, api, version, **fields)
            return None if response.get("ErrorCode") else response

        return self.ask(attempt, timeout=60, what=f"a response to {api}")

    def leader_epochs(self):
        """The newest that any broker knows."""
        epochs = Counter()
        for node in self.nodes:
            with node.connect() as connection:
                for topic in messages.ask(connection, "Metadata", 7, Topics=None)["Topics"]:
                    epochs |= {f"{topic['Name']}-{p['PartitionIndex']}": p["LeaderEpoch"] for p in topic["Partitions"]}
        return epochs

    def cut_power(self, nodes):
        cut_power([(node, node.disk) for node in nodes])
        self.power_failures += 1

    def unhealthy(self):
        """Names what is not yet as in a cluster without a failure."""
        for node in self.nodes:
            node.check_alive()
        try:
            return [problem for node in self.nodes for problem in self._problems_seen_by(node)] or self._lost_voters()
        except (OSError, ValueError) as error:
            return [f"a node does not respond: {error}"]

    def _problems_seen_by(self, node):
        with node.connect(timeout=5) as connection:
            if len(brokers := connection.metadata()[0]) < len(self.nodes):
                yield f"node {node.node_id} knows only the brokers {sorted(brokers)}"
            for topic, partitions in connection.replicas().items():
                for index, (leader, replicas, in_sync) in partitions.items():
                    if leader < 0 or len(replicas) != 3 or set(in_sync) != set(replicas):
                        yield f"node {node.node_id}: {topic}-{index} has leader {leader}, ISR {in_sync} of {replicas}"

    def _lost_voters(self):
        asked = [{"TopicName": "__cluster_metadata", "Partitions": [{"PartitionIndex": 0}]}]
        quorum = self.request("DescribeQuorum", 2, Topics=asked)["Topics"][0]["Partitions"][0]
        voters = {base64.urlsafe_b64encode(v["ReplicaDirectoryId"]).decode()[:22] for v in quorum["CurrentVoters"]}
        return [f"node {n.node_id} is no voter" for n in self.nodes[:VOTERS] if n.written_directory_id() not in voters]

    def close(self, keep_files):
        for node in filter(Node.running, self.nodes):
            node.pause()
        for node in self.nodes:
            node.close()
            if keep_files:
                subprocess.run(["cp", "-a", "--sparse=always", node.data, node.folder / "data"])
            if node.memory_group:
                node.memory_group.close()
            node.disk.close()
            shutil.rmtree(node.disk.path, ignore_errors=True)
        if self._delay:
            self._delay.close()
