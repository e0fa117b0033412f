// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "sim/replicas/balance_checker.h"

#include <set>

#include "common/config/table.h"

namespace castellan::sim {

namespace {

constexpr std::string_view available_checker = "moves keep availability";
constexpr std::string_view cause_checker = "no move without cause";
constexpr std::string_view limits_checker = "moves within limits";
constexpr std::string_view owner_checker = "moves have an owner";

bool is_throttled_replica(const image::Image& image, const std::string& topic, int32_t index, NodeId broker) {
  const config::ConfigMap& settings = image.configs.of_topic(topic);
  const auto list = settings.find("follower.replication.throttled.replicas");
  return list != settings.end() && image.configs.of_broker(broker).contains("follower.replication.throttled.rate") &&
         std::ranges::count(config::split_list(list->second), fmt::format("{}:{}", index, broker)) > 0;
}

bool accepts_replicas(const image::BrokerRegistration& broker) {
  return broker.active() && !broker.all_directories_cordoned();
}

}  // namespace

BalancePlan BalancePlan::of(Prng& random) {
  BalancePlan plan;
  plan.brokers = static_cast<int>(random.between(4, 6));
  plan.racks = random.chance(0.5) ? 0 : static_cast<int>(random.between(2, 3));
  plan.first_brokers = static_cast<int>(random.between(3, plan.brokers));
  plan.idle_partitions = static_cast<int>(random.between(1, 6));
  plan.is_full = random.chance(0.7);
  plan.max_moves = static_cast<int>(random.between(1, 2));
  plan.throttle = random.chance(0.5) ? 5'000 : 1'000'000;
  plan.failure_time = std::chrono::milliseconds(random.between(300, 1500));
  return plan;
}

std::string BalancePlan::properties_of(int broker) const {
  const std::string rack = racks > 0 ? fmt::format("broker.rack=r{}\n", broker % racks) : "";
  return rack + "replication.quota.window.num=2\n";
}

config::ConfigMap BalancePlan::settings() const {
  return {{"castellan.balance.mode", is_full ? "full" : "repair"},
          {"castellan.balance.interval.ms", std::to_string(interval.count())},
          {"castellan.balance.broker.failure.ms", std::to_string(failure_time.count())},
          {"castellan.balance.max.moves.per.broker", std::to_string(max_moves)},
          {"castellan.balance.throttle.bytes.per.second", std::to_string(throttle)}};
}

// A dead broker that has only partitions without a leader has been repaired as far as possible.
bool BalanceChecker::has_many_fenced_brokers(const image::Image& image) const {
  int fenced = 0;
  int counted = 0;
  for (const auto& [id, broker] : image.cluster.brokers) {
    bool is_missed = false;
    for (const image::PartitionKey& key : image.topics.of_broker(id)) {
      is_missed |= broker.fenced && (image.topics.partition(key)->leader() != no_node ||
                                     schedule_.now() - fenced_at_.at(id) < plan_.failure_time);
    }
    fenced += is_missed ? 1 : 0;
    counted += is_missed || !broker.fenced ? 1 : 0;
  }
  return fenced > 1 && 4 * fenced > counted;
}

std::set<NodeId> BalanceChecker::receivers(const image::Image& image) const {
  std::set<NodeId> found;
  for (const auto& [key, starter] : started_by_) {
    const image::Partition& partition = *image.topics.partition(key);
    for (const NodeId id : partition.adding()) {
      if (!image::contains(partition.isr(), id)) found.insert(id);
    }
  }
  return found;
}

void BalanceChecker::check_throttles(const image::Image& image) {
  for (const auto& [key, starter] : started_by_) {
    const std::string& topic = image.topics.topic(key.topic)->name;
    for (const NodeId id : image.topics.partition(key)->adding()) {
      if (!is_throttled_replica(image, topic, key.partition, id))
        report_.violate(limits_checker, "{}-{} has lost its throttle on broker {}", topic, key.partition, id);
    }
  }
}

void BalanceChecker::on_change(const image::Image& before, const image::Image& after, bool is_timer) {
  for (const auto& [id, broker] : after.cluster.brokers) {
    if (broker.fenced) fenced_at_.try_emplace(id, schedule_.now());
    else fenced_at_.erase(id);
  }
  diff_partitions(before.topics, after.topics,
                  [&](const image::Topic& topic, const image::PartitionKey& key, const image::Partition* old,
                      const image::Partition* now) {
                    if (old == nullptr || now == nullptr || std::ranges::equal(old->replicas(), now->replicas()))
                      return;
                    ++changes_;
                    const std::string name = fmt::format("{}-{}", topic.name, key.partition);
                    check_change(name, *old, *now);
                    if (!is_timer && command_ == no_command) return;
                    if (!old->is_reassigning()) {
                      started_by_[key] = command_;
                      if (is_timer) check_cause(after, name, *now);
                      check_start(after, topic, key.partition, *old);
                    } else if (!is_timer && started_by_.contains(key) && started_by_.at(key) != command_) {
                      report_.violate(owner_checker, "operator {} has changed someone else's move of {}", command_,
                                      name);
                    }
                  });
  std::erase_if(started_by_, [&](const auto& move) { return !after.topics.reassigning.contains(move.first); });
  check_throttles(after);
}

// It applies to the start, the end and the cancellation of a move.
void BalanceChecker::check_change(const std::string& name, const image::Partition& before,
                                  const image::Partition& after) {
  if (before.leader() != no_node && after.leader() == no_node)
    report_.violate(available_checker, "a move has left {} without a leader", name);
  if (after.isr().size() < std::min<size_t>(before.isr().size(), BalancePlan::min_isr))
    report_.violate(available_checker, "a move has taken the ISR of {} to {} replicas", name, after.isr().size());
  if (after.replicas().size() - after.removing().size() != 3)
    report_.violate(available_checker, "a move has changed the replication factor of {}", name);
}

void BalanceChecker::check_cause(const image::Image& image, const std::string& name, const image::Partition& now) {
  if (has_many_fenced_brokers(image)) report_.violate(cause_checker, "{} moves during an outage", name);
  for (const NodeId id : now.removing()) {
    const auto since = fenced_at_.find(id);
    if (since != fenced_at_.end() && schedule_.now() - since->second < plan_.failure_time &&
        !image.cluster.broker(id)->all_directories_cordoned())
      report_.violate(cause_checker, "{} leaves broker {}, which may only be restarting", name, id);
  }
}

void BalanceChecker::check_start(const image::Image& image, const image::Topic& topic, int32_t index,
                                 const image::Partition& before) {
  const std::string name = fmt::format("{}-{}", topic.name, index);
  for (const NodeId id : topic.partition(index)->replicas()) {
    if (image::contains(before.replicas(), id)) continue;
    if (full_disks_.contains(id) && (full_disks_.at(id) || command_ != no_command))
      report_.violate(limits_checker, "{} moves to broker {}, whose disk is above the limit", name, id);
    if (!accepts_replicas(*image.cluster.broker(id)))
      report_.violate(cause_checker, "{} moves to broker {}, which accepts no replicas", name, id);
    if (!is_throttled_replica(image, topic.name, index, id))
      report_.violate(limits_checker, "{} moves to broker {} without a throttle", name, id);
    int received = 0;
    for (const image::PartitionKey& key : image.topics.reassigning)
      received += image::contains(image.topics.partition(key)->adding(), id) ? 1 : 0;
    if (received > plan_.max_moves) report_.violate(limits_checker, "broker {} receives {} replicas", id, received);
  }
}

std::string BalanceChecker::misplaced(const image::Image& image, const image::Partition& partition) const {
  if (partition.is_reassigning()) return "is being reassigned";
  std::set<std::optional<std::string>> all_racks;
  int receivers = 0;
  for (const auto& [id, broker] : image.cluster.brokers) {
    if (!accepts_replicas(broker)) continue;
    all_racks.insert(broker.rack);
    ++receivers;
  }
  std::set<std::optional<std::string>> racks;
  for (const NodeId id : partition.replicas()) {
    const image::BrokerRegistration& broker = *image.cluster.broker(id);
    if (!accepts_replicas(broker) && receivers >= 3) return fmt::format("has a replica on broker {}", id);
    if (broker.active() && !image::contains(partition.isr(), id)) return fmt::format("lacks {} in its ISR", id);
    racks.insert(broker.rack);
  }
  if (receivers < 3) return {};
  if (racks.size() < all_racks.size()) return "is in too few racks";
  return plan_.is_full && !partition.has_preferred_leader() ? "is not led by its preferred replica" : "";
}

std::string BalanceChecker::unfinished(const image::Image& image) const {
  for (const auto& [id, topic] : image.topics.by_id) {
    for (const auto& [index, partition] : topic.partitions) {
      if (const std::string why = misplaced(image, partition); !why.empty())
        return fmt::format("{}-{} {}", topic.name, index, why);
    }
  }
  for (const auto& [resource, settings] : image.configs.resources) {
    for (const auto& [key, value] : *settings.map) {
      if (key.contains(".throttled.") || key.contains(".throttle.owner"))
        return fmt::format("{} still has {}", resource.name, key);
    }
  }
  return {};
}

}  // namespace castellan::sim
