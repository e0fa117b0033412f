// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The balancer's reassignments. Each move is checked against the latest image before it starts.

#include "metadata/controller/balancer/balancer.h"
#include "metadata/controller/new_partitions.h"
#include "metadata/controller/reassignments.h"
#include "metadata/controller/replicas.h"

namespace castellan::controller {

namespace {

// A move is overdue after this many intervals, plus this many times what it should take with its share of the throttle.
constexpr int overdue_intervals = 20;
constexpr double overdue_factor = 4;

std::string partition_name(const Image& image, const PartitionKey& key) {
  return fmt::format("{}-{}", image.topics.topic(key.topic)->name, key.partition);
}

bool is_active_broker(const Context& context, NodeId id) {
  const image::BrokerRegistration* broker = context.image.cluster.broker(id);
  return broker != nullptr && context.is_active(*broker);
}

// Nothing is sent to a fenced broker, so it must not use up the sender's limit.
std::vector<balance::Transfer> running_transfers(const Context& context) {
  std::vector<balance::Transfer> transfers;
  if (planted(Fault::balancer_ignores_running_moves)) return transfers;
  for (const PartitionKey& key : context.image.topics.reassigning) {
    const image::Partition& partition = *context.image.topics.partition(key);
    balance::BrokerIds receivers = broker_ids(partition.adding());
    std::erase_if(receivers, [&](int32_t id) { return !is_active_broker(context, NodeId(id)); });
    if (!receivers.empty()) transfers.push_back({partition.leader().value, std::move(receivers)});
  }
  return transfers;
}

bool is_as_planned(const image::Partition& now, const balance::Partition& planned, balance::Rule rule) {
  const bool is_in_sync = now.isr().size() == now.replicas().size();
  return !now.is_reassigning() && broker_ids(now.replicas()) == planned.replicas && now.leader() != no_node &&
         now.recovery() == image::LeaderRecoveryState::RECOVERED && (is_in_sync || rule < balance::Rule::spread);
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

// An old replica stays in the place of the receiver, one that is in sync if possible. A cancellation would also remove
// the other new replicas, which the partition may need by now. The next plan moves the old replica again.
std::optional<MetadataRecord> drop_receiver(const Context& context, const PartitionKey& key, NodeId receiver) {
  const image::Topic& topic = *context.image.topics.topic(key.topic);
  const PartitionState now = topic.partition(key.partition)->state();
  PartitionTarget target(now);
  std::erase(target.replicas, receiver);
  std::erase(target.adding, receiver);
  const auto worth = [&](NodeId id) { return std::pair(image::contains(now.isr, id), image::contains(now.elr, id)); };
  std::erase(target.removing, std::ranges::max(now.removing, {}, worth));
  return change_partition(key, now, std::move(target), rules_for(context, topic, now));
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
                        .bytes_per_second = std::max<int64_t>(loads_.of(key).bytes_per_second, 0)});
  if (moves_.at(key).is_adopted) return;
  need.own_brokers.insert(receivers.begin(), receivers.end());
  need.own_brokers.insert(need.moves.back().senders.begin(), need.moves.back().senders.end());
}

MarkedThrottles::Need Balancer::follow_moves(const Context& context) {
  const image::Topics& topics = context.image.topics;
  std::erase_if(moves_, [&](const auto& entry) {
    const auto& [key, move] = entry;
    if (topics.reassigning.contains(key)) return false;
    if (!move.planned) return true;
    const image::Partition* now = topics.partition(key);
    if (now != nullptr && broker_ids(now->replicas()) == move.planned->replicas)
      plan_->schedule->on_finished(*move.planned);
    else plan_->schedule->on_abandoned(*move.planned);
    blocked_at_.reset();
    return true;
  });
  if (throttles_.has_marks()) {
    for (const PartitionKey& key : topics.reassigning) {
      if (!moves_.contains(key) && throttles_.marks(topics.topic(key.topic)->name, key.partition))
        moves_[key] = {.since = context.now.monotonic, .is_adopted = true};
    }
  }
  MarkedThrottles::Need need;
  for (const auto& [key, move] : moves_) add_need(context, key, broker_ids(topics.partition(key)->adding()), need);
  return need;
}

bool Balancer::is_overdue(const PartitionKey& key, MonotonicTime now) const {
  const auto move = moves_.find(key);
  if (move == moves_.end()) return false;
  const double share = static_cast<double>(settings_.throttle) / settings_.rules.max_moves_per_broker;
  const std::chrono::duration<double> late = now - move->second.since - overdue_intervals * settings_.interval;
  return late.count() > overdue_factor * static_cast<double>(std::max<int64_t>(loads_.of(key).bytes, 0)) / share;
}

void Balancer::check_reassignments(const Context& context, ControllerResult& changes) {
  const auto failed_copies = loads_.take_failed_copies();
  std::vector<std::string> without_broker;
  std::vector<std::string> overdue;
  for (const PartitionKey& key : context.image.topics.reassigning) {
    const image::Partition& partition = *context.image.topics.partition(key);
    const std::span<const NodeId> adding = partition.adding();
    const auto bad = std::ranges::find_if(adding, [&](NodeId id) {
      const bool is_dead = failures_.is_dead(id) && !planted(Fault::balancer_waits_for_dead_broker);
      return !image::contains(partition.isr(), id) &&
             (is_dead || (moves_.contains(key) && failed_copies.contains({key, id})));
    });
    // Without an old replica to keep, the replication factor would be lower than the one that was asked for.
    const bool is_dropped = bad != adding.end() && !partition.removing().empty() && !failures_.is_outage() &&
                            partition.leader() != no_node &&
                            changes.records.size() < balance::Schedule::max_moves_per_wave;
    if (auto record = is_dropped ? drop_receiver(context, key, *bad) : std::nullopt) {
      if (!failures_.is_dead(*bad)) avoided_until_[{key, *bad}] = context.now.monotonic + balance::rest_time;
      changes.records.push_back(std::move(*record));
      changes.notes.push_back(
          fmt::format("The balancer takes broker {} out of the reassignment of {}, because {}", *bad,
                      partition_name(context.image, key),
                      failures_.is_dead(*bad) ? "it is dead" : "its copy is offline or lacks space"));
    } else if (!std::ranges::all_of(adding, [&](NodeId id) { return is_active_broker(context, id); })) {
      without_broker.push_back(partition_name(context.image, key));
    } else if (is_overdue(key, context.now.monotonic)) {
      overdue.push_back(partition_name(context.image, key));
    }
  }
  status_.stuck_partitions = unmovable_partitions_ + std::ssize(without_broker) + std::ssize(overdue);
  std::vector<std::string> lines = problems_;
  if (!without_broker.empty())
    lines.push_back(balance::first_names(without_broker) + ": The reassignment waits for a fenced broker.");
  if (!overdue.empty()) {
    lines.push_back(balance::first_names(overdue) +
                    ": The reassignment takes too long. Check the new replica's log, and the throttles.");
  }
  for (const std::string& line : lines) {
    if (std::ranges::count(stuck_lines_, line) == 0) changes.notes.push_back("The balancer is stuck at " + line);
  }
  stuck_lines_ = std::move(lines);
}

bool Balancer::start(const Context& context, const balance::Move& move, MarkedThrottles::Need& need,
                     ControllerResult& changes) {
  const PartitionKey key = plan_->key_of(move);
  const balance::Partition& planned = plan_->model.partitions[move.partition];
  const image::Partition* now = context.image.topics.partition(key);
  if (now == nullptr || !is_as_planned(*now, planned, move.rule)) return false;
  const balance::BrokerIds added = balance::without(move.replicas, planned.replicas);
  const bool copies = !added.empty() && !planted(Fault::balancer_removes_first);
  auto record = copies ? change_assignment(context, key, move.replicas).value_or(std::nullopt)
                       : set_replicas(context, key, move.replicas);
  if (!record) return false;
  changes.records.push_back(std::move(*record));
  if (move.replicas != planned.replicas) {
    changes.notes.push_back(fmt::format("The balancer moves {} from {} to {} (rule: {})",
                                        partition_name(context.image, key), fmt::join(planned.replicas, ","),
                                        fmt::join(move.replicas, ","), rule_name(move.rule)));
  }
  if (!copies) return true;
  moves_[key] = {.since = context.now.monotonic, .planned = move};
  if (move.rule == balance::Rule::spread) resting_until_[key] = context.now.monotonic + balance::rest_time;
  add_need(context, key, added, need);
  return true;
}

void Balancer::start_wave(const Context& context, MarkedThrottles::Need& need, ControllerResult& changes) {
  const size_t reassignments = context.image.topics.reassigning.size();
  if (blocked_at_ == reassignments) return;
  // The schedule limits a topic's list for its own moves, but does not know those of earlier plans.
  std::map<std::string, size_t> listed;
  for (const balance::ThrottledMove& move : need.moves)
    listed[move.topic] += std::max(move.senders.size(), move.receivers.size());
  // All that a broker receives at a time may go into one directory.
  std::map<int32_t, int64_t> arriving;
  for (const PartitionKey& key : context.image.topics.reassigning) {
    for (const NodeId id : context.image.topics.partition(key)->adding())
      arriving[id.value] += std::max<int64_t>(loads_.of(key).bytes, 0);
  }
  const std::vector<balance::Transfer> transfers = running_transfers(context);
  const auto wave = plan_->schedule->take_wave(transfers, [&](const balance::Move& move) {
    const balance::Partition& partition = plan_->model.partitions[move.partition];
    const balance::BrokerIds added = balance::without(move.replicas, partition.replicas);
    if (added.empty()) return true;
    const int64_t bytes = std::max(partition.bytes, loads_.of(plan_->key_of(move)).bytes);
    const auto has_room = [&](int32_t id) { return arriving[id] + bytes <= loads_.room_of(NodeId(id)); };
    size_t& entries = listed[plan_->model.topics[partition.topic].name];
    if (entries + partition.replicas.size() > balance::Schedule::max_throttled_replicas) return false;
    if (!std::ranges::all_of(added, has_room)) return false;
    entries += partition.replicas.size();
    for (const int32_t id : added) arriving[id] += bytes;
    return true;
  });
  size_t elections = 0;
  for (const balance::Move& move : wave) {
    if (!start(context, move, need, changes)) plan_->schedule->on_abandoned(move);
    else if (move.replicas == plan_->model.partitions[move.partition].replicas) ++elections;
  }
  if (elections > 0) changes.notes.push_back(fmt::format("The balancer elects {} preferred leaders", elections));
  if (!wave.empty()) return;
  // Without a transfer, nothing can make the room that the waiting moves need.
  if (transfers.empty()) drop_plan();
  else blocked_at_ = reassignments;
}

}  // namespace castellan::controller
