// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "common/base/prng.h"
#include "metadata/balance/spread.h"

namespace castellan::balance {

namespace {

// A step compares this many replicas. It looks beyond the second limit only while it has found none.
constexpr int candidates_per_step = 8;
constexpr size_t examined_per_step = 64;
// Each candidate costs several cache misses. A broker with this many replicas has enough steps to need fewer.
constexpr size_t many_replicas = 5000;
constexpr int candidates_among_many = 2;
// A candidate counts for this much more with each replica of its topic that the source has more than the receiver.
constexpr double topic_bonus = 0.05;
constexpr int max_topic_difference = 5;
constexpr double least_gain = 1e-12;

class ReplicaSpreader {
 public:
  ReplicaSpreader(Placement& placement, const Targets& targets)
      : placement_(placement), targets_(targets), brokers_(placement.model().brokers.size()) {
    for (const Partition& partition : placement.model().partitions)
      largest_ = std::max(largest_, static_cast<double>(partition.bytes));
  }

  void run() {
    if (!mark_outside_threshold()) return;
    list_replicas();
    // The last pass has examined every replica in vain, so a second plan finds no step either.
    for (uint64_t before = UINT64_MAX; std::exchange(before, placement_.changes()) != placement_.changes();) {
      run_phase(Phase::direct);
      if (!mark_outside_threshold()) return;
      run_phase(Phase::any);
    }
  }

 private:
  enum class Phase : uint8_t {
    // Replicas go from above the target to below it, and neither broker passes its target in bytes. No broker both
    // gives and takes, so no byte moves in vain.
    direct,
    // Brokers that are still outside the threshold take any step that has a gain.
    any,
  };
  struct Held {
    uint32_t partition = 0;
    int64_t bytes = 0;
  };
  struct BrokerState {
    std::vector<Held> movable;
    size_t cursor = 0;
    bool was_outside = false;
    bool was_above = false;  // at the start of the phase
    // These are set for each round.
    double load = 0;
    bool needs_steps = false;
    bool has_given = false;
  };

  bool deviates(uint32_t broker, double fraction, double bytes, double replicas) const {
    return targets_.bytes(broker).exceeds(fraction, bytes) || targets_.replicas(broker).exceeds(fraction, replicas);
  }

  double load_of(uint32_t broker) const {
    return targets_.bytes(broker).relative() + targets_.replicas(broker).relative();
  }

  bool mark_outside_threshold() {
    bool found = false;
    for (const uint32_t broker : placement_.receivers())
      found |= brokers_[broker].was_outside = deviates(broker, threshold_, largest_, 1);
    return found;
  }

  // The order is shuffled, so that successive candidates belong to different topics.
  void list_replicas() {
    for (uint32_t partition = 0; partition < placement_.model().partitions.size(); ++partition) {
      if (!placement_.is_movable_and_in_sync(partition) || placement_.model().partitions[partition].resting) continue;
      for (const uint32_t broker : placement_.replicas(partition))
        brokers_[broker].movable.push_back({partition, placement_.model().partitions[partition].bytes});
    }
    Prng random(0);
    for (BrokerState& broker : brokers_) {
      for (size_t size = broker.movable.size(); size > 1; --size)
        std::swap(broker.movable[size - 1], broker.movable[random.below(size)]);
    }
  }

  // In each round, the emptiest brokers take one replica each from the fullest ones.
  void run_phase(Phase phase) {
    phase_ = phase;
    failed_.assign(brokers_.size() * brokers_.size(), false);
    order_ = placement_.receivers();
    for (const uint32_t broker : order_) brokers_[broker].was_above = load_of(broker) > 0;
    for (bool has_moved = true; std::exchange(has_moved, false);) {
      for (const uint32_t broker : order_) {
        BrokerState& state = brokers_[broker];
        state.load = load_of(broker);
        state.needs_steps =
            (phase == Phase::direct || state.was_outside) && deviates(broker, settled_part * threshold_, 0, 0.5);
        state.has_given = false;
      }
      std::ranges::sort(order_, {}, [this](uint32_t broker) { return std::pair(brokers_[broker].load, broker); });
      for (const uint32_t to : order_) {
        if (phase == Phase::direct && (brokers_[to].load >= 0 || brokers_[to].was_above)) continue;
        // Within a rack almost every replica may move, so that search is short.
        has_moved |= take_one(to, true) || (!targets_.has_fixed_rack(to) && take_one(to, false));
      }
    }
  }

