// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "log/integrity/integrity.h"

#include "log/segment.h"
#include "system/io/cached_reads.h"

namespace castellan::log {

DamagedRange DamagedRange::of(const BadBytes& bad, std::string file, int64_t segment_end_offset) {
  const int64_t end = bad.good_follows ? bad.resumed_offset : segment_end_offset;
  return {bad.next_offset, end, std::move(file), bad.position, bad.end - bad.position, bad.reason};
}

std::string DamagedRange::text() const {
  return fmt::format("{} is damaged at byte {} ({} bytes, offsets {} to {}): {}", file, position, length, first_offset,
                     end_offset - 1, reason);
}

Result<void> Integrity::check_readable(int64_t offset, int64_t end_offset) const {
  for (const DamagedRange& range : damaged_) {
    if (range.kind == DamagedRange::Kind::bytes && range.overlaps(offset, end_offset))
      return fail(ErrorCode::CORRUPT_MESSAGE, "offset {} cannot be read: {}", offset, range.text());
  }
  return {};
}

// A replay that has passed over damage may have missed a transaction marker. Readers and the cleaner distrust its
// result only while the damage is known, so no open may forget it.
void Integrity::update_manifest() {
  std::set<int64_t> bases;
  for (const DamagedRange& range : damaged_) bases.insert(*parse_segment_file_name(io::base_name(range.file)));
  manifest_.set_damaged(std::move(bases));
}

void Integrity::add_known(DamagedRange range) {
  const auto at = std::ranges::upper_bound(damaged_, range.first_offset, {}, &DamagedRange::first_offset);
  damaged_.insert(at, std::move(range));
  update_manifest();
}

void Integrity::drop_if(const std::function<bool(const DamagedRange&)>& which) {
  std::erase_if(damaged_, which);
  update_manifest();
}

void Integrity::report(DamagedRange range, bool is_accepted) {
  const auto is_same = [&](const DamagedRange& known) { return known.file == range.file && known.kind == range.kind; };
  if (range.kind != DamagedRange::Kind::bytes && std::ranges::any_of(damaged_, is_same)) return;
  folder_.notice(Notice::Level::error, range.is_gap()
                                           ? fmt::format("offsets {} to {} are missing behind the end of {}",
                                                         range.first_offset, range.end_offset - 1, range.file)
                                           : range.text() + "; the records before and behind it are served");
  if (!is_accepted) add_known(std::move(range));
}

void Integrity::add(SegmentSet::Iterator at, const BadBytes& bad) {
  Segment& segment = *at->second;
  for (const DamagedRange& known : damaged_) {
    if (known.file == segment.path() && known.position <= bad.position && bad.position < known.position + known.length)
      return;
  }
  DamagedRange range = DamagedRange::of(bad, segment.path(), segments_.end_of(at));
  // A scan that began right at the damage does not know which offset came before it.
  const io::WaitingReads whole;
  if (const auto file = segment.file()) {
    SegmentScanner scanner(**file, segment.position_before(bad.position).value_or(0), bad.position, at->first,
                           at->first, segments_.end_of(at), ScanDepth::headers);
    while (scanner.next().value_or(std::nullopt)) range.first_offset = std::max(bad.next_offset, scanner.next_offset());
  }
  report(std::move(range), false);
}

Result<void> Integrity::record(SegmentSet::Iterator at) {
  if (!folder_.is_partition()) return {};
  Segment& segment = *at->second;
  TRY(const auto* aborted, segment.aborted());
  manifest_.record({at->first, segments_.end_of(at), segment.size(), segment.digest(), segment.largest_timestamp(),
                    TransactionIndex::checksum(*aborted)});
  return {};
}

// Without the abort markers of a lost segment, read_committed consumers would get aborted records. A salvage writes
// them again.
bool Integrity::accepts_loss_of(const SealedSegment& entry, uint64_t remaining_bytes) const {
  const bool has_lost_aborts = remaining_bytes == 0 && entry.transaction_index_checksum != 0;
  return accepts_losses_ && entry.size != SealedSegment::unknown_size && !has_lost_aborts;
}

void Integrity::compare_with_manifest(SegmentSet::Iterator at, const SegmentReading& reading) {
  Segment& segment = *at->second;
  uint64_t bad_end = 0;
  for (const DamagedRange& range : damaged_) {
    if (range.file == segment.path() && range.length > 0) bad_end = std::max(bad_end, range.position + range.length);
  }
  const auto digest = bad_end == 0 ? std::optional(reading.digest) : std::nullopt;
  const SealedSegment* entry = manifest_.find(at->first);
  if (!entry && digest && !segment.digest()) segment.set_digest(*digest);
  if (!entry) return;
  const int64_t end = segments_.end_of(at);
  const bool accepts = accepts_loss_of(*entry, segment.size());
  if (segment.size() < entry->size && reading.next_offset < end && (digest || bad_end < segment.size())) {
    if (end <= segments_.start_offset()) return;
    const char* reason = "the file ends before them";
    report({reading.next_offset, end, segment.path(), segment.size(), 0, reason, DamagedRange::Kind::gap}, accepts);
    if (!accepts) return;
  } else if (!digest) {
    return;
  } else if (segment.size() != entry->size && entry->size != SealedSegment::unknown_size) {
    folder_.notice(Notice::Level::warning,
                   fmt::format("{} has {} bytes, not the {} of the manifest. Its batches are valid, and it is taken as "
                               "it is",
                               segment.path(), segment.size(), entry->size));
  } else if (entry->digest && entry->digest != digest) {
    const char* reason = "the offset or the leader epoch of a batch has changed since the segment was sealed";
    report({at->first, end, segment.path(), 0, 0, reason, DamagedRange::Kind::headers}, accepts);
    if (!accepts) return;
  }
  manifest_.record(
      {at->first, end, segment.size(), digest, reading.largest_timestamp, entry->transaction_index_checksum});
}

}  // namespace castellan::log
