// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// When the quorum's high watermark was last seen at each offset. A broker learns from this how old its metadata may be,
// also when the controller writes no records (doc/internals/protocols/lease.md).
//
//   times.add(Offset{40}, fetch_sent, now);   // the leader has responded with this high watermark
//   times.last_time_at(Offset{40});           // fetch_sent: the records before 40 were all that was committed then
//
// Owner: RaftLoop. Any thread.

#pragma once

#include <deque>
#include <mutex>

#include "common/base/ids.h"
#include "common/base/time.h"

namespace castellan::quorum {

class CommitTimes {
 public:
  static constexpr MonotonicTime unknown{INT64_MIN / 2};

  // `time` is never() for the only voter: its high watermark holds until the next call of add() or end().
  void add(Offset high_watermark, MonotonicTime time, MonotonicTime now);
  // This replica does not lead.
  void end(MonotonicTime now);
  // Returns the last time at which no record from `end` on was committed, or `unknown`.
  MonotonicTime last_time_at(Offset end) const;

 private:
  struct Sample {
    Offset high_watermark;
    MonotonicTime time;
  };

  mutable std::mutex mutex_;
  std::deque<Sample> samples_;
};

}  // namespace castellan::quorum
