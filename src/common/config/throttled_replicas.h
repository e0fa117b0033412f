// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The lists leader.replication.throttled.replicas and follower.replication.throttled.replicas of a topic (KIP-73): "*",
// or PARTITION:BROKER,...

#pragma once

#include <string_view>

#include "common/base/ids.h"

namespace castellan::config {

bool names_replica(std::string_view list, int32_t partition, NodeId broker);

}  // namespace castellan::config
