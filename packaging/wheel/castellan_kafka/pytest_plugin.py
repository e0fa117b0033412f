# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""The fixtures castellan_node and castellan_cluster. pytest loads this module by its entry point."""

from collections.abc import Generator, Iterator
from typing import Any

import pytest

from castellan_kafka import Cluster

_CLUSTERS = pytest.StashKey[list[Cluster]]()


def pytest_configure(config: pytest.Config) -> None:
    config.addinivalue_line(
        "markers",
        "castellan(topics=[], users={}, tls=False, acls=False, settings={}, options=[]): "
        "configures the fixtures castellan_node and castellan_cluster",
    )


def _run_cluster(nodes: int, request: pytest.FixtureRequest, folders: pytest.TempPathFactory) -> Iterator[Cluster]:
    arguments: dict[str, Any] = {"logs": folders.mktemp("castellan-logs")}
    # The marker that is nearest to the test wins for each argument.
    for marker in reversed(list(request.node.iter_markers("castellan"))):
        if marker.args:
            raise TypeError('the marker castellan takes only keyword arguments, such as topics=["orders"]')
        arguments.update(marker.kwargs)
    with Cluster(nodes, **arguments) as cluster:
        clusters = request.node.stash.setdefault(_CLUSTERS, [])
        clusters.append(cluster)
        yield cluster
        clusters.remove(cluster)


@pytest.fixture
def castellan_node(request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Cluster]:
    """A new Kafka-compatible node for this test, as a castellan_kafka.Cluster.
    It has bootstrap_servers, client_settings(), run(TOOL, ...), and stop_node, kill_node, start_node and restart_node.
    Configure it with @pytest.mark.castellan(topics=["orders:3"], users={"alice": "secret"}, tls=True).
    """
    yield from _run_cluster(1, request, tmp_path_factory)


@pytest.fixture
def castellan_cluster(request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Cluster]:
    """The same as castellan_node, with the nodes 1, 2 and 3, and replication factor 3."""
    yield from _run_cluster(3, request, tmp_path_factory)


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport(item: pytest.Item) -> Generator[None, Any, None]:
    """Names the logs in the report of a failed test."""
    report = (yield).get_result()
    if report.failed and report.when != "teardown":
        for cluster in item.stash.get(_CLUSTERS, []):
            logs = "".join(f"Node {node['id']} logs to {node['log']}\n" for node in cluster.info["nodes"])
            report.sections.append(("Castellan", logs + cluster.messages))
