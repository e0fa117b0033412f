// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "broker/produce/produce_append.h"

#include "broker/membership/handover.h"
#include "broker/membership/lease.h"
#include "broker/membership/lifecycle.h"
#include "broker/observability/metrics.h"
#include "broker/processor.h"
#include "broker/produce/produce_claim.h"
#include "broker/state_limit.h"
#include "common/base/planted_fault.h"
#include "replica/manager/partitions/sendable.h"
#include "replica/manager/replica_manager.h"

namespace castellan::broker {
namespace {

constexpr std::string_view no_lease_message =
    "The leader has no lease from the controller, and a replica that may have been elected does not fetch from it.";
constexpr std::string_view earlier_batch_message =
    "An earlier batch of this producer got this error, and must be sent again first.";
constexpr std::string_view first_batch_message =
    "The first batch of this producer may still be in flight to the previous leader. Send the batches again in order.";
// The Java producer gives up a batch after this time by default (delivery.timeout.ms).
constexpr std::chrono::minutes max_time_in_flight{2};
// A request with a shorter timeout could expire while it waits for its store::WriteGroup.
constexpr int32_t min_timeout_for_group_ms = 1000;

// Apache Kafka returns the log start with errors that the log's checks found, but not with these.
bool hides_log_start(ErrorCode error) {
  switch (error) {
    case ErrorCode::UNKNOWN_TOPIC_OR_PARTITION:
    case ErrorCode::NOT_LEADER_OR_FOLLOWER:
    case ErrorCode::MESSAGE_TOO_LARGE:
    case ErrorCode::RECORD_LIST_TOO_LARGE:
    case ErrorCode::CORRUPT_MESSAGE:
    case ErrorCode::KAFKA_STORAGE_ERROR: return true;
    default: return false;
  }
}

class LockedAppend {
 public:
  LockedAppend(Processor& processor, const ProduceState& state, ProducedBatch& batch, Partition& partition)
      : processor_(processor), broker_(processor.broker()), state_(state), batch_(batch), partition_(partition) {}

  AppendStep run(const coordinator::Verdicts* verdicts) {
    if (partition_.is_internal() && state_.request->start().client_id != "__admin_client") {
      return refuse(
          {ErrorCode::INVALID_TOPIC_EXCEPTION, fmt::format("Cannot append to internal topic {}", partition_.topic())});
    }
    const bool checked_before = planted(Fault::leader_checked_early) && batch_.validated && !partition_.offline();
    if (!checked_before && !check_leader()) return AppendStep::done;
    // This precedes the validation, so that waiting batches hold no recompressed copies.
    if (processor_.is_reactor_0() && partition_.appends_on_reactor_0() &&
        broker_.partitions().logs().checkpoints_before_append(partition_) != 0)
      return AppendStep::needs_checkpoints;
    if (!batch_.validated && !batch_.sequenced && must_follow_response()) return AppendStep::needs_earlier_response;
    if (!batch_.validated) return AppendStep::needs_validation;
    const Now now = processor_.now();
    const bool lacks_lease = !is_only_replica() && !processor_.has_lease(now);
    if (!processor_.is_reactor_0() && (lacks_lease || partition_.appends_on_reactor_0() || partition_.is_internal()))
      return AppendStep::needs_reactor_0;
    if (!partition_.log()->segments().is_ready_for_append())
      return processor_.is_reactor_0() ? AppendStep::needs_log_end : AppendStep::needs_reactor_0;
    // This precedes the look at RefusedBatches, which has an earlier request's results before that request ends.
    if (batch_.sequenced && must_follow_response()) return AppendStep::needs_earlier_response;
    if (const ErrorCode error = error_of_earlier_batch(now); error != ErrorCode::NONE)
      return refuse_with_log_start({error, std::string(earlier_batch_message)});
    if (may_overtake_first_batch(now))
      return refuse({ErrorCode::NOT_LEADER_OR_FOLLOWER, std::string(first_batch_message)});
    if (adds_producer_beyond_limit())
      return refuse(broker_.options().state_limit->refuse(*state_.request, "producer ids"));
    if (lacks_lease && broker_.lease().is_isolated(partition_, now))
      return refuse({ErrorCode::NOT_LEADER_OR_FOLLOWER, std::string(no_lease_message)});
    if (state_.transactional_id && !verdicts && needs_verification(partition_, batch_.records))
      return AppendStep::needs_verification;
    if (verdicts && verdicts->contains(batch_.id))
      return refuse(refusal_of(verdicts->at(batch_.id), state_.request->version()));
    if (state_.acks == -1 && partition_.under_min_isr()) {
      return refuse_with_log_start(
          {ErrorCode::NOT_ENOUGH_REPLICAS,
           fmt::format("The size of the current ISR of {} is below min.insync.replicas, which is {}", partition_.name(),
                       partition_.state().min_isr())});
    }
    return *batch_.validated ? append(**batch_.validated, now) : refuse_invalid(batch_.validated->error());
  }

