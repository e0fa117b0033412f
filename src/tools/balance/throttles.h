// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The balancer's replication throttles (KIP-73). Each is written together with a mark, so any later command can tell
// it from an operator's throttle. Those are used, and never changed. Blocks. Errors are the cluster's.

#pragma once

#include "tools/balance/requests.h"

namespace castellan::cli::balancer {

struct ThrottledMove {
  Partition partition;
  Ids senders;  // Each current replica may become the leader.
  Ids receivers;
  int32_t leader = -1;
  int64_t bytes_per_second = 0;
};

class Throttles {
 public:
  explicit Throttles(Session& session) : session_(session) {}

  // Throttles exactly these moves. A broker's rate is raised if the partitions are written faster than it allows.
  Result<void> cover(const std::vector<ThrottledMove>& moves);
  Result<void> limit_directory_moves(int32_t broker);
  Result<void> end_directory_limit(int32_t broker);
  // Those of the reassignments that a marked list names. An earlier command has started them.
  Result<std::set<Partition>> marked_among(const Reassignments& running);

  // The topics and running brokers with marked throttles that no move needs, as "topic t" and "broker 1".
  Result<Names> list_unneeded();
  Result<void> remove_unneeded();

 private:
  struct Removals {
    std::map<std::string, std::vector<SettingChange>> topics;
    std::map<int32_t, std::vector<SettingChange>> brokers;
  };

  Result<void> write_lists(const std::vector<ThrottledMove>& moves);
  Result<void> set_rate(int32_t broker, int64_t writes);
  Result<Removals> find_unneeded();
  Result<void> find_unneeded_rates(const Reassignments& running, Removals& removals);

  Session& session_;
  // The lists that this command has written, by topic and key. A broker may not show them yet.
  TopicSettings lists_;
  std::map<int32_t, int64_t> rates_;  // that this command has set, or would have
};

}  // namespace castellan::cli::balancer
