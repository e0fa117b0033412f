// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "server/web_ui/topic_health.h"

#include "common/base/default_copies.h"
#include "common/config/min_isr.h"

namespace castellan::web_ui {

void Trouble::operator+=(const Trouble& more) {
  offline += more.offline;
  under_min_isr += more.under_min_isr;
  under_replicated += more.under_replicated;
  reassigning += more.reassigning;
}

Trouble trouble_of(const image::Partition& partition, size_t min_isr) {
  if (partition.leader() == no_node) return {.offline = 1};
  const size_t being_copied = std::ranges::count_if(partition.adding(), [&](NodeId id) {
    return !image::contains(partition.isr(), id) && !image::contains(partition.elr(), id);
  });
  return {.under_min_isr = partition.isr().size() < std::min(min_isr, partition.replicas().size() - being_copied),
          .under_replicated = partition.isr().size() < partition.replication_factor(),
          .reassigning = partition.is_reassigning()};
}

TopicHealth TopicHealth::of(const Facts& facts) {
  TopicHealth health{.image = facts.image};
  const image::Configs& configs = facts.image->configs;
  const auto of_file = config::min_isr_in(facts.config->given);
  for (const auto& [name, id] : facts.image->topics.ids) {
    const auto chosen = config::chosen_min_isr(configs.of_topic(name), configs.of_cluster());
    Row row{.topic = facts.image->topics.topic(id)};
    row.min_isr = min_isr_for(chosen ? chosen : of_file, row.topic->replication_factor());
    for (const auto& [index, partition] : row.topic->partitions) {
      row.replication_factor = std::max(row.replication_factor, partition.replication_factor());
      row.trouble += trouble_of(partition, row.min_isr);
      ++health.loads[partition.leader()].leaders;
      for (const NodeId replica : partition.replicas()) ++health.loads[replica].replicas;
    }
    health.trouble += row.trouble;
    health.rows.push_back(row);
  }
  // By the kind of trouble and not its amount, so that rows keep their places while replicas catch up.
  std::ranges::stable_sort(health.rows, {}, [](const Row& row) {
    const auto& [offline, under_min_isr, under_replicated, reassigning] = row.trouble;
    return std::array{!offline, !under_min_isr, !under_replicated, !reassigning, row.topic->name.starts_with('_')};
  });
  return health;
}

bool TopicHealth::holds_for(const image::Image& other) const {
  return image && image->topics.by_id.same_version(other.topics.by_id) &&
         image->configs.resources.same_version(other.configs.resources);
}

}  // namespace castellan::web_ui
