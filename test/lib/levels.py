# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""Feature levels of running nodes, and the metadata that only high levels store.

features(node, "downgrade", "--release-version", "4.0", "--unsafe")
wait_for_level(nodes, 25)
"""

import struct
import subprocess

from lib import wire
from lib.messages import ask
from lib.node import wait_until
from lib.paths import castellan_binary

AUTHORIZED = {
    "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "super.users": "User:ANONYMOUS",
}
ANY, TOPIC, LITERAL, READ, ALLOW = 1, 2, 3, 3, 3


def features(node, *arguments, code=0):
    """What our tool prints, on both streams. code: the exit code that is expected; None for any."""
    command = [castellan_binary(), "features", "--bootstrap-server", node.bootstrap, *arguments]
    run = subprocess.run(command, capture_output=True, text=True, timeout=90, check=False)
    assert code in (None, run.returncode), f"{arguments}: exit code {run.returncode}\n{run.stdout}{run.stderr}"
    return run.stdout + run.stderr


def raise_stored_level(node):
    """Changes metadata.version from 33 to 34 in the metadata of a stopped node, as a later release would."""
    name = b"metadata.version"
    for path in (*node.data.glob("__cluster_metadata-0/*.log"), *node.data.glob("**/*.checkpoint")):
        if path.suffix == ".checkpoint" and name not in path.read_bytes():
            continue
        rest, changed = path.read_bytes(), b""
        while rest:
            size = 12 + int.from_bytes(rest[8:12])
            body = rest[21:size].replace(name + b"\0\x21", name + b"\0\x22")
            changed += rest[:17] + struct.pack(">I", wire.crc32c(body)) + body
            rest = rest[size:]
        path.write_bytes(changed)


def finalized(node):
    with node.connect() as connection:
        return {name: level for name, level in connection.finalized_features().items() if level}


def wait_for_level(nodes, level):
    for node in nodes:
        wait_until(lambda n=node: finalized(n)["metadata.version"] == level, 30, f"metadata.version {level}")


def add_acls_and_user(node, topic):
    """ACLs for the hosts * and 10.1.0.0/16, and the SCRAM user carol."""
    acl = {"ResourceType": TOPIC, "ResourceName": topic, "ResourcePatternType": LITERAL, "Principal": "User:bob"}
    acls = [{**acl, "Host": host, "Operation": READ, "PermissionType": ALLOW} for host in ("*", "10.1.0.0/16")]
    user = {"Name": "carol", "Mechanism": 1, "Iterations": 4096, "Salt": b"salt", "SaltedPassword": b"p" * 32}
    with node.connect() as connection:
        results = ask(connection, "CreateAcls", 3, Creations=acls)["Results"]
        results += ask(connection, "AlterUserScramCredentials", 0, Upsertions=[user])["Results"]
    assert [result["ErrorCode"] for result in results] == [0, 0, 0], results


def acl_hosts_and_users(node):
    everything = {"ResourceTypeFilter": ANY, "PatternTypeFilter": ANY, "Operation": ANY, "PermissionType": ANY}
    everything |= dict.fromkeys(("ResourceNameFilter", "PrincipalFilter", "HostFilter"))
    with node.connect() as connection:
        resources = ask(connection, "DescribeAcls", 3, **everything)["Resources"]
        users = ask(connection, "DescribeUserScramCredentials", 0, Users=None)["Results"]
    return sorted(acl["Host"] for resource in resources for acl in resource["Acls"]), [user["User"] for user in users]