 private:
  bool is_only_replica() const { return partition_.metadata().replicas().size() == 1; }
  LogTenure tenure() const { return {partition_.state().leads_since(), partition_.log_id().number}; }

  bool must_follow_response() {
    const bool is_retry_recognised = batch_.sequenced && partition_.replicas_recognise_retries();
    batch_.obstacle = state_.find_obstacle(batch_, tenure(), is_retry_recognised);
    return batch_.obstacle != nullptr;
  }

  ErrorCode error_of_earlier_batch(Now now) const {
    const RefusedBatches& refused = broker_.refused_batches();
    if (!batch_.sequenced || refused.empty() || planted(Fault::refused_batch_overtaken)) return ErrorCode::NONE;
    std::optional<LoggedSequence> logged;
    if (const auto* producer = partition_.log()->producers().find(batch_.sequenced->key.producer_id)) {
      logged = {producer->epoch, producer->last_sequence(),
                state_.transactional_id && producer->current_transaction_first_offset < 0};
    }
    return refused.check(*batch_.sequenced, logged, now.monotonic);
  }

  // A log does not recognise the retry of a batch that it no longer has. Behind a refused batch, its sequence error
  // would make librdkafka start a new epoch, and store all these batches again.
  Error error_for_client(const Error& of_log, Now now) const {
    if (of_log.code != ErrorCode::OUT_OF_ORDER_SEQUENCE_NUMBER || !batch_.sequenced) return of_log;
    if (planted(Fault::refused_batch_overtaken)) return of_log;
    const ErrorCode earlier = broker_.refused_batches().check(*batch_.sequenced, std::nullopt, now.monotonic);
    return earlier == ErrorCode::NONE ? of_log : Error{earlier, std::string(earlier_batch_message)};
  }

  // The Java producer sends new batches to a new leader while earlier ones are in flight to the previous leader. A log
  // that does not know the producer would append them, and then refuse the earlier ones permanently (KAFKA-14359).
  // The producer retries a batch only after all earlier ones have ended, so one refusal restores the order. A producer
  // whose state has only expired loses one round trip. A transaction cannot commit without its first batch.
  bool may_overtake_first_batch(Now now) const {
    const auto elected_at = partition_.elected_at();
    if (!elected_at || now.monotonic - *elected_at >= max_time_in_flight || is_only_replica()) return false;
    if (!batch_.sequenced || batch_.sequenced->first_sequence == 0 || state_.transactional_id) return false;
    return state_.acks != 0 && !partition_.log()->producers().find(batch_.sequenced->key.producer_id) &&
           !broker_.refused_batches().has_entry(*batch_.sequenced);
  }

  bool adds_producer_beyond_limit() const {
    const StateLimit* limit = broker_.options().state_limit;
    return limit && batch_.sequenced && !partition_.log()->producers().find(batch_.sequenced->key.producer_id) &&
           limit->is_far_exceeded();
  }

  bool check_leader() {
    auto error = partition_.check_leader(-1);
    // Others have been elected, though the metadata that says so has not come here yet.
    if (error == ErrorCode::NONE && broker_.lifecycle().fenced() && !is_only_replica())
      error = ErrorCode::NOT_LEADER_OR_FOLLOWER;
    if (error == ErrorCode::NONE) return true;
    if (error == ErrorCode::NOT_LEADER_OR_FOLLOWER && partition_.leader() != broker_.node_id() &&
        state_.request->version() >= 10) {
      batch_.response.current_leader.leader_id = partition_.leader().value;
      batch_.response.current_leader.leader_epoch = partition_.leader_epoch();
    }
    batch_.refuse(error);
    return false;
  }

  AppendStep refuse(Error error) {
    batch_.refuse(error.code, std::move(error.message));
    return AppendStep::done;
  }

