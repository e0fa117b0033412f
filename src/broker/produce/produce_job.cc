// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "broker/produce/produce_job.h"

#include "broker/charge.h"
#include "broker/membership/lease.h"
#include "broker/observability/metrics.h"
#include "broker/processor.h"
#include "broker/produce/produce_append.h"
#include "broker/produce/produce_refusals.h"
#include "broker/produce/waiting_produce.h"
#include "replica/manager/partitions/cold_reads.h"
#include "replica/manager/replica_manager.h"

namespace castellan::broker {
namespace {

constexpr std::chrono::microseconds produce_slice{300};
constexpr std::string_view slow_disk_message = "The log directory has not responded within the request's timeout.";

// Takes the partitions from the back of `ids`, a few in each turn of the loop.
void read_log_ends(Broker& broker, const std::shared_ptr<std::vector<TopicIdPartition>>& ids,
                   std::function<void()> done) {
  constexpr size_t ends_per_turn = 128;
  const size_t rest = ids->size() - std::min(ids->size(), ends_per_turn);
  store::look_up_without_waiting(
      broker.context(),
      [&broker, ids, rest] {
        for (const TopicIdPartition& id : std::span(*ids).subspan(rest)) {
          auto* partition = broker.partitions().hosted(id);
          if (partition && !partition->offline()) partition->log()->segments().prepare_append();
        }
      },
      [&broker, ids, rest, done = std::move(done)] {
        if (rest == 0) return done();
        ids->resize(rest);
        broker.context().loop.post([&broker, ids, done] { read_log_ends(broker, ids, done); });
      });
}

}  // namespace

void run_produce(Processor& processor, ProduceState&& state) {
  std::make_shared<ProduceJob>(processor, std::move(state))->run();
}

void ProduceJob::run(const coordinator::Verdicts* verdicts) {
  begun_ = clock().monotonic();
  may_yield_ = verdicts == nullptr;
  if (validator_ && !continue_validation()) return;
  if (validating_ahead_) return validate_ahead_and_verify();
  for (const size_t first = next_; next_ < state_.batches.size(); ++next_) {
    if (state_.batches[next_].records.empty()) continue;
    if (next_ > first && should_yield()) return continue_later();
    if (!append_next(verdicts)) return;
  }
  if (awaited_checkpoints_.empty() && awaited_ends_.empty()) finish();
  else wait_for_disks();
}

const io::Clock& ProduceJob::clock() const { return processor_->context().clock; }

bool ProduceJob::should_yield() const { return may_yield_ && clock().monotonic() > begun_ + produce_slice; }

bool ProduceJob::append_next(const coordinator::Verdicts* verdicts) {
  for (;;) {
    const AppendStep step = try_append(*processor_, state_, state_.batches[next_], verdicts, rules_);
    if (step == AppendStep::done) return true;
    if (step == AppendStep::needs_validation) {
      if (!begin_validation(next_)) return false;
      continue;
    }
    if (step == AppendStep::needs_checkpoints) {
      store::ReplicaManager& partitions = processor_->broker().partitions();
      const Partition& partition = *partitions.hosted(state_.batches[next_].id);
      awaited_checkpoints_[partition.directory()] |= partitions.logs().checkpoints_before_append(partition);
      return true;
    }
    if (step == AppendStep::needs_log_end) {  // the first records after a start
      Partition& partition = *processor_->broker().partitions().hosted(state_.batches[next_].id);
      const io::CachedReads reads;
      partition.log()->segments().prepare_append();
      if (partition.log()->segments().is_ready_for_append()) continue;
      awaited_ends_[partition.directory()].push_back(partition.id());
      return true;
    }
    if (step == AppendStep::needs_verification) validate_ahead_and_verify();
    else if (step == AppendStep::needs_earlier_response) await_end_of(*state_.batches[next_].obstacle);
    else move_to_reactor_0();
    return false;
  }
}

// The other batches are appended by now. Those that remain are tried again when one of the disks has responded.
void ProduceJob::wait_for_disks() {
  count_time();
  const MonotonicTime now = clock().monotonic();
  if (!disks_due_) {
    // Apache Kafka ignores the timeout unless acks=all, so a client may send any.
    const Duration least = state_.acks == -1 ? Duration{} : Duration(Lease::min_wait);
    disks_due_ = now + std::max<Duration>(std::chrono::milliseconds(state_.timeout_ms), least);
  }
  // Only the deadline owns the job, so a disk that hangs does not keep the request's memory.
  disk_wait_ = processor_->context().deadlines.add(*disks_due_, [self = shared_from_this()] {
    for (ProducedBatch& batch : self->state_.batches) {
      if (!batch.records.empty()) batch.refuse(ErrorCode::REQUEST_TIMED_OUT, std::string(slow_disk_message));
    }
    self->end_disk_wait();
  });
  const auto ended = [weak = weak_from_this(), wait = disk_wait_](const Result<void>& /*stored*/) {
    if (const auto self = weak.lock(); self && self->disk_wait_ == wait) self->end_disk_wait();
  };
  for (const auto& [directory, files] : std::exchange(awaited_checkpoints_, {}))
    processor_->broker().partitions().logs().checkpoints().store(directory, files, ended,
                                                                 store::Checkpoints::Wait::one_attempt);
  for (auto& [directory, ids] : std::exchange(awaited_ends_, {})) {
    read_log_ends(processor_->broker(), std::make_shared<std::vector<TopicIdPartition>>(std::move(ids)),
                  [ended] { ended({}); });
  }
}

// The job continues in a later turn, when the other waiters of that write have ended too.
void ProduceJob::end_disk_wait() {
  processor_->context().deadlines.cancel(*std::exchange(disk_wait_, std::nullopt));
  const auto left = std::chrono::duration_cast<std::chrono::milliseconds>(*disks_due_ - clock().monotonic());
  state_.timeout_ms = static_cast<int32_t>(std::max<int64_t>(left.count(), 0));
  next_ = 0;
  processor_->context().loop.post([self = shared_from_this()] { self->resume(); });
}

void ProduceJob::move_to_reactor_0() {
  count_time();
  processor_->pass_to_reactor_0([self = shared_from_this()](Processor& main) {
    self->processor_ = &main;
    self->resume();
  });
}

void ProduceJob::continue_later() {
  count_time();
  processor_->context().loop.post([self = shared_from_this()] { self->resume(); });
}

// The earlier request may end on another reactor. Only the deadline owns the job, so it ends with the broker.
void ProduceJob::await_end_of(ReleasedRequest& earlier) {
  count_time();
  store::Context& context = processor_->context();
  const auto timer = context.deadlines.add(MonotonicTime::never(), [self = shared_from_this()] {});
  earlier.when_ended([&context, timer, weak = weak_from_this()] {
    if (weak.expired()) return;
    context.loop.post([&context, timer, weak] {
      const auto self = weak.lock();
      if (!self) return;
      context.deadlines.cancel(timer);
      self->state_.drop_if_abandoned();
      self->resume();
    });
  });
  state_.defer();
}

void ProduceJob::resume(const coordinator::Verdicts* verdicts) {
  processor_->refresh();
  resumed_ = true;
  run(verdicts);
}

// The first slice is counted by the caller of the handler.
void ProduceJob::count_time() {
  if (!resumed_) return;
  const Duration time = clock().monotonic() - begun_;
  state_.request->count_work(time);
  if (state_.request->charge) state_.request->charge->add_time(time);
}

void ProduceJob::finish() {
  count_time();
  for (const ProducedBatch& batch : state_.batches) {
    processor_->broker().metrics().count_produce(processor_->partitions().hosted(batch.id).topic_metrics(),
                                                 batch.response.error_code, batch.bytes);
    if (batch.response.error_code != 0) log_refusal(*processor_, *state_.request, batch);
  }
  state_.release();
  if (std::ranges::any_of(state_.batches, [](const auto& batch) { return batch.required_offset >= 0; }))
    return wait_for_acknowledgement(*processor_, std::move(state_));
  state_.respond(*processor_);
}

}  // namespace castellan::broker
