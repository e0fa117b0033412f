// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "sim/losses/scene.h"

#include "sim/cluster/durability.h"
#include "sim/losses/metadata_runbook.h"

namespace castellan::sim::cluster {

std::vector<int32_t> Scene::any_replicas() {
  std::vector<int32_t> replicas;
  for (const auto count = random_.between(1, std::min(environment_.plan.brokers, 3)); std::ssize(replicas) < count;) {
    if (const int32_t id = any_broker().id(); !std::ranges::contains(replicas, id)) replicas.push_back(id);
  }
  return replicas;
}

bool Scene::create_topic(const std::string& name, int32_t partitions) {
  TopicPlan topic{name, partitions, environment_.plan.topics.front().configs};
  topic.configs["retention.ms"] = topic.configs["retention.bytes"] = "-1";
  if (random_.chance(0.7)) topic.configs["min.insync.replicas"] = "1";
  std::vector<std::vector<int32_t>> assignments;
  while (std::ssize(assignments) < partitions) {
    auto replicas = any_replicas();
    if (assignments.empty() || replicas.size() == assignments.front().size())
      assignments.push_back(std::move(replicas));
  }
  const auto exists = [&] { return cluster_.image()->topics.by_name(name) != nullptr; };
  for (int attempts = 5; attempts > 0 && !exists(); --attempts) {
    workloads_.admin.create_topic(topic, assignments);
    environment_.run_until(exists, std::chrono::milliseconds(300));
  }
  if (topics_.insert(name).second) {
    for (int32_t index = 0; index < partitions; ++index) workloads_.short_producers.add_partition({name, index});
  }
  return exists();
}

std::vector<TopicPartition> Scene::partitions() const {
  std::vector<TopicPartition> names = cluster_.partitions();
  std::erase_if(names, [this](const TopicPartition& name) { return !topics_.contains(name.topic); });
  return names;
}

bool Scene::reassign(const TopicPartition& name, const std::vector<int32_t>& replicas) {
  const auto is_complete = [&] {
    const image::Partition& partition = cluster_.metadata(name);
    return !partition.is_reassigning() && std::ranges::equal(partition.replicas(), replicas, {}, &NodeId::value);
  };
  for (int attempts = 8; attempts > 0; --attempts) {
    workloads_.admin.reassign(name.topic, name.index, replicas);
    if (environment_.run_until(is_complete, std::chrono::milliseconds(400))) return true;
  }
  return false;
}

void Scene::take_down(BrokerMachine& broker) {
  away_.insert(broker.id());
  if (!broker.running()) return;
  if (random_.chance(0.5) && !broker.ending()) {
    broker.stop([] {});
    if (environment_.run_until([&] { return !broker.running(); }, std::chrono::seconds(2))) return;
  }
  if ((environment_.plan.flushes || environment_.plan.syncs_all()) && random_.chance(0.5))
    cut_power_and_check(environment_, cluster_, broker);
  else broker.kill();
}

void Scene::isolate(const BrokerMachine& broker) {
  environment_.trace("storm: broker {} is cut off", broker.id());
  away_.insert(broker.id());
  const auto cut_from = [&](const auto& machines) {
    for (const auto& other : machines) {
      if (other->id() == broker.id()) continue;
      environment_.network.cut(broker.id(), other->id());
      environment_.network.cut(other->id(), broker.id());
    }
  };
  cut_from(cluster_.brokers);
  cut_from(cluster_.controllers);
}

void Scene::bring_back(BrokerMachine& broker) {
  away_.erase(broker.id());
  broker.start();
}

void Scene::pause(int64_t max_ms) {
  run_with_two_histories(environment_, cluster_, std::chrono::milliseconds(random_.between(0, max_ms)));
}

void Scene::disturb() {
  for (auto steps = random_.between(1, 4); steps > 0 && environment_.report.clean(); --steps) {
    disturb_once();
    pause(1000);
  }
}

void Scene::disturb_once() {
  const std::vector<TopicPartition> names = partitions();
  const TopicPartition& name = names.at(random_.below(names.size()));
  BrokerMachine& broker = any_broker();
  switch (random_.below(6)) {
    case 0:
    case 1:
      if (away_.contains(broker.id())) return;
      take_down(broker);
      pause(1500);
      return bring_back(broker);
    case 2: return workloads_.admin.reassign(name.topic, name.index, any_replicas());
    case 3: return workloads_.admin.elect_preferred_leaders();
    case 4:
      if (environment_.plan.has(Disturbance::move)) workloads_.admin.move(broker.id(), name.topic, name.index);
      return;
    default:
      if (environment_.plan.has(Disturbance::full_disk)) fill_or_free_disk(broker);
  }
}

void Scene::fill_or_free_disk(BrokerMachine& broker) {
  const std::string& directory = broker.directories()[random_.below(broker.directories().size())];
  auto& free_pages = broker.disk().faults(directory).free_pages;
  free_pages = free_pages ? std::nullopt : std::optional<uint64_t>(0);
  environment_.trace("storm: {} of broker {} {}", directory, broker.id(), free_pages ? "is full" : "has space again");
}

void Scene::calm() {
  environment_.trace("storm: calm");
  environment_.network.heal();
  for (const auto& broker : cluster_.brokers) broker->disk().clear_faults();
}

}  // namespace castellan::sim::cluster
