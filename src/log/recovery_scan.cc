// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Where a log ends: by the tail of its last segment after a clean shutdown, by a scan of what was not synced after a
// crash.

#include "common/base/planted_fault.h"
#include "log/recovery.h"
#include "protocol/record/old_format.h"

namespace castellan::log {

BatchPlace Recovery::place_of(const SegmentScanner& scanner, const record::BatchView& batch) {
  return {scanner.position(), static_cast<uint32_t>(batch.size()), batch.base_offset(), batch.last_offset(),
          batch.max_timestamp()};
}

// Where the segment's index ends, when there really is the batch that its last entry means.
Result<std::optional<OffsetIndex::Entry>> Recovery::trusted_index_end(Segment& segment) {
  TRY(const auto indexed, segment.trusted_index_end());
  if (!indexed || indexed->position == 0) return indexed;
  TRY(const auto file, segment.file());
  SegmentScanner probe = segment.scan(*file, indexed->position, ScanDepth::headers);
  TRY(const auto batch, probe.next());
  if (!batch || probe.position() != indexed->position || batch->last_offset() != indexed->offset) return std::nullopt;
  return indexed;
}

// The recovery point of a clean shutdown is the log's end. If the headers go beyond it, the last one may be damaged.
Result<SegmentScanner> Recovery::tail_scanner(const Segment& segment, const io::File& file, uint64_t position) const {
  SegmentScanner headers = segment.scan(file, position, ScanDepth::headers);
  bool after_gap = false;
  for (bool first = position > 0; options_.recovery_point > 0; first = false) {
    const int64_t expected = headers.next_offset();
    TRY(const auto batch, headers.next());
    if (!batch) break;
    after_gap = !first && batch->base_offset() > expected && expected < options_.recovery_point;
  }
  if (options_.recovery_point == 0 || headers.next_offset() <= options_.recovery_point)
    return segment.scan(file, position, ScanDepth::timestamps);
  // No checksum covers a base offset. Gaps are normal in a compacted log, so its producer snapshot has to agree.
  const bool end_is_known = !log_.config_.cleanup_compact || evidence_.end_offset == options_.recovery_point;
  const int64_t limit = after_gap && end_is_known ? options_.recovery_point : INT64_MAX;
  return SegmentScanner(file, position, segment.size(), segment.base_offset(), segment.base_offset(), limit,
                        ScanDepth::checksums);
}

// Step 4 after a clean stop: only the batches behind the last index entry are walked, by their headers.
Result<void> Recovery::walk_tail() {
  const auto last = std::prev(log_.segments_.end());
  Segment& segment = *last->second;
  log_.log_end_offset_ = last->first;
  if (segment.size() == 0) return {};
  TRY(const auto file, segment.file());
  TRY(const auto trusted, trusted_index_end(segment));
  if (!trusted) {
    log_.notice(Notice::Level::warning,
                fmt::format("the indexes of {} make no sense and are made anew", segment.path()));
    TRY_VOID(segment.begin_rebuild());
  }
  const OffsetIndex::Entry indexed = trusted.value_or(OffsetIndex::Entry{last->first - 1, 0});
  TRY(SegmentScanner scanner, tail_scanner(segment, *file, indexed.position));
  int64_t next_offset = last->first;
  const bool epochs_are_rebuilt = epochs_changed_;  // from all batches, these included
  std::optional<LeaderEpochCache> stored_epochs;
  if (log_.config_.is_partition && !epochs_are_rebuilt && !evidence_.has_stale_epochs)
    stored_epochs = log_.leader_epochs_;
  for (;;) {
    TRY(const auto batch, scanner.next());
    if (!batch) break;
    if (batch->last_offset() <= indexed.offset) segment.count_indexed_batch(place_of(scanner, *batch));
    else TRY_VOID(segment.index_batch(place_of(scanner, *batch), log_.config_.index_interval_bytes));
    if (!epochs_are_rebuilt) note_epoch({batch->leader_epoch(), batch->base_offset()});
    if (scanner.position() == 0 || batch->last_offset() > indexed.offset) note_last_batch(*batch, next_offset);
    next_offset = batch->next_offset();
  }
  if (stored_epochs && epochs_changed_) TRY_VOID(restore_epochs_if_one_batch_differs(*stored_epochs));
  return settle(last, scanner.bad(), next_offset);
}

// No checksum covers a base offset, and no later batch exposes a raised one in the last batch. Compaction leaves the
// same gap, so the leader has to tell.
void Recovery::note_last_batch(const record::BatchView& batch, int64_t expected_offset) {
  gap_before_last_batch_.reset();
  if (batch.base_offset() <= expected_offset) return;
  if (log_.config_.is_partition && !options_.only_replica && !options_.is_reopened && !record::is_old(batch))
    gap_before_last_batch_ = {expected_offset, batch.base_offset(), batch.crc()};
}

// Step 4 after a crash: each segment that reaches beyond the recovery point is read whole.
Result<void> Recovery::scan_unsynced() {
  auto first = scan_from_ < options_.recovery_point ? log_.segment_holding(scan_from_)
                                                    : log_.first_unsynced_segment(options_.recovery_point);
  if (!rescan_marks_.empty()) TRY_VOID(log_.remove_producer_snapshots([this](int64_t at) { return at > scan_from_; }));
  // The process that ended may have left names and epochs in the page cache only.
  log_.directory_dirty_ = true;
  log_.epochs_unwritten_ = log_.config_.is_partition && !log_.leader_epochs_.entries().empty();
  TRY_VOID(replay_up_to(first));
  for (auto segment = first; segment != log_.segments_.end(); ++segment) {
    TRY_VOID(scan(segment));
    segment->second->let_go();
  }
  return {};
}

Result<void> Recovery::check_cancelled() const {
  if (options_.cancelled && *options_.cancelled)
    return fail(ErrorCode::OPERATION_NOT_ATTEMPTED, "the recovery of {} was cancelled", log_.directory_);
  return {};
}

Result<int64_t> Recovery::find_damage(Log::SegmentMap::iterator at) {
  TRY(const auto file, at->second->file());
  SegmentScanner scanner = at->second->scan(*file, 0, ScanDepth::checksums);
  for (bool more = true; more;) {
    TRY_VOID(check_cancelled());
    TRY(const auto batch, scanner.next());
    more = batch.has_value();
  }
  for (const BadBytes& bad : scanner.bad()) log_.add_damage(at, bad);
  return scanner.next_offset();
}

Result<void> Recovery::check_marked_segments() {
  for (const int64_t base : damage_marks_) {
    if (const auto at = log_.segments_.find(base); at != log_.segments_.end()) {
      TRY(const int64_t end, find_damage(at));
      log_.check_for_gap(at, end);
      if (std::ranges::find(log_.damaged_, at->second->path(), &DamagedRange::file) != log_.damaged_.end()) continue;
    }
    log_.remove_mark(base, damaged_suffix);
  }
  return {};
}

Result<void> Recovery::store_aborted(Segment& segment, std::vector<AbortedTransaction> scanned) const {
  const auto old = segment.aborted();
  if (!old && old.error().code != ErrorCode::CORRUPT_MESSAGE) return unexpected(old.error());
  // A scan that has missed a marker takes the producer's earlier transaction for a part of this one.
  for (AbortedTransaction& entry : scanned) {
    if (!old || entry.first_offset >= missed_end_) continue;
    // But the old entry may have missed a first batch that a repair has just brought back.
    if (rescan_marks_.contains(log_.segment_holding(entry.first_offset)->first)) continue;
    const auto known = std::ranges::lower_bound(**old, entry.last_offset, {}, &AbortedTransaction::last_offset);
    if (known != (*old)->end() && known->last_offset == entry.last_offset && known->producer_id == entry.producer_id)
      entry.first_offset = std::max(entry.first_offset, known->first_offset);
  }
  if (old && **old == scanned && !options_.rewrite_unsynced) return {};
  return segment.write_aborted(std::move(scanned));
}

Result<void> Recovery::scan(Log::SegmentMap::iterator at) {
  Segment& segment = *at->second;
  TRY(const auto file, segment.file());
  const bool is_last = std::next(at) == log_.segments_.end();
  if (options_.rewrite_unsynced) TRY_VOID(segment.rewrite());
  TRY_VOID(segment.begin_rebuild());
  if (!is_last) segment.time_index().file().hold_back();
  SegmentScanner scanner = segment.scan(*file, 0, ScanDepth::checksums);
  std::vector<AbortedTransaction> aborted;
  int64_t next_offset = at->first;
  replayed_end_ = at->first;
  ScannedEpochs epochs;
  while (true) {
    TRY_VOID(check_cancelled());
    TRY(const auto batch, scanner.next());
    TRY_VOID(replay_missing(segment, scanner, batch, &aborted));
    note_scanned_epoch(epochs, batch);
    if (!batch) break;
    TRY_VOID(segment.index_batch(place_of(scanner, *batch), log_.config_.index_interval_bytes));
    const int32_t epoch_before = std::exchange(scanned_epoch_, batch->leader_epoch());
    if (scanner.position() == 0 && epoch_before >= 0 && epoch_before != scanned_epoch_ &&
        !file_confirms_epoch_start(*batch))
      note_unconfirmed({at->first, at->first});
    segment.verified().add(scanner.position(), scanner.end_position());
    replay(*batch, &aborted);
    log_.was_compacted_ |= batch->base_offset() > next_offset && scanner.bad().empty();
    if (is_last) note_last_batch(*batch, next_offset);
    next_offset = batch->next_offset();
  }
  TRY_VOID(store_aborted(segment, std::move(aborted)));
  if (!is_last) TRY_VOID(segment.seal());
  if (!is_last && !rescan_marks_.empty()) {
    TRY_VOID(log_.take_producer_snapshot(std::next(at)->first));
    log_.unsynced_snapshots_.clear();  // there may be thousands, and a lost one only costs time
  }
  log_.log_end_offset_ = next_offset;
  if (is_last) {
    TRY_VOID(settle(at, scanner.bad(), next_offset));
  } else {
    const int64_t next_base = std::next(at)->first;
    // Bad bytes are repaired where they are (log/repair.h).
    const bool ends_in_damage = !scanner.bad().empty() && !scanner.bad().back().good_follows;
    if (!ends_in_damage) scanned_ends_[at->first] = next_offset;
    const bool just_compacted = log_.config_.cleanup_compact && evidence_.replaced.contains(at->first);
    if (next_offset != next_base && !ends_in_damage && !just_compacted) note_unconfirmed({next_offset, next_base});
    if (next_offset < next_base && scanner.bad().empty() && !log_.config_.cleanup_compact &&
        next_base > options_.recovery_point)
      log_.notice(
          Notice::Level::warning,
          fmt::format("offsets {} to {} are missing behind the end of {}: it was not synced when the machine stopped",
                      next_offset, next_base - 1, segment.path()));
    damage_.insert(damage_.end(), scanner.bad().size(), at->first);
    bad_.insert(bad_.end(), scanner.bad().begin(), scanner.bad().end());
  }
  return {};
}

// A file that knows of this batch was written after every truncation before it. If it agrees with all earlier batches,
// none of them is a truncated one that has come back.
bool Recovery::file_confirms_epoch_start(const record::BatchView& batch) const {
  const auto& entries = log_.leader_epochs_.entries();
  const auto entry = std::ranges::find(entries, batch.leader_epoch(), &EpochEntry::epoch);
  return !epochs_changed_ && entry != entries.end() && entry->start_offset == batch.base_offset();
}

void Recovery::note_unconfirmed(SegmentBoundary boundary) {
  const int64_t synced_end = std::max({options_.recovery_point, options_.compacted_end, options_.log_start_offset});
  if (boundary.next_base <= synced_end || !log_.config_.is_partition || options_.only_replica || options_.is_reopened)
    return;
  if (unconfirmed_.insert(boundary.next_base).second) log_.set_mark(boundary.next_base, unconfirmed_suffix);
}

// The end of the last segment is known: bad bytes there are a tear or damage.
Result<void> Recovery::settle(Log::SegmentMap::iterator last, const std::vector<BadBytes>& bad, int64_t next_offset) {
  Segment& segment = *last->second;
  log_.log_end_offset_ = next_offset;
  for (const BadBytes& range : bad) {
    if (range.good_follows) {
      damage_.push_back(last->first);
      bad_.push_back(range);
    } else if (next_offset < options_.recovery_point) {
      // It was whole once. What was there is gone, but its offsets were given out: the log goes on behind them, in a
      // new segment.
      damage_.push_back(last->first);
      bad_.push_back(range);
      TRY_VOID(segment.seal());
      log_.log_end_offset_ = options_.recovery_point;
      TRY_VOID(add_segment(options_.recovery_point));
    } else {
      log_.notice(Notice::Level::warning,
                  fmt::format("{} has a torn tail: truncated at byte {} from offset {} on, {} bytes ({})",
                              segment.path(), range.position, next_offset, range.end - range.position, range.reason));
      cut_ = true;
      if (!planted(Fault::torn_tail_kept)) TRY_VOID(segment.truncate(range.position, next_offset));
    }
  }
  return {};
}

}  // namespace castellan::log
