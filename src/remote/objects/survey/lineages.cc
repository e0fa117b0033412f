// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "remote/objects/survey/lineages.h"

#include <algorithm>
#include <set>

#include "remote/catalog/history.h"

namespace castellan::objects {

LineageSorter::LineageSorter(std::vector<UploadedSegment> uploads) : uploads_(std::move(uploads)) {
  std::ranges::sort(uploads_, {}, [](const UploadedSegment& upload) {
    const catalog::RemoteSegment& segment = upload.segment;
    return std::tuple(segment.event_timestamp, segment.epochs.back().epoch, segment.end_offset, segment.id);
  });
}

std::optional<LineageSorter::Comparison> LineageSorter::advance() {
  needed_.reset();
  while (!needed_ && next_ < uploads_.size()) place_next();
  return needed_;
}

bool LineageSorter::contradicts(const Members& members, const UploadedSegment& earlier, const UploadedSegment& later) {
  const bool both_are_named = !earlier.lineage.is_zero() && !later.lineage.is_zero();
  if (both_are_named && earlier.lineage == later.lineage) return false;
  const catalog::RemoteSegment& segment = later.segment;
  // Retention may have deleted the segments that would overlap.
  if (earlier.segment.start_offset >= segment.end_offset) return both_are_named;

  const auto epochs = log::LeaderEpochCache::of(segment.epochs, segment.end_offset);
  const int64_t agreed = catalog::agreed_end(earlier.segment, {epochs, segment.start_offset, segment.end_offset});
  if (agreed < std::min(earlier.segment.end_offset, segment.end_offset)) {
    // An unclean election explains different epochs only if its leader has a higher one than all that it replaces.
    const auto is_not_older = [&](const UploadedSegment& other) {
      return other.segment.epochs.back().epoch >= segment.epochs.back().epoch;
    };
    if (earlier.lineage != later.lineage || is_not_older(earlier)) return true;
    for (auto at = members.upper_bound(segment.end_offset); at != members.end(); ++at) {
      if (is_not_older(uploads_[at->second])) return true;
    }
  }
  if (agreed <= std::max(earlier.segment.start_offset, segment.start_offset)) return false;
  const Comparison comparison{&earlier.segment, &segment, agreed - 1};
  if (const auto known = differences_.find(comparison); known != differences_.end()) return known->second;
  needed_ = comparison;
  return true;
}

std::optional<size_t> LineageSorter::first_contradicted(const Members& members, const UploadedSegment& later) {
  std::set<size_t> candidates;
  for (auto at = members.upper_bound(later.segment.start_offset); at != members.end(); ++at)
    candidates.insert(at->second);
  for (const size_t index : candidates) {
    if (contradicts(members, uploads_[index], later)) return index;
  }
  return std::nullopt;
}

void LineageSorter::place_next() {
  const UploadedSegment& upload = uploads_[next_];
  const int64_t start = upload.segment.start_offset;
  // Two clusters may have uploaded at the same time, so the latest lineage is only the last criterion.
  std::ranges::stable_sort(lineages_, {}, [&](const Members& members) {
    const auto& [end, last] = *members.rbegin();
    return std::pair(upload.lineage.is_zero() || uploads_[last].lineage != upload.lineage, end < start);
  });
  std::optional<size_t> fork;
  auto chosen = lineages_.begin();
  for (; chosen != lineages_.end(); ++chosen) {
    // A lineage that was abandoned at a lower offset contradicts nothing.
    if (fork && chosen->rbegin()->first < start) continue;
    const auto contradicted = first_contradicted(*chosen, upload);
    if (needed_) return;
    if (!contradicted) break;
    if (!fork) fork = contradicted;
  }
  if (chosen == lineages_.end()) {
    Members inherited = fork ? lineages_.front() : Members();
    std::erase_if(inherited, [&](const auto& member) { return member.first > start && member.second >= fork; });
    chosen = lineages_.insert(chosen, std::move(inherited));
  }
  chosen->emplace(upload.segment.end_offset, next_++);
  std::rotate(lineages_.begin(), chosen, std::next(chosen));
}

std::vector<Lineage> LineageSorter::lineages() const {
  std::vector<Lineage> found;
  for (const Members& members : lineages_) {
    const UploadedSegment& last = uploads_[members.rbegin()->second];
    Lineage lineage{.id = last.lineage, .uploaded_ms = last.segment.event_timestamp};
    std::set<size_t> indexes;
    for (const auto& [end, index] : members) indexes.insert(index);
    for (const size_t index : indexes) lineage.segments.push_back(uploads_[index].segment);
    found.insert(std::ranges::lower_bound(found, lineage.uploaded_ms, {}, &Lineage::uploaded_ms), std::move(lineage));
  }
  return found;
}

}  // namespace castellan::objects
