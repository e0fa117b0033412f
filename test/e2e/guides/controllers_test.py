# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""doc/operations/controllers.md replaces a machine under load, and the new voter then counts towards the majority."""

import json
import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from lib.guide import Guide
from lib.three_machines import ADMIN_OPTIONS, ThreeMachines, voters

START_LOAD = f"""kafka-topics.sh {ADMIN_OPTIONS} --create --topic numbers --partitions 3
{{ cat admin.properties; echo enable.idempotence=true; echo retries=2147483647; }} > load.properties
kafka-verifiable-producer.sh {ADMIN_OPTIONS.replace("admin", "load")} --topic numbers --throughput 100 > load.json &
"""
STOP_LOAD = "kill $!; wait $! || true; tail -n 1 load.json"


class ControllersGuide(unittest.TestCase):
    def test_a_new_machine_replaces_an_old_one_without_a_lost_record(self):
        with ThreeMachines("kafka4") as cluster:
            cluster.build()
            page, admin, new = Guide("operations/controllers"), cluster.admin, cluster.nodes["kafka4"]
            admin.run(START_LOAD)
            cluster.wait_for_more_acknowledgements()
            cluster.read_numbers("numbers", 1)  # creates __consumer_offsets
            self.assertRegex(admin.run(page.next("kafka-features.sh")), r"kraft.version\s.*FinalizedVersionLevel: 1")

            cluster.run_with_scp(page.next("scp"))
            for block in (page.next("ID=4"), cluster.configure, page.next("--no-initial-controllers")):
                new.run(block)
            admin.run(page.next("quorum add"))
            self.assertRegex(admin.run(page.next("cluster nodes")), r"(?m)^4 +broker,controller +voter ")
            describe = f"kafka-metadata-quorum.sh {ADMIN_OPTIONS} describe --replication"
            self.assertEqual(voters(admin.run(describe)), [1, 2, 3, 4])

            admin.run(page.next("quorum remove"))
            self.assertEqual(voters(admin.run(describe)), [1, 2, 4])

            brokers = f"kafka-cluster.sh list-endpoints {ADMIN_OPTIONS}"
            admin.repeat(brokers, lambda printed: "kafka4" in printed)
            self.assertIn("Partitions changed: 53.", admin.run(page.next("balance drain")))
            count = f"kafka-topics.sh {ADMIN_OPTIONS} --describe | grep -o 'Replicas: [0-9,]*' | grep -oE '[0-9]+'"
            admin.repeat(count, lambda printed: sorted(printed.split()) == sorted("124" * 53))

            cluster.nodes["kafka3"].run(page.next("systemctl disable"))
            admin.run(page.next("unregister"))
            admin.repeat(f"{brokers} --include-fenced-brokers", lambda printed: "kafka3" not in printed)
            addresses = page.next("bootstrap.servers")
            for host in ("kafka1", "kafka2", "kafka4"):
                cluster.nodes[host].run(addresses)
                settings = cluster.path(host, "/etc/castellan/combined.properties").read_text()
                self.assertIn("\ncontroller.quorum.bootstrap.servers=kafka1:9093,kafka2:9093,kafka4:9093\n", settings)
            page.assert_finished()

            cluster.nodes["kafka2"].run("systemctl disable --now castellan-combined")
            admin.run(f"kafka-topics.sh {ADMIN_OPTIONS} --create --topic later --replication-factor 2")
            cluster.wait_for_more_acknowledgements()
            summary = json.loads(admin.run(STOP_LOAD))
            self.assertEqual(summary["acked"], summary["sent"])
            self.assertEqual(cluster.read_numbers("numbers", summary["sent"]), list(range(summary["sent"])))


if __name__ == "__main__":
    unittest.main()
