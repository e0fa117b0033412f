// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "server/web_ui/problems.h"

#include <algorithm>

#include "common/base/parse_number.h"
#include "common/base/trimmed.h"

namespace castellan::web_ui {
namespace {

// The broker's dynamic setting, else the cluster's, else the value in this node's file.
int64_t setting_of_broker(const Facts& facts, NodeId broker, config::IntegerKey key) {
  const image::Configs& configs = facts.image->configs;
  for (const config::ConfigMap* settings : {&configs.of_broker(broker), &configs.of_cluster()}) {
    const auto found = settings->find(key);
    if (found == settings->end()) continue;
    if (const auto number = parse_number<int64_t>(trimmed(found->second))) return *number;
  }
  return facts.config->values.integer(key);
}

diagnosis::Broker::State broker_state(const Facts& facts, const image::BrokerRegistration& broker, Reach reach) {
  using enum diagnosis::Broker::State;
  if (reach == Reach::down) return down;
  if (broker.fenced) return fenced;
  if (broker.in_controlled_shutdown) return stopping;
  if (facts.config->is_broker && !facts.way_to_broker(broker.id)) return lacks_listener;
  return reach == Reach::silent || reach == Reach::unreachable ? unreachable : running;
}

std::map<NodeId, diagnosis::Broker> brokers_in(const Facts& facts, const Logs& logs,
                                               const std::function<Standing(NodeId)>& standing_of) {
  std::map<NodeId, diagnosis::Broker> brokers;
  for (const auto& [id, registration] : facts.image->cluster.brokers) {
    const Standing standing = standing_of(id);
    brokers[id] = {.state = broker_state(facts, registration, standing.reach),
                   .contact_error = standing.why,
                   .is_cordoned = registration.all_directories_cordoned(),
                   .leader_rate = setting_of_broker(facts, id, "leader.replication.throttled.rate"),
                   .follower_rate = setting_of_broker(facts, id, "follower.replication.throttled.rate")};
  }
  for (const Logs::Disk& disk : logs.disks) {
    const auto broker = brokers.find(disk.broker);
    if (broker == brokers.end()) continue;
    auto& directories = broker->second.directories;
    directories.resize(std::max(directories.size(), disk.position + 1));
    directories[disk.position] = {disk.path, disk.online, disk.total_bytes, disk.free_bytes};
  }
  return brokers;
}

// Whether the survey has asked that broker for the replica, and has its response.
bool was_surveyed(const Logs& logs, const diagnosis::Cluster& cluster, TopicId topic, int32_t index, NodeId broker) {
  if (cluster.broker(broker).directories.empty() || logs.incomplete.contains(broker)) return false;
  const image::Topic* known = logs.image->topics.topic(topic);
  const image::Partition* partition = known ? known->partition(index) : nullptr;
  return partition != nullptr && image::contains(partition->replicas(), broker);
}

diagnosis::Partition partition_in(const image::Image& image, const TopicHealth::Row& row, int32_t index,
                                  const Logs& logs, const diagnosis::Cluster& cluster) {
  const image::Partition& state = *row.topic->partition(index);
  const Logs::Partition& log = logs.partition({row.topic->id, index});
  diagnosis::Partition partition{.name = {row.topic->name, index}, .leader = state.leader(), .min_isr = row.min_isr};
  for (const NodeId id : state.replicas()) {
    const image::BrokerRegistration* broker = image.cluster.broker(id);
    diagnosis::Replica replica{.broker = id,
                               .is_in_sync = image::contains(state.isr(), id),
                               .is_eligible = image::contains(state.elr(), id),
                               .is_adding = image::contains(state.adding(), id),
                               .is_offline = broker && !broker->has_online_directory(state.directory_of(id))};
    if (const Logs::Replica* listed = log.replica(id)) {
      replica.directory = listed->directory;
      replica.bytes = listed->bytes;
    } else if (was_surveyed(logs, cluster, row.topic->id, index, id)) {
      replica.missing_for = Duration();
    }
    partition.replicas.push_back(replica);
  }
  return partition;
}

}  // namespace

bool Problems::update(const Facts& facts, const TopicHealth& topics, const Logs& logs,
                      const std::function<Standing(NodeId)>& standing_of) {
  auto brokers = brokers_in(facts, logs, standing_of);
  const bool lacks_quorum_leader = facts.leader == no_node || standing_of(facts.leader).reach == Reach::down;
  if (image_ == topics.image && surveyed_at_ == logs.begun && brokers_ == brokers &&
      cluster_.lacks_quorum_leader == lacks_quorum_leader)
    return false;
  image_ = topics.image;
  surveyed_at_ = logs.begun;
  brokers_ = brokers;
  cluster_ = {.listener = facts.config->inter_broker_listener_name,
              .default_replication_factor =
                  static_cast<size_t>(std::max<int64_t>(1, facts.config->values.integer("default.replication.factor"))),
              .brokers = std::move(brokers),
              .lacks_quorum_leader = lacks_quorum_leader};
  for (const TopicHealth::Row& row : topics.rows) {
    for (const auto& [index, state] : row.topic->partitions) {
      diagnosis::Partition partition = partition_in(*facts.image, row, index, logs, cluster_);
      if (is_healthy(cluster_, partition)) continue;
      partition.mark_throttled(facts.image->configs.of_topic(row.topic->name));
      cluster_.partitions.push_back(std::move(partition));
    }
  }
  std::ranges::sort(cluster_.partitions, {}, &diagnosis::Partition::name);
  if (logs.image) history_.observe(cluster_, logs.begun);
  found_ = diagnose(cluster_);
  return true;
}

std::vector<diagnosis::Problem> Problems::of(const TopicPartition& partition) const {
  const auto found = std::ranges::lower_bound(cluster_.partitions, partition, {}, &diagnosis::Partition::name);
  if (found == cluster_.partitions.end() || found->name != partition) return {};
  return explain(cluster_, *found);
}

}  // namespace castellan::web_ui
