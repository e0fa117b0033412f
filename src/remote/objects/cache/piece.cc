// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "remote/objects/cache/piece.h"

#include <algorithm>

#include "common/base/crc32c.h"
#include "log/integrity/verified_ranges.h"
#include "remote/objects/format/keys.h"

namespace castellan::objects {
namespace {

// The reader collects a batch of up to this size without a doubt about its length.
constexpr size_t max_trusted_batch_bytes = 16 << 20;

// A batch's CRC does not cover its length. A wrong length could make the reader hold the rest of the segment in memory.
// The real end of the batch is where the next offset follows and the CRC is right.
//
// `bytes` are the beginning of a batch. Earlier calls have seen all but the last `new_bytes` of them.
bool ends_before_its_length(BytesView bytes, size_t new_bytes) {
  if (bytes.size() < record::batch_header_size) return false;
  const record::BatchView batch(bytes.first(record::batch_header_size));
  if (batch.magic() != record::current_magic || batch.size() <= max_trusted_batch_bytes) return false;
  const size_t seen = bytes.size() - std::min(bytes.size(), new_bytes + sizeof(int64_t));
  const size_t limit = std::min<size_t>(batch.size(), bytes.size() - sizeof(int64_t) + 1);
  const int64_t next_offset = batch.next_offset();
  size_t summed = record::header::attributes;
  uint32_t crc = 0;
  for (size_t end = std::max<size_t>(seen, record::batch_header_size); end < limit; ++end) {
    if (load_big_endian<int64_t>(bytes.data() + end) != next_offset) continue;
    crc = crc32c(bytes.subspan(summed, end - summed), crc);
    summed = end;
    if (crc == batch.crc()) return true;
  }
  return false;
}

}  // namespace

std::span<const Piece::Batch> Piece::batches_from(int64_t offset) const {
  const auto end_of = [this](const Batch& batch) { return from_offset + batch.end_offset; };
  return {std::ranges::upper_bound(batches, offset, {}, end_of), batches.end()};
}

Result<bool> Piece::is_intact(MonotonicTime now) const {
  if (now < verified_until) return true;
  Bytes bytes(size());
  TRY(const size_t got, place.file->file->read_at(place.position, bytes));
  if (got < bytes.size() || crc32c(bytes) != checksum) return false;
  verified_until = now + std::chrono::milliseconds(log::VerifiedRanges::lifetime_ms);
  return true;
}

ScanResult scan_block(Scan scan, ByteRange block, BytesView stored_bytes, const StoredSegment& stored,
                      const catalog::RemoteSegment& segment, CacheFiles& files) {
  Bytes buffer = std::exchange(scan.carry, {});
  if (auto decoded = stored.decode_block(block, stored_bytes, buffer); !decoded) {
    scan.suspect_end = block.end();
    scan.suspicion = decoded.error().message;
  }
  const Cursor begin = scan.cursor;
  // The first block of a scan may begin before the cursor.
  const BytesView bytes = BytesView(buffer).last(block.end() - begin.position);

  auto piece = std::make_shared<Piece>();
  piece->from_offset = begin.offset;
  const auto add = [&](const record::BatchView& batch, uint64_t position) {
    if (begin.is_claimed && position == begin.position) piece->from_offset = batch.base_offset();
    piece->max_timestamp = std::max(piece->max_timestamp, batch.max_timestamp());
    piece->batches.push_back({.base_offset = static_cast<uint32_t>(batch.base_offset() - piece->from_offset),
                              .end_offset = static_cast<uint32_t>(batch.next_offset() - piece->from_offset),
                              .position = static_cast<uint32_t>(position - begin.position),
                              .size = static_cast<uint32_t>(batch.size()),
                              .max_timestamp = batch.max_timestamp()});
  };
  ScanResult result;
  if (const auto walked = walk_batches(bytes, segment, scan.suspect_end, scan.cursor, add); !walked) {
    const std::string cause = scan.cursor.position < scan.suspect_end ? " (" + scan.suspicion + ")" : "";
    result.outcome =
        fail(ErrorCode::CORRUPT_MESSAGE, "{}: {}{}", stored.key(log_suffix), walked.error().message, cause);
  }
  if (!piece->batches.empty()) {
    piece->batches.shrink_to_fit();
    piece->next = scan.cursor;
    piece->checksum = crc32c(bytes.first(piece->size()));
    piece->place = files.append(bytes.first(piece->size()), sizeof(Piece::Batch) * piece->batches.size());
    result.piece = std::move(piece);
  }
  // A batch of many blocks is not copied for each of them.
  const BytesView rest = bytes.subspan(scan.cursor.position - begin.position);
  if (result.outcome && !stored.manifest().checksums && ends_before_its_length(rest, block.length)) {
    result.outcome = fail(ErrorCode::CORRUPT_MESSAGE, "{}: the batch at byte {} has a wrong length",
                          stored.key(log_suffix), scan.cursor.position);
  }
  if (result.outcome) scan.carry = rest.size() == buffer.size() ? std::move(buffer) : to_bytes(rest);
  result.scan = std::move(scan);
  return result;
}

}  // namespace castellan::objects
