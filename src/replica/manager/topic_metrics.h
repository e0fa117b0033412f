// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The traffic of one topic on this broker: Apache Kafka's BrokerTopicMetrics. Its partitions share it. Any thread.

#pragma once

#include <array>
#include <atomic>
#include <cstdint>

namespace castellan::store {

class TopicMetrics {
 public:
  enum Kind : uint8_t {
    messages_in,
    bytes_in,
    bytes_out,
    bytes_rejected,
    produce_requests,
    fetch_requests,
    failed_produce_requests,
    failed_fetch_requests,
    kinds,
  };

  void add(Kind kind, uint64_t amount = 1) { counts_[kind].fetch_add(amount, std::memory_order_relaxed); }
  uint64_t value(Kind kind) const { return counts_[kind].load(std::memory_order_relaxed); }

 private:
  std::array<std::atomic<uint64_t>, kinds> counts_{};
};

}  // namespace castellan::store
