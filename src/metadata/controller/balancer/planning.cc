// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/controller/balancer/planning.h"

#include "common/base/default_copies.h"
#include "common/base/parse_number.h"
#include "common/config/min_isr.h"

namespace castellan::controller {

namespace {

// A replica that has resigned names no directory, and is still on a working disk.
bool is_in_failed_directory(const image::Image& image, const image::Partition& partition, NodeId id) {
  if (image::contains(partition.isr(), id)) return false;
  const image::BrokerRegistration* broker = image.cluster.broker(id);
  const DirectoryId directory = partition.directory_of(id);
  return broker != nullptr && directory != directory_lost && !broker->has_online_directory(directory);
}

int32_t configured_min_isr(const image::Image& image, const image::Topic& topic, int64_t of_file) {
  const auto chosen = config::chosen_min_isr(image.configs.of_topic(topic.name), image.configs.of_cluster());
  return chosen.value_or(std::max(static_cast<int32_t>(of_file), min_isr_for(chosen, topic.replication_factor())));
}

void add_topic_to_model(const Planning::Input& input, const image::Topic& topic, balance::Model& model,
                        std::map<int32_t, int64_t>& offline_bytes) {
  const auto number = static_cast<uint32_t>(model.topics.size());
  model.topics.push_back({.name = topic.name,
                          .min_isr = configured_min_isr(input.image, topic, input.static_min_isr),
                          .excluded = input.settings.excludes(topic.name)});
  for (const auto& [index, partition] : topic.partitions) {
    balance::BrokerIds target = balance::without(broker_ids(partition.replicas()), broker_ids(partition.removing()));
    if (target.empty()) continue;
    const Loads::Partition load = input.loads.of({topic.id, index});
    const int64_t bytes = load.bytes < 0 ? input.loads.mean_bytes() : load.bytes;
    for (const int32_t id : target) {
      if (is_in_failed_directory(input.image, partition, NodeId(id))) offline_bytes[id] += bytes;
    }
    if (const auto avoided = input.avoided.find({topic.id, index}); avoided != input.avoided.end())
      model.avoided[static_cast<uint32_t>(model.partitions.size())] = avoided->second;
    model.partitions.push_back({.topic = number,
                                .index = index,
                                .replicas = std::move(target),
                                .isr = broker_ids(partition.isr()),
                                .leader = partition.leader().value,
                                .moving = partition.is_reassigning(),
                                .bytes = bytes,
                                .bytes_per_second = std::max<int64_t>(load.average_bytes_per_second, 0),
                                .resting = input.resting.contains({topic.id, index})});
  }
}

// Returns true if a disk is above its limit, and a move can relieve it.
bool can_relieve_a_disk(const balance::Model& model, const balance::Settings& rules) {
  std::map<int32_t, int64_t> bytes_on;
  for (const balance::Partition& partition : model.partitions) {
    for (const int32_t id : partition.replicas) bytes_on[id] += partition.bytes;
  }
  const auto is_too_full = [&](const balance::Broker& broker) {
    return bytes_on[broker.id] > broker.disk_limit(rules);
  };
  if (std::ranges::none_of(model.brokers, is_too_full)) return false;
  const balance::Plan plan = plan_rebalance(model, rules, balance::Rule::disks);
  return std::ranges::contains(plan.moves, balance::Rule::disks, &balance::Move::rule);
}

// Rule 4 must not follow the rise and fall of the active segments. The disks' limits concern the latest sizes, so a
// plan that relieves a disk keeps those. Otherwise each broker keeps its room.
void use_steady_sizes(const Planning::Input& input, const std::vector<TopicId>& topic_ids, balance::Model& model) {
  const balance::Settings& rules = input.settings.rules;
  if (can_relieve_a_disk(model, rules)) return;
  std::map<int32_t, int64_t> added_bytes;
  for (balance::Partition& partition : model.partitions) {
    const Loads::Partition load = input.loads.of({topic_ids[partition.topic], partition.index});
    if (load.bytes < 0) continue;
    partition.bytes = load.steady_bytes;
    for (const int32_t id : partition.replicas) added_bytes[id] += load.steady_bytes - load.bytes;
  }
  for (balance::Broker& broker : model.brokers) {
    if (broker.capacity != balance::Broker::unknown_capacity)
      broker.capacity += (added_bytes[broker.id] * 100 / rules.disk_limit_percent) + 2;  // with the rounding
  }
}

// Rule 5 counts the preferred replicas, so they must also lead. A move that keeps the replicas is only an election.
void add_preferred_elections(const balance::Model& model, std::vector<balance::Move>& moves) {
  std::vector<bool> is_planned(model.partitions.size());
  for (const balance::Move& move : moves) is_planned[move.partition] = true;
  for (uint32_t at = 0; at < model.partitions.size(); ++at) {
    const balance::Partition& one = model.partitions[at];
    const int32_t preferred = one.replicas.front();
    if (one.leader == preferred || is_planned[at] || one.moving || model.topics[one.topic].excluded) continue;
    if (balance::contains(one.isr, preferred) && model.brokers[model.find_broker(preferred)].accepts_replicas())
      moves.push_back({at, one.replicas, balance::Rule::leaders});
  }
}

}  // namespace

balance::BrokerIds broker_ids(std::span<const NodeId> nodes) {
  balance::BrokerIds ids(nodes.size());
  std::ranges::transform(nodes, ids.begin(), &NodeId::value);
  return ids;
}

balance::ObservedPartition observe_partition(const image::Image& image, const image::PartitionKey& key,
                                             int64_t static_min_isr) {
  const image::Partition& partition = *image.topics.partition(key);
  return {.replicas = broker_ids(partition.replicas()),
          .adding = broker_ids(partition.adding()),
          .removing = broker_ids(partition.removing()),
          .isr = broker_ids(partition.isr()),
          .leader = partition.leader().value,
          .min_isr = configured_min_isr(image, *image.topics.topic(key.topic), static_min_isr)};
}

void Planning::run() {
  model.brokers = brokers;
  std::map<int32_t, int64_t> offline_bytes;
  model.partitions.reserve(static_cast<size_t>(input.image.topics.partition_count));
  for (const auto& [id, topic] : input.image.topics.by_id) {
    topic_ids.push_back(id);
    add_topic_to_model(input, topic, model, offline_bytes);
  }
  for (balance::Broker& broker : model.brokers) {
    broker.capacity = input.loads.capacity_of(NodeId(broker.id));
    input.loads.state_of(NodeId(broker.id)).describe(broker, input.settings.rules.disk_limit_percent);
    // The model counts the replicas of a failed disk, but they take no room on the other disks.
    if (broker.capacity != balance::Broker::unknown_capacity)
      broker.capacity += offline_bytes[broker.id] * 100 / input.settings.rules.disk_limit_percent;
  }
  model.complete_brokers();
  if (input.last_rule >= balance::Rule::spread) use_steady_sizes(input, topic_ids, model);

  balance::Plan plan = plan_rebalance(model, input.settings.rules, input.last_rule);
  if (input.last_rule == balance::Rule::leaders) add_preferred_elections(model, plan.moves);
  problems = describe(model, input.settings.rules, plan.problems);
  stuck_partitions = std::ssize(plan.problems) - std::ranges::count_if(plan.problems, &balance::Problem::is_of_broker);
  deviation = plan.deviation;
  if (!plan.moves.empty()) {
    schedule.emplace(model, input.settings.rules, std::move(plan.moves));
    return;
  }
  // Freeing a large model would hold up the controller's thread.
  model = {};
  topic_ids = {};
}

}  // namespace castellan::controller
