// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "remote/catalog/retention.h"

#include <algorithm>
#include <ranges>

namespace castellan::catalog {

namespace {

// The catalog has no positions, so this assumes that the segment's records have equal sizes.
uint64_t bytes_from(const RemoteSegment& segment, int64_t offset) {
  const auto counted = static_cast<uint64_t>(segment.end_offset - std::max(offset, segment.start_offset));
  const auto length = static_cast<uint64_t>(segment.end_offset - segment.start_offset);
  return static_cast<uint64_t>(static_cast<unsigned __int128>(segment.size) * counted / length);
}

bool is_too_old(const RemoteSegment& segment, const RetentionInput& input) {
  const int64_t newest = segment.max_timestamp >= 0 ? segment.max_timestamp : segment.event_timestamp;
  return input.retention_ms >= 0 && saturating_subtract(input.now.milliseconds, newest) > input.retention_ms;
}

// Segments that agree only in part, or have failed a verification, can serve offsets between the valid ones.
bool is_gap_too_old(const PartitionCatalog& catalog, History history, const RetentionInput& input, int64_t from,
                    int64_t until) {
  history.excluded = nullptr;
  while (from < until) {
    const auto readable = catalog.next_from(history, from);
    if (!readable || readable->segment->start_offset >= until) break;
    if (!is_too_old(*readable->segment, input)) return false;
    from = readable->end_offset;
  }
  return true;
}

}  // namespace

bool is_covered(const PartitionCatalog& catalog, const History& history, const RemoteSegment& segment) {
  int64_t offset = std::max(segment.start_offset, history.log_start);
  catalog.visit_chain(history, offset, [&](const SegmentPtr& valid) {
    if (valid->start_offset > offset) return false;
    offset = valid->end_offset;
    return offset < segment.end_offset;
  });
  return offset >= segment.end_offset;
}

RemoteSize remote_size(const PartitionCatalog& catalog, const History& history) {
  RemoteSize size;
  int64_t counted_end = 0;
  catalog.visit_runs(history, [&](const RemoteSegment& segment, const RunPart& rest) {
    size = size + RemoteSize{bytes_from(segment, counted_end), 1} + rest.size;
    counted_end = rest.end_offset;
  });
  return size;
}

int64_t retained_start(const PartitionCatalog& catalog, const History& history, const RetentionInput& input) {
  const bool limits_size = input.retention_bytes >= 0;
  uint64_t bytes_behind = limits_size ? remote_size(catalog, history).bytes + input.local_bytes_not_uploaded : 0;
  int64_t counted_end = 0;
  int64_t start = history.log_start;
  catalog.visit_chain(history, start, [&](const SegmentPtr& segment) {
    const bool follows_gap = segment->start_offset > start;
    if (follows_gap && segment->start_offset > input.local_start) return false;
    if (limits_size) bytes_behind -= bytes_from(*segment, std::exchange(counted_end, segment->end_offset));
    const bool expires =
        (limits_size && bytes_behind >= static_cast<uint64_t>(input.retention_bytes)) ||
        (is_too_old(*segment, input) && is_gap_too_old(catalog, history, input, start, segment->start_offset));
    if (expires) start = segment->end_offset;
    return expires;
  });
  return start;
}

std::vector<SegmentPtr> garbage(const PartitionCatalog& catalog, const History& history,
                                std::optional<Uuid> own_upload) {
  const auto latest = history.epochs.latest();
  const auto can_judge = [&](const RemoteSegment& segment) {
    return latest && segment.id != own_upload &&
           std::ranges::all_of(segment.epochs, [&](const log::EpochEntry& at) { return at.epoch <= latest->epoch; });
  };
  std::vector<SegmentPtr> found;
  for (const SegmentPtr& segment : catalog.finished() | std::views::values) {
    if (segment->start_offset >= history.log_start) break;
    if (segment->end_offset <= history.log_start && can_judge(*segment)) found.push_back(segment);
  }
  for (const SegmentPtr& segment : catalog.unfinished() | std::views::values) {
    if (segment->state == SegmentState::delete_started ||
        (can_judge(*segment) && is_covered(catalog, history, *segment))) {
      found.push_back(segment);
    }
  }
  std::ranges::sort(found, {}, [](const SegmentPtr& segment) { return std::pair(segment->start_offset, segment->id); });
  return found;
}

void sort_for_deletion(std::vector<SegmentPtr>& segments) {
  std::ranges::stable_sort(segments, {}, [](const SegmentPtr& segment) {
    return std::pair(segment->state == SegmentState::delete_started, segment->end_offset);
  });
}

}  // namespace castellan::catalog
