// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The bytes and the replicas that each broker should have. That is the mean, unless racks or disks forbid it.
// A rack must hold a copy of each partition that has as many replicas as there are racks, and may hold only one copy
// of a partition that has no more. So with three racks and three replicas, brokers are compared within their rack.
// Pure.

#pragma once

#include <cmath>

#include "metadata/balance/placement.h"

namespace castellan::balance {

// The rules that start outside the threshold go on to this part of it, so that they do not start again soon.
inline constexpr double settled_part = 0.2;

// One broker's value in one respect, and its target.
struct Deviation {
  double excess = 0;  // over the target
  double unit = 1;    // the target, or a lower limit

  double relative() const { return excess / unit; }
  bool exceeds(double fraction, double at_least) const {
    return std::abs(excess) > std::max(fraction * unit, at_least);
  }
  // How much the squared relative deviation grows if the broker gets that amount.
  double cost_of(double amount) const { return amount * (2 * excess + amount) / (unit * unit); }
};

class Targets {
 public:
  // Moves between receivers do not change the targets. The placement must outlive them.
  explicit Targets(const Placement& placement);

  Deviation bytes(uint32_t broker) const { return of(placement_.bytes_on(broker), bytes_[broker]); }
  Deviation replicas(uint32_t broker) const { return of(placement_.replicas_on(broker), replicas_[broker]); }
  // No replica can enter or leave that broker's rack.
  bool has_fixed_rack(uint32_t broker) const { return is_fixed_[placement_.rack_of(broker)]; }

 private:
  static Deviation of(int64_t value, double target) {
    return {static_cast<double>(value) - target, std::max(target, 1.0)};
  }

  const Placement& placement_;
  std::vector<double> bytes_;
  std::vector<double> replicas_;
  std::vector<bool> is_fixed_;
};

}  // namespace castellan::balance
