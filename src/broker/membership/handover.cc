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
  is_expected_ = true;
  broker_.deadlines().cancel(expiry_);
  expiry_ = broker_.deadlines().add(now + wire::handover_expectation, [this] { is_expected_ = false; });
  LogEnds ends;
  for (const auto& [id, partition] : broker_.partitions().all()) {
    const partition::PartitionState& state = partition->state();
    if (state.is_leader() && partition->metadata().replicas().size() > 1 && state.high_watermark() < state.log_end())
      ends.emplace_back(id, state.log_end());
  }
  await_isr(std::move(ends), now + wire::max_handover_wait, std::move(ready));
}

void Handover::await_isr(LogEnds ends, MonotonicTime due, std::function<void()> ready) {
  constexpr std::chrono::milliseconds check_interval{2};
  std::erase_if(ends, [this](const auto& end) {
    const store::Partition* partition = broker_.partitions().hosted(end.first);
    return !partition || partition->offline() || !partition->leads() || partition->state().is_in_whole_isr(end.second);
  });
  if (ends.empty()) return ready();
  const MonotonicTime now = broker_.now().monotonic;
  if (now >= due) {
    logging::server.warn(
        "the ISR of {} and of {} other partitions has not fetched all records within {} s. A change of their leader "
        "can lose records with acks=1",
        broker_.partitions().hosted(ends.front().first)->name(), ends.size() - 1, wire::max_handover_wait.count());
    return ready();
  }
  broker_.deadlines().add(now + check_interval,
                          [this, ends = std::move(ends), due, ready = std::move(ready)]() mutable {
                            await_isr(std::move(ends), due, std::move(ready));
                          });
}

}  // namespace castellan::broker
