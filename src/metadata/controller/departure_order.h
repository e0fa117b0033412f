// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The order in which brokers leave the ISRs after an outage (doc/internals/protocols/unclean-recovery.md).
//
// A new controller finds all brokers unfenced, although their processes may have ended. The last brokers that leave an
// ISR stay eligible, and the partition waits for them without a limit. So a broker that has restarted leaves after
// those that have not contacted this controller, and may never return. Every order is equally safe: each member of
// the ISR had all committed records.
//
// Pure; one thread.

#pragma once

#include "metadata/controller/context.h"
#include "metadata/controller/heartbeats.h"

namespace castellan::controller {

// Returns a silent broker that must leave an ISR before `broker` does, or no_node. That broker sends a heartbeat,
// restarts or is fenced within one session timeout.
NodeId find_earlier_departure(const Context& context, const image::BrokerRegistration& broker);

}  // namespace castellan::controller
