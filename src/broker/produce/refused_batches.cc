// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "broker/produce/refused_batches.h"

#include "protocol/record/batch.h"

namespace castellan::broker {
namespace {

// Clients send the same batch again after these errors. Some of them can follow the append, and the log may lose such
// a batch before the next one arrives.
bool producer_retries(ErrorCode error) {
  switch (error) {
    case ErrorCode::UNKNOWN_TOPIC_OR_PARTITION:
    case ErrorCode::UNKNOWN_TOPIC_ID:
    case ErrorCode::NOT_LEADER_OR_FOLLOWER:
    case ErrorCode::REQUEST_TIMED_OUT:
    case ErrorCode::NOT_ENOUGH_REPLICAS:
    case ErrorCode::NOT_ENOUGH_REPLICAS_AFTER_APPEND:
    case ErrorCode::KAFKA_STORAGE_ERROR:
    case ErrorCode::CONCURRENT_TRANSACTIONS: return true;
    default: return false;
  }
}

// Sequences wrap from INT32_MAX to 0.
bool is_later_sequence(int32_t sequence, int32_t than) {
  const int64_t distance = (int64_t{sequence} - than) & INT32_MAX;
  return distance > 0 && distance <= INT32_MAX / 2;
}

// The log has all earlier batches, or the producer is fenced.
bool log_can_judge(const SequencedBatch& batch, LoggedSequence logged) {
  if (logged.epoch != batch.epoch) return logged.epoch > batch.epoch;
  return !is_later_sequence(batch.first_sequence, record::sequence_plus(logged.last_sequence, 1));
}

}  // namespace

ErrorCode RefusedBatches::check(const SequencedBatch& batch, std::optional<LoggedSequence> logged,
                                MonotonicTime now) const {
  const bool follows_log = logged && log_can_judge(batch, *logged);
  if (follows_log && (!logged->is_of_ended_transaction || logged->epoch != batch.epoch)) return ErrorCode::NONE;
  const std::scoped_lock lock(mutex_);
  if (has_lost_entry(batch.connection)) return ErrorCode::REQUEST_TIMED_OUT;
  const auto found = by_key_.find(batch.key);
  if (found == by_key_.end()) return ErrorCode::NONE;
  const Entry& entry = *found->second;
  if (batch.epoch != entry.latest.epoch || !is_later_sequence(batch.first_sequence, entry.first_sequence))
    return ErrorCode::NONE;
  // After an abort, librdkafka may have given the logged sequences to the refused batch. So a batch that is in flight
  // behind that one only seems to follow the log.
  if (follows_log &&
      (batch.connection != entry.latest.connection || is_later_sequence(logged->last_sequence, entry.last_sequence)))
    return ErrorCode::NONE;
  const bool is_retry = !is_later_sequence(batch.first_sequence, entry.latest.first_sequence);
  const auto wait = batch.connection == entry.latest.connection ? wait_on_same_connection : wait_on_other_connection;
  return is_retry && now >= entry.first_refused_at + wait ? ErrorCode::NONE : entry.error;
}

bool RefusedBatches::has_entry(const SequencedBatch& batch) const {
  const std::scoped_lock lock(mutex_);
  const auto found = by_key_.find(batch.key);
  return found != by_key_.end() && found->second->latest.epoch >= batch.epoch;
}

void RefusedBatches::on_response(const SequencedBatch& batch, ErrorCode error, MonotonicTime now) {
  const bool refused = producer_retries(error);
  if (!refused && empty()) return;
  const std::scoped_lock lock(mutex_);
  while (!entries_.empty() && now >= entries_.front().used_at + expiration) erase(entries_.begin());
  if (now >= last_dropped_at_ + expiration) {
    to_close_.clear();
    close_all_below_ = 0;
  }
  if (refused) on_refused(batch, error, now);
  else on_decided(batch, now);
  if (entries_.size() > capacity_) drop_oldest(now);
  empty_.store(entries_.empty() && to_close_.empty(), std::memory_order_release);
}

bool RefusedBatches::must_close(uint64_t connection) const {
  if (empty()) return false;
  const std::scoped_lock lock(mutex_);
  return has_lost_entry(connection);
}

bool RefusedBatches::has_lost_entry(uint64_t connection) const {
  return connection < close_all_below_ || to_close_.contains(connection);
}

void RefusedBatches::drop_oldest(MonotonicTime now) {
  to_close_.insert(entries_.front().latest.connection);
  if (to_close_.size() > capacity_)
    close_all_below_ = std::max(close_all_below_, to_close_.extract(to_close_.begin()).value() + 1);
  last_dropped_at_ = now;
  erase(entries_.begin());
}

void RefusedBatches::on_refused(const SequencedBatch& batch, ErrorCode error, MonotonicTime now) {
  const auto [place, is_new] = by_key_.try_emplace(batch.key);
  if (is_new) place->second = entries_.emplace(entries_.end());
  Entry& entry = *place->second;
  if (!is_new && batch.epoch < entry.latest.epoch) return;
  const bool is_first = is_new || batch.epoch > entry.latest.epoch;
  if (is_first || !is_later_sequence(batch.first_sequence, entry.first_sequence)) {
    entry.first_sequence = batch.first_sequence;
    entry.first_refused_at = now;
  }
  if (is_first || is_later_sequence(batch.last_sequence, entry.last_sequence))
    entry.last_sequence = batch.last_sequence;
  entry.latest = batch;
  entry.error = error;
  entry.used_at = now;
  entries_.splice(entries_.end(), entries_, place->second);
}

// The batch is stored or has failed permanently, so the producer does not send it again.
void RefusedBatches::on_decided(const SequencedBatch& batch, MonotonicTime now) {
  const auto found = by_key_.find(batch.key);
  if (found == by_key_.end()) return;
  Entry& entry = *found->second;
  if (batch.epoch < entry.latest.epoch) return;
  if (batch.epoch > entry.latest.epoch || !is_later_sequence(entry.last_sequence, batch.last_sequence))
    return erase(found->second);
  if (is_later_sequence(entry.first_sequence, batch.last_sequence)) return;
  entry.first_sequence = record::sequence_plus(batch.last_sequence, 1);
  entry.first_refused_at = now;
}

void RefusedBatches::erase(Entries::iterator entry) {
  by_key_.erase(entry->latest.key);
  entries_.erase(entry);
}

}  // namespace castellan::broker
