// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Holds a producer to a number of records a second, counted from the start: after a hold-up it catches up.

#pragma once

#include "client/records/producer.h"
#include "tools/records/running.h"

namespace castellan::cli::records {

class Pace {
 public:
  // Below zero: no limit.
  explicit Pace(double per_second) : per_second_(per_second) {}

  // Lets the producer work until the record with this number, from 0, is due.
  void wait_for(int64_t number, Producer& producer) const {
    if (per_second_ < 0 || number == 0) return;
    const double due_ms = std::min(1e12, 1000 * static_cast<double>(number) / std::max(1e-9, per_second_));
    const MonotonicTime due = start_ + Milliseconds(static_cast<int64_t>(due_ms));
    if (monotonic_now() < due) producer.wait(due);
  }

 private:
  double per_second_;
  MonotonicTime start_ = monotonic_now();
};

}  // namespace castellan::cli::records
