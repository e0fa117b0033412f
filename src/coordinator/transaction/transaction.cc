// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "coordinator/transaction/transaction.h"

#include <algorithm>
#include <array>

#include "common/base/planted_fault.h"
#include "coordinator/runtime/record_codec.h"
#include "protocol/wire/messages/transaction_log_key.h"
#include "protocol/wire/messages/transaction_log_value.h"

namespace castellan::transaction {

namespace {

using Key = wire::TransactionLogKey;
using Value = wire::TransactionLogValue;

// The tag of LastProducerEpoch (KAFKA-20357). The schema is that of Apache Kafka 4.4, which lacks it and skips it.
constexpr uint32_t last_epoch_tag = 4;

constexpr std::array<std::string_view, 8> state_names{"Empty",        "Ongoing",          "PrepareCommit",
                                                      "PrepareAbort", "CompleteCommit",   "CompleteAbort",
                                                      "Dead",         "PrepareEpochFence"};

}  // namespace

std::string_view name_of(State state) { return state_names.at(static_cast<size_t>(state)); }

std::optional<State> state_named(std::string_view name) {
  const auto* found = std::ranges::find(state_names, name);
  if (found == state_names.end()) return std::nullopt;
  return static_cast<State>(found - state_names.begin());
}

runtime::Record record_of(const Entry& entry, int16_t level) {
  if (!entry.transaction) return runtime::tombstone(Key{entry.id});
  const Transaction& transaction = *entry.transaction;
  Value value{.producer_id = transaction.producer.id,
              .producer_epoch = transaction.producer.epoch,
              .transaction_timeout_ms = transaction.timeout_ms,
              .transaction_status = static_cast<int8_t>(transaction.state),
              .transaction_partitions = by_topic<Value::PartitionsSchema>(transaction.partitions),
              .transaction_last_update_timestamp_ms = transaction.update_timestamp,
              .transaction_start_timestamp_ms = transaction.start_timestamp};
  if (transaction.state == State::EMPTY) value.transaction_partitions.reset();
  if (level == 0) return runtime::record_of(Key{entry.id}, value, 0);
  value.previous_producer_id = transaction.previous_producer_id;
  value.next_producer_id = transaction.next_producer_id;
  value.client_transaction_version = static_cast<uint8_t>(transaction.version);
  if (transaction.last_epoch >= 0) {
    Bytes epoch(sizeof(int16_t));
    store_big_endian(epoch.data(), transaction.last_epoch);
    value.unknown_tagged_fields.push_back({last_epoch_tag, std::move(epoch)});
  }
  return runtime::record_of(Key{entry.id}, value, 1);
}

Result<std::optional<Entry>> entry_of(const runtime::LoadedRecord& record) {
  TRY(const int16_t type, runtime::prefix_of(record.key));
  if (type != Key::info().key) return std::nullopt;
  TRY(auto key, runtime::decode_key<Key>(record.key));
  Entry entry{std::move(key.transactional_id)};
  if (!record.value) return entry;
  TRY(const int16_t version, runtime::prefix_of(*record.value));
  if (!Value::info().valid.contains(version)) return std::nullopt;
  TRY(const auto value, runtime::decode_value<Value>(*record.value));
  const auto state = static_cast<State>(value.transaction_status);
  if (state == State::DEAD) return entry;
  if (state < State::EMPTY || state > State::DEAD) {
    return fail(ErrorCode::CORRUPT_MESSAGE, "record {} gives transactional id {} the unknown state {}", record.offset,
                entry.id, value.transaction_status);
  }
  Transaction transaction{.producer = {value.producer_id, value.producer_epoch},
                          .previous_producer_id = value.previous_producer_id,
                          .next_producer_id = value.next_producer_id,
                          .timeout_ms = value.transaction_timeout_ms,
                          .state = state,
                          .version = static_cast<int8_t>(value.client_transaction_version),
                          .start_timestamp = value.transaction_start_timestamp_ms,
                          .update_timestamp = value.transaction_last_update_timestamp_ms};
  for (const auto& [tag, bytes] : value.unknown_tagged_fields)
    if (tag == last_epoch_tag && bytes.size() == sizeof(int16_t))
      transaction.last_epoch = load_big_endian<int16_t>(bytes.data());
  if (value.transaction_partitions && !transaction.is_idle() && !planted(Fault::partitions_not_loaded)) {
    for (const auto& topic : *value.transaction_partitions)
      for (const int32_t index : topic.partition_ids) transaction.partitions.insert({topic.topic, index});
  }
  entry.transaction = std::move(transaction);
  return entry;
}

}  // namespace castellan::transaction
