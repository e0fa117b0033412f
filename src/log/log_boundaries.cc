// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What may be missing between two segments. Compaction leaves the same gaps as a loss does, so what an open has found
// out is kept in empty files, which are named after the later segment: NEXT_BASE.unconfirmed and NEXT_BASE.gap.

#include "log/log.h"
#include "log/segment.h"

namespace castellan::log {

void Log::set_mark(int64_t next_base, std::string_view suffix) {
  unwritten_marks_.insert(segment_file_name(next_base, suffix));
  if (const auto written = write_marks(); !written) notice(Notice::Level::warning, written.error().message);
}

Result<void> Log::write_marks() {
  while (!unwritten_marks_.empty()) {
    TRY_VOID(files_.open(path(*unwritten_marks_.begin()), io::OpenMode::create));
    unwritten_marks_.erase(unwritten_marks_.begin());
    directory_dirty_ = true;
  }
  return {};
}

void Log::remove_mark(int64_t next_base, std::string_view suffix) {
  const std::string name = segment_file_name(next_base, suffix);
  unwritten_marks_.erase(name);
  const auto removed = files_.remove(path(name));
  if (removed) directory_dirty_ = true;
  else notice(Notice::Level::warning, removed.error().message);
}

void Log::mark_gap(int64_t next_base) {
  if (marked_gaps_.insert(next_base).second) set_mark(next_base, gap_suffix);
}

void Log::remove_stale_gap_marks() {
  std::erase_if(marked_gaps_, [this](int64_t next_base) {
    if (std::ranges::find(damaged_, next_base, &DamagedRange::end_offset) != damaged_.end()) return false;
    remove_mark(next_base, gap_suffix);
    return true;
  });
}

void Log::confirm_boundaries() {
  for (const SegmentBoundary& boundary : std::exchange(unconfirmed_, {}))
    remove_mark(boundary.next_base, unconfirmed_suffix);
}

void Log::report_unconfirmed_gaps() {
  for (const SegmentBoundary& boundary : unconfirmed_) {
    reported_gaps_.erase(boundary.next_base);
    check_boundary(boundary, true);
  }
  // Until the new marks are written, the old ones make the next open compare the log again.
  if (unwritten_marks_.empty()) confirm_boundaries();
  else unconfirmed_.clear();
}

void Log::check_boundary(const SegmentBoundary& boundary, bool is_lost) {
  const auto next = segments_.find(boundary.next_base);
  if (next == segments_.end() || next == segments_.begin()) return;
  check_for_gap(std::prev(next), std::max(boundary.end_offset, std::prev(next)->first), is_lost);
}

void Log::check_for_gap(SegmentMap::const_iterator segment, int64_t next_offset, bool is_lost) {
  const auto next = std::next(segment);
  if (next == segments_.end() || std::max(next_offset, log_start_offset_) >= next->first) return;
  if (!is_lost && (config_.cleanup_compact || was_compacted_)) return;
  if ((!config_.is_partition && !is_lost) || !reported_gaps_.insert(next->first).second) return;
  if (repairs_gaps_ || is_lost) mark_gap(next->first);
  const Segment& bytes = *segment->second;
  DamagedRange gap{.first_offset = next_offset,
                   .end_offset = next->first,
                   .file = bytes.path(),
                   .position = bytes.size(),
                   .reason = "the file ends before them"};
  const auto is_known = [&](const DamagedRange& range) {
    return range.file == gap.file && range.end_offset == gap.end_offset;
  };
  if (std::ranges::any_of(damaged_, is_known)) return;
  notice(Notice::Level::error,
         fmt::format("offsets {} to {} are missing behind the end of {}", next_offset, next->first - 1, gap.file));
  if (repairs_gaps_ || is_lost)
    damaged_.insert(std::ranges::upper_bound(damaged_, next_offset, {}, &DamagedRange::first_offset), std::move(gap));
}

void Log::dismiss_gap(const std::string& file) {
  std::erase_if(damaged_, [&](const DamagedRange& range) { return range.is_gap() && range.file == file; });
  remove_stale_gap_marks();
}

}  // namespace castellan::log
