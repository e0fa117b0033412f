// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What the coordinator knows of one transactional id, and its record in __transaction_state
// (doc/internals/formats/transaction-state.md). Plain data; timestamps are wall clock milliseconds.

#pragma once

#include <set>
#include <string>

#include "common/base/topic_partition.h"
#include "coordinator/runtime/messages.h"

namespace castellan::transaction {

// Numbers on disk. The last two are never stored: they are names that tools may ask for.
enum class State : int8_t {
  EMPTY,
  ONGOING,
  PREPARE_COMMIT,
  PREPARE_ABORT,
  COMPLETE_COMMIT,
  COMPLETE_ABORT,
  DEAD,
  PREPARE_EPOCH_FENCE
};

std::string_view name_of(State state);
std::optional<State> state_named(std::string_view name);

// From this transaction version on each transaction has a producer epoch of its own (KIP-890).
inline constexpr int8_t version_with_epoch_bump = 2;
// The timeout that says that somebody else decides, however long it takes (KIP-939).
inline constexpr int32_t two_phase_timeout_ms = INT32_MAX;

struct Producer {
  int64_t id = -1;
  int16_t epoch = -1;

  // The last epoch is kept for the marker that fences the one before.
  bool exhausted() const { return epoch >= INT16_MAX - 1; }
  friend bool operator==(const Producer&, const Producer&) = default;
};

using TopicPartitions = std::set<TopicPartition>;

// As messages have them: a list of {name, indexes}.
template <class Topic>
std::vector<Topic> by_topic(const TopicPartitions& partitions) {
  std::vector<Topic> topics;
  for (auto at = partitions.begin(); at != partitions.end();) {
    const std::string& name = at->topic;
    std::vector<int32_t> indexes;
    for (; at != partitions.end() && at->topic == name; ++at) indexes.push_back(at->index);
    topics.push_back({name, std::move(indexes)});
  }
  return topics;
}

struct Transaction {
  Producer producer;
  int64_t previous_producer_id = -1;  // before the last change, for a client that repeats the request that made it
  int64_t next_producer_id = -1;      // once the markers are written, when the epochs are used up
  int16_t last_epoch = -1;            // before a bump that may be asked for again
  int32_t timeout_ms = 0;
  State state = State::EMPTY;
  int8_t version = 0;          // the transaction version by which it runs
  TopicPartitions partitions;  // while it is prepared: those that still lack their marker
  int64_t start_timestamp = -1;
  int64_t update_timestamp = -1;

  bool is_prepared() const { return state == State::PREPARE_COMMIT || state == State::PREPARE_ABORT; }
  bool is_idle() const { return state != State::ONGOING && !is_prepared(); }
  bool commits() const { return state == State::PREPARE_COMMIT || state == State::COMPLETE_COMMIT; }
  friend bool operator==(const Transaction&, const Transaction&) = default;
};

// An id and what is known of it; none: it is forgotten.
struct Entry {
  std::string id;
  std::optional<Transaction> transaction;
};

// `level`: of the feature transaction.version.
runtime::Record record_of(const Entry& entry, int16_t level);
// None for a record of a type or version that a later release wrote. CORRUPT_MESSAGE when it cannot be read.
Result<std::optional<Entry>> entry_of(const runtime::LoadedRecord& record);

}  // namespace castellan::transaction
