// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "log/journal/index.h"

#include <algorithm>
#include <ranges>

#include "common/base/planted_fault.h"

namespace castellan::log {

void JournalIndex::add(const JournalEntry& entry, uint64_t group, uint32_t position) {
  Entries& entries = by_partition_[entry.partition];
  if (entries.end_offset > entry.first_offset && !planted(Fault::journal_cut_omitted))
    cut(entry.partition, entry.first_offset);
  entries.end_offset = entry.end_offset;
  entries.last_group = group;
  if (entry.batches.empty()) return;
  if (entries.places.empty()) oldest_.emplace(group, entry.partition);
  entries.places.push_back({group, position, static_cast<uint32_t>(entry.size()), entry.end_offset});
}

bool JournalIndex::cut(const TopicIdPartition& partition, int64_t offset) {
  const auto found = by_partition_.find(partition);
  if (found == by_partition_.end() || found->second.end_offset <= offset) return false;
  std::vector<JournalPlace>& places = found->second.places;
  const auto first_cut = std::ranges::lower_bound(places, offset, {}, &JournalPlace::end_offset);
  if (first_cut == places.end()) return true;
  // This entry may begin below the offset. A reader skips it if it does not.
  first_cut->end_offset = offset;
  erase(partition, found->second, static_cast<size_t>(first_cut - places.begin()) + (offset > 0 ? 1 : 0),
        places.size());
  return true;
}

void JournalIndex::release(const TopicIdPartition& partition, int64_t offset) {
  const auto found = by_partition_.find(partition);
  if (found == by_partition_.end()) return;
  const std::vector<JournalPlace>& places = found->second.places;
  const auto first_needed = std::ranges::upper_bound(places, offset, {}, &JournalPlace::end_offset);
  erase(partition, found->second, 0, static_cast<size_t>(first_needed - places.begin()));
}

void JournalIndex::erase(const TopicIdPartition& partition, Entries& entries, size_t first, size_t end) {
  if (first == end) return;
  std::vector<JournalPlace>& places = entries.places;
  oldest_.erase({places.front().group, partition});
  places.erase(places.begin() + static_cast<ptrdiff_t>(first), places.begin() + static_cast<ptrdiff_t>(end));
  places.shrink_to_fit();
  if (!places.empty()) oldest_.emplace(places.front().group, partition);
}

void JournalIndex::forget_before(uint64_t address) {
  std::erase_if(by_partition_, [address](const auto& entry) {
    return entry.second.places.empty() && entry.second.last_group < address;
  });
}

std::span<const JournalPlace> JournalIndex::places(const TopicIdPartition& partition) const {
  const auto found = by_partition_.find(partition);
  return found == by_partition_.end() ? std::span<const JournalPlace>() : found->second.places;
}

std::vector<TopicIdPartition> JournalIndex::partitions() const {
  return oldest_ | std::views::values | std::ranges::to<std::vector>();
}

std::optional<uint64_t> JournalIndex::tail() const {
  return oldest_.empty() ? std::nullopt : std::optional(oldest_.begin()->first);
}

}  // namespace castellan::log
