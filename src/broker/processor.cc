// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "broker/processor.h"

#include "broker/membership/lease.h"
#include "replica/manager/replica_manager.h"

namespace castellan::broker {

Processor::Processor(Broker& broker, std::unique_ptr<store::Context> own_context,
                     std::function<MonotonicTime()> reactor_0_busy_since)
    : broker_(broker),
      own_context_(std::move(own_context)),
      context_(own_context_ ? *own_context_ : broker.context()),
      partitions_(context_, broker.partitions().table(), is_reactor_0()),
      write_group_(partitions_, broker.partitions().flusher()),
      state_(broker.published()),
      lease_(broker.lease().published()),
      reactor_0_busy_since_(std::move(reactor_0_busy_since)),
      fetch_max_bytes_(context_.static_server().values.integer("fetch.max.bytes")) {
  for (size_t tier = 0; tier < validation_tiers.size(); ++tier) validation_slots_.emplace_back(context_.loop, tier);
  context_.write_group = &write_group_;
  context_.deadlines.on_earlier = [this](MonotonicTime due) { context_.loop.wake_at(due); };
}

void Processor::refresh() {
  if (!state_.refresh() || is_reactor_0()) return;
  context_.metadata = state_->image;
  context_.settings = state_->settings;
}

void Processor::pass_to_reactor_0(std::function<void(Processor&)> task) {
  context_.loop.defer([&main = broker_.processor(0), task = std::move(task)]() mutable {
    main.context_.loop.post([&main, task = std::move(task)] { task(main); });
  });
}

void Processor::tick() { run_timer(now().monotonic); }

// One at a time, so that the loop can serve clients between them.
void Processor::run_timer(MonotonicTime due_by) {
  refresh();
  const auto action = is_stopped() ? nullptr : context_.deadlines.take_due(due_by);
  if (!action) return;
  context_.loop.run_timed(action);
  if (context_.deadlines.next() > due_by) return run_timer(due_by);  // only sets the alarm
  context_.loop.defer([this, due_by] { run_timer(due_by); });
}

}  // namespace castellan::broker
