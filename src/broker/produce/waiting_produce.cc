// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "broker/produce/waiting_produce.h"

#include "broker/membership/lease.h"
#include "broker/processor.h"
#include "common/base/planted_fault.h"
#include "protocol/wire/handover.h"

namespace castellan::broker {
namespace {

class WaitingProduce : public store::Waiting {
 public:
  WaitingProduce(Processor& processor, ProduceState state, MonotonicTime begun, MonotonicTime due)
      : Waiting(processor.context().loop), processor_(processor), state_(std::move(state)), begun_(begun), due_(due) {}

  void begin() {
    for (size_t index = 0; index < state_.batches.size(); ++index) {
      const ProducedBatch& batch = state_.batches[index];
      if (batch.required_offset < 0) continue;
      if (const auto partition = processor_.partitions().hosted(batch.id)) watch(partition.waiting(), index);
      awaits_isr_ |= batch.awaits_isr;
    }
    start(processor_.context().deadlines, due_);
    look();
  }

  bool try_complete() override {
    processor_.refresh();
    // A wide request would otherwise check each partition once for each other partition's sync.
    const bool is_first_look = std::exchange(is_first_look_, false);
    if (is_first_look || awaits_isr_ || lacked_lease_ || !processor_.has_lease(processor_.now())) {
      for (ProducedBatch& batch : state_.batches) settle(batch);
    } else {
      for (const size_t index : take_changed()) settle(state_.batches[index]);
    }
    if (std::ranges::all_of(state_.batches, [](const ProducedBatch& batch) { return batch.required_offset < 0; })) {
      state_.respond(processor_);
      return true;
    }
    if (processor_.has_lease(processor_.now()) && !lacked_lease_) return false;
    if (!processor_.is_reactor_0()) return move_to_reactor_0();
    if (!std::exchange(watches_lease_, true)) watch(processor_.broker().lease().waiting);
    return false;
  }

  void expire() override {
    processor_.refresh();
    for (ProducedBatch& batch : state_.batches) {
      if (batch.required_offset < 0) continue;
      const bool awaits_only_lease = !batch.awaits_commit && !batch.awaits_flush;
      const auto error =
          awaits_only_lease ? check(batch).value_or(ErrorCode::NOT_LEADER_OR_FOLLOWER) : ErrorCode::REQUEST_TIMED_OUT;
      if (error != ErrorCode::NONE) batch.refuse(error);
    }
    state_.respond(processor_);
  }

 private:
  // Gives the batch its result, if it has one by now.
  void settle(ProducedBatch& batch) {
    if (batch.required_offset < 0) return;
    const auto error = check(batch);
    if (error == ErrorCode::NONE) batch.required_offset = -1;
    else if (error) batch.refuse(*error);
    if (planted(Fault::failure_ends_request_early) && batch.response.error_code != 0 && state_.released)
      state_.released->end();
  }

  // None while the records have to wait.
  std::optional<ErrorCode> check(const ProducedBatch& batch) {
    const auto found = processor_.partitions().hosted(batch.id);
    if (!found) return ErrorCode::NOT_LEADER_OR_FOLLOWER;
    // The lease is checked under the same hold as the leadership: a later lease says nothing about this leader epoch.
    const auto partition = processor_.partitions().lock(found);
    auto error = batch.awaits_commit
                     ? partition->check_replicated(batch.leader_epoch, batch.required_offset)
                     : partition->check_flushed(batch.leader_epoch, batch.awaits_flush ? batch.required_offset : 0);
    if (error && *error != ErrorCode::NONE) return error;
    const Now now = processor_.now();
    if (batch.awaits_isr && now.monotonic < begun_ + wire::max_handover_wait &&
        !partition->state().is_in_whole_isr(batch.required_offset))
      error.reset();
    if (processor_.has_lease(now)) return error;
    lacked_lease_ = true;
    if (!processor_.is_reactor_0()) return std::nullopt;
    Lease& lease = processor_.broker().lease();
    if (error && lease.covers(*partition, batch.required_offset, begun_, now)) return error;
    // Not at once: the records are in the log, so a retry may duplicate them.
    const bool gives_up = now.monotonic >= begun_ + Lease::min_wait && lease.is_isolated(*partition, now);
    return gives_up ? std::optional(ErrorCode::NOT_LEADER_OR_FOLLOWER) : std::nullopt;
  }

  bool move_to_reactor_0() {
    processor_.pass_to_reactor_0(
        [state = std::make_shared<ProduceState>(std::move(state_)), begun = begun_, due = due_](Processor& main) {
          std::make_shared<WaitingProduce>(main, std::move(*state), begun, due)->begin();
        });
    return true;
  }

  Processor& processor_;
  ProduceState state_;
  MonotonicTime begun_;
  MonotonicTime due_;
  bool lacked_lease_ = false;  // it may be back by the end of the same look, and nothing would wake the request
  bool watches_lease_ = false;
  bool awaits_isr_ = false;  // That wait also ends by time.
  bool is_first_look_ = true;
};

}  // namespace

void wait_for_acknowledgement(Processor& processor, ProduceState state) {
  const Now now = processor.now();
  Duration timeout = std::chrono::milliseconds(std::max(state.timeout_ms, 0));
  const auto any_awaits = [&](bool ProducedBatch::* what) { return std::ranges::any_of(state.batches, what); };
  if (any_awaits(&ProducedBatch::awaits_isr)) {
    const bool needs_timeout = any_awaits(&ProducedBatch::awaits_flush) || !processor.has_lease(now);
    timeout = needs_timeout ? std::max<Duration>(timeout, wire::max_handover_wait) : wire::max_handover_wait;
  }
  if (!processor.has_lease(now)) {
    // Apache Kafka ignores the timeout with acks=1, so a client may send any.
    if (state.acks == 1) timeout = std::max<Duration>(timeout, Lease::min_wait);
    if (planted(Fault::silence_taken_for_pause)) timeout = std::chrono::minutes(50);
  }
  std::make_shared<WaitingProduce>(processor, std::move(state), now.monotonic, now.monotonic + timeout)->begin();
}

}  // namespace castellan::broker
