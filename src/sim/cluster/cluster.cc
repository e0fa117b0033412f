// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "sim/cluster/cluster.h"

#include "replica/manager/replica_manager.h"

namespace castellan::sim::cluster {

Cluster::Cluster(Environment& environment) {
  for (int number = 0; number < environment.plan.controllers; ++number)
    controllers.push_back(std::make_unique<ControllerMachine>(environment, first_controller_id + number));
  for (int id = 1; id <= environment.plan.brokers; ++id)
    brokers.push_back(std::make_unique<BrokerMachine>(environment, id));
}

void Cluster::start_all() {
  for (const auto& controller : controllers) controller->start();
  for (const auto& broker : brokers) broker->start();
}

const image::ImagePtr& Cluster::image() const {
  for (const auto& controller : controllers) {
    if (!controller->running()) continue;
    auto published = controller->node().metadata().image();
    if (published->last_offset > image_->last_offset) image_ = std::move(published);
  }
  return image_;
}

std::vector<TopicPartition> Cluster::partitions() const {
  std::vector<TopicPartition> names;
  const image::Topics& topics = image()->topics;
  for (const auto& [name, id] : topics.ids) {
    for (const auto& [index, partition] : topics.topic(id)->partitions) names.push_back({name, index});
  }
  return names;
}

log::Log* Cluster::log_of(int id, const TopicPartition& name) {
  const image::Topic* topic = image()->topics.by_name(name.topic);
  store::Partition* replica = topic ? broker(id).replica(topic->id, name.index) : nullptr;
  return replica && !replica->offline() ? replica->log() : nullptr;
}

std::string Cluster::unhealthy_because() {
  for (const auto& machine : brokers) {
    if (!machine->running() || machine->ending()) return fmt::format("broker {} is not running", machine->id());
    if (!machine->ready())
      return fmt::format("broker {} is not ready: {}", machine->id(), machine->process().broker().not_ready_because());
  }
  for (const TopicPartition& name : partitions()) {
    const image::Partition& partition = metadata(name);
    const TopicId topic = image()->topics.by_name(name.topic)->id;
    for (const NodeId id : partition.replicas()) {
      const store::Partition* replica = broker(id.value).replica(topic, name.index);
      if (!replica) return fmt::format("broker {} does not have {}", id, name.text());
      if (replica->offline())
        return fmt::format("{} is offline on broker {}: {}", name.text(), id, replica->offline_reason());
      if (replica->leader_epoch() != partition.leader_epoch().value)
        return fmt::format("broker {} does not know the leader epoch of {}", id, name.text());
    }
    if (partition.leader() == no_node) return fmt::format("{} has no leader", name.text());
    for (const NodeId id : partition.replicas()) {
      if (!image::contains(partition.isr(), id))
        return fmt::format("broker {} is not in the ISR of {}", id, name.text());
    }
    if (partition.is_reassigning()) return fmt::format("the reassignment of {} has not completed", name.text());
  }
  return {};
}

}  // namespace castellan::sim::cluster
