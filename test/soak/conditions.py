# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""What holds for a whole run beside its faults: a delay between the nodes, quotas, logins, and little memory."""

from collections import Counter
from dataclasses import dataclass

from lib import secure

USER = "soak"
SESSION_MS = 3000
# For each producer on each broker. A producer offers about that much, so its bursts are throttled.
PRODUCER_BYTE_RATE = 4000
THROTTLED, REAUTHENTICATED, LIMITED = "throttled requests", "re-authentications", "exceeded limits"
# These counters show that a condition has had an effect.
EFFECTS = {
    "castellan_quota_throttled_total": THROTTLED,
    "castellan_request_limit_exceeded_total": LIMITED,
    "kafka_server_socket_server_metrics_successful_reauthentication_total": REAUTHENTICATED,
}


@dataclass(frozen=True)
class Conditions:
    round_trip_ms: float = 0  # between the nodes
    has_quotas: bool = False
    reauthenticates: bool = False
    in_flight: int | None = None  # for each connection of a producer; None lets the run choose
    memory_megabytes: int | None = None  # of each node
    has_slow_clients: bool = False

    def properties(self) -> dict[str, str]:
        """Returns the settings of each node. The listener PRODUCERS exists only with re-authentication."""
        quotas = {"quota.window.num": "3"}
        logins = {
            "listener.name.producers.sasl.enabled.mechanisms": "PLAIN",
            "listener.name.producers.plain.sasl.jaas.config": f'{secure.PLAIN} user_{USER}="{secure.PASSWORD}";',
            "connections.max.reauth.ms": str(SESSION_MS),
        }
        return (quotas if self.has_quotas else {}) | (logins if self.reauthenticates else {})

    def producer_environment(self) -> dict[str, str]:
        return {"SOAK_USER": USER, "SOAK_PASSWORD": secure.PASSWORD} if self.reauthenticates else {}

    def missing_effects(self, counted: Counter[str]) -> list[str]:
        expected = {THROTTLED: self.has_quotas, REAUTHENTICATED: self.reauthenticates, LIMITED: self.has_slow_clients}
        return [effect for effect, is_expected in expected.items() if is_expected and not counted[effect]]
