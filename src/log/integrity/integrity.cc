// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "log/integrity/integrity.h"

#include "log/segment.h"
#include "system/io/cached_reads.h"

namespace castellan::log {

std::string DamagedRange::text() const {
  return fmt::format("{} is damaged at byte {} ({} bytes, offsets {} to {}): {}", file, position, length, first_offset,
                     end_offset - 1, reason);
}

std::unexpected<Error> DamagedRange::refuse(int64_t offset) const {
  return fail(ErrorCode::CORRUPT_MESSAGE, "offset {} cannot be read: {}", offset, text());
}

const DamagedRange* Integrity::bad_bytes_in(int64_t first_offset, int64_t end_offset) const {
  const auto found = std::ranges::find_if(damaged_, [&](const DamagedRange& range) {
    return range.kind == DamagedRange::Kind::bytes &&
           std::max(range.first_offset, first_offset) < std::min(range.end_offset, end_offset);
  });
  return found == damaged_.end() ? nullptr : &*found;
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
  // A scan that began right at the damage does not know which offset came before it. One from the index entry before
  // it does.
  const io::WaitingReads whole;
  int64_t first_offset = bad.next_offset;
  if (const auto file = segment.file()) {
    SegmentScanner scanner(**file, segment.position_before(bad.position).value_or(0), bad.position, at->first,
                           at->first, segments_.end_of(at), ScanDepth::headers);
    for (auto batch = scanner.next(); batch && *batch; batch = scanner.next())
      first_offset = std::max(first_offset, scanner.next_offset());
  }
  segment.verified().add(bad.position, bad.end);  // The bytes are known, though not good.
  report({.first_offset = first_offset,
          .end_offset = bad.good_follows ? bad.resumed_offset : segments_.end_of(at),
          .file = segment.path(),
          .position = bad.position,
          .length = bad.end - bad.position,
          .reason = bad.reason});
}

void Integrity::rebuild_missing_indexes(int32_t index_interval_bytes, const std::atomic<bool>& cancelled) {
  for (const auto& unindexed : std::exchange(unindexed_, {})) {
    const auto segment = unindexed.lock();
    if (!segment || cancelled) continue;
    const auto rebuilt = segment->rebuild_indexes(index_interval_bytes, ScanDepth::timestamps);
    folder_.notice(Notice::Level::warning, fmt::format("an index of {} was missing: {}", segment->path(),
                                                       rebuilt ? "it is rebuilt" : rebuilt.error().message));
    segment->let_go();
  }
}

Result<void> Integrity::record(SegmentSet::Iterator at) {
  if (!folder_.is_partition()) return {};
  Segment& segment = *at->second;
  TRY(const auto* aborted, segment.aborted());
  manifest_.record({.base_offset = at->first,
                    .end_offset = segments_.end_of(at),
                    .size = segment.size(),
                    .digest = segment.digest(),
                    .largest_timestamp = segment.largest_timestamp(),
                    .transaction_index_checksum = TransactionIndex::checksum(*aborted)});
  return {};
}

void Integrity::compare_with_manifest(SegmentSet::Iterator at, const SegmentReading& reading) {
  Segment& segment = *at->second;
  bool has_bad_bytes = false;
  bool ends_in_bad_bytes = false;
  for (const DamagedRange& range : damaged_) {
    if (range.file != segment.path() || range.kind != DamagedRange::Kind::bytes) continue;
    has_bad_bytes = true;
    ends_in_bad_bytes |= range.position + range.length >= segment.size();
  }
  const SealedSegment* entry = manifest_.find(at->first);
  if (!entry) {
    if (!has_bad_bytes && !segment.digest()) segment.set_digest(reading.digest);
    return;
  }
  DamagedRange range{.first_offset = at->first, .end_offset = segments_.end_of(at), .file = segment.path()};
  const bool is_marked = entry->size == SealedSegment::unknown_size;
  const bool has_lost_aborts = segment.size() == 0 && entry->transaction_index_checksum != 0;
  const bool accepts = accepts_losses_ && !is_marked && !has_lost_aborts;
  const bool ends_early = !ends_in_bad_bytes && reading.next_offset < range.end_offset;
  if (segment.size() < entry->size && ends_early) {
    if (range.end_offset <= segments_.start_offset()) return;
    range.first_offset = reading.next_offset;
    range.position = segment.size();
    range.reason = "the file ends before them";
    range.kind = DamagedRange::Kind::gap;
    report(range, accepts);
    if (!accepts) return;
  } else if (has_bad_bytes) {
    return;
  } else if (segment.size() != entry->size && !is_marked) {
    folder_.notice(Notice::Level::warning,
                   fmt::format("{} has {} bytes, not the {} of the manifest. Its batches are valid, and it is taken as "
                               "it is",
                               segment.path(), segment.size(), entry->size));
  } else if (entry->digest && *entry->digest != reading.digest) {
    range.reason = "the offset or the leader epoch of a batch has changed since the segment was sealed";
    range.kind = DamagedRange::Kind::headers;
    report(range, accepts);
    if (!accepts) return;
  }
  SealedSegment accepted = *entry;
  accepted.end_offset = range.end_offset;
  accepted.size = segment.size();
  accepted.digest = has_bad_bytes ? std::nullopt : std::optional(reading.digest);
  accepted.largest_timestamp = reading.largest_timestamp;
  manifest_.record(accepted);
}

}  // namespace castellan::log
