# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""doc/operations/three-machines.md builds a cluster that serves, and that refuses what the page says it refuses."""

import sys
import unittest
from base64 import b64encode
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from lib.paths import need_program
from lib.three_machines import ADMIN_OPTIONS, HOSTS, ThreeMachines

LIST_TOPICS = "! kafka-topics.sh --bootstrap-server kafka1:9092 --command-config other.properties --list"
READ_RECORDS = "curl --silent -H X-Requested-With:test 'http://localhost:8080/records.json?topic=orders' || true"
SHORT_TIMEOUTS = "printf '%s\\n' request.timeout.ms=2000 default.api.timeout.ms=2000 >> other.properties"


class ThreeMachinesGuide(unittest.TestCase):
    def test_each_command_does_what_the_page_says(self):
        need_program("curl")
        with ThreeMachines() as cluster:
            cluster.build()
            page, admin = cluster.page, cluster.admin
            doctor = page.next("doctor")
            for host in HOSTS:
                cluster.nodes[host].run(doctor)
            admin.run(page.next("kafka-acls.sh"))
            page.assert_shows(admin.run(page.next("a first order")))
            cluster.nodes["kafka1"].run(page.next("castellan.http.page.records.enable"))
            value = b64encode(b"a first order").decode()
            cluster.nodes["kafka1"].repeat(READ_RECORDS, lambda printed: value in printed)
            page.assert_finished()

            described = admin.run(f"kafka-topics.sh {ADMIN_OPTIONS} --describe --topic orders")
            self.assertRegex(described, r"ReplicationFactor: 3\s")
            settings = admin.run(f"kafka-configs.sh {ADMIN_OPTIONS} --describe --all --topic orders")
            self.assertIn(" min.insync.replicas=2 ", settings)
            self.assertIn("CA:FALSE", admin.run("openssl x509 -in shop.pem -noout -ext basicConstraints"))
            self.assertNotIn("CA:TRUE", admin.printed())

            as_shop = ADMIN_OPTIONS.replace("admin", "shop")
            self.assertIn("Authorization", admin.run(f"! kafka-topics.sh {as_shop} --create --topic other"))
            admin.run(f"grep -v keystore admin.properties > other.properties; {SHORT_TIMEOUTS}")
            self.assertRegex(admin.run(LIST_TOPICS), "(?i)certificate")


if __name__ == "__main__":
    unittest.main()
