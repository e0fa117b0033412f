// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Reads the planner's model from the cluster, or from the file of --from. It changes nothing. Blocks.

#pragma once

#include "tools/balance/requests.h"

namespace castellan::cli::balancer {

struct Survey {
  balance::Model model;  // Topics are sorted by name, unless a file has another order.
  Reassignments running;
  std::map<int32_t, std::vector<LogDir>> directories;  // of the brokers that have responded
  // Brokers have replicas of these topics, but Metadata omits them. The principal may lack the right to describe them.
  Names hidden_topics;
  // Members of the controller's ISR whose replica is offline or lacks files. The model's ISR omits them.
  std::map<Partition, Ids> unconfirmed;

  // One line, or none.
  Names describe_hidden_topics() const;
  // The old replicas of a moving partition, and those of its new ones that are in sync.
  Ids present_replicas(const balance::Partition& partition) const;
  // It decides the elections, and its unconfirmed members may still serve from their open files.
  Ids controllers_isr(const balance::Partition& partition) const;
  // That member of the ISR is confirmed, and its disk is not full. `partition` must be an element of the model.
  bool can_write(const balance::Partition& partition, int32_t broker) const;
  // Null if the broker does not list that replica.
  const LogDir* directory_of(const balance::Partition& partition, int32_t broker) const;
  Partition key_of(const balance::Partition& partition) const {
    return {model.topics[partition.topic].name, partition.index};
  }
};

// It takes a second, because the write rates are estimated from two samples of the sizes.
Result<Survey> survey_cluster(Session& session);
// The same without sizes, rates, directories and cordons. It asks only one broker.
Result<Survey> survey_replicas(Session& session);

// For each topic of the model, whether the pattern of that option matches its whole name.
Result<std::vector<bool>> match_topics(const std::optional<std::string>& pattern, std::string_view option,
                                       const balance::Model& model);
// An error names the first of --brokers that the model lacks.
Result<void> check_brokers_exist(const Ids& brokers, const balance::Model& model);

}  // namespace castellan::cli::balancer
