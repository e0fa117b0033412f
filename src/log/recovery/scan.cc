// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Where a log ends: by the tail of its last segment after a clean shutdown, by a scan of what was not synced after a
// crash.

#include "common/base/planted_fault.h"
#include "log/recovery/recovery.h"
#include "log/truncation.h"
#include "protocol/record/old_format.h"

namespace castellan::log {

namespace {

// The walk of the tail reads about as much of any segment.
constexpr uint64_t small_segment_bytes = 8 << 10;

BatchPlace place_of(const SegmentScanner& scanner, const record::BatchView& batch) {
  return {scanner.position(), static_cast<uint32_t>(batch.size()), batch.base_offset(), batch.last_offset(),
          batch.max_timestamp()};
}

// A correct snapshot stays, because local retention needs it on a full disk.
Result<void> correct_snapshot(LogParts& log, int64_t offset, WallTime now) {
  const std::string path = log.folder.path(segment_file_name(offset, snapshot_suffix));
  const auto stored = log.folder.files().read_file(path, max_snapshot_bytes);
  const Bytes wanted = log.producers.encode_snapshot();
  if (stored && have_same_producers(*stored, wanted, now, log.config.producer_id_expiration_ms)) return {};
  TRY_VOID(log.snapshots.remove(offset));  // A power failure could undo a write into the old file.
  TRY_VOID(log.snapshots.take(offset, log.producers));
  log.snapshots.let_go();  // There may be thousands, and a lost one only costs time.
  return {};
}

}  // namespace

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
  if (is_tail_verified_) return segment.scan(file, position, ScanDepth::timestamps);
  const int64_t recovery_point = options_.recovery_point;
  SegmentScanner headers = segment.scan(file, position, ScanDepth::headers);
  bool after_gap = false;
  for (bool first = position > 0; recovery_point > 0; first = false) {
    const int64_t expected = headers.next_offset();
    TRY(const auto batch, headers.next());
    if (!batch) break;
    after_gap = !first && batch->base_offset() > expected && expected < recovery_point;
  }
  if (recovery_point == 0 || headers.next_offset() <= recovery_point)
    return segment.scan(file, position, ScanDepth::timestamps);
  // No checksum covers a base offset. Gaps are normal in a compacted log, so its producer snapshot has to agree.
  const bool end_is_known = !log_.config.cleanup_compact || findings_.witnessed_end == recovery_point;
  const int64_t limit = after_gap && end_is_known ? recovery_point : INT64_MAX;
  return SegmentScanner(file, position, segment.size(), segment.base_offset(), segment.base_offset(), limit,
                        ScanDepth::checksums);
}

// It spares the background verification another open and two changes of thread. Anything unusual is left to that.
Result<bool> Recovery::verify_small_segment(Segment& segment, const io::File& file) const {
  if (!log_.config.is_partition || segment.size() > small_segment_bytes) return false;
  SegmentScanner scanner = segment.scan(file, 0, ScanDepth::checksums);
  SegmentReading reading{.next_offset = segment.base_offset()};
  TRY_VOID(scanner.for_each([&](const record::BatchView& batch) { reading.add(scanner, batch); }));
  if (!scanner.bad().empty() || reading.has_gaps || reading.next_offset != options_.recovery_point) return false;
  segment.set_needs_verification(false);
  segment.set_digest(reading.digest);
  return true;
}

// After a clean shutdown only the batches behind the last index entry are walked, by their headers.
Result<void> Recovery::walk_tail() {
  const auto last = log_.segments.last();
  Segment& segment = *last->second;
  log_.segments.set_end_offset(last->first);
  if (segment.size() == 0) return {};
  TRY(const auto file, segment.file());
  TRY(const auto trusted, trusted_index_end(segment));
  if (!trusted) {
    log_.folder.notice(Notice::Level::warning,
                       fmt::format("the indexes of {} are invalid and are rebuilt", segment.path()));
    TRY_VOID(segment.begin_rebuild());
  }
  const OffsetIndex::Entry indexed = trusted.value_or(OffsetIndex::Entry{last->first - 1, 0});
  TRY(is_tail_verified_, verify_small_segment(segment, *file));
  TRY(SegmentScanner scanner, tail_scanner(segment, *file, indexed.position));
  std::vector<EpochEntry> epochs;
  for (;;) {
    TRY(const auto batch, scanner.next());
    if (!batch) break;
    if (batch->last_offset() <= indexed.offset) segment.count_indexed_batch(place_of(scanner, *batch));
    else TRY_VOID(segment.index_batch(place_of(scanner, *batch), log_.config.index_interval_bytes));
    epochs.push_back({batch->leader_epoch(), batch->base_offset()});
  }
  // A partition's clean shutdown has synced its checkpoint.
  if (!log_.config.is_partition || findings_.has_stale_epochs) epochs_.note_tail(epochs);
  else if (!epochs.empty()) TRY_VOID(epochs_.check_last_batch(epochs.back()));
  log_.segments.set_end_offset(scanner.next_offset());
  for (const BadBytes& bad : scanner.bad()) {
    if (judge(last, bad) == Verdict::truncate) return truncate(last, bad);
  }
  return continue_behind_damage();
}

