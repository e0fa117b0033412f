# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""What a node of ours tells over HTTP (doc/reference/metrics.md).

    node = watched(Node(start=False))   # before its start
    metrics(node)["castellan_damage_found_total"]
    answered(leader, "RemoveRaftVoter") # so a test can wait until a request has had its answer
"""
import urllib.error
import urllib.request

from lib.ports import free_ports


def watched(node):
    """Gives a node, before its start, an address to be watched at."""
    node.http_port = free_ports(1)[0]
    node.properties["castellan.http.address"] = f"127.0.0.1:{node.http_port}"
    return node


def get(node, path):
    """Status and text; (0, "") when nobody answers."""
    try:
        with urllib.request.urlopen(f"http://127.0.0.1:{node.http_port}{path}", timeout=5) as answer:
            return answer.status, answer.read().decode()
    except urllib.error.HTTPError as refusal:
        return refusal.code, refusal.read().decode()
    except OSError:
        return 0, ""


def metrics(node):
    """Name with labels -> value."""
    status, text = get(node, "/metrics")
    assert status == 200, (status, text)
    return {line.rsplit(" ", 1)[0]: float(line.rsplit(" ", 1)[1]) for line in text.splitlines() if not line.startswith("#")}


def answered(controller, request):
    """How many requests of that kind a controller has answered."""
    return metrics(controller).get(f'kafka_network_requestmetrics_requests_total{{request="{request}",listener="CONTROLLER"}}', 0)
