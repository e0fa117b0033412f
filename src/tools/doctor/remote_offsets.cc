// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/doctor/remote_offsets.h"

#include <set>

#include "tools/doctor/compatibility.h"

namespace castellan::cli::doctor {
namespace {

using OffsetRange = std::pair<int64_t, int64_t>;  // The end is exclusive.

std::optional<OffsetRange> first_gap(const std::set<OffsetRange>& stored, int64_t start, int64_t end) {
  for (const auto& [from, to] : stored) {
    if (from > start) {
      end = std::min(end, from);
      break;
    }
    start = std::max(start, to);
  }
  return start < end ? std::optional(OffsetRange{start, end}) : std::nullopt;
}

}  // namespace

client::admin::Offsets read_local_starts(client::admin::Admin& admin, const image::Image& image) {
  constexpr int64_t time_earliest_local = -4;
  client::admin::Partitions tiered;
  for (const auto& [name, id] : image.topics.ids) {
    if (!is_enabled(image.configs.of_topic(name), "remote.storage.enable")) continue;
    for (int32_t index = 0; image.topics.partition({id, index}) != nullptr; ++index) tiered.push_back({name, index});
  }
  client::admin::Offsets starts;
  if (tiered.empty()) return starts;
  for (const auto& [partition, start] : list_offsets(admin, tiered, time_earliest_local)) {
    if (start && *start > 0) starts[partition] = *start;
  }
  return starts;
}

void check_remote_offsets(client::admin::Admin& admin, const image::Image& image,
                          const client::admin::Offsets& local_starts, const std::vector<catalog::SegmentPtr>& segments,
                          Report& report) {
  if (local_starts.empty()) return;
  std::map<TopicIdPartition, std::set<OffsetRange>> stored;
  for (const auto& segment : segments) {
    if (segment->state == catalog::SegmentState::copy_finished)
      stored[segment->partition].emplace(segment->start_offset, segment->end_offset);
  }
  client::admin::Partitions partitions;
  for (const auto& [partition, start] : local_starts) partitions.push_back(partition);
  std::vector<std::string> gaps;
  for (const auto& [partition, start] : list_offsets(admin, partitions, client::admin::time_earliest)) {
    if (!start) continue;
    const TopicIdPartition id{image.topics.by_name(partition.topic)->id, partition.index};
    if (const auto gap = first_gap(stored[id], *start, local_starts.at(partition)))
      gaps.push_back(fmt::format("{} to {} of {}", gap->first, gap->second - 1, partition.text()));
  }
  if (gaps.empty()) return;
  report.error("missing-offsets", "Consumers wait at these offsets, which are in neither tier: " + some_of(gaps),
               "Restore their objects as doc/operations/runbooks/remote-storage.md describes. Or give up those and all "
               "earlier records with kafka-delete-records.sh");
}

}  // namespace castellan::cli::doctor
