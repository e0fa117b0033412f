// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "broker/membership/handover.h"

#include "broker/broker.h"
#include "broker/membership/lifecycle.h"
#include "common/logging/logger.h"
#include "protocol/wire/handover.h"
#include "replica/manager/replica_manager.h"

namespace castellan::broker {

void Handover::on_image() {
  const Offset* notice = broker_.image().cluster.handover_notices.find(broker_.node_id());
  // A broker epoch is the offset of its registration, so earlier notices were for another process.
  if (notice == nullptr || notice->value <= std::max(seen_notice_, broker_.context().broker_epoch)) return;
  seen_notice_ = notice->value;
  prepare([this, offset = seen_notice_] {
    confirmed_notice_ = std::max(confirmed_notice_, offset);
    broker_.lifecycle().hurry();
  });
}

void Handover::prepare(std::function<void()> ready) {
  const MonotonicTime now = broker_.now().monotonic;
  expect();
  Wait wait{.ready = std::move(ready), .begun = now, .announced = now};
  take_log_ends(wait);
  await_isr(std::move(wait));
}

void Handover::expect() {
  is_expected_ = true;
  broker_.deadlines().cancel(expiry_);
  expiry_ =
      broker_.deadlines().add(broker_.now().monotonic + wire::handover_expectation, [this] { is_expected_ = false; });
}

void Handover::take_log_ends(Wait& wait) {
  for (const auto& [id, partition] : broker_.partitions().all()) {
    const partition::PartitionState& state = partition->state();
    if (state.is_leader() && partition->metadata().replicas().size() > 1 && state.high_watermark() < state.log_end())
      wait.ends.emplace_back(id, state.log_end());
  }
  wait.ends_taken = broker_.now().monotonic;
  wait.missing = INT64_MAX;
}

int64_t Handover::count_missing(LogEnds& ends) {
  int64_t missing = 0;
  std::erase_if(ends, [&](const auto& end) {
    const store::Partition* partition = broker_.partitions().hosted(end.first);
    if (!partition || partition->offline() || !partition->leads()) return true;
    const partition::PartitionState& state = partition->state();
    if (state.is_in_whole_isr(end.second)) return true;
    int64_t slowest = end.second;
    for (const NodeId member : state.maximal_isr()) {
      if (const auto* follower = state.follower(member)) slowest = std::min(slowest, follower->log_end);
    }
    missing += 1 + end.second - slowest;
    return false;
  });
  return missing;
}

void Handover::await_isr(Wait wait) {
  constexpr std::chrono::milliseconds check_interval{2};
  constexpr auto announcement_interval = std::chrono::milliseconds(wire::max_handover_wait) / 4;
  const MonotonicTime now = broker_.now().monotonic;
  int64_t missing = count_missing(wait.ends);
  // A later record is acknowledged when it has waited for that long, so the ISR may lack it.
  if (missing == 0 && now >= wait.ends_taken + wire::max_handover_wait) {
    take_log_ends(wait);
    missing = count_missing(wait.ends);
  }
  if (missing < wait.missing) {
    wait.missing = missing;
    wait.progressed = now;
  }
  if (missing == 0) return wait.ready();
  if (now >= wait.progressed + wire::max_handover_wait || now >= wait.begun + wire::max_handover_time) {
    logging::server.warn(
        "the ISR of {} and of {} other partitions has not fetched all records. A change of their leader can lose "
        "records with acks=1",
        broker_.partitions().hosted(wait.ends.front().first)->name(), wait.ends.size() - 1);
    return wait.ready();
  }
  if (now >= wait.announced + announcement_interval) {
    wait.announced = now;
    expect();
    broker_.lifecycle().hurry();
  }
  broker_.deadlines().add(now + check_interval,
                          [this, wait = std::move(wait)]() mutable { await_isr(std::move(wait)); });
}

}  // namespace castellan::broker