// A truncation would not know of a place that this open has not used.
Result<void> Recovery::remove_scan_start() {
  TRY_VOID(log_.scan_start.remove());
  return log_.folder.files().sync_directory(log_.folder.directory());
}

// `first` is the first segment to scan.
Result<std::optional<ScanStart::Restored>> Recovery::restore_scan_start(SegmentSet::Iterator first) {
  if (!findings_.has_scan_start) return std::nullopt;
  if (plan_.may_use_scan_start && !log_.segments.is_sealed(first)) {
    TRY(auto start, log_.scan_start.restore(*first->second, log_.producers, options_.now, log_.config));
    if (start) return start;
  }
  TRY_VOID(remove_scan_start());
  return std::nullopt;
}

Result<void> Recovery::scan_segments() {
  SegmentSet& segments = log_.segments;
  const auto first = segments.holding(*plan_.scan_from);
  const bool is_repaired = !findings_.rescans.empty();
  // The scan corrects the snapshots between segments. That of the first offset cannot be rebuilt.
  if (is_repaired)
    TRY_VOID(log_.snapshots.remove_if([&](int64_t at) { return at > *plan_.rebuild_from && !segments.contains(at); }));
  if (plan_.rebuild_from && !is_repaired) {
    log_.folder.notice(Notice::Level::warning,
                       fmt::format("{} is missing or damaged. It is rebuilt from the log",
                                   log_.folder.path(segment_file_name(*plan_.rebuild_from, transaction_index_suffix))));
  }
  // The process that ended may have left names in the page cache only.
  log_.folder.note_changed_names();
  TRY(auto start, restore_scan_start(first));
  if (!start) TRY_VOID(producers_.replay_up_to(first, is_repaired));
  for (auto at = first; at != segments.end(); ++at) {
    TRY_VOID(scan(at, std::exchange(start, std::nullopt)));
    // Local retention marks the offset before a snapshot that the remote tier has confirmed. A mark at the base offset
    // of an intact segment is that of a repair.
    const int64_t last = segments.end_of(at) - 1;
    const bool is_intact = bad_.empty() && at->second->size() > 0;
    const bool is_confirmed =
        log_.config.is_tiered && findings_.rescans.contains(last) && (last > at->first || !is_intact);
    if (segments.is_sealed(at) && is_repaired) {
      TRY_VOID(is_confirmed ? producers_.replay_up_to(std::next(at), false)
                            : correct_snapshot(log_, last + 1, options_.now));
    }
    at->second->let_go();
  }
  if (options_.has_unsynced_truncation) {
    log_.has_unsynced_truncation = true;
    // A flush skips an empty segment unless this log has truncated it.
    if (segments.active().size() == 0) TRY_VOID(segments.active().truncate(0, segments.active_offset()));
  }
  return continue_behind_damage();
}

// Rebuilds the segment's indexes, the leader epochs and the producers' states in one pass. The bytes before `start`
// are verified later, as after a clean shutdown.
Result<void> Recovery::scan(SegmentSet::Iterator at, std::optional<ScanStart::Restored> start) {
  Segment& segment = *at->second;
  TRY(const auto file, segment.file());
  if (plan_.rewrites_unsynced) TRY_VOID(segment.rewrite());
  if (!start) TRY_VOID(segment.begin_rebuild(true));
  if (log_.segments.is_sealed(at)) segment.time_index().file().hold_back();
  const ScanStart::Place from = start ? start->place : ScanStart::Place{.offset = at->first};
  SegmentScanner scanner(*file, from.position, segment.size(), at->first, from.offset, segment.limit_offset(),
                         ScanDepth::checksums);
  SegmentReading reading{.position = from.position, .next_offset = from.offset};
  std::optional<BadBytes> cut;
  producers_.begin_segment(from.offset, start ? std::move(start->aborted) : std::vector<AbortedTransaction>());
  for (;;) {
    TRY_VOID(producers_.check_cancelled());
    TRY(const auto batch, scanner.next());
    cut = find_cut(at, scanner, batch, reading);
    if (cut) break;
    TRY_VOID(producers_.take(segment, scanner, batch));
    if (!batch) break;
    epochs_.note_scanned(batch);
    TRY_VOID(segment.index_batch(place_of(scanner, *batch), log_.config.index_interval_bytes));
    reading.add(scanner, *batch);
    if (reading.has_gaps) log_.integrity.note_compacted();
  }
  epochs_.note_scanned(std::nullopt);
  log_.segments.set_end_offset(reading.next_offset);
  if (cut) TRY_VOID(truncate(at, *cut));
  TRY_VOID(producers_.end_segment(segment, findings_.rescans, plan_.rewrites_unsynced));
  if (start) return {};
  segment.set_needs_verification(false);
  scanned_[at->first] = reading;
  return log_.segments.is_sealed(at) ? segment.seal() : Result<void>{};
}

