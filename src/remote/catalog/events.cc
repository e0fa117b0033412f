// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "remote/catalog/events.h"

#include "common/base/check.h"
#include "common/base/key_hash.h"
#include "protocol/wire/messages/remote_log_segment_metadata_record.h"
#include "protocol/wire/messages/remote_log_segment_metadata_update_record.h"
#include "protocol/wire/record_frame.h"

namespace castellan::catalog {

namespace {

using StartRecord = wire::RemoteLogSegmentMetadataRecord;
using UpdateRecord = wire::RemoteLogSegmentMetadataUpdateRecord;

constexpr uint32_t start_type = 0, update_type = 1, last_known_type = 3;

// Both record types have these fields.
template <class Record>
Record record_of(const RemoteSegment& segment) {
  Record record;
  auto& partition = record.remote_log_segment_id.topic_id_partition;
  partition.name = segment.topic;
  partition.id = segment.partition.topic.value;
  partition.partition = segment.partition.index;
  record.remote_log_segment_id.id = segment.id;
  record.broker_id = segment.broker.value;
  record.event_timestamp_ms = segment.event_timestamp;
  record.custom_metadata = segment.custom_metadata;
  record.remote_log_segment_state = static_cast<int8_t>(segment.state);
  return record;
}

template <class Record>
Bytes framed(const Record& record) {
  wire::Writer writer;
  const auto written = wire::encode_metadata_record(Record::info(), &record, 0, writer);
  CHECK(written.has_value(), "{}", written.error().message);
  return writer.take_bytes();
}

template <class Record>
Result<Record> decode_body(BytesView body) {
  auto record = wire::decode_exactly<Record>(0, body);
  if (!record) return fail(ErrorCode::CORRUPT_MESSAGE, "{}", record.error().message);
  const int8_t state = record->remote_log_segment_state;
  if (state < 0 || state > static_cast<int8_t>(SegmentState::delete_finished)) {
    return fail(ErrorCode::CORRUPT_MESSAGE, "segment {} has the unknown state {}", record->remote_log_segment_id.id,
                state);
  }
  return record;
}

template <class Record>
TopicIdPartition partition_of(const Record& record) {
  const auto& named = record.remote_log_segment_id.topic_id_partition;
  return {TopicId{named.id}, named.partition};
}

// Apache Kafka reads the entries into a map, so their order in the record means nothing.
Result<std::vector<log::EpochEntry>> epochs_of(const StartRecord& record) {
  std::vector<log::EpochEntry> epochs;
  epochs.reserve(record.segment_leader_epochs.size());
  for (const auto& entry : record.segment_leader_epochs) epochs.push_back({entry.leader_epoch, entry.offset});
  std::ranges::sort(epochs);
  const auto falls = [](const log::EpochEntry& first, const log::EpochEntry& second) {
    return first.epoch == second.epoch || first.start_offset > second.start_offset;
  };
  if (epochs.empty() || epochs.front().epoch < 0 || epochs.front().start_offset < 0 ||
      std::ranges::adjacent_find(epochs, falls) != epochs.end()) {
    return fail(ErrorCode::CORRUPT_MESSAGE, "the leader epochs of segment {} are missing or do not rise",
                record.remote_log_segment_id.id);
  }
  return epochs;
}

Result<Event> decode_start(BytesView body) {
  TRY(auto record, decode_body<StartRecord>(body));
  if (record.start_offset < 0 || record.end_offset < record.start_offset || record.end_offset == INT64_MAX ||
      record.segment_size_in_bytes < 0) {
    return fail(ErrorCode::CORRUPT_MESSAGE, "segment {} has the offsets {} to {} and {} bytes",
                record.remote_log_segment_id.id, record.start_offset, record.end_offset, record.segment_size_in_bytes);
  }
  TRY(auto epochs, epochs_of(record));
  return RemoteSegment{.topic = record.remote_log_segment_id.topic_id_partition.name,
                       .partition = partition_of(record),
                       .id = record.remote_log_segment_id.id,
                       .start_offset = record.start_offset,
                       .end_offset = record.end_offset + 1,
                       .broker = NodeId{record.broker_id},
                       .max_timestamp = record.max_timestamp_ms,
                       .event_timestamp = record.event_timestamp_ms,
                       .epochs = std::move(epochs),
                       .size = record.segment_size_in_bytes,
                       .custom_metadata = std::move(record.custom_metadata),
                       .state = static_cast<SegmentState>(record.remote_log_segment_state),
                       .has_no_transaction_index = record.txn_index_empty};
}

Result<Event> decode_update(BytesView body) {
  TRY(auto record, decode_body<UpdateRecord>(body));
  return SegmentUpdate{.partition = partition_of(record),
                       .id = record.remote_log_segment_id.id,
                       .broker = NodeId{record.broker_id},
                       .event_timestamp = record.event_timestamp_ms,
                       .custom_metadata = std::move(record.custom_metadata),
                       .state = static_cast<SegmentState>(record.remote_log_segment_state)};
}

}  // namespace

int32_t metadata_partition(const TopicIdPartition& partition, int32_t partitions) {
  CHECK(partitions > 0);
  const auto long_hash = [](uint64_t value) { return static_cast<uint32_t>(value ^ value >> 32); };
  const Uuid& topic = partition.topic.value;
  uint32_t hash = 1;  // This is Java's Objects.hash.
  for (const uint32_t part : {long_hash(topic.low), long_hash(topic.high), static_cast<uint32_t>(partition.index)})
    hash = 31 * hash + part;
  std::array<uint8_t, sizeof(hash)> key{};
  store_big_endian(key.data(), hash);
  return static_cast<int32_t>(partition_of_key(key, static_cast<size_t>(partitions)));
}

Bytes encode_event(const RemoteSegment& segment) {
  if (segment.state != SegmentState::copy_started) return framed(record_of<UpdateRecord>(segment));
  auto record = record_of<StartRecord>(segment);
  record.start_offset = segment.start_offset;
  record.end_offset = segment.end_offset - 1;
  record.max_timestamp_ms = segment.max_timestamp;
  for (const log::EpochEntry& entry : segment.epochs)
    record.segment_leader_epochs.push_back({.leader_epoch = entry.epoch, .offset = entry.start_offset});
  record.segment_size_in_bytes = segment.size;
  record.txn_index_empty = segment.has_no_transaction_index;
  return framed(record);
}

Result<Event> decode_event(BytesView value) {
  if (value.empty()) return Event{};
  wire::Reader reader(value, wire::DecodeMode::STRICT);
  const auto head = wire::read_metadata_record_head(reader);
  if (!head) return fail(ErrorCode::CORRUPT_MESSAGE, "the record ends within its frame");
  if (head->frame_version != 1 || head->type > last_known_type || head->version != 0) {
    return fail(ErrorCode::UNSUPPORTED_VERSION, "frame version {}, record type {} and version {} are unknown",
                head->frame_version, head->type, head->version);
  }
  const BytesView body = value.subspan(reader.position());
  if (head->type == start_type) return decode_start(body);
  if (head->type == update_type) return decode_update(body);
  return Event{};
}

std::optional<TopicIdPartition> event_partition(const Event& event) {
  if (const auto* segment = std::get_if<RemoteSegment>(&event)) return segment->partition;
  if (const auto* update = std::get_if<SegmentUpdate>(&event)) return update->partition;
  return std::nullopt;
}

}  // namespace castellan::catalog
