// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Recognises the late copy of a request that no epoch orders (doc/internals/protocols/transactions.md).
//
// A client repeats a request on a new connection before it continues. So a request on an older connection than the
// same sender has used since may be such a copy, and its connection is closed. A client that still uses it connects
// again. That is also all that two senders with the same hash can cost.
//
// Pure; one thread. It remembers at least the last 50,000 senders.

#pragma once

#include <fmt/format.h>

#include <algorithm>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>

#include "coordinator/transaction/transaction.h"

namespace castellan::transaction {

class ConnectionOrder {
 public:
  // A client may send each kind on a connection of its own.
  enum class Kind : uint8_t { init, add_or_end, offset_commit };

  // Notes a request, and returns whether it may be a late copy. A later connection has a higher number.
  bool is_late(Kind kind, std::string_view id, Producer producer, uint64_t connection) {
    const uint64_t sender =
        std::hash<std::string>{}(fmt::format("{} {} {} {}", std::to_underlying(kind), producer.id, producer.epoch, id));
    if (recent_.size() >= senders_per_generation) earlier_ = std::exchange(recent_, {});
    const auto earlier = earlier_.find(sender);
    uint64_t& newest = recent_[sender];
    newest = std::max({newest, connection, earlier == earlier_.end() ? 0 : earlier->second});
    return connection < newest;
  }

 private:
  static constexpr size_t senders_per_generation = 50'000;

  std::unordered_map<uint64_t, uint64_t> recent_;
  std::unordered_map<uint64_t, uint64_t> earlier_;
};

}  // namespace castellan::transaction
