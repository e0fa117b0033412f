// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A leader asks for a follower to join the ISR, and the request is so long on its way that the follower loses its
// power, and with it records, and registers again (KIP-903). Too many things must meet for a storm to come upon it.

#include "sim/replicas/replica_world.h"

namespace castellan::sim {

void ReplicaWorld::delay_isr_change(Prng& own) {
  const auto wait = [&](int64_t max_ms) {
    run_until([] { return false; }, std::chrono::milliseconds(own.between(0, max_ms)));
  };
  demand_everybody_in_sync();
  if (!report.clean()) return;
  // The preferred replica: it leads as soon as it is taken to be in sync.
  BrokerHost& victim = host(metadata(static_cast<int32_t>(own.below(partitions()))).replicas().front().value);
  const auto start_again = [&] {
    victim.start();
    demand("a broker that was started again is not ready",
           [&] { return victim.running() && victim.broker().not_ready_because().empty(); });
  };
  if (trace) trace("changes of the ISR are held up");
  controller_->hold_isr_changes();
  victim.kill();
  start_again();
  wait(400);
  if (report.clean() && needs_nothing_of(victim.id())) {
    victim.crash();
    cut(victim.id(), true, false, true);
    start_again();
  }
  if (trace) trace("the changes of the ISR arrive");
  controller_->release_isr_changes();
  wait(50);
  elect_preferred();
  wait(50);
  network.heal();
}

}  // namespace castellan::sim
