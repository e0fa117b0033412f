// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What the balancer does about reassignments that cannot finish.

#include "metadata/controller/balancer/balancer.h"
#include "metadata/controller/replicas.h"

namespace castellan::controller {

namespace {

// A move is overdue after this many intervals, plus this many times what it should take with its share of the throttle.
constexpr int overdue_intervals = 20;
constexpr double overdue_factor = 4;
// Plans avoid a receiver that lacked room for this many intervals. A disk near its limit would start and stop copies.
constexpr int full_disk_intervals = 20;

// An old replica stays in the place of the receiver, one that is in sync if possible. A cancellation would also remove
// the other new replicas, which the partition may need by now. The next plan moves the old replica again.
std::optional<MetadataRecord> drop_receiver(const Context& context, const PartitionKey& key, NodeId receiver) {
  const image::Topic& topic = *context.image.topics.topic(key.topic);
  const PartitionState now = topic.partition(key.partition)->state();
  PartitionTarget target(now);
  std::erase(target.replicas, receiver);
  std::erase(target.adding, receiver);
  const auto worth = [&](NodeId id) { return std::pair(image::contains(now.isr, id), image::contains(now.elr, id)); };
  if (!now.removing.empty()) std::erase(target.removing, std::ranges::max(now.removing, {}, worth));
  return change_partition(key, now, std::move(target), rules_for(context, topic, now));
}

}  // namespace

bool Balancer::is_overdue(const PartitionKey& key, MonotonicTime now) const {
  const auto move = moves_.find(key);
  if (move == moves_.end()) return false;
  const double share = static_cast<double>(settings_.throttle) / settings_.rules.max_moves_per_broker;
  const std::chrono::duration<double> late = now - move->second.since - overdue_intervals * settings_.interval;
  return late.count() > overdue_factor * static_cast<double>(std::max<int64_t>(loads_.of(key).bytes, 0)) / share;
}

bool Balancer::drop(const Context& context, const PartitionKey& key, const balance::Obstacle& obstacle, bool has_failed,
                    ControllerResult& changes) {
  const NodeId receiver(obstacle.broker);
  const image::Partition& partition = *context.image.topics.partition(key);
  const bool is_dead = failures_.is_dead(receiver) && !planted(Fault::balancer_waits_for_dead_broker);
  const bool is_harmful = obstacle.is_harmful() && moves_.contains(key);
  // Without an old replica to keep, the replication factor would be lower than the one that was asked for.
  const bool is_replaced = (is_dead || has_failed) && !partition.removing().empty();
  if (!is_harmful && !is_replaced) return false;
  if (failures_.is_outage() || partition.leader() == no_node ||
      changes.records.size() >= balance::Schedule::max_moves_per_wave)
    return false;
  auto record = drop_receiver(context, key, receiver);
  if (!record) return false;
  changes.records.push_back(std::move(*record));
  loads_.on_copy_dropped(receiver, obstacle.partition);
  std::string reason = "it is dead";
  if (is_harmful) {
    reason = obstacle.reason(settings_.rules);
    avoided_until_[{key, receiver}] = context.now.monotonic + full_disk_intervals * settings_.interval;
  } else if (!is_dead) {
    reason = "its copy is offline or lacks space";
    avoided_until_[{key, receiver}] = context.now.monotonic + balance::rest_time;
  }
  changes.notes.push_back(fmt::format("The balancer takes broker {} out of the reassignment of {}, because {}",
                                      receiver, obstacle.partition.text(), reason));
  return true;
}

void Balancer::check_reassignments(const Context& context, const balance::Executor& executor,
                                   ControllerResult& changes) {
  const image::Topics& topics = context.image.topics;
  const auto failed_copies = loads_.take_failed_copies();
  std::set<PartitionKey> changed;
  std::map<PartitionKey, std::string> stuck;
  for (const balance::Obstacle& obstacle : executor.obstacles()) {
    const PartitionKey key{topics.by_name(obstacle.partition.topic)->id, obstacle.partition.index};
    if (changed.contains(key)) continue;
    const bool has_failed = moves_.contains(key) && failed_copies.contains({key, NodeId(obstacle.broker)});
    if (drop(context, key, obstacle, has_failed, changes)) changed.insert(key);
    else if (obstacle.is_harmful()) stuck[key] = "Cancel the reassignment, because " + obstacle.reason(settings_.rules);
    else if (obstacle.kind == balance::Obstacle::Kind::fenced)
      stuck[key] = "The reassignment waits for a fenced broker";
    else if (obstacle.kind == balance::Obstacle::Kind::remote_storage)
      stuck[key] = "The new replica waits for the remote storage. Its broker's log has the cause";
  }
  for (const auto& [key, move] : moves_) {
    if (is_overdue(key, context.now.monotonic))
      stuck.try_emplace(key, "The reassignment takes too long. Check the new replica's log, and the throttles");
  }
  for (const PartitionKey& key : changed) stuck.erase(key);
  status_.stuck_partitions = unmovable_partitions_ + std::ssize(stuck);

  std::map<std::string, std::vector<std::string>> by_reason;
  for (const auto& [key, reason] : stuck)
    by_reason[reason].push_back(fmt::format("{}-{}", topics.topic(key.topic)->name, key.partition));
  std::vector<std::string> lines = problems_;
  for (const auto& [reason, names] : by_reason)
    lines.push_back(fmt::format("{}: {}.", balance::first_names(names), reason));
  for (const std::string& line : lines) {
    if (!std::ranges::contains(stuck_lines_, line)) changes.notes.push_back("The balancer is stuck at " + line);
  }
  stuck_lines_ = std::move(lines);
}

}  // namespace castellan::controller
