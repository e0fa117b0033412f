// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What `restore cluster` has written on a broker, and what the controllers must therefore know. Only that broker reads
// the bucket, so all controllers get the same topics.

#pragma once

#include <map>
#include <vector>

#include "tools/environment.h"

namespace castellan::cli::restore {

struct Plan {
  struct Topic {
    std::string name;
    TopicId id;
    int32_t partitions = 0;
    int32_t leader_epoch = 0;  // No record has a higher one.
    std::map<std::string, std::string> configs;
  };

  std::string cluster_id;
  int32_t restored_broker = -1;  // It has the folders of all partitions.
  std::vector<int32_t> brokers;  // Each has a replica of each partition.
  int64_t next_producer_id = 0;
  std::vector<Topic> topics;
};

std::string plan_text(const Plan& plan);
// The result has passed check_plan.
Result<Plan> parse_plan(std::string_view text);
// A controller can apply the records of a plan that passes.
Result<void> check_plan(const Plan& plan);

// It adds the plan's records to the bootstrap snapshot in a metadata folder, with one rename.
Result<void> add_to_bootstrap_snapshot(const Plan& plan, const std::string& folder, Environment& environment);

}  // namespace castellan::cli::restore
