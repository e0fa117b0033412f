// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "broker/produce/produce_job.h"

#include "broker/charge.h"
#include "broker/observability/metrics.h"
#include "broker/processor.h"
#include "broker/produce/produce_append.h"
#include "broker/produce/produce_refusals.h"
#include "broker/produce/waiting_produce.h"
#include "replica/manager/replica_manager.h"
#include "system/io/cached_reads.h"

namespace castellan::broker {
namespace {

constexpr std::chrono::microseconds produce_slice{300};

}  // namespace

void run_produce(Processor& processor, ProduceState&& state) {
  std::make_shared<ProduceJob>(processor, std::move(state))->run();
}

void ProduceJob::run(const coordinator::Verdicts* verdicts) {
  begun_ = clock().monotonic();
  may_yield_ = verdicts == nullptr;
  const std::optional<Wait> wait = advance(verdicts);
  count_time();
  if (wait) std::visit([this](auto each) { suspend(each); }, *wait);
  else finish();
}

std::optional<ProduceJob::Wait> ProduceJob::advance(const coordinator::Verdicts* verdicts) {
  if (auto wait = validation_ ? continue_validation() : std::nullopt) return wait;
  if (stage_ == Stage::validate_before_verification) return validate_before_verification();
  if (auto wait = append_remaining(verdicts)) return wait;
  if (!awaited_checkpoints_.empty() || !awaited_ends_.empty()) return Disks{};
  return std::nullopt;
}

std::optional<ProduceJob::Wait> ProduceJob::append_remaining(const coordinator::Verdicts* verdicts) {
  for (const size_t first = next_; next_ < state_.batches.size(); ++next_) {
    if (state_.batches[next_].records.empty()) continue;
    if (next_ > first && should_yield()) return NextTurn{};
    if (auto wait = append_next(verdicts)) return wait;
  }
  return std::nullopt;
}

// Skips a batch that needs the disk, and notes what it needs.
std::optional<ProduceJob::Wait> ProduceJob::append_next(const coordinator::Verdicts* verdicts) {
  ProducedBatch& batch = state_.batches[next_];
  for (;;) {
    switch (try_append(*processor_, state_, batch, verdicts, rules_)) {
      case AppendStep::done: return std::nullopt;
      case AppendStep::needs_reactor_0: return Reactor0{};
      case AppendStep::needs_earlier_response: return EarlierResponse{batch.obstacle};
      case AppendStep::needs_validation:
        if (auto wait = begin_validation(next_)) return wait;
        break;
      case AppendStep::needs_verification:
        stage_ = Stage::validate_before_verification;
        ahead_ = std::max(ahead_, next_);
        return validate_before_verification();
      case AppendStep::needs_checkpoints: {
        store::ReplicaManager& partitions = processor_->broker().partitions();
        const Partition& partition = *partitions.hosted(batch.id);
        awaited_checkpoints_[partition.directory()] |= partitions.logs().checkpoints_before_append(partition);
        return std::nullopt;
      }
      case AppendStep::needs_log_end: {  // the first records after a start
        Partition& partition = *processor_->broker().partitions().hosted(batch.id);
        const io::CachedReads reads;
        partition.log()->segments().prepare_append();
        if (partition.log()->segments().is_ready_for_append()) break;
        awaited_ends_[partition.directory()].push_back(partition.id());
        return std::nullopt;
      }
    }
  }
}

const io::Clock& ProduceJob::clock() const { return processor_->context().clock; }

bool ProduceJob::should_yield() const { return may_yield_ && clock().monotonic() > begun_ + produce_slice; }

// The first slice is counted by the caller of the handler.
void ProduceJob::count_time() {
  if (!resumed_) return;
  const Duration time = clock().monotonic() - begun_;
  state_.request->count_work(time);
  if (state_.request->charge) state_.request->charge->add_time(time);
}

void ProduceJob::finish() {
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
