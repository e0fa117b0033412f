// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "remote/objects/format/indexes.h"

#include "common/base/parse_number.h"
#include "common/base/trimmed.h"
#include "common/base/words.h"

namespace castellan::objects {
namespace {

constexpr size_t offset_entry_size = 8;
constexpr size_t time_entry_size = 12;
constexpr int32_t max_written_entries = 65536;
constexpr size_t max_kept_entries = 2048;
constexpr int max_wrong_entries = 3;

template <class... T>
void append_entry(Bytes& to, T... fields) {
  ((to.resize(to.size() + sizeof(T)), store_big_endian(to.data() + to.size() - sizeof(T), fields)), ...);
}

// `decode` returns nothing for an entry that does not follow the one before it.
template <class Entry, class Decode>
std::vector<Entry> thin_out(BytesView bytes, size_t entry_size, Entry previous, const Decode& decode) {
  if (bytes.size() % entry_size != 0) return {};
  // Apache Kafka preallocates an index with zeros.
  while (!bytes.empty() && std::ranges::all_of(bytes.last(entry_size), std::logical_not()))
    bytes = bytes.first(bytes.size() - entry_size);
  const size_t count = bytes.size() / entry_size;
  std::vector<Entry> kept;
  for (size_t i = 0; i < count; ++i) {
    const std::optional<Entry> entry = decode(bytes.data() + i * entry_size, previous);
    if (!entry) return {};
    if (i % (count / max_kept_entries + 1) == 0) kept.push_back(*entry);
    previous = *entry;
  }
  return kept;
}

}  // namespace

IndexBuilder::IndexBuilder(const catalog::RemoteSegment& segment, int32_t interval_bytes)
    : base_offset_(segment.start_offset),
      interval_bytes_(std::max(interval_bytes, segment.size / max_written_entries)) {}

void IndexBuilder::add(const record::BatchView& batch, uint64_t position) {
  if (batch.max_timestamp() > largest_timestamp_) {
    largest_timestamp_ = batch.max_timestamp();
    offset_of_largest_ = batch.last_offset();
  }
  if (position - indexed_position_ <= interval_bytes_) return;
  indexed_position_ = position;
  append_entry(offsets_, static_cast<int32_t>(batch.last_offset() - base_offset_), static_cast<int32_t>(position));
  add_time();
}

void IndexBuilder::add_time() {
  if (largest_timestamp_ <= indexed_timestamp_) return;
  indexed_timestamp_ = largest_timestamp_;
  append_entry(times_, largest_timestamp_, static_cast<int32_t>(offset_of_largest_ - base_offset_));
}

Bytes IndexBuilder::take_times() {
  add_time();
  return std::move(times_);
}

SeekIndex::SeekIndex(const catalog::RemoteSegment& segment, BytesView offsets, BytesView times)
    : start_offset_(segment.start_offset) {
  const auto offset_at = [&](const uint8_t* field) {
    return saturating_add(start_offset_, load_big_endian<uint32_t>(field));
  };
  offsets_ = thin_out(offsets, offset_entry_size, Cursor{}, [&](const uint8_t* bytes, const Cursor& previous) {
    const Cursor entry{load_big_endian<uint32_t>(bytes + 4), offset_at(bytes), true};
    const bool follows = entry.position >= previous.position && entry.offset >= previous.offset;
    const bool is_inside = entry.position < static_cast<uint64_t>(segment.size) && entry.offset < segment.end_offset;
    return follows && is_inside ? std::optional(entry) : std::nullopt;
  });
  times_ = thin_out(times, time_entry_size, Time{INT64_MIN, 0}, [&](const uint8_t* bytes, const Time& previous) {
    const Time entry{load_big_endian<int64_t>(bytes), offset_at(bytes + 8)};
    const bool follows = entry.timestamp > previous.timestamp && entry.offset >= previous.offset;
    return follows && entry.offset < segment.end_offset ? std::optional(entry) : std::nullopt;
  });
}

Cursor SeekIndex::seek(int64_t offset) const {
  const auto later = std::ranges::upper_bound(offsets_, offset, {}, &Cursor::offset);
  const bool is_start = later == offsets_.begin() || std::prev(later)->position == 0;
  return is_start ? Cursor{.offset = start_offset_} : *std::prev(later);
}

int64_t SeekIndex::seek_time(int64_t timestamp) const {
  const auto later = std::ranges::lower_bound(times_, timestamp, {}, &Time::timestamp);
  return later == times_.begin() ? start_offset_ : std::prev(later)->offset;
}

void SeekIndex::distrust(uint64_t position) {
  if (++wrong_entries_ >= max_wrong_entries) offsets_.clear();
  std::erase_if(offsets_, [&](const Cursor& entry) { return entry.position == position; });
}

Bytes encode_aborted(std::span<const log::AbortedTransaction> aborted) {
  Bytes bytes;
  for (const log::AbortedTransaction& entry : aborted)
    append_entry(bytes, int16_t{0}, entry.producer_id, entry.first_offset, entry.last_offset, entry.last_stable_offset);
  return bytes;
}

Result<std::vector<log::AbortedTransaction>> decode_aborted(BytesView bytes) {
  if (bytes.size() % log::aborted_transaction_size != 0)
    return fail(ErrorCode::CORRUPT_MESSAGE, "the transaction index cannot have {} bytes", bytes.size());
  std::vector<log::AbortedTransaction> entries;
  for (size_t at = 0; at < bytes.size(); at += log::aborted_transaction_size) {
    const auto field = [&](size_t i) { return load_big_endian<int64_t>(bytes.data() + at + 2 + 8 * i); };
    const log::AbortedTransaction entry{field(0), field(1), field(2), field(3)};
    const bool follows = entries.empty() || entry.last_offset > entries.back().last_offset;
    if (load_big_endian<int16_t>(bytes.data() + at) != 0 || !follows || entry.first_offset < 0 ||
        entry.last_offset < entry.first_offset) {
      return fail(ErrorCode::CORRUPT_MESSAGE, "the transaction index has an invalid entry at byte {}", at);
    }
    entries.push_back(entry);
  }
  return entries;
}

Bytes encode_epochs(std::span<const log::EpochEntry> epochs) {
  std::string text = fmt::format("0\n{}\n", epochs.size());
  for (const log::EpochEntry& entry : epochs) text += fmt::format("{} {}\n", entry.epoch, entry.start_offset);
  return to_bytes(text);
}

Result<std::vector<log::EpochEntry>> decode_epochs(BytesView bytes) {
  std::string_view text = as_text(bytes);
  const auto take_line = [&] {
    const size_t end = std::min(text.find('\n'), text.size());
    const std::string_view line = trimmed(text.substr(0, end), " \r");
    text.remove_prefix(std::min(end + 1, text.size()));
    return line;
  };
  const bool has_version = take_line() == "0";
  const auto count = parse_number<size_t>(take_line());
  std::vector<log::EpochEntry> epochs;
  for (log::EpochEntry previous{.epoch = -1, .start_offset = 0}; !text.empty(); previous = epochs.back()) {
    const auto fields = words::split(take_line(), ' ', 2);
    const auto epoch = parse_number<int32_t>(fields.front());
    const auto offset = parse_number<int64_t>(fields.back());
    if (fields.size() != 2 || !epoch || !offset || *epoch <= previous.epoch || *offset < previous.start_offset)
      return fail(ErrorCode::CORRUPT_MESSAGE, "the leader epochs have an invalid entry after epoch {}", previous.epoch);
    epochs.push_back({*epoch, *offset});
  }
  if (!has_version || count != epochs.size())
    return fail(ErrorCode::CORRUPT_MESSAGE, "the leader epochs have a wrong version or count");
  return epochs;
}

}  // namespace castellan::objects
