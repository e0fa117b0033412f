// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/controller/placement.h"

#include <algorithm>
#include <map>
#include <ranges>
#include <tuple>

namespace castellan::controller {

namespace {

template <class T>
void shuffle(std::vector<T>& items, Prng& random) {
  for (size_t i = items.size(); i > 1; --i) std::swap(items[i - 1], items[random.below(i)]);
}

struct PlacedBroker {
  NodeId id;
  size_t rack = 0;
  bool fenced = false;
  int32_t replicas = 0;   // of this topic, with those that it will lead
  int32_t will_lead = 0;  // partitions that are still to be placed
  bool is_taken = false;  // by the partition that is being placed
};

// The brokers of one topic's placement.
class Placer {
 public:
  Placer(const std::vector<UsableBroker>& brokers, Prng& random) : random_(random) {
    std::map<std::optional<std::string>, size_t> racks;
    for (const UsableBroker& broker : brokers) {
      const size_t rack = racks.emplace(broker.rack, racks.size()).first->second;
      candidates_.push_back({.id = broker.id, .rack = rack, .fenced = broker.fenced});
    }
    taken_in_rack_.resize(racks.size());
  }

  // Chooses all leaders first, so that the choice of each follower knows what a broker will still lead.
  std::vector<PlacedBroker*> choose_leaders(size_t partitions) {
    std::vector<PlacedBroker*> leaders;
    while (leaders.size() < partitions) std::ranges::copy(round_of_leaders(), std::back_inserter(leaders));
    leaders.resize(partitions);
    for (PlacedBroker* leader : leaders) leader->replicas = ++leader->will_lead;
    return leaders;
  }

  // Returns the replicas of one partition. They are valid until the next call.
  std::span<const NodeId> add_followers(PlacedBroker& leader, size_t replication_factor) {
    replicas_.clear();
    std::ranges::fill(taken_in_rack_, 0);
    for (PlacedBroker& candidate : candidates_) candidate.is_taken = false;
    take(leader);
    --leader.will_lead;
    while (replicas_.size() < replication_factor) {
      PlacedBroker& follower = best_follower();
      ++follower.replicas;
      take(follower);
    }
    return replicas_;
  }

 private:
  // Returns each unfenced broker once. A rack's brokers are at equal distances, so any first part of the round has each
  // rack in proportion to its size.
  std::vector<PlacedBroker*> round_of_leaders() {
    constexpr uint64_t steps = 1 << 20;
    std::vector<std::vector<PlacedBroker*>> racks(taken_in_rack_.size());
    for (PlacedBroker& candidate : candidates_) {
      if (!candidate.fenced) racks[candidate.rack].push_back(&candidate);
    }
    std::multimap<uint64_t, PlacedBroker*> by_position;
    for (std::vector<PlacedBroker*>& rack : racks) {
      shuffle(rack, random_);
      const uint64_t offset = random_.below(steps);
      for (size_t i = 0; i < rack.size(); ++i) by_position.emplace(((i * steps) + offset) / rack.size(), rack[i]);
    }
    return std::ranges::to<std::vector>(by_position | std::views::values);
  }

  // A broker that will lead more has fewer chances left to follow. Other ties are broken at random, so that the partitions of a
  // failed leader go to many brokers.
  PlacedBroker& best_follower() {
    const auto cost = [this](const PlacedBroker& one) {
      return std::tuple(one.is_taken, taken_in_rack_[one.rack], one.fenced, one.replicas, -one.will_lead);
    };
    best_.clear();
    for (PlacedBroker& candidate : candidates_) {
      if (!best_.empty() && cost(candidate) < cost(*best_.front())) best_.clear();
      if (best_.empty() || cost(candidate) == cost(*best_.front())) best_.push_back(&candidate);
    }
    return *best_[random_.below(best_.size())];
  }

  void take(PlacedBroker& candidate) {
    candidate.is_taken = true;
    ++taken_in_rack_[candidate.rack];
    replicas_.push_back(candidate.id);
  }

  Prng& random_;
  std::vector<PlacedBroker> candidates_;
  std::vector<int32_t> taken_in_rack_;
  std::vector<PlacedBroker*> best_;
  std::vector<NodeId> replicas_;
};

}  // namespace

Result<void> place_each(const std::vector<UsableBroker>& brokers, int32_t partitions, int16_t replication_factor, Prng& random,
                        const std::function<void(std::span<const NodeId>)>& sink) {
  if (replication_factor <= 0) {
    return fail(ErrorCode::INVALID_REPLICATION_FACTOR, "Invalid replication factor {}: the replication factor must be positive.", replication_factor);
  }
  if (std::ranges::all_of(brokers, &UsableBroker::fenced)) {
    return fail(ErrorCode::INVALID_REPLICATION_FACTOR, "All brokers are currently fenced, or have all their log directories cordoned.");
  }
  if (static_cast<size_t>(replication_factor) > brokers.size()) {
    return fail(ErrorCode::INVALID_REPLICATION_FACTOR,
                "The target replication factor of {} cannot be reached because only {} broker(s) are registered or some brokers have all their log "
                "directories cordoned.",
                replication_factor, brokers.size());
  }
  Placer placer(brokers, random);
  for (PlacedBroker* leader : placer.choose_leaders(static_cast<size_t>(std::max(partitions, 0))))
    sink(placer.add_followers(*leader, static_cast<size_t>(replication_factor)));
  return {};
}

Result<std::vector<std::vector<NodeId>>> place_replicas(const std::vector<UsableBroker>& brokers, int32_t partitions, int16_t replication_factor,
                                                        Prng& random) {
  std::vector<std::vector<NodeId>> placed;
  TRY_VOID(place_each(brokers, partitions, replication_factor, random,
                      [&](std::span<const NodeId> replicas) { placed.emplace_back(replicas.begin(), replicas.end()); }));
  return placed;
}

}  // namespace castellan::controller
