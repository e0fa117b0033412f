// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "sim/checkers/levels.h"

#include <algorithm>

#include "metadata/image/invariants.h"
#include "metadata/image/snapshot.h"

namespace castellan::sim {
namespace {

// Whether an entry of `before` is gone, or `is_lost` says that a part of it is.
template <class Map, class Test>
bool lost_any(const Map& before, const Map& after, bool may_be_deleted, Test is_lost) {
  for (const auto& [key, value] : before) {
    const auto* kept = after.find(key);
    if (kept == nullptr ? !may_be_deleted : is_lost(value, *kept)) return true;
  }
  return false;
}

bool lost_directories(const image::Image& before, const image::Image& after) {
  bool lost = lost_any(before.cluster.brokers, after.cluster.brokers, true,
                       [](const auto& was, const auto& is) { return !was.log_dirs.empty() && is.log_dirs.empty(); });
  diff_partitions(before.topics, after.topics,
                  [&](const auto&, const auto&, const image::Partition* was, const image::Partition* is) {
                    lost |= was && is && was->directory(0) != directory_migrating &&
                            is->directory(0) == directory_migrating;
                  });
  return lost;
}

}  // namespace

void Levels::committed(const image::Replay& replay, const image::MetadataRecord& record, int64_t offset,
                       bool ends_batch) {
  if (!images_.empty() && offset <= images_.rbegin()->first) {
    images_.clear();
    features_ = {};
    last_change_ = last_downgrade_ = -1;
  }
  const image::Image& image = replay.stable();
  counts.aborted_downgrades += !image.empty() && std::holds_alternative<wire::AbortTransactionRecord>(record.message);
  const bool is_of_a_client = std::holds_alternative<wire::TopicRecord>(record.message) ||
                              std::holds_alternative<wire::ClientQuotaRecord>(record.message);
  if (is_of_a_client && replay.in_transaction())
    report_.violate(name, "offset {}: a client's record is inside the transaction of a downgrade", offset);
  if (image.features != features_) note_level(image, offset);
  if (!ends_batch) return;
  if (!image.empty()) check_storable(replay, offset);
  if (!images_.empty()) check_losses(images_.rbegin()->second, image, offset);
  images_.emplace(offset, image);
  lowest_in_batch_ = image.features.version_or_minimum();
}

void Levels::note_level(const image::Image& image, int64_t offset) {
  const image::Features before = std::exchange(features_, image.features);
  const image::MetadataVersion version = features_.version_or_minimum();
  highest_ = std::max(highest_, version.level());
  lowest_in_batch_ = std::min(lowest_in_batch_, version);
  if (!before.metadata_version) return;
  ++counts.changes;
  last_change_ = offset;
  const auto fell = [&](const auto& entry) { return features_.level(entry.first) < entry.second; };
  if (version < *before.metadata_version || std::ranges::any_of(before.levels, fell)) last_downgrade_ = offset;
  for (const auto& [id, broker] : image.cluster.brokers) {
    const int16_t supported = broker.features.find(image::metadata_version_feature)->second.max;
    if (supported < version.level())
      report_.violate(name, "offset {}: metadata.version is {}, and broker {} supports {} at most", offset,
                      version.level(), id, supported);
  }
}

void Levels::check_storable(const image::Replay& replay, int64_t offset) {
  const image::MetadataVersion at_tip = replay.tip().features.version_or_minimum();
  if (replay.in_transaction() && !at_tip.transactions_supported())
    report_.violate(name, "offset {}: a transaction is open at metadata.version {}", offset, at_tip.name());
  const auto losses = image::snapshot_records(replay.stable(), [](BytesView) {});
  if (!losses.empty()) report_.violate(name, "offset {}: {}", offset, losses.front());
  if (const auto checked = image::check_partition_invariants(replay.stable()); !checked)
    report_.violate(name, "offset {}: {}", offset, checked.error().message);
}

void Levels::check_losses(const image::Image& before, const image::Image& after, int64_t offset) {
  const auto never = [](const auto&, const auto&) { return false; };
  const auto cordoned = [](const auto& was, const auto& is) {
    return was.cordoned_log_dirs && !is.cordoned_log_dirs && was.epoch == is.epoch;
  };
  const image::MetadataVersion level = lowest_in_batch_;
  struct Kind {
    std::string_view what;
    bool is_lost;
    bool can_be_stored;
  };
  bool lost_something = false;
  for (const Kind& kind :
       {Kind{"SCRAM credentials", lost_any(before.scram, after.scram, false, never), level.scram_supported()},
        Kind{"controller registrations", lost_any(before.cluster.controllers, after.cluster.controllers, false, never),
             level.controller_registration_supported()},
        Kind{"log directories", lost_directories(before, after), level.directory_assignment_supported()},
        Kind{"cordoned directories", lost_any(before.cluster.brokers, after.cluster.brokers, true, cordoned),
             level.cordoned_log_dirs_supported()}}) {
    if (!kind.is_lost) continue;
    lost_something = true;
    if (kind.can_be_stored)
      report_.violate(name, "offset {}: {} are gone at metadata.version {}, which stores them", offset, kind.what,
                      level.name());
    if (!unsafe_targets_.contains(level.level()))
      report_.violate(name, "offset {}: {} are gone, and nobody asked for an unsafe downgrade to {}", offset, kind.what,
                      level.name());
  }
  counts.lossy_downgrades += lost_something;
}

void Levels::node_shows(int node, const image::ImagePtr& image, int16_t highest_supported) {
  if (image->empty() || std::exchange(shown_[node], image) == image) return;
  const int16_t level = image->features.metadata_version->level();
  if (level > highest_supported)
    report_.violate(name, "node {} runs at metadata.version {}, and supports {} at most", node, level,
                    highest_supported);
  const auto after = images_.upper_bound(image->last_offset.value);
  if (after == images_.begin() || !(std::prev(after)->second == *image))
    report_.violate(name, "node {} has another image at offset {} than the committed log makes", node,
                    image->last_offset);
}

}  // namespace castellan::sim
