// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// One reactor's part of a broker: it serves Produce, Fetch and Metadata for the connections of that reactor, on any
// partition. In Apache Kafka a Processor and a KafkaRequestHandler share this work. See
// doc/internals/decisions/0002-reactors.md.
//
// A handler that gets a Processor uses the broker's other parts only as far as their headers say "any reactor", or
// after it has moved to reactor 0:
//
//   if (!processor.is_reactor_0()) return processor.pass_to_reactor_0([job](Processor& main) { job->go_on(main); });
//
// Owner: Broker. Its reactor.
#pragma once

#include "broker/broker.h"
#include "broker/produce/validation_slots.h"
#include "replica/manager/maintenance/write_group.h"
#include "replica/manager/partitions/partition_access.h"
#include "replica/state/lease_term.h"

namespace castellan::broker {

class Processor {
 public:
  // With no `own_context` it is reactor 0's, and uses the broker's.
  Processor(Broker& broker, std::unique_ptr<store::Context> own_context,
            std::function<MonotonicTime()> reactor_0_busy_since = nullptr);

  bool is_reactor_0() const { return !own_context_; }
  Broker& broker() { return broker_; }
  store::Context& context() { return context_; }
  store::PartitionAccess& partitions() { return partitions_; }
  ValidationSlots& validation_slots(size_t tier) { return validation_slots_[tier]; }
  Now now() const { return context_.now(); }

  // Takes over the newest image, settings and authorizer. Each handler begins with it; references to the old ones end.
  void refresh();
  const image::Image& image() const { return context_.image(); }
  const config::ServerConfig& server() const { return context_.server(); }
  int64_t fetch_max_bytes() const { return fetch_max_bytes_; }
  bool has_authorizer() const { return state_->authorizer != nullptr; }
  const security::Authorizer& authorizer() const { return *state_->authorizer; }
  bool is_stopped() const { return state_->stopped; }
  Rights rights(const Request& request) {
    if (!has_authorizer()) return {};
    return Rights(state_->authorizer.get(), request.principal(), request.client_host(), &recent_decisions_,
                  request.connection())
        .for_api(request.start().api->name);
  }
  // As it is at this moment. While reactor 0 is stalled it applies no election, so the other reactors have no lease.
  bool has_lease(Now now) {
    constexpr std::chrono::milliseconds stall{100};
    if (reactor_0_busy_since_ && now.monotonic - std::min(now.monotonic, reactor_0_busy_since_()) > stall) return false;
    lease_.refresh();
    return lease_->is_held(now);
  }
  // The same for a response that acknowledges nothing, so a stall of reactor 0 does not count.
  bool lease_is_held() {
    lease_.refresh();
    return lease_->is_held(now());
  }

  // `task` runs there after the current handler here has returned, so it may take over what that handler uses.
  void pass_to_reactor_0(std::function<void(Processor&)> task);
  // At Loop::wake_at, or earlier.
  void tick();

  // Each error has its own rate, so that one kind of refusal crowds out neither another nor the lines about disks.
  std::map<ErrorCode, Complaints> refused_batch_lines;
  // Each consumer that waits at a gap causes the same line several times a second.
  Repeats gap_lines;

 private:
  void run_timer(MonotonicTime due_by);

  Broker& broker_;
  std::unique_ptr<store::Context> own_context_;
  store::Context& context_;
  store::PartitionAccess partitions_;
  store::WriteGroup write_group_;
  Published<Broker::State>::Reader state_;
  Published<partition::LeaseTerm>::Reader lease_;
  std::function<MonotonicTime()> reactor_0_busy_since_;
  const int64_t fetch_max_bytes_;  // a lookup by name costs 4 % of a small Fetch
  security::RecentDecisions recent_decisions_;
  std::deque<ValidationSlots> validation_slots_;  // by tier
};

// Runs `handler` again from its start, on reactor 0.
template <class Body>
void handle_on_reactor_0(Processor& from, RequestPtr request, Body body,
                         void (*handler)(Processor&, RequestPtr, Body&)) {
  from.pass_to_reactor_0([request = std::move(request), body = std::move(body), handler](Processor& main) mutable {
    if (!main.is_stopped()) handler(main, std::move(request), body);
  });
}

}  // namespace castellan::broker
