// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The tool's replication throttles, with the marks of metadata/balance/throttle_marks.h. An operator's throttles are
// used, and never changed. Blocks. Errors are the cluster's.

#pragma once

#include "tools/balance/requests.h"

namespace castellan::cli::balancer {

using balance::ThrottledMove;

class Throttles {
 public:
  explicit Throttles(Session& session) : session_(session) {}

  // Compares the cluster's throttles with what this command's moves need, and writes what is missing. A broker's rate
  // is raised if the partitions are written faster than it allows. It refuses if someone has replaced a list by one
  // that omits a move.
  enum class Occasion : uint8_t { start, check };
  Result<void> cover(const std::vector<ThrottledMove>& moves, const balance::Observation& observation,
                     Occasion occasion);
  // A check sets the rate again if another command has ended and removed it. If the rate is shared with copies out of
  // another directory, the lower one holds.
  Result<void> limit_directory_moves(int32_t broker, bool is_shared, Occasion occasion);
  Result<void> end_directory_limit(int32_t broker);

  // The topics and running brokers with marked throttles that no move needs, as "topic t" and "broker 1".
  Result<Names> list_unneeded();
  Result<void> remove_unneeded();

 private:
  struct Removals {
    std::map<std::string, std::vector<SettingChange>> topics;
    std::map<int32_t, balance::SettingChanges> brokers;
  };

  Result<void> write_lists(const std::vector<ThrottledMove>& moves);
  Result<void> set_rate(int32_t broker, int64_t writes, bool is_shared, Occasion occasion);
  Result<Removals> find_unneeded();
  Result<void> find_unneeded_rates(const Reassignments& running, Removals& removals);

  Session& session_;
  // The lists that this command has written, by topic and key. A broker may not show them yet.
  TopicSettings lists_;
  std::map<int32_t, int64_t> rates_;  // that this command has set for its running moves, or would have
  std::set<std::pair<std::string, std::string>> marked_lists_;  // topic and key of all that it has ever used
};

}  // namespace castellan::cli::balancer
