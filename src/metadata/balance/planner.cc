// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Rules 1 to 3, the change of a replication factor, and the order of all rules.

#include "metadata/balance/planner.h"

#include <functional>

#include "metadata/balance/spread.h"

namespace castellan::balance {

namespace {

// For the choice of a receiver, each replica of the same topic counts as this much relative load.
constexpr double load_per_topic_replica = 0.01;

class Planner {
 public:
  Planner(const Model& model, const Settings& settings) : model_(model), placement_(model, settings) {}

  Plan rebalance(Rule last) && {
    for (const uint32_t broker : placement_.receivers()) {
      deviation_ = std::max(
          {deviation_, std::abs(targets_.bytes(broker).relative()), std::abs(targets_.replicas(broker).relative())});
    }
    // A later rule may make the room that an earlier one has lacked.
    for (uint64_t before = UINT64_MAX; std::exchange(before, placement_.changes()) != placement_.changes();) {
      problems_.clear();
      for (const uint32_t partition : largest_first(std::bind_front(&Placement::has_leaving_replica, &placement_)))
        rebuild(partition, model_.partitions[partition].replicas.size(), Rule::evacuate);
      if (last < Rule::racks || report_fenced_brokers() || report_missing_racks()) return finish();
      for (const uint32_t partition : largest_first([this](uint32_t one) { return needs_racks(one); }))
        add_racks(partition);
      for (const uint32_t broker : placement_.receivers()) relieve_disk(broker);
      if (last >= Rule::spread) spread_replicas(placement_, targets_);
    }
    if (last >= Rule::leaders) spread_leaders(placement_);
    return finish();
  }

  Plan drain(const BrokerIds& brokers) && {
    const auto is_drained = [&](uint32_t partition) { return has_any(model_.partitions[partition].replicas, brokers); };
    for (const uint32_t partition : largest_first(is_drained))
      rebuild(partition, model_.partitions[partition].replicas.size(), Rule::evacuate);
    return finish();
  }

  Plan set_factor(const std::vector<bool>& topics, size_t factor) && {
    const auto differs = [&](uint32_t one) {
      return topics[model_.partitions[one].topic] && model_.partitions[one].replicas.size() != factor;
    };
    for (const uint32_t partition : largest_first(differs)) {
      const Partition& one = model_.partitions[partition];
      if (factor < one.replicas.size() && std::cmp_less(factor, model_.topics[one.topic].min_isr))
        report(Problem::Kind::below_min_isr, partition);
      else rebuild(partition, factor, Rule::replication_factor);
    }
    return finish();
  }

 private:
  Plan finish() { return {placement_.moves(), std::move(problems_), deviation_}; }
  void report(Problem::Kind kind, uint32_t subject) { problems_.push_back({kind, subject}); }
  int64_t bytes_of(uint32_t partition) const { return model_.partitions[partition].bytes; }

  // Large partitions are placed while there is most room, and small ones even out the rest.
  std::vector<uint32_t> largest_first(const std::function<bool(uint32_t)>& is_wanted) const {
    std::vector<uint32_t> found;
    for (uint32_t partition = 0; partition < model_.partitions.size(); ++partition) {
      if (!model_.partitions[partition].moving && is_wanted(partition)) found.push_back(partition);
    }
    std::ranges::stable_sort(found, std::greater{}, [this](uint32_t partition) { return bytes_of(partition); });
    return found;
  }

  // The broker's relative load. Its bytes count for more than its replicas if the partition is large.
  double load_for(uint32_t partition, uint32_t broker) const {
    const Deviation bytes = targets_.bytes(broker);
    const Deviation replicas = targets_.replicas(broker);
    const double weight = static_cast<double>(bytes_of(partition)) / bytes.unit * replicas.unit;
    return (weight * bytes.relative() + replicas.relative()) / (weight + 1) +
           load_per_topic_replica * placement_.topic_replicas(partition, broker);
  }

  // The receivers that lack the partition and have room for it.
  std::vector<uint32_t> receivers_with_room(uint32_t partition) const {
    std::vector<uint32_t> found = placement_.receivers();
    std::erase_if(found, [&](uint32_t broker) {
      return placement_.holds(partition, broker) || !placement_.can_take(partition, broker);
    });
    return found;
  }

  bool has_rack(uint32_t broker) const { return !model_.brokers[broker].rack.empty(); }

  // A broker without a rack may stand in any.
  bool may_share_rack(uint32_t one, uint32_t other) const {
    return placement_.rack_of(one) == placement_.rack_of(other) || !has_rack(one) || !has_rack(other);
  }

