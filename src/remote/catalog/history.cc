// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "remote/catalog/history.h"

#include <algorithm>
#include <span>

#include "common/base/planted_fault.h"

namespace castellan::catalog {

namespace {

struct EpochRun {
  int32_t epoch;
  int64_t end_offset;
};

// `offset` is at or above the first entry. Of several entries at one offset, only the last one has records.
EpochRun run_at(std::span<const log::EpochEntry> entries, int64_t offset) {
  const auto next = std::ranges::upper_bound(entries, offset, {}, &log::EpochEntry::start_offset);
  return {std::prev(next)->epoch, next == entries.end() ? INT64_MAX : next->start_offset};
}

}  // namespace

int64_t agreed_end(const RemoteSegment& segment, const History& history) {
  if (history.excludes(segment)) return segment.start_offset;
  const int64_t end = std::min(segment.end_offset, history.log_end);
  if (planted(Fault::remote_epochs_unchecked)) return std::max(segment.start_offset, end);
  const std::vector<log::EpochEntry>& own = history.epochs.entries();
  if (own.empty() || segment.epochs.empty()) return segment.start_offset;
  int64_t agreed = segment.start_offset;
  int64_t offset = std::max({segment.start_offset, segment.epochs.front().start_offset, own.front().start_offset});
  while (offset < end) {
    const EpochRun remote = run_at(segment.epochs, offset);
    const EpochRun local = run_at(own, offset);
    offset = std::min({remote.end_offset, local.end_offset, end});
    // An epoch has one leader, which never truncates. So the history has all that precedes its own start of the epoch.
    const bool has_epoch_later =
        remote.epoch > local.epoch && std::ranges::binary_search(own, remote.epoch, {}, &log::EpochEntry::epoch);
    if (remote.epoch == local.epoch || has_epoch_later) agreed = offset;
  }
  return agreed;
}

}  // namespace castellan::catalog
