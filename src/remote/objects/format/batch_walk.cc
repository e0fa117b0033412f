// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "remote/objects/format/batch_walk.h"

#include "protocol/record/old_format.h"

namespace castellan::objects {
namespace {

// The length may be what is wrong in a suspect block. The reader does not collect more than this to find out.
constexpr size_t max_suspect_batch_bytes = 16 << 20;

template <class... Args>
std::unexpected<Error> damage_at(const Cursor& cursor, fmt::format_string<Args...> format, Args&&... args) {
  return fail(ErrorCode::CORRUPT_MESSAGE, "the batch at byte {} {}", cursor.position,
              fmt::format(format, std::forward<Args>(args)...));
}

Result<void> check_header(const record::BatchView& batch, const catalog::RemoteSegment& segment, const Cursor& cursor) {
  if (batch.magic() != record::current_magic && !record::is_old(batch))
    return damage_at(cursor, "has magic {}", batch.magic());
  const size_t least = record::is_old(batch) ? record::old_message_size_min : record::batch_header_size;
  if (batch.size() < least || batch.size() > segment.size - cursor.position)
    return damage_at(cursor, "claims {} bytes", batch.size());
  const int64_t lowest = cursor.is_claimed ? segment.start_offset : cursor.offset;
  const int64_t highest = cursor.is_claimed ? cursor.offset : segment.end_offset - 1;
  if (batch.base_offset() < lowest || batch.last_offset_delta() < 0 || batch.last_offset() > highest ||
      batch.last_offset() - segment.start_offset > INT32_MAX) {
    return damage_at(cursor, "has the offsets {} to {}, which are not within {} to {}", batch.base_offset(),
                     batch.last_offset(), lowest, highest);
  }
  return {};
}

// `bytes` begin with that batch. The result is false if they are too few to judge it.
Result<bool> check_batch_at(const record::BatchView& batch, BytesView bytes, const catalog::RemoteSegment& segment,
                            const Cursor& cursor, bool is_suspect) {
  TRY_VOID(check_header(batch, segment, cursor));
  const bool is_expected = (cursor.is_claimed ? batch.last_offset() : batch.base_offset()) == cursor.offset;
  if (is_suspect && (!is_expected || !has_recorded_epoch(batch, segment) || batch.size() > max_suspect_batch_bytes))
    return damage_at(cursor, "is in a block with a wrong checksum");
  const bool is_followed = segment.size - cursor.position - batch.size() >= sizeof(int64_t);
  if (bytes.size() < batch.size() + (!is_expected && is_followed ? sizeof(int64_t) : 0)) return false;
  const BytesView whole = bytes.first(batch.size());
  if (!(record::is_old(batch) ? record::old_checksum_valid(whole) : record::BatchView(whole).crc_valid()))
    return damage_at(cursor, "has a wrong CRC");
  if (is_expected) return true;
  const int64_t follows = is_followed ? load_big_endian<int64_t>(bytes.data() + batch.size()) : segment.end_offset;
  if (follows < batch.next_offset() || (cursor.is_claimed && follows != batch.next_offset()))
    return damage_at(cursor, "ends with offset {}, but offset {} follows it", batch.last_offset(), follows);
  return true;
}

}  // namespace

bool has_recorded_epoch(const record::BatchView& batch, const catalog::RemoteSegment& segment) {
  const auto later = std::ranges::upper_bound(segment.epochs, batch.last_offset(), {}, &log::EpochEntry::start_offset);
  return record::is_old(batch) || later == segment.epochs.begin() || std::prev(later)->epoch == batch.leader_epoch();
}

Result<void> walk_batches(BytesView bytes, const catalog::RemoteSegment& segment, uint64_t suspect_end, Cursor& cursor,
                          const BatchVisitor& visit) {
  while (cursor.position < static_cast<uint64_t>(segment.size)) {
    const bool is_old =
        bytes.size() > record::header::magic && record::is_old_magic(static_cast<int8_t>(bytes[record::header::magic]));
    if (bytes.size() < (is_old ? record::old_prefix_wanted : record::batch_header_size)) {
      if (cursor.position + bytes.size() < static_cast<uint64_t>(segment.size)) return {};
      return damage_at(cursor, "is cut off");
    }
    const auto old_header = is_old ? record::old_header(bytes) : std::nullopt;
    const record::BatchView batch(old_header ? BytesView(*old_header) : bytes.first(record::batch_header_size));
    TRY(const bool is_good, check_batch_at(batch, bytes, segment, cursor, cursor.position < suspect_end));
    if (!is_good) return {};
    visit(batch, cursor.position);
    bytes = bytes.subspan(batch.size());
    cursor = {.position = cursor.position + batch.size(), .offset = batch.next_offset()};
  }
  cursor.offset = segment.end_offset;
  return {};
}

}  // namespace castellan::objects
