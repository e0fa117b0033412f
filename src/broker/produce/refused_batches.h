// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Keeps an idempotent producer's batches in order after one of them has failed with a retriable error.
//
// A producer has up to five batches in flight. If the first fails and the log judges the second, the result is wrong
// either way:
//
//   - A log that does not know the producer appends it. librdkafka then reports the first batch as delivered too.
//   - A log that knows the producer returns OUT_OF_ORDER_SEQUENCE_NUMBER. librdkafka then starts a new epoch and sends
//     the unacknowledged batches of all partitions again, which duplicates those that were stored.
//
// So later sequences get the error of the refused batch until that batch returns. Clients retry all of them in order.
// A producer that gives up the refused batch either starts a new epoch, or retries a later batch alone. The log judges
// such a retry after a short time.
//
// The entries belong to the broker, not to a partition: a refusal can precede the partition's creation here, and must
// outlast a reopened log and a change of leader. They are not stored, because no request survives a restart.
//
// The number of entries is limited. When one is dropped, its connection may still carry later batches. They are
// refused, and the connection is closed. The client then sends its unacknowledged batches again, in order.
//
// Pure. Owner: Broker. Any reactor.
#pragma once

#include <atomic>
#include <list>
#include <map>
#include <mutex>
#include <optional>
#include <set>

#include "common/base/error_code.h"
#include "common/base/time.h"

namespace castellan::broker {

// Identifies a batch of an idempotent producer.
struct SequencedBatch {
  struct Key {
    int64_t producer_id = -1;
    uint64_t topic = 0;  // a hash of the name or id in the request, since the broker may not know the topic
    int32_t partition = 0;
    friend auto operator<=>(const Key&, const Key&) = default;
  };

  Key key;
  int16_t epoch = 0;
  int32_t first_sequence = 0;
  int32_t last_sequence = 0;
  uint64_t connection = 0;
};

// What a log has of a producer. The last sequence is -1 if it has only a marker of that epoch.
struct LoggedSequence {
  int16_t epoch = 0;
  int32_t last_sequence = -1;
  bool is_of_ended_transaction = false;
};

class RefusedBatches {
 public:
  // About 15 MB. The entry that has been unused for the longest time is dropped first.
  static constexpr size_t default_capacity = 100'000;
  // How long the refused batch may stay away before the retry of a later one is accepted. Some clients retry each batch
  // on its own. On another connection the same sequence may be a first attempt, which has waited behind other requests.
  static constexpr std::chrono::seconds wait_on_same_connection{5};
  static constexpr std::chrono::seconds wait_on_other_connection{60};
  static constexpr std::chrono::minutes expiration{10};

  explicit RefusedBatches(size_t capacity = default_capacity) : capacity_(capacity) {}

  // Takes no lock. While it is true, check() returns NONE.
  bool empty() const { return empty_.load(std::memory_order_acquire); }
  // The error for a batch that must not reach the log yet, or NONE.
  ErrorCode check(const SequencedBatch& batch, std::optional<LoggedSequence> logged, MonotonicTime now) const;
  // True if this batch, or another one of its producer epoch and partition, was refused and has not returned.
  bool has_entry(const SequencedBatch& batch) const;
  // Takes the final result of each batch, before the next request of its connection is read.
  void on_response(const SequencedBatch& batch, ErrorCode error, MonotonicTime now);
  // True if an entry of this connection was dropped. The caller closes the connection in place of a response.
  bool must_close(uint64_t connection) const;

 private:
  // The sequences from first_sequence to last_sequence were refused, and have not returned.
  struct Entry {
    int32_t first_sequence = 0;
    int32_t last_sequence = 0;
    SequencedBatch latest;  // the batch that was refused last
    ErrorCode error = ErrorCode::NONE;
    MonotonicTime first_refused_at;  // the last time that first_sequence changed or was refused
    MonotonicTime used_at;
  };
  using Entries = std::list<Entry>;

  void on_refused(const SequencedBatch& batch, ErrorCode error, MonotonicTime now);
  void on_decided(const SequencedBatch& batch, MonotonicTime now);
  void drop_oldest(MonotonicTime now);
  bool has_lost_entry(uint64_t connection) const;
  void erase(Entries::iterator entry);

  const size_t capacity_;
  mutable std::mutex mutex_;
  Entries entries_;  // by used_at
  std::map<SequencedBatch::Key, Entries::iterator> by_key_;
  // The connections that have lost an entry. Beyond the capacity, a bound replaces the lowest numbers.
  std::set<uint64_t> to_close_;
  uint64_t close_all_below_ = 0;
  MonotonicTime last_dropped_at_;
  std::atomic<bool> empty_ = true;
};

}  // namespace castellan::broker
