// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/balance/targets.h"

#include <functional>
#include <map>

namespace castellan::balance {

namespace {

// At level L, a broker holds L times its weight, up to its cap.
struct Share {
  uint32_t broker = 0;
  double weight = 1;
  double cap = INFINITY;

  double at(double level) const { return std::min(cap, weight * level); }
};

struct Rack {
  std::vector<Share> shares;
  double least = 0;
  double most = 0;

  double at(double level) const {
    double sum = 0;
    for (const Share& share : shares) sum += share.at(level);
    return sum;
  }
  double bounded_at(double level) const { return std::clamp(at(level), least, most); }
};

// The lowest level at which `sum_at` reaches `total`. If the caps are too low for that, all are reached.
double level_for(double total, const std::function<double(double)>& sum_at) {
  double low = 0;
  double high = std::max(total, 1.0) * 1024;
  for (int step = 0; step < 80; ++step) {
    const double middle = (low + high) / 2;
    (sum_at(middle) < total ? low : high) = middle;
  }
  return high;
}

// `copies` has the amount in one copy of all partitions, by replication factor. Returns each rack's level.
std::vector<double> distribute(std::vector<Rack>& racks, const std::map<size_t, double>& copies) {
  double total = 0;
  for (Rack& rack : racks) rack.least = rack.most = 0;
  for (const auto& [factor, amount] : copies) {
    total += static_cast<double>(factor) * amount;
    for (Rack& rack : racks) {
      const size_t most = factor > racks.size() ? std::min(rack.shares.size(), factor - racks.size() + 1) : 1;
      rack.least += factor >= racks.size() ? amount : 0;
      rack.most += static_cast<double>(most) * amount;
    }
  }
  const double level = level_for(total, [&](double tried) {
    double sum = 0;
    for (const Rack& rack : racks) sum += rack.bounded_at(tried);
    return sum;
  });
  std::vector<double> levels;
  levels.reserve(racks.size());
  for (const Rack& rack : racks)
    levels.push_back(level_for(rack.bounded_at(level), [&](double tried) { return rack.at(tried); }));
  return levels;
}

}  // namespace

Targets::Targets(const Placement& placement)
    : placement_(placement), bytes_(placement.model().brokers.size()), replicas_(bytes_.size()) {
  std::map<size_t, double> bytes;
  std::map<size_t, double> counts;
  for (const Partition& partition : placement.model().partitions) {
    bytes[partition.replicas.size()] += static_cast<double>(partition.bytes);
    ++counts[partition.replicas.size()];
  }
  // A broker that is within the threshold of its target is below its disk limit.
  const double part_of_limit = 100.0 / (100 + placement.settings().threshold_percent);
  std::vector<Rack> racks(placement.racks());
  for (const uint32_t broker : placement.receivers()) {
    const double cap = part_of_limit * static_cast<double>(placement.disk_limit(broker));
    racks[placement.rack_of(broker)].shares.push_back({.broker = broker, .cap = cap});
  }

  std::vector<double> levels = distribute(racks, bytes);
  double largest = 0;
  for (size_t rack = 0; rack < racks.size(); ++rack) {
    for (const Share& share : racks[rack].shares)
      largest = std::max(largest, bytes_[share.broker] = share.at(levels[rack]));
  }
  // A small disk also gets fewer replicas, or it would collect the smallest ones.
  for (size_t rack = 0; rack < racks.size(); ++rack) {
    const double level = std::min(levels[rack], largest);
    for (Share& share : racks[rack].shares)
      share = {.broker = share.broker, .weight = share.cap < level ? share.cap / level : 1};
  }
  levels = distribute(racks, counts);
  for (size_t rack = 0; rack < racks.size(); ++rack) {
    for (const Share& share : racks[rack].shares) replicas_[share.broker] = share.at(levels[rack]);
    is_fixed_.push_back(racks[rack].least == racks[rack].most);
  }
}

}  // namespace castellan::balance
