// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "coordinator/group/modern/assignors.h"

namespace castellan::group {

namespace {

struct Pool {
  Assignment units;
  std::vector<size_t> members;  // their places in the group, ascending

  size_t copies = 1;                         // how many members a unit is to have
  std::vector<size_t> given;                 // how many it has, for each of `units`
  std::map<size_t, std::vector<Unit>> held;  // by member; the last is the first to go
};

void add_assignable(const ModernGroup& group, const Metadata& metadata, const std::string& topic,
                    std::vector<Unit>& units) {
  const Uuid id = metadata.topic_id(topic);
  const SharedTopic* shared = group.shared_topics.find(id);
  for (int32_t partition = 0, end = metadata.partition_count(topic); partition < end; ++partition)
    if (group.type != GroupType::SHARE || (shared && shared->initialized.contains(partition)))
      units.push_back({id, partition});
}

// Those with the fewest members first: they have the least choice.
std::vector<Pool> pools_of(const ModernGroup& group, const Metadata& metadata) {
  const auto by_subscription = [](const MemberMetadata* a, const MemberMetadata* b) {
    return std::tie(a->expression, a->topics) < std::tie(b->expression, b->topics);
  };
  std::map<const MemberMetadata*, std::vector<size_t>, decltype(by_subscription)> alike;
  size_t place = 0;
  for (const auto& [id, member] : group.members) alike[&member->profile].push_back(place++);

  std::vector<std::vector<size_t>> subscribers;              // for each subscription
  std::map<std::string, std::vector<size_t>> subscriptions;  // for each topic
  for (auto& [profile, members] : alike) {
    for (const std::string& topic : group.topics_of(*profile)) subscriptions[topic].push_back(subscribers.size());
    subscribers.push_back(std::move(members));
  }
  std::map<std::vector<size_t>, std::vector<Unit>> pooled;
  for (const auto& [topic, numbers] : subscriptions) add_assignable(group, metadata, topic, pooled[numbers]);

  std::vector<Pool> pools;
  for (auto& [numbers, units] : pooled) {
    if (units.empty()) continue;
    Pool& pool = pools.emplace_back();
    pool.units = sorted_set(std::move(units));
    pool.given.resize(pool.units.size());
    for (const size_t number : numbers)
      pool.members.insert(pool.members.end(), subscribers[number].begin(), subscribers[number].end());
    std::ranges::sort(pool.members);
  }
  std::ranges::stable_sort(pools, {}, [](const Pool& pool) { return pool.members.size(); });
  return pools;
}

void keep_targets(const ModernGroup& group, std::vector<Pool>& pools) {
  std::map<Uuid, Pool*> pool_of;
  for (Pool& pool : pools)
    for (const Unit& unit : pool.units) pool_of[unit.source] = &pool;
  size_t place = 0;
  for (const auto& [id, member] : group.members) {
    std::vector<Unit> target = group.target(id);
    std::ranges::stable_sort(target, {}, &Unit::partition);  // it gives up some of each topic, not all of one
    for (const Unit& unit : target) {
      Pool* pool = pool_of[unit.source];
      const Unit* found =
          pool && std::ranges::binary_search(pool->members, place) ? find_unit(pool->units, unit) : nullptr;
      if (!found) continue;
      size_t& given = pool->given[static_cast<size_t>(found - pool->units.data())];
      if (given == pool->copies) continue;
      ++given;
      pool->held[place].push_back(unit);
    }
    ++place;
  }
}

// Hands out and moves the units of one pool. `loads`, by member, may count those of other pools too.
class Leveller {
 public:
  Leveller(Pool& pool, std::vector<size_t>& loads) : pool_(pool), loads_(loads) {
    for (const size_t member : pool.members) takers_.emplace(loads[member], member);
    for (const auto& [member, units] : pool.held)
      if (!units.empty()) givers_.emplace(loads[member], member);
  }

  void hand_out() {
    for (size_t i = 0; i < pool_.units.size(); ++i) {
      const Unit& unit = pool_.units[i];
      for (; pool_.given[i] < pool_.copies; ++pool_.given[i])
        give(std::ranges::find_if(takers_, [&](const auto& taker) { return lacks(taker.second, unit); })->second, unit);
    }
  }