  // Racks count before the load. Replicas on leaving brokers cover no rack.
  uint32_t best_of(const std::vector<uint32_t>& receivers, uint32_t partition) const {
    std::pair<int64_t, double> lowest{INT64_MAX, 0};
    uint32_t best = 0;
    for (const uint32_t broker : receivers) {
      const int64_t in_rack = std::ranges::count_if(placement_.replicas(partition), [&](uint32_t other) {
        return may_share_rack(broker, other) && !model_.brokers[other].is_leaving();
      });
      if (in_rack > lowest.first) continue;
      if (const std::pair rank(in_rack, load_for(partition, broker)); rank < lowest)
        std::tie(lowest, best) = std::pair(rank, broker);
    }
    return best;
  }

  // A broker that has lost power stays in the ISR until its session expires.
  bool is_in_sync(uint32_t partition, uint32_t broker) const {
    return contains(model_.partitions[partition].isr, model_.brokers[broker].id) && !model_.brokers[broker].fenced;
  }

  // A lower factor first removes the replicas that are not in sync or cannot write, or it would shrink the ISR further
  // than it must.
  std::tuple<bool, bool, bool> removal_rank(uint32_t partition, uint32_t broker) const {
    const Broker& one = model_.brokers[broker];
    const bool is_full = model_.unwritable.contains(partition) && contains(model_.unwritable.at(partition), one.id);
    return {!is_in_sync(partition, broker), is_full, one.is_leaving()};
  }

  // The replicas that must be added so that `factor` lie on brokers that stay.
  int64_t missing_replicas(uint32_t partition, size_t factor) const {
    const std::span<const uint32_t> replicas = placement_.replicas(partition);
    std::vector<uint32_t> kept(replicas.begin(), replicas.end());
    std::ranges::sort(kept, {}, [&](uint32_t broker) { return removal_rank(partition, broker); });
    kept.resize(std::min(kept.size(), factor));
    std::erase_if(kept, [this](uint32_t broker) { return model_.brokers[broker].is_leaving(); });
    return static_cast<int64_t>(factor - kept.size());
  }

  // Without a replica in sync only the leader may be replaced, because its successor gets all that it still serves.
  bool may_remove_only_copy(uint32_t partition, size_t factor) const {
    const std::span<const uint32_t> replicas = placement_.replicas(partition);
    if (std::ranges::any_of(replicas, [&](uint32_t broker) { return is_in_sync(partition, broker); })) return false;
    const auto is_leaving_follower = [&](uint32_t broker) {
      return model_.brokers[broker].is_leaving() && model_.brokers[broker].id != model_.partitions[partition].leader;
    };
    return factor < replicas.size() || std::ranges::any_of(replicas, is_leaving_follower);
  }

  // The replica that the partition misses least.
  uint32_t most_dispensable(uint32_t partition) const {
    const std::span<const uint32_t> replicas = placement_.replicas(partition);
    return std::ranges::max(replicas, {}, [&](uint32_t broker) {
      return std::tuple(removal_rank(partition, broker), placement_.in_rack_of(partition, broker),
                        !placement_.has_room(broker, 0), broker != replicas.front(), load_for(partition, broker));
    });
  }

  // With these receivers the partition would lie in fewer racks than now, and than the staying brokers allow.
  // The replacement of a fenced broker does not wait for that, because a copy in any rack is better than none.
  bool would_lose_rack(uint32_t partition, size_t factor, const std::vector<uint32_t>& receivers) const {
    std::vector<bool> now(model_.brokers.size());
    std::vector<bool> reachable = now;
    std::vector<bool> staying = now;
    const auto add = [this](std::vector<bool>& racks, uint32_t broker) {
      racks[placement_.rack_of(broker)] = has_rack(broker);
    };
    for (const uint32_t broker : placement_.replicas(partition)) {
      add(now, broker);
      if (!model_.brokers[broker].is_leaving()) add(reachable, broker);
      else if (model_.brokers[broker].fenced) return false;
    }
    for (const uint32_t broker : receivers) add(reachable, broker);
    for (uint32_t broker = 0; broker < model_.brokers.size(); ++broker) {
      if (!model_.brokers[broker].is_leaving()) add(staying, broker);
    }
    const auto count = [](const std::vector<bool>& racks) -> size_t { return std::ranges::count(racks, true); };
    return count(reachable) < std::min({count(now), count(staying), factor});
  }

  // Gives the partition `factor` replicas on brokers that stay. It changes nothing unless all of that is possible.
  void rebuild(uint32_t partition, size_t factor, Rule rule) {
    const auto is_leaving = [this](uint32_t broker) { return model_.brokers[broker].is_leaving(); };
    const int64_t missing = missing_replicas(partition, factor);
    const auto lacks_it = [&](uint32_t broker) { return !placement_.holds(partition, broker); };
    std::vector<uint32_t> receivers = receivers_with_room(partition);
    if (std::ranges::count_if(placement_.receivers(), lacks_it) < missing)
      return report(Problem::Kind::too_few_brokers, partition);
    if (missing > 0 && placement_.stops_writes_if_copied(partition))
      return report(Problem::Kind::stops_writes, partition);
    if (std::ssize(receivers) < missing) return report(Problem::Kind::no_room, partition);
    if (model_.partitions[partition].leader < 0) return report(Problem::Kind::no_leader, partition);
    if (may_remove_only_copy(partition, factor)) return report(Problem::Kind::none_in_sync, partition);
    if (missing > 0 && would_lose_rack(partition, factor, receivers))
      return report(Problem::Kind::loses_rack, partition);

    while (placement_.replicas(partition).size() > factor)
      placement_.remove(partition, most_dispensable(partition), rule);
    for (int64_t added = 0; added < missing; ++added) {
      const uint32_t to = best_of(receivers, partition);
      std::erase(receivers, to);
      const std::span<const uint32_t> replicas = placement_.replicas(partition);
      const auto from = std::ranges::find_if(replicas, is_leaving);
      if (from == replicas.end()) placement_.add(partition, to, rule);
      else placement_.replace(partition, *from, to, rule);
    }
  }

