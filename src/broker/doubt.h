// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A process that stood still (SIGSTOP, a frozen virtual machine) may have lost its partitions to others, and wakes up
// to requests that were sent to it meanwhile. What it would acknowledge with acks=1 would be lost at once. So after a
// pause that a controller may have noticed, records wait until the active controller has been heard.
//
//   if (doubt.holds(request)) return;    // it is handled again when that is over
//
// If no controller responds within three seconds, the broker continues as it was: without a controller no other broker
// can have taken over its partitions. Owner: Broker. One loop.

#pragma once

#include <vector>

#include "broker/request.h"
#include "common/base/bytes.h"
#include "common/base/deadlines.h"
#include "common/base/result.h"

namespace castellan::broker {

class Broker;

class Doubt {
 public:
  explicit Doubt(Broker& broker) : broker_(broker) {}

  // Each request that the broker sees.
  void on_turn();
  // Each alarm of the loop. Sets the next one, so that a quiet broker is not mistaken for a paused one.
  void on_tick();
  bool holds(const RequestPtr& request);
  // Answers that say that records are safe wait too.
  bool doubts() const { return doubts_; }

 private:
  void ask();
  void end();

  Broker& broker_;
  MonotonicTime last_turn_ = MonotonicTime::never();
  bool doubts_ = false;
  uint64_t pauses_ = 0;  // a response to a request from before the latest pause proves nothing
  Deadlines::Id next_tick_{};
  Deadlines::Id timeout_{};
  std::vector<RequestPtr> held_;
};

}  // namespace castellan::broker
