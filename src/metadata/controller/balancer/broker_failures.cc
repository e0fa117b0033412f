// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/controller/balancer/broker_failures.h"

#include <set>

namespace castellan::controller {

namespace {

// A longer step means that the controller itself was paused. No broker could be unfenced in that time.
constexpr std::chrono::seconds max_failure_step{5};

// A partition without a leader cannot leave its broker. That broker must not keep later failures from being repaired.
bool has_replicas_to_repair(const Image& image, NodeId broker, bool has_expired) {
  for (const image::PartitionKey& key : image.topics.of_broker(broker)) {
    const image::Partition& partition = *image.topics.partition(key);
    if (partition.leader() != no_node || (partition.replicas().size() > 1 && !has_expired)) return true;
  }
  return false;
}

// `expired` has the brokers that have been fenced for the failure time.
bool has_outage(const Context& context, const std::set<NodeId>& expired) {
  struct Count {
    size_t fenced = 0;
    size_t unfenced = 0;
  };
  Count all;
  std::map<std::string, Count> racks;
  for (const auto& [id, broker] : context.image.cluster.brokers) {
    const bool is_active = context.is_active(broker);
    if (!is_active && !has_replicas_to_repair(context.image, id, expired.contains(id))) continue;
    ++(is_active ? all.unfenced : all.fenced);
    if (broker.rack) ++(is_active ? racks[*broker.rack].unfenced : racks[*broker.rack].fenced);
  }
  const auto is_lost = [](const auto& rack) { return rack.second.fenced > 1 && rack.second.unfenced == 0; };
  const bool are_many = all.fenced > 1 && 4 * all.fenced > all.fenced + all.unfenced;
  return (are_many || std::ranges::any_of(racks, is_lost)) && !planted(Fault::balancer_copies_lost_rack);
}

}  // namespace

void BrokerFailures::update(const Context& context, std::optional<Duration> failure_time,
                            std::vector<std::string>& notes) {
  const MonotonicTime now = context.now.monotonic;
  const Duration step = std::min<Duration>(now - updated_at_.value_or(now), max_failure_step);
  updated_at_ = now;
  std::set<NodeId> expired;
  for (const auto& [id, time] : fenced_for_) {
    if (failure_time && time >= *failure_time) expired.insert(id);
  }
  const bool was_outage = std::exchange(is_outage_, has_outage(context, expired));
  if (is_outage_ && !was_outage)
    notes.emplace_back("The balancer pauses, because a whole rack or more than a quarter of the brokers are fenced");
  if (planted(Fault::balancer_ignores_failure_time)) failure_time = Duration::zero();

  std::vector<balance::Broker> brokers;
  std::map<NodeId, Duration> fenced_for;
  stable_for_ += step;
  for (const auto& [id, registration] : context.image.cluster.brokers) {
    balance::Broker& broker = brokers.emplace_back(id.value, registration.rack.value_or(""));
    broker.fenced = !context.is_active(registration);
    broker.cordoned = registration.all_directories_cordoned();
    if (registration.fenced) {
      const auto before = fenced_for_.find(id);
      fenced_for[id] = before == fenced_for_.end() ? Duration() : before->second + (was_outage ? Duration() : step);
      broker.dead = failure_time && fenced_for[id] >= *failure_time && !is_outage_;
    }
    if (context.image.topics.of_broker(id).empty()) continue;
    if (broker.fenced && !broker.dead) stable_for_ = {};
    if (broker.dead && !is_dead(id))
      notes.push_back(
          fmt::format("Broker {} counts as dead, because castellan.balance.broker.failure.ms has passed", id));
  }
  if (brokers != brokers_) stable_for_ = {};
  brokers_ = std::move(brokers);
  fenced_for_ = std::move(fenced_for);
}

bool BrokerFailures::is_dead(NodeId broker) const {
  const auto found = std::ranges::lower_bound(brokers_, broker.value, {}, &balance::Broker::id);
  return found == brokers_.end() || found->id != broker.value || found->dead;
}

}  // namespace castellan::controller
