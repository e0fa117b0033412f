// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Which brokers get the replicas of new partitions (KIP-36). The unfenced brokers lead in turn, so their numbers of leaders
// differ by at most one. A follower comes from a rack with the fewest replicas of its partition. Among those brokers an
// unfenced one comes first, and then the one with the fewest replicas of the topic. The numbers of replicas then differ by
// at most two within a rack, and over all brokers if the racks are equal. Brokers without a rack count as one rack.
// Apache Kafka's striped placement can give all leaders to a third of the brokers (KAFKA-15354).
//
// Pure: the randomness is the caller's generator.

#pragma once

#include <functional>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "common/base/ids.h"
#include "common/base/prng.h"
#include "common/base/result.h"

namespace castellan::controller {

struct UsableBroker {
  NodeId id;
  std::optional<std::string> rack;
  bool fenced = false;
};

// The replicas of `partitions` partitions, leaders first.
// Errors: INVALID_REPLICATION_FACTOR when there are too few brokers, or none that is unfenced.
Result<std::vector<std::vector<NodeId>>> place_replicas(const std::vector<UsableBroker>& brokers, int32_t partitions, int16_t replication_factor,
                                                        Prng& random);
// The same one partition after another; the replicas are lent.
Result<void> place_each(const std::vector<UsableBroker>& brokers, int32_t partitions, int16_t replication_factor, Prng& random,
                        const std::function<void(std::span<const NodeId>)>& sink);

}  // namespace castellan::controller