  bool take_one(uint32_t to, bool from_own_rack) {
    for (auto from = order_.rbegin(); from != order_.rend(); ++from) {
      BrokerState& source = brokers_[*from];
      if (phase_ == Phase::direct && (source.load <= 0 || !source.was_above)) continue;
      if (*from == to || source.has_given || !(source.needs_steps || brokers_[to].needs_steps)) continue;
      if ((placement_.rack_of(*from) == placement_.rack_of(to)) != from_own_rack) continue;
      auto has_failed = failed_[*from * brokers_.size() + to];
      if (has_failed) continue;
      source.has_given = move_one(*from, to);
      if (source.has_given) return true;
      has_failed = true;
    }
    return false;
  }

  bool move_one(uint32_t from, uint32_t to) {
    const Deviation from_bytes = targets_.bytes(from);
    const Deviation to_bytes = targets_.bytes(to);
    const double count_cost = targets_.replicas(from).cost_of(-1) + targets_.replicas(to).cost_of(1);
    const double count_step = 1 / targets_.replicas(to).unit;
    const double margin = settled_part * threshold_;
    const double largest_direct =
        std::min(margin * from_bytes.unit + from_bytes.excess, margin * to_bytes.unit - to_bytes.excess);
    const double largest = phase_ == Phase::direct ? std::max(largest_direct, 0.0) : largest_;

    BrokerState& source = brokers_[from];
    Held* best = nullptr;
    double best_score = 0;
    int candidates = source.movable.size() < many_replicas ? candidates_per_step : candidates_among_many;
    for (size_t examined = 0; examined < source.movable.size() && candidates > 0; ++examined) {
      if (best && examined >= examined_per_step) break;
      if (++source.cursor >= source.movable.size()) source.cursor = 0;
      Held& held = source.movable[source.cursor];
      const auto size = static_cast<double>(held.bytes);
      const double gain = -(from_bytes.cost_of(-size) + to_bytes.cost_of(size) + count_cost);
      if (size > largest || gain < least_gain || !placement_.has_room(to, held.bytes)) continue;
      if (placement_.holds(held.partition, to) || !placement_.keeps_racks(held.partition, from, to)) continue;
      if (!placement_.can_take(held.partition, to)) continue;
      --candidates;
      const int difference =
          std::clamp(placement_.topic_replicas(held.partition, from) - placement_.topic_replicas(held.partition, to),
                     -max_topic_difference, max_topic_difference);
      const double score = gain / (size / to_bytes.unit + count_step) * (1 + topic_bonus * difference);
      if (score > best_score) std::tie(best, best_score) = std::pair(&held, score);
    }
    if (!best) return false;
    placement_.replace(best->partition, from, to, Rule::spread);
    brokers_[to].movable.push_back(std::exchange(*best, source.movable.back()));
    source.movable.pop_back();
    return true;
  }

  Placement& placement_;
  const Targets& targets_;
  const double threshold_ = placement_.settings().threshold_percent / 100.0;
  double largest_ = 0;  // the bytes of the largest partition
  std::vector<BrokerState> brokers_;
  Phase phase_ = Phase::direct;
  std::vector<uint32_t> order_;  // the receivers by load
  std::vector<bool> failed_;     // by source and receiver: this phase has found no step between them
};

}  // namespace

void spread_replicas(Placement& placement, const Targets& targets) { ReplicaSpreader(placement, targets).run(); }

}  // namespace castellan::balance