  // False when nothing had to move.
  bool level() {
    bool moved = false;
    for (; givers_.rbegin()->first > takers_.begin()->first + 1; moved = true) {
      const size_t giver = givers_.rbegin()->second;
      const size_t taker = takers_.begin()->second;
      std::vector<Unit>& units = pool_.held[giver];
      const auto spare =
          std::find_if(units.rbegin(), units.rend(), [&](const Unit& unit) { return lacks(taker, unit); });
      CHECK(spare != units.rend(), "who has more has something that the other has not");
      give(taker, *spare);
      units.erase(std::next(spare).base());
      set_load(giver, loads_[giver] - 1);
    }
    return moved;
  }

 private:
  bool lacks(size_t member, const Unit& unit) {
    return pool_.copies == 1 || !std::ranges::contains(pool_.held[member], unit);
  }

  void give(size_t member, const Unit& unit) {
    pool_.held[member].push_back(unit);
    set_load(member, loads_[member] + 1);
  }

  void set_load(size_t member, size_t load) {
    takers_.erase({loads_[member], member});
    givers_.erase({loads_[member], member});
    loads_[member] = load;
    takers_.emplace(load, member);
    if (!pool_.held[member].empty()) givers_.emplace(load, member);
  }

  Pool& pool_;
  std::vector<size_t>& loads_;
  std::set<std::pair<size_t, size_t>> takers_;  // load and member
  std::set<std::pair<size_t, size_t>> givers_;  // those that have something of this pool
};

void even_out(std::span<Pool> pools, size_t member_count) {
  // A move in one pool can call for one in another. What is left after so many rounds is little, and stays valid.
  constexpr int max_rounds = 16;
  std::vector<size_t> loads(member_count);
  for (const Pool& pool : pools)
    for (const auto& [member, units] : pool.held) loads[member] += units.size();
  for (Pool& pool : pools) Leveller(pool, loads).hand_out();
  bool moved = true;
  for (int round = 0; moved && round < max_rounds; ++round) {
    moved = false;
    for (Pool& pool : pools) moved |= Leveller(pool, loads).level();
  }
}

std::vector<Assignment> targets_in(const std::vector<Pool>& pools, size_t member_count) {
  std::vector<Assignment> targets(member_count);
  for (const Pool& pool : pools)
    for (const auto& [member, units] : pool.held)
      targets[member].insert(targets[member].end(), units.begin(), units.end());
  for (Assignment& target : targets) target = sorted_set(std::move(target));
  return targets;
}

}  // namespace

std::vector<Assignment> assign_uniform(const ModernGroup& group, const Metadata& metadata) {
  std::vector<Pool> pools = pools_of(group, metadata);
  keep_targets(group, pools);
  even_out(pools, group.members.size());
  return targets_in(pools, group.members.size());
}

std::vector<Assignment> assign_simple(const ModernGroup& group, const Metadata& metadata) {
  std::vector<Pool> pools = pools_of(group, metadata);
  for (Pool& pool : pools) pool.copies = (pool.members.size() + pool.units.size() - 1) / pool.units.size();
  keep_targets(group, pools);
  for (Pool& pool : pools) even_out({&pool, 1}, group.members.size());
  return targets_in(pools, group.members.size());
}

std::vector<Assignment> assign_range(const ModernGroup& group, const Metadata& metadata) {
  std::vector<std::pair<bool, std::string_view>> order;
  for (const auto& [id, member] : group.members) {
    const auto& instance = member->profile.instance_id;
    order.emplace_back(!instance, instance ? *instance : id);
  }
  std::vector<Pool> pools = pools_of(group, metadata);
  for (Pool& pool : pools) {
    std::ranges::sort(pool.members, {}, [&](size_t member) { return order[member]; });
    for (auto next = pool.units.begin(); next != pool.units.end();) {
      const auto end = std::ranges::upper_bound(pool.units, next->source, {}, &Unit::source);
      for (size_t i = 0; next != end; ++i) {
        const auto members_left = static_cast<ptrdiff_t>(pool.members.size() - i);
        const ptrdiff_t run = (end - next + members_left - 1) / members_left;
        std::copy_n(next, run, std::back_inserter(pool.held[pool.members[i]]));
        next += run;
      }
    }
  }
  return targets_in(pools, group.members.size());
}

}  // namespace castellan::group
