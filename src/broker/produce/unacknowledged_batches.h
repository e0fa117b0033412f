// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The batches of one connection whose responses are not sent yet (doc/internals/decisions/0011-pipelining.md).
//
// A later batch of the same partition waits for such a response in two cases:
//  - Its retry would be stored again. So a failure repeats at most one batch of each partition.
//  - The log may have lost the earlier batch, and the later one must not take its place. RefusedBatches learns of a
//    failure only when its whole request ends.
//
// Owner: the connection. Only the request that is being applied uses the list. Any reactor ends a request.

#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <mutex>
#include <vector>

#include "common/base/topic_partition.h"

namespace castellan::broker {

// A log that one leader has held without a break. It cannot have lost what was appended to it.
struct LogTenure {
  int32_t leads_since = -1;  // the first leader epoch; -1 for a batch that is not appended yet
  uint64_t log_number = 0;
  friend bool operator==(const LogTenure&, const LogTenure&) = default;
};

// A Produce request behind which its connection has handed over further ones.
class ReleasedRequest {
 public:
  using Logs = std::vector<std::pair<TopicIdPartition, LogTenure>>;

  explicit ReleasedRequest(Logs logs);

  // Returns null if the request has no batch for that partition.
  const LogTenure* tenure_of(const TopicIdPartition& partition) const;
  // RefusedBatches has its results, and its connection has its response.
  bool has_ended() const { return has_ended_; }
  void end();
  // Calls `then` once, on the thread that ends the request, or at once.
  void when_ended(std::function<void()> then);

 private:
  Logs logs_;  // sorted by partition
  std::atomic<bool> has_ended_ = false;
  std::mutex mutex_;
  std::vector<std::function<void()>> waiters_;
};

class UnacknowledgedBatches {
 public:
  void add(std::shared_ptr<ReleasedRequest> request);
  // Returns whether the response of a new request has to wait for another one.
  bool has_waiting() const;
  // Returns a request whose end a batch for this log must await, or null if it may be appended.
  ReleasedRequest* find_obstacle(const TopicIdPartition& partition, LogTenure tenure, bool is_retry_recognised) const;

 private:
  std::vector<std::shared_ptr<ReleasedRequest>> requests_;  // in the order of their responses
};

}  // namespace castellan::broker
