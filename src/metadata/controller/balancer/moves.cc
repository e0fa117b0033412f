// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The balancer's reassignments. Each move is checked against the latest image before it starts.

#include "metadata/controller/balancer/balancer.h"
#include "metadata/controller/handovers.h"
#include "metadata/controller/new_partitions.h"
#include "metadata/controller/reassignments.h"
#include "metadata/controller/replicas.h"

namespace castellan::controller {

namespace {

TopicPartition moved_partition(const Image& image, const PartitionKey& key) {
  return {image.topics.topic(key.topic)->name, key.partition};
}

balance::ObservedPartition observed(const Context& context, const PartitionKey& key) {
  return observe_partition(context.image, key, context.settings.server->values.integer("min.insync.replicas"));
}

// Sets the replicas in one step, and elects the first one if it is in sync.
std::optional<MetadataRecord> set_replicas(const Context& context, const PartitionKey& key,
                                           const balance::BrokerIds& replicas) {
  const image::Topic& topic = *context.image.topics.topic(key.topic);
  const PartitionState now = topic.partition(key.partition)->state();
  PartitionTarget target(now);
  target.replicas = node_ids(replicas);
  target.election = Election::PREFERRED;
  if (planted(Fault::balancer_removes_first))
    std::erase_if(target.isr, [&](NodeId id) { return !balance::contains(replicas, id.value); });
  return change_partition(key, now, std::move(target), rules_for(context, topic, now));
}

// A move without a copy changes the leader at once.
bool are_leaders_ready(const Context& context, const Planning& plan) {
  bool are_ready = true;
  for (const balance::Move& move : plan.schedule->waiting()) {
    const image::Partition* now = context.image.topics.partition(plan.key_of(move));
    if (now == nullptr || now->leader().value == move.replicas.front()) continue;
    if (balance::without(move.replicas, broker_ids(now->replicas())).empty())
      are_ready &= context.handovers->is_ready(context, now->leader());
  }
  return are_ready;
}

}  // namespace

void Balancer::add_need(const Context& context, const PartitionKey& key, const balance::BrokerIds& receivers,
                        MarkedThrottles::Need& need) const {
  const image::Topic& topic = *context.image.topics.topic(key.topic);
  const image::Partition& partition = *topic.partition(key.partition);
  need.moves.push_back({.topic = topic.name,
                        .index = key.partition,
                        .senders = balance::without(broker_ids(partition.replicas()), receivers),
                        .receivers = receivers,
                        .leader = partition.leader().value,
                        .bytes_per_second = std::max<int64_t>(loads_.of(key).bytes_per_second, 0),
                        .owner = moves_.at(key).owner});
  if (moves_.at(key).is_adopted) return;
  need.own_brokers.insert(receivers.begin(), receivers.end());
  need.own_brokers.insert(need.moves.back().senders.begin(), need.moves.back().senders.end());
}

MarkedThrottles::Need Balancer::follow_moves(const Context& context) {
  const image::Topics& topics = context.image.topics;
  const auto marked_owner = [&](const PartitionKey& key) {
    return balance::owner_of(context.image.configs.of_topic(topics.topic(key.topic)->name), key.partition);
  };
  std::erase_if(moves_, [&](const auto& entry) {
    const auto& [key, move] = entry;
    const image::Partition* now = topics.partition(key);
    // Between two checks, a move can end and someone else can start another one.
    if (now != nullptr && now->is_reassigning() &&
        balance::without(broker_ids(now->adding()), move.receivers).empty() &&
        marked_owner(key).value_or(move.owner) == move.owner)
      return false;
    for (const int32_t id : move.receivers) {
      if (now != nullptr && image::contains(now->isr(), NodeId(id)))
        loads_.on_copy_finished(NodeId(id), moved_partition(context.image, key), loads_.of(key).bytes);
    }
    if (!move.planned) return true;
    if (now != nullptr && broker_ids(now->replicas()) == move.planned->replicas)
      plan_->schedule->on_finished(*move.planned);
    else plan_->schedule->on_abandoned(*move.planned);
    blocked_at_.reset();
    return true;
  });
  if (throttles_.has_marks()) {
    for (const PartitionKey& key : topics.reassigning) {
      const auto owner = moves_.contains(key) ? std::nullopt : marked_owner(key);
      if (!owner) continue;
      moves_[key] = {.since = context.now.monotonic,
                     .is_adopted = true,
                     .owner = *owner,
                     .receivers = broker_ids(topics.partition(key)->adding())};
    }
  }
  MarkedThrottles::Need need;
  for (const auto& [key, move] : moves_) add_need(context, key, broker_ids(topics.partition(key)->adding()), need);
  return need;
}

balance::Observation Balancer::observe(const Context& context) const {
  balance::Observation observation;
  for (const auto& [id, broker] : context.image.cluster.brokers) {
    if (context.is_active(broker)) observation.brokers[id.value] = loads_.state_of(id);
  }
  for (const PartitionKey& key : context.image.topics.reassigning) {
    balance::ObservedPartition partition = observed(context, key);
    partition.bytes = std::max<int64_t>(loads_.of(key).bytes, 0);
    if (const auto move = moves_.find(key); move != moves_.end()) partition.owner = move->second.owner;
    observation.reassignments[moved_partition(context.image, key)] = std::move(partition);
  }
  return observation;
}

bool Balancer::start(const Context& context, const balance::Executor& executor, const balance::Move& move,
                     MarkedThrottles::Need& need, ControllerResult& changes) {
  const PartitionKey key = plan_->key_of(move);
  const balance::Partition& planned = plan_->model.partitions[move.partition];
  const image::Partition* now = context.image.topics.partition(key);
  if (now == nullptr || now->recovery() != image::LeaderRecoveryState::RECOVERED) return false;
  if (!executor.may_start(plan_->model, move, observed(context, key))) return false;
  const balance::BrokerIds added = balance::without(move.replicas, planned.replicas);
  const bool copies = !added.empty() && !planted(Fault::balancer_removes_first);
  auto record = copies ? change_assignment(context, key, move.replicas).value_or(std::nullopt)
                       : set_replicas(context, key, move.replicas);
  if (!record) return false;
  changes.records.push_back(std::move(*record));
  if (move.replicas != planned.replicas) {
    changes.notes.push_back(fmt::format("The balancer moves {} from {} to {} (rule: {})", plan_->model.name_of(planned),
                                        fmt::join(planned.replicas, ","), fmt::join(move.replicas, ","),
                                        rule_name(move.rule)));
  }
  if (!copies) return true;
  moves_[key] = {.since = context.now.monotonic, .planned = move, .receivers = added};
  if (move.rule == balance::Rule::spread) resting_until_[key] = context.now.monotonic + balance::rest_time;
  add_need(context, key, added, need);
  return true;
}

void Balancer::start_wave(const Context& context, balance::Executor& executor, MarkedThrottles::Need& need,
                          ControllerResult& changes) {
  const size_t reassignments = context.image.topics.reassigning.size();
  if (blocked_at_ == reassignments) return;
  if (!are_leaders_ready(context, *plan_)) return;
  const auto bytes_of = [this](const balance::Move& move) { return loads_.of(plan_->key_of(move)).bytes; };
  const std::vector<balance::Move> wave = executor.take_wave(*plan_->schedule, bytes_of);
  size_t elections = 0;
  for (const balance::Move& move : wave) {
    if (!start(context, executor, move, need, changes)) plan_->schedule->on_abandoned(move);
    else if (move.replicas == plan_->model.partitions[move.partition].replicas) ++elections;
  }
  if (elections > 0) changes.notes.push_back(fmt::format("The balancer elects {} preferred leaders", elections));
  if (!wave.empty()) return;
  // Without a transfer, nothing can make the room that the waiting moves need.
  if (!executor.is_copying()) drop_plan();
  else blocked_at_ = reassignments;
}

}  // namespace castellan::controller
