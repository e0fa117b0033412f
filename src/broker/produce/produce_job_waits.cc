// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Suspends a ProduceJob for each thing that it can wait for, and resumes it.

#include "broker/charge.h"
#include "broker/membership/lease.h"
#include "broker/processor.h"
#include "broker/produce/produce_claim.h"
#include "broker/produce/produce_job.h"
#include "broker/produce/validation_slots.h"
#include "replica/manager/partitions/cold_reads.h"
#include "replica/manager/replica_manager.h"

namespace castellan::broker {
namespace {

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

// Drops the validator's memory meanwhile, so the validation starts over.
void ProduceJob::suspend(Slot /*wait*/) {
  validation_->validator.reset();
  slots().wait([self = shared_from_this()] {
    self->validation_->has_slot = true;
    self->resume();
  });
}

// Starts after the current handler, which still uses the job.
void ProduceJob::suspend(Worker /*wait*/) {
  processor_->context().loop.defer([self = shared_from_this()]() mutable {
    io::Workers& validators = self->processor_->broker().validators(self->validation_->tier);
    validators.run([self = std::move(self)]() mutable {
      const MonotonicTime begun = self->clock().monotonic();
      self->validation_->validator->step(record::ProduceValidator::unlimited);
      if (const auto& charge = self->state_.request->charge) charge->add_time(self->clock().monotonic() - begun);
      io::Loop& loop = self->processor_->context().loop;
      loop.post([self = std::move(self)] { self->resume(); });
    });
  });
}

void ProduceJob::suspend(Verification /*wait*/) {
  ProduceClaim claim(state_.transactional_id.value_or(""), state_.request->version());
  for (const ProducedBatch& batch : std::span(state_.batches).subspan(next_)) claim.add(batch.id, batch.records);
  processor_->broker().transaction_verifier().verify(
      claim.take(), [self = shared_from_this()](const coordinator::Verdicts& verdicts) { self->resume(&verdicts); });
}

// The other batches are appended by now. Those that remain are tried again when one of the disks has responded.
void ProduceJob::suspend(Disks /*wait*/) {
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

void ProduceJob::suspend(Reactor0 /*wait*/) {
  processor_->pass_to_reactor_0([self = shared_from_this()](Processor& main) {
    self->processor_ = &main;
    self->resume();
  });
}

void ProduceJob::suspend(NextTurn /*wait*/) {
  processor_->context().loop.post([self = shared_from_this()] { self->resume(); });
}

// The earlier request may end on another reactor. Only the deadline owns the job, so it ends with the broker.
void ProduceJob::suspend(EarlierResponse wait) {
  store::Context& context = processor_->context();
  const auto timer = context.deadlines.add(MonotonicTime::never(), [self = shared_from_this()] {});
  wait.request->when_ended([&context, timer, weak = weak_from_this()] {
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

}  // namespace castellan::broker
