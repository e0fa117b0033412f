// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "replica/fetcher/missing_prefixes.h"

#include "common/logging/logger.h"
#include "replica/manager/bind_to_log.h"
#include "replica/manager/context.h"
#include "replica/manager/lifecycle/log_reopener.h"
#include "replica/manager/lifecycle/resignations.h"
#include "replica/manager/offload_mark.h"
#include "replica/manager/tiered_log_start.h"

namespace castellan::fetcher {

namespace {

constexpr int max_failed_prefix_requests = 5;

// Another error would stop an ordinary fetch too.
bool concerns_only_prefix(const Error& error) {
  return error.code == ErrorCode::CORRUPT_MESSAGE || error.code == ErrorCode::KAFKA_STORAGE_ERROR ||
         error.code == ErrorCode::OPERATION_NOT_ATTEMPTED;
}

}  // namespace

template <class Handler>
auto MissingPrefixes::bind_to_check(store::Partition& partition, Handler handler) {
  const auto guarded = [this, handler, check = std::weak_ptr(checks_.at(partition.id()))](store::Partition& same,
                                                                                          const auto&... arguments) {
    if (check.expired()) return;
    if (same.missing_prefix()) handler(same, arguments...);
    else finish(same);
  };
  return store::bind_to_log(partitions_, partition, guarded);
}

bool MissingPrefixes::start(store::Partition& partition) {
  if (!checks_.contains(partition.id())) {
    if (!partition.missing_prefix()) return false;
    checks_[partition.id()] = std::make_shared<Check>();
    const bool leader_may_take_start = image::contains(partition.metadata().isr(), context_.node_id) &&
                                       store::is_ending_tiering(partition, context_.now().monotonic);
    const bool has_just_failed = recent_attempts_.contains({partition.id(), partition.missing_prefix()->end});
    if (leader_may_take_start || has_just_failed) wait(partition);
    else begin_asking(partition);
  }
  return checks_.at(partition.id())->state == Check::State::asking;
}

void MissingPrefixes::wait(store::Partition& partition) {
  *checks_.at(partition.id()) = {};
  const auto on_due = [this](store::Partition& same) {
    begin_asking(same);
    on_changed(same);
  };
  context_.deadlines.add(context_.now().monotonic + store::log_start_report_time, bind_to_check(partition, on_due));
}

// The leader refuses an offset below its start, and the response then omits that start.
void MissingPrefixes::begin_asking(store::Partition& partition) {
  checks_.at(partition.id())->state = Check::State::asking;
  ask(partition, partition.log()->log_start_offset() - 1);
}

void MissingPrefixes::ask(store::Partition& partition, int64_t offset) {
  const auto done = [this, offset](store::Partition& same, const auto& data) { on_response(same, offset, data); };
  leaders_.fetch_at(partition, offset, record::no_leader_epoch, bind_to_check(partition, done));
}

void MissingPrefixes::on_response(store::Partition& partition, int64_t asked,
                                  const Result<LeaderClient::PartitionData>& data) {
  const bool is_last = asked == partition.log()->log_start_offset() - 1;
  if (!data && data.error().code == ErrorCode::OFFSET_OUT_OF_RANGE && is_last) return finish(partition);
  if (!data) return retry(partition, data.error());
  // If tiering is enabled again, the repair can read the remote tier.
  const bool is_remote = partition.log()->config().is_tiered &&
                         data->error_code == std::to_underlying(ErrorCode::OFFSET_MOVED_TO_TIERED_STORAGE);
  if (is_remote && data->log_start_offset >= 0 && data->log_start_offset <= asked)
    return reopen_with_gap(partition, data->log_start_offset, data->log_start_offset);
  if (data->records.view.size() < record::batch_header_size)
    return retry(partition, {ErrorCode::OPERATION_NOT_ATTEMPTED, "the leader sends no records"});
  if (data->log_start_offset < asked) return ask(partition, data->log_start_offset);
  reopen_with_gap(partition, std::min(asked, record::BatchView(data->records.view).base_offset()), asked);
}

// The first batch may hold deleted records. So the log start is on disk before the log has that batch.
void MissingPrefixes::reopen_with_gap(store::Partition& partition, int64_t base_offset, int64_t log_start) {
  const int64_t end = partition.log()->log_start_offset();
  partition.set_missing_prefix(store::MissingPrefix{log_start, end});
  const auto on_stored = [this, base_offset, log_start, end](store::Partition& same, const Result<void>& stored) {
    if (!stored) {
      same.set_missing_prefix(store::MissingPrefix{end, end});
      return retry(same, stored.error());
    }
    logging::server.warn("{}: the end of tiering has removed offsets {} to {} here. They are copied from broker {}",
                         same.name(), log_start, end - 1, same.leader());
    cancel(same.id());
    recent_attempts_.emplace(same.id(), end);
    context_.deadlines.add(context_.now().monotonic + store::log_start_report_time,
                           [this, id = same.id(), end] { recent_attempts_.erase({id, end}); });
    partitions_.resignations().deferred_repairs().add(same, end);
    partitions_.reopener().add_missing_prefix(same, base_offset, log_start);
  };
  partitions_.store_log_start(partition, bind_to_check(partition, on_stored));
}

// A follower that cannot ask is worth more in the ISR than outside.
void MissingPrefixes::retry(store::Partition& partition, const Error& error) {
  if (!concerns_only_prefix(error) || ++checks_.at(partition.id())->failed_requests < max_failed_prefix_requests) {
    const auto again = [this](store::Partition& same) { begin_asking(same); };
    const auto backoff = context_.server().milliseconds("replica.fetch.backoff.ms");
    context_.deadlines.add(context_.now().monotonic + backoff, bind_to_check(partition, again));
    return;
  }
  context_.lines.warn(fmt::format("{} cannot compare its log start with that of broker {}, and tries again later: {}",
                                  partition.name(), partition.leader(), error.message));
  wait(partition);
  on_changed(partition);
}

void MissingPrefixes::finish(store::Partition& partition) {
  store::forget_missing_prefix(context_, partition);
  cancel(partition.id());
  on_changed(partition);
}

}  // namespace castellan::fetcher
