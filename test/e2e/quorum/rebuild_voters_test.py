# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""The runbook for a lost quorum, with several voters beside brokers that are no voters."""

import shutil
import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from lib.cluster import Cluster
from lib.node import wait_until
from lib.quorum import Broker, offline_command
from lib.rebuild import PAGE, bring_back, compare, join_later, longest_log, rebuild, recover_from
from lib.restore import copy_volume, kill_all, named_options, restore, starts
from lib.runbook import SHORT_TIMEOUTS, TOPIC, Records, Runbook, start


class RebuildVoters(unittest.TestCase):
    def start_cluster(self, roles, broker_count, features=()):
        self.cluster = self.enterContext(Cluster(properties=SHORT_TIMEOUTS, start=False))
        self.voters = self.cluster.nodes
        self.brokers = [self.enterContext(Broker("castellan", 101 + index)) for index in range(broker_count)]
        servers = self.voters[0].properties["controller.quorum.bootstrap.servers"]
        for broker in self.brokers:
            broker.properties |= {**SHORT_TIMEOUTS, "controller.quorum.bootstrap.servers": servers}
        for voter in self.voters:
            voter.initial = [*voter.initial, *features]
            if roles == "controller":
                listener = f"CONTROLLER://127.0.0.1:{voter.controller_port}"
                voter.properties |= {"process.roles": roles, "listeners": listener, "advertised.listeners": listener}
                voter.ready = super(type(voter), voter).ready
        self.nodes = [*self.voters, *self.brokers]
        for node in self.nodes:
            node.format()
        start(*self.nodes)
        self.records = Records(self.brokers if roles == "controller" else self.nodes, partitions=2)
        self.records.write(5)

    def restore_voters(self):
        """They run without the brokers, until they have fenced one."""
        for voter in self.voters:
            copy_volume(voter)
        self.brokers[0].restart()
        self.records.wait_for_isr(*self.records.brokers)
        self.records.write(5)
        kill_all(self.nodes)
        restore(self.voters)

        def fencings():
            return sum(voter.log_text().count("Broker 101 at epoch") for voter in self.voters)

        before = fencings()
        for voter in self.voters:
            voter.start(wait=False)
        wait_until(lambda: fencings() > before, 60, "the restored quorum fences a broker")

    def rebuild_and_check(self):
        first, *others = self.voters
        rebuild(first, self.nodes)
        start(*self.brokers)
        for other in others:
            bring_back(other, first)
        self.records.assert_all_served()
        first.kill()
        wait_until(lambda: any(other.claimed_epoch() for other in others), 60, "the other voters elect a leader")

    def test_three_restored_controllers_become_voters_again(self):
        self.start_cluster("controller", 3)
        self.restore_voters()
        self.rebuild_and_check()

    def test_three_restored_combined_nodes_copy_the_records_of_a_broker(self):
        self.start_cluster("broker,controller", 1, ["--feature", "eligible.leader.replicas.version=0"])
        self.restore_voters()
        self.rebuild_and_check()

    def test_records_that_restored_combined_nodes_have_stored_are_not_given_up_unnoticed(self):
        self.start_cluster("broker,controller", 0)
        first, second, later = self.voters
        copy_volume(first)
        copy_volume(second)
        with first.connect(timeout=30) as connection:
            self.assertEqual(connection.create_topic("late", replicas=[[later.node_id]]), 0)
        wait_until(lambda: (later.data / "late-0").exists(), 60, later.log_tail)
        copy_volume(later)
        restore(self.voters)
        start(first, second)
        self.records.wait_for_isr(first, second)
        self.records.write(5)
        rebuild(later, self.nodes)
        self.assertFalse(starts(first))
        refused = offline_command(first, "drop-metadata", "--yes", *named_options(first))
        self.assertRegex(refused.stderr, f"(?s)has stored records.*{TOPIC}-0.*--from DIR")
        kill_all(self.nodes)
        recovered = offline_command(later, "recover", "--from", first.data, "--give-up-changes", "--yes")
        self.assertEqual(recovered.returncode, 0, recovered.stderr)
        later.start()
        for other in (first, second):
            bring_back(other, later)
        self.records.assert_all_served()

    def test_a_replica_outside_the_isr_is_not_elected_beside_the_strays_of_a_later_topic(self):
        self.voters = self.enterContext(Cluster(["castellan"] * 3, SHORT_TIMEOUTS, start=False)).nodes
        *restored, stale = self.voters
        for voter in self.voters:
            voter.properties["metadata.log.dir"] = str(voter.folder / "metadata")
            voter.format()
        start(*self.voters)
        kill_all(self.voters)
        for voter in restored:
            shutil.copytree(voter.folder / "metadata", voter.folder / "copy")
        start(*self.voters)
        records = Records(self.voters)
        records.write(5)
        stale.stop()
        records.wait_for_isr(*restored)
        records.write(5)
        kill_all(self.voters)
        for voter in restored:
            shutil.rmtree(voter.folder / "metadata")
            (voter.folder / "copy").rename(voter.folder / "metadata")
        start(*restored)
        kill_all(self.voters)
        recover_from(stale, stale.folder / "metadata")
        stale.start()
        for voter in restored:
            bring_back(voter, stale)
            wait_until(lambda voter=voter: "castellan storage adopt" in voter.log_text(), 60, voter.log_tail)
        kill_all(restored)
        for voter in restored:
            Runbook("../metadata-directory").run("--all\n", {"server.properties": voter.write_properties()})
        start(*restored)
        records.assert_all_served()

    def test_a_second_survivor_of_five_voters_keeps_the_records_that_the_recovered_one_lacks(self):
        voters = self.enterContext(Cluster(["castellan"] * 5, SHORT_TIMEOUTS)).nodes
        stale = voters[0]
        records = Records(voters)
        records.write(5)
        stale.stop()
        records.wait_for_isr(*voters[1:])
        records.write(5)
        kill_all(voters)
        self.assertEqual(offline_command(stale, "recover", "--yes").returncode, 0)
        stale.start()
        for other in voters[1:]:
            bring_back(other, stale)
        records.assert_all_served()

    def test_brokers_keep_running_while_a_lost_majority_is_recovered(self):
        self.start_cluster("controller", 3)
        survivor, *lost = self.voters
        wait_until(lambda: TOPIC.encode() in next(survivor.metadata_log.glob("*.log")).read_bytes(), 30, "it follows")
        kill_all(self.voters)
        for voter in lost:
            shutil.rmtree(voter.data)
        recover_from(survivor, longest_log(compare(survivor, self.brokers)))
        survivor.start()
        wait_until(lambda: survivor.log_text().count("elects broker") == 2, 60, survivor.log_tail)
        self.records.assert_all_served()
        self.records.write(1)
        self.records.assert_all_served()

    def test_a_combined_node_starts_as_a_controller_until_a_lost_retention_is_repeated(self):
        self.start_cluster("broker,controller", 0)
        first, *others = self.voters
        address = f"127.0.0.1:{first.controller_port}"
        PAGE.run("retention.ms=-1", {"HOST:PORT": address, "retention.ms=-1": "retention.ms=1"})
        wait_until(lambda: b"retention.ms" in next(first.metadata_log.glob("*.log")).read_bytes(), 30, "it follows")
        kill_all(self.nodes)
        for node in self.nodes:
            node.properties["log.retention.check.interval.ms"] = "50"
        recover_from(first, first.data)

        (command,) = (command for command in PAGE.commands if "process.roles=controller" in command)
        overrides = command.replace("CONTROLLER_LISTENER", f"CONTROLLER://{address}").split()[3:]
        usual_command = first.server_command
        first.server_command = lambda: [*usual_command(), *overrides]
        first.start(wait=False)
        wait_until(first.claimed_epoch, 30, first.log_tail)
        PAGE.run("retention.ms=-1", {"HOST:PORT": address})
        first.server_command = usual_command
        first.restart()
        for other in others:
            join_later(other)
        self.records.assert_all_served()


if __name__ == "__main__":
    unittest.main()
