// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The records of one partition that a broker has removed from its log by its own decision, and has not got back.
// A replaced disk and a reassignment are no such decision. Neither is a follower's truncation under a leader that has
// written in a later epoch at or below that offset. Pure.

#pragma once

#include <map>
#include <optional>
#include <set>

#include "log/leader_epochs.h"

namespace castellan::sim::cluster {

class DiscardedRecords {
 public:
  struct LocalLog {
    int64_t start_offset = 0;
    int64_t end_offset = 0;
    log::LeaderEpochCache epochs;
    int disk_replacements = 0;  // of its broker
  };
  // The assigned replicas by broker. A replica that is down has no log, and counts as it was last seen.
  using Replicas = std::map<int, std::optional<LocalLog>>;

  void update(const Replicas& replicas, int leader);
  // A record that no update has seen may have been written and removed between two of them.
  bool may_contain(int64_t offset, int32_t epoch) const;

 private:
  bool is_truncated(int broker, int64_t offset, int32_t epoch) const;

  std::map<int, LocalLog> logs_;
  int leader_ = -1;                                                 // It stays while the partition has no leader.
  std::set<std::pair<int64_t, int32_t>> seen_;                      // offsets and leader epochs
  std::map<int, std::set<std::pair<int64_t, int32_t>>> discarded_;  // by broker
};

}  // namespace castellan::sim::cluster