  // A broker that is only restarting must not make the others move replicas.
  bool report_fenced_brokers() {
    const size_t before = problems_.size();
    for (uint32_t broker = 0; broker < model_.brokers.size(); ++broker) {
      const Broker& one = model_.brokers[broker];
      if (one.fenced && !one.is_leaving() && placement_.replicas_on(broker) > 0)
        report(Problem::Kind::broker_fenced, broker);
    }
    return problems_.size() > before;
  }

  // Racks are being introduced, or a new broker has forgotten its rack.
  bool report_missing_racks() {
    const std::vector<uint32_t>& receivers = placement_.receivers();
    const int64_t with_rack = std::ranges::count_if(receivers, [this](uint32_t broker) { return has_rack(broker); });
    if (with_rack == 0 || with_rack == std::ssize(receivers)) return false;
    for (const uint32_t broker : receivers) {
      if (!has_rack(broker)) report(Problem::Kind::rack_missing, broker);
    }
    return true;
  }

  bool needs_racks(uint32_t partition) const {
    return placement_.lacks_racks(partition) && placement_.is_movable(partition);
  }

  void add_racks(uint32_t partition) {
    if (placement_.stops_writes_if_copied(partition)) return report(Problem::Kind::stops_writes, partition);
    while (placement_.lacks_racks(partition)) {
      std::vector<uint32_t> receivers = receivers_with_room(partition);
      std::erase_if(receivers, [&](uint32_t broker) { return placement_.in_rack_of(partition, broker) > 0; });
      if (receivers.empty()) return report(Problem::Kind::no_room_in_rack, partition);
      const uint32_t from = std::ranges::max(placement_.replicas(partition), {}, [&](uint32_t broker) {
        return std::tuple(placement_.in_rack_of(partition, broker), !is_in_sync(partition, broker),
                          load_for(partition, broker));
      });
      placement_.replace(partition, from, best_of(receivers, partition), Rule::racks);
    }
  }

  void relieve_disk(uint32_t broker) {
    if (placement_.has_room(broker, 0)) return;
    // It goes a little below the limit, so that the next records do not exceed it again.
    const auto margin = static_cast<int64_t>(settled_part * placement_.settings().threshold_percent / 100 *
                                             static_cast<double>(placement_.disk_limit(broker)));
    const auto excess = [&] { return placement_.bytes_on(broker) + margin - placement_.disk_limit(broker); };
    std::vector<uint32_t> held = largest_first([&](uint32_t partition) {
      return bytes_of(partition) > 0 && placement_.holds(partition, broker) && placement_.is_movable(partition);
    });
    for (const uint32_t partition : held) {
      if (bytes_of(partition) <= excess()) give_away(partition, broker);
    }
    for (; !held.empty() && !placement_.has_room(broker, 0); held.pop_back()) {
      if (placement_.holds(held.back(), broker)) give_away(held.back(), broker);
    }
    if (!placement_.has_room(broker, 0)) report(Problem::Kind::disk_over_limit, broker);
  }

  void give_away(uint32_t partition, uint32_t from) {
    std::vector<uint32_t> receivers = receivers_with_room(partition);
    std::erase_if(receivers, [&](uint32_t to) { return !placement_.keeps_racks(partition, from, to); });
    if (receivers.empty()) return;
    const uint32_t to = std::ranges::min(receivers, {}, [&](uint32_t one) { return load_for(partition, one); });
    placement_.replace(partition, from, to, Rule::disks);
  }

  const Model& model_;
  Placement placement_;
  const Targets targets_{placement_};
  std::vector<Problem> problems_;
  double deviation_ = 0;
};

}  // namespace

Plan plan_rebalance(const Model& model, const Settings& settings, Rule last) {
  return Planner(model, settings).rebalance(last);
}

Plan plan_drain(const Model& model, const Settings& settings, const BrokerIds& brokers) {
  return Planner(model, settings).drain(brokers);
}

Plan plan_replication_factor(const Model& model, const Settings& settings, const std::vector<bool>& topics,
                             size_t factor) {
  return Planner(model, settings).set_factor(topics, factor);
}

}  // namespace castellan::balance