// Returns where the log ends if that is before `batch`. Without a batch the scanner is at the end of the segment.
std::optional<BadBytes> Recovery::find_cut(SegmentSet::Iterator at, const SegmentScanner& scanner,
                                           const std::optional<record::BatchView>& batch,
                                           const SegmentReading& before) {
  const auto new_bad = std::ranges::lower_bound(scanner.bad(), before.position, {}, &BadBytes::position);
  for (const BadBytes& bad : std::span(new_bad, scanner.bad().end())) {
    if (judge(at, bad) == Verdict::truncate) return bad;
  }
  if (new_bad != scanner.bad().end()) return std::nullopt;
  const bool is_sealed = log_.segments.is_sealed(at);
  const uint64_t size = at->second->size();
  const auto cut_here = [&](std::string reason) {
    return BadBytes{
        .position = before.position, .end = size, .next_offset = before.next_offset, .reason = std::move(reason)};
  };
  if (!batch && is_sealed && before.next_offset < log_.segments.end_of(at)) {
    const Flaw gap{
        .kind = Flaw::Kind::missing_offsets, .offset = log_.segments.end_of(at) - 1, .segment_follows = true};
    if (decide(gap, plan_) == Verdict::truncate) return cut_here("the file ends before the next segment begins");
    log_.has_unrecorded_gap |= plan_.has_manifest && gap.offset >= plan_.synced_end;
    if (!log_.config.is_partition && !log_.config.cleanup_compact) {
      log_.folder.notice(Notice::Level::warning, fmt::format("offsets {} to {} are missing behind the end of {}",
                                                             before.next_offset, gap.offset, at->second->path()));
    }
  }
  // No checksum covers a base offset, and no later batch exposes a raised one in the last batch.
  const bool is_last = batch && !is_sealed && scanner.end_position() == size;
  if (is_last && batch->base_offset() > before.next_offset && batch->last_offset() >= plan_.synced_end &&
      !record::is_old(*batch) && log_.config.is_partition && plan_.survived != Survived::everything &&
      !options_.only_replica && !log_.integrity.was_compacted())
    return cut_here(fmt::format("the last batch has offset {}", batch->base_offset()));
  return std::nullopt;
}

Verdict Recovery::judge(SegmentSet::Iterator at, const BadBytes& bad) {
  const Flaw flaw{
      .offset = bad.next_offset, .batch_follows = bad.good_follows, .segment_follows = log_.segments.is_sealed(at)};
  const Verdict verdict = decide(flaw, plan_);
  if (verdict == Verdict::damage) bad_.emplace_back(at->first, bad);
  return verdict;
}

Result<void> Recovery::truncate(SegmentSet::Iterator at, const BadBytes& cut) {
  const auto later_segments = std::distance(at, log_.segments.last());
  log_.folder.notice(
      Notice::Level::warning,
      fmt::format("{} has a torn tail: truncated at byte {} from offset {} on, {} bytes{} ({})", at->second->path(),
                  cut.position, cut.next_offset, at->second->size() - cut.position,
                  later_segments > 0 ? fmt::format(" and {} later segments", later_segments) : "", cut.reason));
  log_.is_unchanged_since_clean_stop = false;
  if (planted(Fault::torn_tail_kept)) return {};
  const Truncation truncation{at, cut.position, cut.next_offset,
                              log_.config.is_partition ? Keep::for_some_days : Keep::nothing, options_.now};
  TRY_VOID(remove_later_segments(log_, truncation));
  TRY_VOID(truncate_segment(log_, truncation));
  return sync_truncation(log_);
}

// Damage at the end of the log stands for offsets that were given out. The log continues behind them, in a new segment.
Result<void> Recovery::continue_behind_damage() {
  SegmentSet& segments = log_.segments;
  if (bad_.empty() || bad_.back().first != segments.active_offset() || bad_.back().second.good_follows) return {};
  TRY_VOID(sync_truncation(log_));
  TRY_VOID(segments.active().seal());
  segments.set_end_offset(plan_.synced_end);
  return segments.create(plan_.synced_end, options_.now);
}

}  // namespace castellan::log
