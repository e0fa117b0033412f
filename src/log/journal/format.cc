// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "log/journal/format.h"

#include <algorithm>

#include "common/base/check.h"
#include "common/base/crc32c.h"
#include "protocol/record/batch.h"

namespace castellan::log {

namespace {

constexpr uint32_t journal_magic = 0x434a4e4c;  // "CJNL"
constexpr size_t checksum_bytes = 4;

// Stores or loads one big-endian field after the other. The caller has checked the bounds.
template <class Byte>
struct JournalFields {
  template <class T>
  void put(T value) {
    store_big_endian(std::exchange(at, at + sizeof(T)), value);
  }
  void put_topic(TopicId topic) {
    put(topic.value.high);
    put(topic.value.low);
  }
  template <class T>
  T take() {
    return load_big_endian<T>(std::exchange(at, at + sizeof(T)));
  }
  TopicId take_topic() { return TopicId{Uuid{take<uint64_t>(), take<uint64_t>()}}; }

  Byte* at;
};

void store_leading_checksum(std::span<uint8_t> bytes) {
  store_big_endian(bytes.data(), crc32c(bytes.subspan(checksum_bytes)));
}

bool has_leading_checksum(BytesView bytes) {
  return load_big_endian<uint32_t>(bytes.data()) == crc32c(bytes.subspan(checksum_bytes));
}

}  // namespace

std::string journal_file_name(size_t number) { return fmt::format("{}.{}", journal_name, number); }

Bytes encode_journal_header(const JournalHeader& header) {
  const wire::SyncedRun run = header.run.value_or(wire::SyncedRun{});
  CHECK(run.unsynced_topics.size() <= max_unsynced_topics);
  Bytes block(journal_block_bytes);
  JournalFields<uint8_t> fields{block.data() + checksum_bytes};
  fields.put(journal_magic);
  fields.put(header.version);
  fields.put(header.id);
  fields.put(header.start);
  fields.put(header.files);
  fields.put(run.broker_epoch);
  fields.put(static_cast<uint16_t>(run.unsynced_topics.size()));
  for (const TopicId topic : run.unsynced_topics) fields.put_topic(topic);
  store_leading_checksum(block);
  return block;
}

std::optional<JournalHeader> decode_journal_header(BytesView block) {
  if (block.size() < journal_block_bytes || !has_leading_checksum(block.first(journal_block_bytes)))
    return std::nullopt;
  JournalFields<const uint8_t> fields{block.data() + checksum_bytes};
  if (fields.take<uint32_t>() != journal_magic) return std::nullopt;
  JournalHeader header{.version = fields.take<int16_t>()};
  if (header.version != journal_version) return header;
  header.id = fields.take<uint64_t>();
  header.start = fields.take<uint64_t>();
  header.files = fields.take<uint32_t>();
  wire::SyncedRun run{.broker_epoch = fields.take<int64_t>()};
  const auto topics = fields.take<uint16_t>();
  if (topics > max_unsynced_topics || header.start % journal_block_bytes != 0) return std::nullopt;
  for (size_t i = 0; i < topics; ++i) run.unsynced_topics.push_back(fields.take_topic());
  if (run.broker_epoch >= 0) header.run = std::move(run);
  return header;
}

void append_journal_entry(Bytes& to, const JournalEntry& entry) {
  std::array<uint8_t, journal_entry_header_bytes> header{};
  JournalFields<uint8_t> fields{header.data()};
  fields.put_topic(entry.partition.topic);
  fields.put(entry.partition.index);
  fields.put(entry.first_offset);
  fields.put(entry.end_offset);
  fields.put(entry.preceding_epoch);
  fields.put(static_cast<uint32_t>(entry.batches.size()));
  to.append_range(header);
  to.append_range(entry.batches);
}

std::optional<JournalEntry> decode_journal_entry(BytesView bytes) {
  if (bytes.size() < journal_entry_header_bytes) return std::nullopt;
  JournalFields<const uint8_t> fields{bytes.data()};
  JournalEntry entry{.partition = {fields.take_topic(), fields.take<int32_t>()},
                     .first_offset = fields.take<int64_t>(),
                     .end_offset = fields.take<int64_t>(),
                     .preceding_epoch = fields.take<int32_t>()};
  const auto length = fields.take<uint32_t>();
  const bool has_offsets = entry.first_offset >= 0 && entry.end_offset >= entry.first_offset;
  if (length > bytes.size() - journal_entry_header_bytes || !has_offsets) return std::nullopt;
  entry.batches = bytes.subspan(journal_entry_header_bytes, length);
  return entry;
}

bool has_contiguous_batches(const JournalEntry& entry) {
  int64_t next_offset = entry.first_offset;
  record::BatchScanner scanner(entry.batches);
  while (const auto batch = scanner.next().value_or(std::nullopt)) {
    const bool fits = batch->last_offset_delta() >= 0 && batch->last_offset_delta() < entry.end_offset - next_offset;
    if (batch->magic() != record::current_magic || batch->base_offset() != next_offset || !fits) return false;
    next_offset = batch->next_offset();
  }
  return scanner.remaining().empty() && next_offset == entry.end_offset;
}

void encode_journal_group(std::span<uint8_t> blocks, uint64_t journal_id, uint64_t address, BytesView entries) {
  CHECK(blocks.size() == round_up_to_blocks(journal_group_header_bytes + entries.size()));
  JournalFields<uint8_t> fields{blocks.data() + checksum_bytes};
  fields.put(journal_id);
  fields.put(address);
  fields.put(static_cast<uint32_t>(entries.size()));
  fields.put(crc32c(entries));
  store_leading_checksum(blocks.first(journal_group_header_bytes));
  std::fill(std::ranges::copy(entries, fields.at).out, std::to_address(blocks.end()), 0);
}

std::optional<JournalGroup> decode_journal_group(BytesView bytes) {
  if (bytes.size() < journal_group_header_bytes || !has_leading_checksum(bytes.first(journal_group_header_bytes)))
    return std::nullopt;
  JournalFields<const uint8_t> fields{bytes.data() + checksum_bytes};
  const JournalGroup group{fields.take<uint64_t>(), fields.take<uint64_t>(), fields.take<uint32_t>()};
  if (group.address % journal_block_bytes != 0 || group.address > INT64_MAX) return std::nullopt;
  return group;
}

std::optional<BytesView> journal_group_entries(const JournalGroup& group, BytesView bytes) {
  if (bytes.size() < group.size()) return std::nullopt;
  const BytesView entries = bytes.subspan(journal_group_header_bytes, group.entry_bytes);
  const auto checksum = load_big_endian<uint32_t>(bytes.data() + journal_group_header_bytes - checksum_bytes);
  return checksum == crc32c(entries) ? std::optional(entries) : std::nullopt;
}

}  // namespace castellan::log
