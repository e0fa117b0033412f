// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The records of one partition that an election has given up, and that no replica has on its disk any more. A record
// counts only if its last replicas were followers that truncated it, and their leader had written in a later epoch at
// or below that offset. Pure.

#pragma once

#include <map>
#include <optional>
#include <set>

#include "log/leader_epochs.h"

namespace castellan::sim::cluster {

class AbandonedRecords {
 public:
  struct LocalLog {
    int64_t start_offset = 0;
    int64_t end_offset = 0;
    log::LeaderEpochCache epochs;
  };
  // The assigned replicas by broker. A replica that is down has no log, and counts as it was last seen.
  using Replicas = std::map<int, std::optional<LocalLog>>;

  void update(const Replicas& replicas, int leader);
  bool contains(int64_t offset, int32_t epoch) const { return records_.contains({offset, epoch}); }

 private:
  bool is_truncated(int broker, int64_t offset, int32_t epoch) const;

  std::map<int, LocalLog> logs_;
  int leader_ = -1;                                // It stays while the partition has no leader.
  std::set<std::pair<int64_t, int32_t>> records_;  // offsets and leader epochs
};

}  // namespace castellan::sim::cluster
