// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/balance/spread.h"

namespace castellan::balance {

namespace {

// Traffic is measured against at least this many bytes per second. Small rates vary widely and cost a broker nothing.
constexpr double least_traffic_unit = 1'000'000;
constexpr double least_leader_gain = 1e-12;

class LeaderSpreader {
 public:
  explicit LeaderSpreader(Placement& placement) : placement_(placement), brokers_(placement.model().brokers.size()) {
    double total_traffic = 0;
    double total_leaders = 0;
    for (uint32_t partition = 0; partition < partitions(); ++partition) {
      const uint32_t leader = placement.replicas(partition).front();
      if (!placement.model().brokers[leader].accepts_replicas()) continue;
      brokers_[leader].add(1, traffic_of(partition));
      busiest_ = std::max(busiest_, traffic_of(partition));
      total_traffic += traffic_of(partition);
      ++total_leaders;
    }
    const auto count = static_cast<double>(placement.receivers().size());
    for (const uint32_t broker : placement.receivers()) {
      brokers_[broker].add(-total_leaders / count, -total_traffic / count);
      brokers_[broker].leaders.unit = std::max(total_leaders / count, 1.0);
      brokers_[broker].traffic.unit = std::max(total_traffic / count, least_traffic_unit);
    }
  }

  void run() {
    const auto is_outside = [this](uint32_t broker) { return brokers_[broker].deviates(threshold_, 1, busiest_); };
    if (std::ranges::none_of(placement_.receivers(), is_outside)) return;
    for (uint64_t before = UINT64_MAX; std::exchange(before, placement_.changes()) != placement_.changes();) {
      for (uint32_t partition = 0; partition < partitions(); ++partition) improve(partition);
    }
  }

 private:
  struct Led {
    Deviation leaders;
    Deviation traffic;

    void add(double count, double rate) {
      leaders.excess += count;
      traffic.excess += rate;
    }
    double cost_of(double count, double rate) const { return leaders.cost_of(count) + traffic.cost_of(rate); }
    bool deviates(double fraction, double count, double rate) const {
      return leaders.exceeds(fraction, count) || traffic.exceeds(fraction, rate);
    }
  };

  size_t partitions() const { return placement_.model().partitions.size(); }
  double traffic_of(uint32_t partition) const {
    return static_cast<double>(placement_.model().partitions[partition].bytes_per_second);
  }
  bool is_unsettled(uint32_t broker) const { return brokers_[broker].deviates(settled_part * threshold_, 0.5, 0); }

  void improve(uint32_t partition) {
    const std::span<const uint32_t> replicas = placement_.replicas(partition);
    const uint32_t from = replicas.front();
    const double rate = traffic_of(partition);
    uint32_t best = from;
    double best_gain = least_leader_gain;
    for (const uint32_t to : replicas.subspan(1)) {
      const double gain = -(brokers_[from].cost_of(-1, -rate) + brokers_[to].cost_of(1, rate));
      if (gain > best_gain && (is_unsettled(from) || is_unsettled(to))) std::tie(best, best_gain) = std::pair(to, gain);
    }
    if (best == from || !placement_.is_movable_and_in_sync(partition)) return;
    brokers_[from].add(-1, -rate);
    brokers_[best].add(1, rate);
    placement_.prefer(partition, best);
  }

  Placement& placement_;
  const double threshold_ = placement_.settings().threshold_percent / 100.0;
  std::vector<Led> brokers_;
  double busiest_ = 0;  // the traffic of the busiest partition
};

}  // namespace

void spread_leaders(Placement& placement) { LeaderSpreader(placement).run(); }

}  // namespace castellan::balance