  AppendStep refuse_with_log_start(Error error) {
    if (!hides_log_start(error.code)) batch_.response.log_start_offset = partition_.log()->log_start_offset();
    return refuse(std::move(error));
  }

  AppendStep refuse_invalid(record::ProduceFailure& failure) {
    for (auto& bad : failure.record_errors) {
      auto& error = batch_.response.record_errors.emplace_back();
      error.batch_index = bad.batch_index;
      error.batch_index_error_message = std::move(bad.message);
    }
    return refuse_with_log_start(std::move(failure.error));
  }

  AppendStep append(record::ValidatedBatch& valid, Now now) {
    // Another producer may have appended since the validation, and the times are to rise with the offsets.
    if (valid.log_append_time >= 0) {
      valid.log_append_time = now.wall.milliseconds;
      record::set_timestamps(valid.batch, record::TimestampType::log_append_time, valid.log_append_time);
    }
    store::ReplicaManager& partitions = broker_.partitions();
    const bool can_wait = state_.acks == 0 || state_.timeout_ms >= min_timeout_for_group_ms;
    const auto appended = partitions.append(partition_, valid.batch, now.wall, log::AppendOrigin::client,
                                            can_wait ? processor_.context().write_group : nullptr);
    if (!appended) return refuse_with_log_start(error_for_client(appended.error(), now));
    if (!appended->duplicate) store::keep_recent(processor_.context(), partition_, now.monotonic, valid.batch);
    auto& response = batch_.response;
    response.base_offset = appended->first_offset;
    response.log_append_time_ms = appended->duplicate ? appended->max_timestamp : valid.log_append_time;
    response.log_start_offset = partition_.log()->log_start_offset();
    batch_.records = {};
    batch_.validated.reset();
    if (appended->duplicate) {
      partitions.flusher().flush_if_due(partition_);
    } else {
      broker_.metrics().count_appended(partition_, appended->last_offset - appended->first_offset + 1, appended->bytes);
      partitions.after_append(partition_);
    }
    if (state_.acks != 0) require(appended->last_offset + 1);
    return AppendStep::done;
  }

  void require(int64_t end) {
    batch_.leader_epoch = partition_.leader_epoch();
    batch_.tenure = tenure();
    batch_.awaits_commit = state_.acks == -1 && !planted(Fault::acks_all_before_isr);
    batch_.awaits_flush = state_.acks == 1 && partition_.awaits_flush(end) && end <= partition_.required_flush_end();
    if (batch_.awaits_flush) partition_.note_flush_waiter();
    batch_.awaits_isr = state_.acks == 1 && !is_only_replica() && broker_.handover().is_expected() &&
                        !partition_.state().is_in_whole_isr(end);
    if (!may_acknowledge(end)) batch_.required_offset = end;
  }

  // The clock is read again, because the process may have been paused in the append.
  bool may_acknowledge(int64_t end) {
    const bool committed = partition_.log() && partition_.high_watermark() >= end;
    if (!committed && (batch_.awaits_commit || batch_.awaits_flush || batch_.awaits_isr)) return false;
    if (is_only_replica()) return true;
    const Now now = processor_.now();
    return processor_.has_lease(now) ||
           (processor_.is_reactor_0() && broker_.lease().covers(partition_, end, now.monotonic, now));
  }

  Processor& processor_;
  Broker& broker_;
  const ProduceState& state_;
  ProducedBatch& batch_;
  Partition& partition_;
};

}  // namespace

AppendStep try_append(Processor& processor, const ProduceState& state, ProducedBatch& batch,
                      const coordinator::Verdicts* verdicts, std::shared_ptr<const record::ProduceRules>& rules) {
  const auto found = processor.partitions().hosted(batch.id);
  if (!found) {
    batch.refuse(ErrorCode::NOT_LEADER_OR_FOLLOWER);
    return AppendStep::done;
  }
  static const coordinator::Verdicts all_confirmed;
  if (planted(Fault::transaction_checked_early) && !verdicts &&
      !needs_verification(*processor.partitions().lock(found), batch.records))
    verdicts = &all_confirmed;
  const auto partition = processor.partitions().lock(found);
  const AppendStep step = LockedAppend(processor, state, batch, *partition).run(verdicts);
  if (step == AppendStep::needs_validation) rules = partition->rules();
  return step;
}

}  // namespace castellan::broker
