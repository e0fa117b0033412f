# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""One cluster from its format to the check of its files.

with Run(seed, ["castellan"] * 3) as run:
    run.round([Fault("power-all", run.cluster.nodes)])
    run.check()

A broken promise raises an AssertionError, which names the folder with the run's files.
"""

import itertools
import os
import random
import shutil
import tempfile
import time
from collections import defaultdict
from pathlib import Path

from lib import messages
from lib.node import wait_until
from soak import faults
from soak.cluster import SoakCluster
from soak.conditions import Conditions
from soak.promises import Barrier, History, Promises
from soak.replica_files import Copy, Record, read_replica
from soak.slow_clients import SlowClients
from soak.workload import ALL_PRODUCERS, LOCAL_RETENTION_BYTES, Workload

RECOVERY_SECONDS = 120  # after which a partition counts as stuck


class Run:
    def __init__(
        self,
        seed,
        kinds,
        producers=ALL_PRODUCERS,
        file_system="ext4",
        verbose=False,
        follows=True,
        is_tiered=False,
        conditions=None,
    ):
        self.conditions = conditions or Conditions()
        self.seed, self.random, self.verbose = seed, random.Random(seed), verbose
        self.folder = Path(tempfile.mkdtemp(prefix=f"castellan-soak-{seed}-"))
        try:
            self.workload = Workload(self.folder, producers, follows, self.conditions.producer_environment())
            self.cluster = SoakCluster(self.folder, kinds, self.conditions, file_system, is_tiered)
        except BaseException:
            shutil.rmtree(self.folder, ignore_errors=True)
            raise
        self.history = History()
        self.rounds = 0
        self.slow_clients = None
        self.offloaded_replicas = 0  # They have deleted local segments of synced-0.
        self._synced_at = None  # since then, all replicas have had the earlier records on disk

    def __enter__(self):
        try:
            self.note(f"seed {self.seed}: {', '.join(node.kind for node in self.cluster.nodes)}")
            self.cluster.start()
            for topic in self.workload.topics:
                self.cluster.create_topic(topic, self.random)
            if self.conditions.has_quotas:
                self.cluster.limit_producers()
            # A leader of Apache Kafka lets a batch overtake a refused one.
            in_flight = self.conditions.in_flight or (1 if self.cluster.is_mixed else 5)
            self.workload.start(self.cluster.bootstrap, self.seed, in_flight, self.cluster.producer_bootstrap)
            if self.conditions.has_slow_clients:
                self.slow_clients = SlowClients(self.cluster)
            self.recover()
        except BaseException as error:
            self.__exit__(type(error), error, None)
            raise
        return self

    def __exit__(self, _type, error, _traceback):
        keep = isinstance(error, Exception) or bool(os.environ.get("KEEP"))
        if self.slow_clients:
            self.slow_clients.close()
        self.workload.close()
        self.cluster.close(keep)
        if not keep:
            shutil.rmtree(self.folder)
        elif error:
            self.note(f"failed: {error}")
            error.add_note(f"Seed {self.seed}. The logs, journals and data are in {self.folder}")

    def note(self, text):
        line = f"{time.strftime('%H:%M:%S', time.gmtime())} ({time.monotonic():.3f}) {text}"
        with open(self.folder / "events.log", "a") as events:
            print(line, file=events)
        if self.verbose:
            print(line, flush=True)

    def _wait_for(self, problems):
        wait_until(lambda: not problems(), RECOVERY_SECONDS, lambda: f"stuck: {problems()[:8]}", interval=0.1)

    def wait_for_progress(self):
        begun = time.monotonic()
        self._wait_for(lambda: self._without_progress(begun))

    def _barrier(self):
        begun = time.monotonic()
        self.wait_for_progress()
        epochs = self.cluster.leader_epochs()
        self.history.barriers.append(Barrier(begun, time.monotonic(), epochs))

    def _without_progress(self, since):
        for node in self.cluster.nodes:
            node.check_alive()
        return self.workload.without_progress(since)

    def wait_until_healthy(self):
        self._wait_for(self.cluster.unhealthy)

    def recover(self):
        self.wait_until_healthy()
        self._barrier()
        self.wait_until_healthy()

    def _sync(self):
        """The last barrier shows that the whole ISR has each record that was acknowledged before it."""
        for node in self.cluster.nodes:
            node.disk.sync()
        self._synced_at = self.history.barriers[-1].begun

    def round(self, chosen, seconds=None):
        """The faults overlap, and end in any order. The cluster must then recover without an operator.

        seconds: the time after the beginning of each fault. By default it is random."""
        self.rounds += 1
        if self._synced_at is None or self.random.random() < 0.5:
            self._sync()
        time.sleep(self.random.uniform(0, 2))
        active = []
        for fault in chosen:
            self.note(f"begin {fault}")
            active.append((fault, fault.kind.act(self, fault.nodes)))
            next(active[-1][1])
            longest = 5 if fault.name in ("pause", "fill", "outage") else 1
            time.sleep(self.random.choice([0, 0.1, 0.5, 2, longest]) if seconds is None else seconds)
        self.random.shuffle(active)
        for fault, steps in active:
            self.note(f"end {fault}")
            next(steps, None)
            time.sleep(self.random.choice([0, 0, 1]))
        self.recover()
        self.note("recovered")
        self.history.has_holes |= faults.may_leave_holes(chosen)
        if faults.may_leave_holes(chosen) or faults.may_lose_unsynced(chosen, self.cluster.is_mixed):
            self.history.losses.append((self._synced_at, time.monotonic()))
        if any(fault.kind.copies_replicas for fault in chosen):
            self._synced_at = None
        self._check_alarms(chosen)

    def _check_alarms(self, chosen):
        crashed = {node for fault in chosen if fault.kind.crashes for node in fault.nodes}
        for node in self.cluster.nodes:
            node.collect_alarms()
            if any(fault.name in ("fill", "remove-disk") and node in fault.nodes for fault in chosen):
                del node.alarms["resignation"]
            # Its copy can lack a segment that rolled or was deleted while the folder was copied.
            if any(fault.name == "online-copy" and node in fault.nodes for fault in chosen):
                del node.alarms["damage"], node.alarms["repair"]
            # An election from outside the ISR and the ELR counts as unclean, also one that loses nothing.
            if crashed and (len(crashed) > 1 or len(chosen) > 1 or chosen[0].kind.is_scenario):
                del node.alarms["unclean election"]
            if faults.may_leave_holes(chosen) or faults.may_lose_unsynced(chosen, self.cluster.is_mixed):
                del node.alarms["truncation of committed records"]
            assert not node.alarms, f"node {node.node_id} has alarms without a cause: {dict(node.alarms)}"

    def _unreplicated(self):
        """Names the replicas that lag or have an open transaction. Replica id -2 makes a follower respond."""
        ends = defaultdict(set)
        for node in self.cluster.nodes:
            with node.connect() as connection:
                for topic, isolation in itertools.product(self.workload.topics, (0, 1)):
                    partitions = [{"PartitionIndex": index, "Timestamp": -1} for index in range(topic.count)]
                    asked = {"IsolationLevel": isolation, "Topics": [{"Name": topic.name, "Partitions": partitions}]}
                    response = messages.ask(connection, "ListOffsets", 2, ReplicaId=-1 if isolation else -2, **asked)
                    for found in response["Topics"][0]["Partitions"]:
                        if not found["ErrorCode"]:
                            ends[f"{topic.name}-{found['PartitionIndex']}"].add(found["Offset"])
        return [f"{name} ends at {ends[name]}" for name in self.workload.partitions if len(ends[name]) != 1]

    def check(self):
        """Ends the run. Returns the number of records that the producers reported as delivered."""
        if slow := self.slow_clients:
            slow.close()
            self.note(f"{slow.writes} large writes beside the stalled clients")
            assert slow.writes and not slow.failures, f"writes of the healthy producer have failed: {slow.failures[:8]}"
        self.workload.finish()
        self._wait_for(lambda: self.cluster.unhealthy() or self._unreplicated())
        copies = {partition: [] for partition in self.workload.partitions}
        for reader, records in self.workload.consume(self.cluster.bootstrap).items():
            for partition, views in copies.items():
                if read := [Record.of(*record) for name, *record in records if name == partition]:
                    views.append(Copy(reader, read))
        assert all(copies.values()), "the consumer got no record of a partition"
        self._check_alarms([])
        assignment = self.cluster.ask(lambda connection: connection.replicas())
        self._stop_nodes()
        compacted = {partition for topic in self.workload.topics if topic.compacted for partition in topic.partitions}
        for partition, views in copies.items():
            topic, index = partition.rsplit("-", 1)
            for node in map(self.cluster.node, assignment[topic][int(index)][1]):
                local = read_replica(f"node {node.node_id} ({node.kind})", node.data / partition)
                is_tiered = self.cluster.bucket and partition not in compacted
                views.append(self.cluster.bucket.complete(partition, local, views[0]) if is_tiered else local)
                if is_tiered and partition == "synced-0" and views[-1].start > 0:
                    self.offloaded_replicas += 1
                elif is_tiered and partition == "synced-0":
                    # A short run may not have written enough for a deletion.
                    size = sum(segment.stat().st_size for segment in (node.data / partition).glob("*.log"))
                    assert size < 2 * LOCAL_RETENTION_BYTES, f"node {node.node_id} has deleted no local segment"
        promises = Promises(self.workload.producers, self.workload.journal, self.history)
        violations = list(promises.violations(self.workload.topics, copies))
        (self.folder / "violations.txt").write_text("\n".join([*violations, str(self.history), ""]))
        assert not violations, f"{len(violations)} broken promises:\n" + "\n".join(violations[:8])
        assert promises.checked, "no record was promised"
        missing = self.conditions.missing_effects(self.cluster.effects())
        assert not missing, f"no record is lost, but the run had no {' and no '.join(missing)}"
        assert not self.workload.has_stuck_consumer, "no record is lost, but the running consumer hangs: see follow.log"
        return len(self.workload.journal.delivered)

    def _stop_nodes(self):
        """A clean stop leaves no compaction half done. The voters go last."""
        for node in reversed(self.cluster.nodes):
            node.shut_down()
