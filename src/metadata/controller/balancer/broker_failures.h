// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Decides which brokers the balancer takes for dead, and when it must wait.
//
// An outage is a time in which several brokers with replicas are fenced: a whole rack, or more than a quarter of all.
// A lost rack must not be copied into the others, so nothing moves then. The time of an outage does not count towards a
// broker's death, or the last broker of a rack to return would be dead at once.
//
// Owner: Balancer. A new controller starts all timers again. Pure.

#pragma once

#include "metadata/balance/model.h"
#include "metadata/controller/context.h"

namespace castellan::controller {

class BrokerFailures {
 public:
  // The caller calls it several times a second. It adds a line for each change to `notes`.
  void update(const Context& context, std::optional<Duration> failure_time, std::vector<std::string>& notes);
  // The broker may be fenced again before the next update.
  void on_unfenced(NodeId broker) { fenced_for_.erase(broker); }

  // The registered brokers, sorted by id and without their capacity. One that is shutting down counts as fenced.
  const std::vector<balance::Broker>& brokers() const { return brokers_; }
  bool is_outage() const { return is_outage_; }
  // An unregistered broker is dead too.
  bool is_dead(NodeId broker) const;
  // For how long no broker has changed, and each one with replicas has been active or dead.
  Duration stable_for() const { return stable_for_; }

 private:
  std::vector<balance::Broker> brokers_;
  std::map<NodeId, Duration> fenced_for_;
  std::optional<MonotonicTime> updated_at_;
  Duration stable_for_{};
  bool is_outage_ = false;
};

}  // namespace castellan::controller
