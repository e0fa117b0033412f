// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "log/recovery/superseded.h"

#include "log/segment.h"
#include "log/truncated_files.h"

namespace castellan::log {

namespace {

// The valid batches of a sealed segment that reach into the next one.
struct Overlap {
  int64_t batches = 0;
  int64_t end = 0;
  bool has_invalid_bytes = false;
};

Result<Overlap> find_overlap(Segment& segment) {
  const int64_t base = segment.base_offset(), next_base = segment.limit_offset();
  TRY(const int64_t end_within_limit, segment.read_next_offset());
  Overlap overlap;
  if (end_within_limit <= next_base) return overlap;
  TRY(const auto file, segment.file());
  SegmentScanner scanner(*file, 0, segment.size(), base, base, INT64_MAX, ScanDepth::checksums);
  TRY_VOID(
      scanner.for_each([&](const record::BatchView& batch) { overlap.batches += batch.last_offset() >= next_base; }));
  overlap.end = scanner.next_offset();
  overlap.has_invalid_bytes = !scanner.bad().empty();
  return overlap;
}

// The sealed segment replaces all others below the result. The manifest or the cleaner's checkpoint must record that.
Result<int64_t> superseded_end(const LogParts& log, const OpenOptions& options, Segment& segment) {
  const int64_t next_base = segment.limit_offset();
  const SealedSegment* entry = log.manifest.find(segment.base_offset());
  // An earlier release has recorded the overlap as damage.
  const bool is_recorded =
      entry && entry->size == segment.size() && !log.manifest.content().damaged.contains(segment.base_offset());
  const int64_t recorded_end = is_recorded ? entry->end_offset : options.compacted_end;
  if (recorded_end <= next_base) return next_base;
  // Release 1.0.0 also extends an entry over a lost segment, which an operator may have restored. Only overlapping
  // batches show a merge.
  TRY(const Overlap overlap, find_overlap(segment));
  segment.let_go();
  if (overlap.batches == 0) return next_base;
  // A segment that reaches beyond the entry may be the copy of a repair that has ended before it changed the manifest.
  if (is_recorded && may_be_compacted(options, log.config) && log.segments.contains(recorded_end)) return recorded_end;
  // Without that entry one batch is not enough, because no checksum covers its offset.
  return overlap.batches >= 2 && !overlap.has_invalid_bytes && overlap.end <= recorded_end ? overlap.end : next_base;
}

Result<void> set_superseded_aside(LogParts& log, SegmentSet::Iterator at, WallTime now, Findings& findings) {
  const int64_t base = at->first;
  log.folder.notice(Notice::Level::warning,
                    fmt::format("{} is set aside, because {} has replaced it. Copy a log directory with rsync --delete",
                                at->second->path(), std::prev(at)->second->path()));
  TRY_VOID(keep_by_rename(log.folder, *at->second, base, Keep::for_some_days, now));
  TRY_VOID(log.snapshots.remove(base));
  findings.segments.erase(base);
  findings.index_files.erase(base);
  findings.transaction_indexes.erase(base);
  return log.segments.remove(at, nullptr);
}

}  // namespace

Result<void> set_superseded_segments_aside(LogParts& log, const OpenOptions& options, Findings& findings) {
  SegmentSet& segments = log.segments;
  if (!log.config.is_partition || segments.count() == 0) return {};
  for (auto at = segments.begin(); segments.is_sealed(at); ++at) {
    TRY(const int64_t end, superseded_end(log, options, *at->second));
    if (end <= segments.end_of(at) || end > segments.active_offset()) continue;
    while (segments.end_of(at) < end) TRY_VOID(set_superseded_aside(log, std::next(at), options.now, findings));
    // They may have been rebuilt without the batches that overlapped.
    TRY_VOID(at->second->rebuild_indexes(log.config.index_interval_bytes));
    at->second->let_go();
  }
  return {};
}

}  // namespace castellan::log
