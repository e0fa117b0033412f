// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Replication that an operator has slowed down (KIP-73): topics name their throttled replicas, the broker's settings
// say how many bytes a second all of them together may have. Replicas that are in sync are never held back.
//
// Owner: Replication. One loop.

#pragma once

#include "common/base/byte_rate.h"
#include "replica/manager/partition.h"

namespace castellan::store {
struct Context;
}

namespace castellan::replication {

class Throttle {
 public:
  enum class Side { leader, follower };

  Throttle(const store::Context& context, Side side);

  // Whether this partition's replication must wait now.
  bool holds_back(const store::Partition& partition, bool in_sync);
  void count(const store::Partition& partition, int64_t bytes);

 private:
  bool names(const store::Partition& partition) const;

  const store::Context& context_;
  Side side_;
  ByteRate rate_;
};

}  // namespace castellan::replication
