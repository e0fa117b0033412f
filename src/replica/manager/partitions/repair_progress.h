// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What has been tried to repair the damage of one replica (replica/fetcher/repairs.h).
// Any reactor, with the partition locked.

#pragma once

#include <algorithm>

#include "common/base/ids.h"
#include "log/log.h"

namespace castellan::log {
class RepairTask;
}  // namespace castellan::log

namespace castellan::store {

struct RepairProgress {
  std::weak_ptr<const log::RepairTask> task;  // The log is not compacted while it lives.
  // For each broker, the offset below which that broker could not supply what is damaged here.
  // It counts for one registration of that broker: after a restart it may have been salvaged or restored.
  struct Tried {
    int64_t below = 0;
    int64_t broker_epoch = -1;
    bool is_expired = false;  // That broker may have been repaired since, so it is asked again.
  };
  std::map<NodeId, Tried> repair_tried;
  bool awaits_expiry = false;
  int expiries = 0;  // since the last new damage
  // The lowest log end of each follower in this leader epoch, since this replica has damage. What a follower has behind
  // that offset is a copy of this log.
  std::map<NodeId, int64_t> follower_ends;
  // The followers that have asked for an offset of this replica's gaps in this leader epoch, in order to repair it.
  std::set<std::pair<NodeId, int64_t>> shared_gaps;
  // Repairs in a row that ended for another reason.
  int repairs_postponed = 0;
  MonotonicTime next_repair_at{INT64_MIN};
  // A copy did not fit into this budget. It is tried again with a larger one, or at that time.
  uint64_t exceeded_budget = 0;
  MonotonicTime space_retry_at{INT64_MIN};
  // Damaged ranges of the log that have been counted.
  size_t damage_noted = 0;

  bool is_running() const { return !task.expired(); }
  // Asks every broker again, and resets the backoffs.
  void on_new_damage() {
    repair_tried.clear();
    expiries = 0;
    repairs_postponed = 0;
  }
  // Forgets what the followers have shown in the previous leader epoch.
  void on_new_leader_epoch() {
    follower_ends.clear();
    shared_gaps.clear();
  }
  // Asks every broker again, because it may have been repaired since.
  void expire_attempts() {
    awaits_expiry = false;
    for (auto& [source, tried] : repair_tried) tried.is_expired = true;
  }
  void note_follower_end(NodeId follower, int64_t offset) {
    if (!follower_ends.contains(follower) || offset < follower_ends[follower]) follower_ends[follower] = offset;
  }
  // Returns the first damaged range that `source` was not asked for, or null.
  const log::DamagedRange* repairable_from(NodeId source, std::span<const log::DamagedRange> damage) const {
    const auto entry = repair_tried.find(source);
    const int64_t tried = entry == repair_tried.end() || entry->second.is_expired ? INT64_MIN : entry->second.below;
    const auto found = std::ranges::find_if(damage, [&](const auto& range) { return range.end_offset > tried; });
    return found == damage.end() ? nullptr : &*found;
  }
};

}  // namespace castellan::store
