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

bool has_many_fenced_brokers(const image::Image& image) {
  int fenced = 0;
  int counted = 0;
  for (const auto& [id, broker] : image.cluster.brokers) {
    const bool is_missed = broker.fenced && !image.topics.of_broker(id).empty();
    fenced += is_missed ? 1 : 0;
    counted += is_missed || !broker.fenced ? 1 : 0;
  }
  return fenced > 1 && 4 * fenced > counted;
}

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
                    check_change(fmt::format("{}-{}", topic.name, key.partition), *old, *now);
                    if (is_timer && !old->is_reassigning()) check_start(after, topic, key.partition, *old);
                  });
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

void BalanceChecker::check_start(const image::Image& image, const image::Topic& topic, int32_t index,
                                 const image::Partition& before) {
  const image::Partition& now = *topic.partition(index);
  const std::string name = fmt::format("{}-{}", topic.name, index);
  if (has_many_fenced_brokers(image)) report_.violate(cause_checker, "{} moves during an outage", name);
  for (const NodeId id : now.removing()) {
    const auto since = fenced_at_.find(id);
    if (since != fenced_at_.end() && schedule_.now() - since->second < plan_.failure_time &&
        !image.cluster.broker(id)->all_directories_cordoned())
      report_.violate(cause_checker, "{} leaves broker {}, which may only be restarting", name, id);
  }
  for (const NodeId id : now.replicas()) {
    if (image::contains(before.replicas(), id)) continue;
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
