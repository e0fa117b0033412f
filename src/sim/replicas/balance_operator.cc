// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "sim/replicas/balance_operator.h"

#include "common/config/alter.h"
#include "protocol/wire/messages/alter_partition_reassignments_request.h"
#include "protocol/wire/messages/alter_partition_reassignments_response.h"
#include "protocol/wire/messages/incremental_alter_configs_request.h"
#include "protocol/wire/messages/incremental_alter_configs_response.h"
#include "replica/manager/partitions/partition.h"

namespace castellan::sim {

BalanceOperator::BalanceOperator(World world, int number)
    : world_(world), number_(number), settings_{.max_moves_per_broker = world.plan.max_moves}, own_(number) {
  poll();
}

void BalanceOperator::poll() {
  if (schedule_) step();
  world_.schedule.after(BalancePlan::interval + std::chrono::milliseconds(7 * number_), [this] { poll(); });
}

image::PartitionKey BalanceOperator::key_of(const TopicPartition& name) const {
  return {world_.controller.image()->topics.by_name(name.topic)->id, name.index};
}

balance::Observation BalanceOperator::observe() const {
  const image::Image& image = *world_.controller.image();
  balance::Observation observation;
  for (const image::PartitionKey& key : image.topics.reassigning) {
    const std::string& topic = image.topics.topic(key.topic)->name;
    auto& move = observation.reassignments[{topic, key.partition}] = controller::observe_partition(image, key, 1);
    move.owner = balance::owner_of(image.configs.of_topic(topic), key.partition);
  }
  for (const auto& host : world_.brokers) {
    if (!host->running() || !image.cluster.broker(NodeId{host->id()})->active()) continue;
    balance::Disk disk{.total_bytes = static_cast<int64_t>(host->disk_space().total_bytes),
                       .free_bytes = static_cast<int64_t>(host->disk_space().usable_bytes)};
    for (auto& [name, move] : observation.reassignments) {
      const store::Partition* replica = host->partition(key_of(name).topic, name.index);
      if (replica == nullptr || replica->offline()) continue;
      disk.copies[name] = static_cast<int64_t>(replica->log()->segments().bytes());
      if (move.leader == host->id()) move.bytes = disk.copies[name];
    }
    observation.brokers[host->id()] = {balance::RunningBroker::Software::current, {disk}};
  }
  return observation;
}

void BalanceOperator::drain(int32_t broker) {
  if (world_.trace) world_.trace("operator {} drains broker {}", number_, broker);
  const image::Image& image = *world_.controller.image();
  const balance::Observation observation = observe();
  model_ = {};
  for (const auto& [id, registration] : image.cluster.brokers) {
    model_.brokers.push_back({.id = id.value,
                              .rack = registration.rack.value_or(""),
                              .fenced = !observation.brokers.contains(id.value),
                              .cordoned = id.value == broker || registration.all_directories_cordoned()});
  }
  for (const auto& [id, topic] : image.topics.by_id) {
    for (const auto& [index, partition] : topic.partitions) {
      const balance::ObservedPartition now = controller::observe_partition(image, {id, index}, 1);
      model_.partitions.push_back({static_cast<uint32_t>(model_.topics.size()), index, now.target(), now.isr,
                                   now.leader, partition.is_reassigning()});
    }
    model_.topics.push_back({topic.name, BalancePlan::min_isr});
  }
  // The plan knows no disks, as if they had grown since. Only the executor protects them.
  schedule_ = std::make_unique<balance::Schedule>(model_, settings_, plan_drain(model_, settings_, {broker}).moves);
  own_ = balance::OwnMoves(number_);
  own_.adopt(observation);
}

void BalanceOperator::step() {
  const ImagePtr image = world_.controller.image();
  const balance::Observation observation = observe();
  const auto state_of = [&](const TopicPartition& name) {
    return controller::observe_partition(*image, key_of(name), 1);
  };
  const auto replicas_of = [&](const TopicPartition& name) { return state_of(name).replicas; };
  for (const auto& ended : own_.follow(observation, replicas_of, world_.schedule.now())) {
    if (ended.outcome == balance::OwnMoves::Ended::Outcome::cancelled) return interrupt();
  }
  balance::Executor executor(observation, settings_);
  for (const balance::Obstacle& obstacle : own_.to_stop(observation, settings_, world_.schedule.now()))
    cancel(obstacle.partition, observation.reassignments.at(obstacle.partition), number_);
  for (const balance::Move& move : own_.is_in_doubt() ? std::vector<balance::Move>() : executor.take_wave(*schedule_)) {
    const balance::Partition& partition = model_.partitions[move.partition];
    const TopicPartition name{model_.topics[partition.topic].name, partition.index};
    if (!executor.may_start(model_, move, state_of(name))) continue;
    own_.add(model_, move);
    write_throttles();
    if (!reassign(name, move.replicas, number_)) own_.remove(name);
  }
  write_throttles();
  if (own_.empty() && schedule_->waiting().empty()) schedule_.reset();
}

void BalanceOperator::interrupt() {
  if (!std::exchange(schedule_, nullptr)) return;
  if (world_.trace) world_.trace("the command of operator {} ends", number_);
  for (const auto& [name, move] : observe().reassignments) {
    if (own_.owns(name, move)) cancel(name, move, number_);
  }
  // Moves that cannot be cancelled keep their throttles.
  own_ = balance::OwnMoves(number_);
  own_.adopt(observe());
  write_throttles();
}

void BalanceOperator::cancel_all() {
  if (world_.trace) world_.trace("operator {} cancels all reassignments", number_);
  for (const auto& [name, move] : observe().reassignments) cancel(name, move, BalanceChecker::no_command);
}

void BalanceOperator::cancel(const TopicPartition& name, const balance::ObservedPartition& move, int actor) {
  if (!balance::is_safe_to_cancel(move.replicas, move.adding, move.isr, move.min_isr)) return;
  if (reassign(name, std::nullopt, actor) && actor == number_) own_.remove(name);
}

bool BalanceOperator::reassign(const TopicPartition& name, std::optional<balance::BrokerIds> replicas, int actor) {
  wire::AlterPartitionReassignmentsRequest request;
  request.topics.push_back({.name = name.topic, .partitions = {{name.index, std::move(replicas)}}});
  world_.checker.set_command(actor);
  const auto response = world_.controller.call<wire::AlterPartitionReassignmentsResponse>(request, 0);
  world_.checker.set_command(BalanceChecker::no_command);
  return response.responses.at(0).partitions.at(0).error_code == 0;
}

void BalanceOperator::write_throttles() {
  const ImagePtr image = world_.controller.image();
  const std::vector<balance::ThrottledMove> moves = own_.throttled();
  auto lists = lists_for(moves);
  for (const balance::Topic& topic : model_.topics) {
    config::ConfigMap current = image->configs.of_topic(topic.name);
    balance::SettingChanges changes;
    for (const char* key : balance::throttle_lists) {
      const std::string list = balance::with_own_entries(current[key], number_, lists[topic.name][key]);
      if (list != current[key]) changes[key] = list.empty() ? std::nullopt : std::optional(list);
    }
    alter(static_cast<int8_t>(config::ResourceType::TOPIC), topic.name, changes);
  }
  const balance::MarkedRates rates = balance::replication_rates();
  const std::map<int32_t, int64_t> writes = writes_by_broker(moves);
  for (const auto& [id, broker] : image->cluster.brokers) {
    const config::ConfigMap& current = image->configs.of_broker(id);
    balance::SettingChanges changes;
    if (writes.contains(id.value) && !current.contains(rates.mark))
      changes = rates.set(current, world_.plan.throttle, "tool");
    if (moves.empty() && image->topics.reassigning.empty()) changes = rates.remove(current);
    alter(static_cast<int8_t>(config::ResourceType::BROKER), std::to_string(id.value), changes);
  }
}

void BalanceOperator::alter(int8_t type, const std::string& name, const balance::SettingChanges& changes) {
  if (changes.empty()) return;
  wire::IncrementalAlterConfigsRequest request;
  request.resources.push_back({.resource_type = type, .resource_name = name});
  for (const auto& [key, value] : changes)
    request.resources[0].configs.push_back({key, static_cast<int8_t>(value ? 0 : 1), value});
  const auto response = world_.controller.call<wire::IncrementalAlterConfigsResponse>(request);
  CHECK(response.responses.at(0).error_code == 0, "{}", response.responses[0].error_message.value_or(""));
}

}  // namespace castellan::sim
