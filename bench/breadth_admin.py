# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""The workloads of breadth.py that read and change metadata."""

from breadth_stage import TOPIC_RESOURCE, Request, Stage, Work, setting
from lib.node import wait_until

ANY, LITERAL, READ, ALLOW = 1, 3, 3, 3
SCRAM_SHA_256 = 1
CLIENTS = 16


def metadata(stage: Stage, topics: int) -> Work:
    """Metadata for all topics, from many clients at once."""
    stage.topics(topics)
    request, connections = Request("Metadata", 12, Topics=None), [stage.connect() for _ in range(CLIENTS)]
    return Work(lambda: request(*connections), topics * CLIENTS)


def topic_partitions(stage: Stage, topics: int) -> Work:
    request = Request("DescribeTopicPartitions", 0, Topics=[{"Name": name} for name in stage.topics(topics)])
    return Work(lambda: request(stage.connection), topics)


def config_descriptions(stage: Stage, topics: int) -> Work:
    resources = [
        {"ResourceType": TOPIC_RESOURCE, "ResourceName": name, "ConfigurationKeys": None}
        for name in stage.topics(topics)
    ]
    request = Request("DescribeConfigs", 4, Resources=resources)
    return Work(lambda: request(stage.connection), topics)


def config_changes(stage: Stage, topics: int) -> Work:
    names = stage.topics(topics)
    requests = [setting(names, "retention.ms", str(days * 86_400_000)) for days in (8, 9)]
    return Work(lambda: [request(stage.connection) for request in requests], topics * len(requests))


def acls(stage: Stage, count: int) -> Work:
    """The ACLs are created, described and deleted."""
    common = {"ResourceType": TOPIC_RESOURCE, "Host": "*", "Operation": READ, "PermissionType": ALLOW}
    creations = [common | {"ResourceName": f"topic-{n // 4}", "Principal": f"User:user-{n}"} for n in range(count)]
    everything: dict[str, int | None] = dict.fromkeys(("ResourceNameFilter", "PrincipalFilter", "HostFilter"))
    everything |= dict.fromkeys(("ResourceTypeFilter", "PatternTypeFilter", "Operation", "PermissionType"), ANY)
    create, describe = Request("CreateAcls", 3, Creations=creations), Request("DescribeAcls", 3, **everything)
    delete = Request("DeleteAcls", 3, Filters=[everything])

    def run() -> None:
        create(stage.connection)
        wait_until(
            lambda: sum(len(one["Acls"]) for one in describe(stage.connection)["Resources"]) == count, 60, "ACLs"
        )
        delete(stage.connection)

    return Work(run, count)


def quotas(stage: Stage, count: int) -> Work:
    """The quotas of so many client ids are set, described and removed."""

    def change(removes: bool) -> Request:
        operations = [{"Key": "producer_byte_rate", "Value": 1e6, "Remove": removes}]
        entities = [[{"EntityType": "client-id", "EntityName": f"client-{n}"}] for n in range(count)]
        return Request("AlterClientQuotas", 1, Entries=[{"Entity": one, "Ops": operations} for one in entities])

    add, describe, remove = change(False), Request("DescribeClientQuotas", 1), change(True)

    def run() -> None:
        add(stage.connection)
        wait_until(lambda: len(describe(stage.connection)["Entries"]) == count, 60, "quotas")
        remove(stage.connection)

    return Work(run, count)


def scram_users(stage: Stage, count: int) -> Work:
    """The users are created and deleted."""
    users = [{"Name": f"user-{n}", "Mechanism": SCRAM_SHA_256} for n in range(count)]
    secret = {"Iterations": 4096, "Salt": bytes(16), "SaltedPassword": bytes(32)}
    add = Request("AlterUserScramCredentials", 0, Upsertions=[user | secret for user in users])
    remove = Request("AlterUserScramCredentials", 0, Deletions=users)
    return Work(lambda: [request(stage.connection) for request in (add, remove)], count)
