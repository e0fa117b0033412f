// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// For tests: segments, histories, and a catalog that is filled through its records.

#pragma once

#include "common/base/check.h"
#include "remote/catalog/catalog.h"

namespace castellan::catalog {

inline constexpr TopicIdPartition test_partition{TopicId{Uuid{7, 7}}, 3};

// Each record has 10 bytes, and its offset as its timestamp.
inline RemoteSegment test_segment(uint64_t id, int64_t start, int64_t end, std::vector<log::EpochEntry> epochs = {}) {
  if (epochs.empty()) epochs.push_back({0, start});
  return {.topic = "orders",
          .partition = test_partition,
          .id = {1, id},
          .start_offset = start,
          .end_offset = end,
          .broker = NodeId{1},
          .max_timestamp = end - 1,
          .event_timestamp = static_cast<int64_t>(id),
          .epochs = std::move(epochs),
          .size = static_cast<int32_t>(std::min<int64_t>(end - start, 1'000'000) * 10)};
}

inline RemoteSegment in_state(RemoteSegment segment, SegmentState state) {
  segment.state = state;
  return segment;
}

inline log::LeaderEpochCache epochs_from(const std::vector<log::EpochEntry>& entries) {
  log::LeaderEpochCache cache;
  for (const log::EpochEntry& entry : entries) cache.assign(entry.epoch, entry.start_offset);
  return cache;
}

inline std::vector<uint64_t> ids_of(const std::vector<SegmentPtr>& segments) {
  std::vector<uint64_t> ids;
  ids.reserve(segments.size());
  for (const SegmentPtr& segment : segments) ids.push_back(segment->id.low);
  return ids;
}

struct TestCatalog {
  // Returns whether the record has changed the catalog.
  bool apply(const RemoteSegment& segment, SegmentState state, const Headers& headers = {}) {
    const auto changed = whole.apply(encode_event(in_state(segment, state)), headers);
    CHECK(changed.has_value(), "{}", changed.error().message);
    return changed->has_value();
  }
  // Applies each state up to `last`.
  void add(const RemoteSegment& segment, SegmentState last = SegmentState::copy_finished) {
    for (int state = 0; state <= static_cast<int>(last); ++state) apply(segment, static_cast<SegmentState>(state));
  }
  const PartitionCatalog& operator*() const { return whole.of(test_partition); }
  const PartitionCatalog* operator->() const { return &whole.of(test_partition); }

  Catalog whole;
};

}  // namespace castellan::catalog
