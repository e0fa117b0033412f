// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "remote/catalog/log_start.h"

#include <algorithm>
#include <ranges>

namespace castellan::catalog {

namespace {

// The offset at which the first epoch after `epoch` begins, or `limit` if that is lower.
int64_t end_of_epoch(std::span<const log::EpochEntry> entries, int32_t epoch, int64_t limit) {
  const auto later = std::ranges::upper_bound(entries, epoch, {}, &log::EpochEntry::epoch);
  return later == entries.end() ? limit : std::min(limit, later->start_offset);
}

}  // namespace

int64_t recorded_start(const PartitionCatalog& catalog, const History& history, int64_t local_start) {
  const std::vector<log::EpochEntry>& own = history.epochs.entries();
  int64_t highest = -1;
  for (const auto& [epoch, offset] : catalog.log_starts()) {
    int64_t start = end_of_epoch(own, epoch, std::min(offset, history.log_end));
    // The replica has lost its first epochs, so only the segments show where a later one begins.
    if (start > history.log_start && (own.empty() || own.front().epoch > epoch)) {
      for (const SegmentPtr& segment : catalog.finished() | std::views::values) {
        if (segment->start_offset >= start) break;
        start = end_of_epoch(segment->epochs, epoch, start);
      }
    } else if (start > history.log_start && !std::ranges::binary_search(own, epoch, {}, &log::EpochEntry::epoch)) {
      // That leader may have had other records. So only the offsets that neither tier has are passed.
      start = std::min({start, catalog.deleted_end(history), local_start});
    }
    highest = std::max(highest, start);
  }
  return highest;
}

int64_t start_after_deletions(const PartitionCatalog& catalog, const History& history, int64_t local_start) {
  int64_t start = std::min(catalog.deleted_end(history), local_start);
  if (start <= history.log_start) return history.log_start;
  if (const auto readable = catalog.next_from(history, history.log_start))
    start = std::min(start, readable->segment->start_offset);
  return std::max(start, history.log_start);
}

}  // namespace castellan::catalog
