// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "replica/manager/lifecycle/log_reopener.h"

#include "common/base/check.h"
#include "common/base/planted_fault.h"
#include "common/logging/logger.h"
#include "log/integrity/repair.h"
#include "replica/manager/context.h"
#include "replica/manager/lifecycle/log_opener.h"
#include "replica/manager/lifecycle/resignations.h"
#include "system/io/change_queue.h"

namespace castellan::store {

namespace {

Result<void> truncate_with_epochs(log::Log& log, int64_t offset, WallTime now) {
  TRY_VOID(log.truncate_to(offset, now));
  return planted(Fault::replica_epochs_survive_cut) ? Result<void>{} : log.epoch_file().forget_from(offset);
}

// A worker may wait for the disk, so it completes a truncation that a late read has interrupted on the loop.
Result<void> truncate_on_worker(Reopening& reopening, int64_t offset, WallTime now) {
  std::unique_ptr<log::Log>& log = reopening.log;
  // After a failed sync, on_reopened needs the old log to find what was lost.
  if (log->failed() && !log->folder().sync_failed()) {
    TRY(log, open_folder(reopening, log->folder().files(), log->folder().directory(), log->config()));
  }
  return truncate_with_epochs(*log, offset, now);
}

// The follower would fetch and fail again at once. A step that is left makes on_reopened wait for the backoff.
void fail_step(Reopening& reopening, const Error& error) {
  logging::server.error("{}", error.message);
  reopening.backoff = std::chrono::milliseconds(250);
  reopening.step = [](Reopening& /*again*/) { return false; };
}

}  // namespace

LogReopener::LogReopener(Context& context, ReplicaManager& partitions, ReplicaListener& listener,
                         std::function<void()> on_attempt_ended)
    : context_(context),
      partitions_(partitions),
      logs_(partitions.logs()),
      listener_(listener),
      recovery_(context, partitions) {
  recovery_.on_opened = [this](Partition& partition, auto log) { return on_reopened(partition, std::move(log)); };
  recovery_.on_failed = [this](Partition& partition, const Error& error) { on_open_failed(partition, error); };
  recovery_.on_ended = std::move(on_attempt_ended);
}

void LogReopener::begin(Partition& partition, std::string reason, Replica::Cause cause, Reopening::Step step) {
  partitions_.check_claimed(partition);
  CHECK(!partition.offline(), "{} has no log to reopen", partition.name());
  partitions_.collect_removals(partition);
  auto reopening = std::make_shared<Reopening>();
  reopening->step = std::move(step);
  partitions_.stop_serving(partition);
  reopening->log = partition.set_offline(Replica::Closed{cause}, std::move(reason));
  // Should the broker stop now, its checkpoint claims no more than the log does.
  auto& state = *logs_.directories().by_path(partition.directory())->state;
  const int64_t recovery_point = reopening->log->recovery_point();
  // A truncation may have lowered it before it failed. Nothing else would notice that the file is higher.
  if (std::exchange(state.recovery_points[partition.topic_partition()], recovery_point) > recovery_point)
    partitions_.store_before_fetching(partition, Checkpoints::recovery_points);
  partition.set_reopening(std::move(reopening));
  partitions_.check_invariants(partition);
  partitions_.resignations().update(partition);
  // The caller may still be inside a function of the log.
  context_.loop.post([this, id = partition.id(), weak = std::weak_ptr(partition.reopening())] {
    auto* offline = partitions_.hosted(id);
    if (offline && offline->reopening() && offline->reopening() == weak.lock()) recovery_.start(*offline);
  });
}

void LogReopener::expect_same_end(Partition& partition) {
  Reopening& reopening = *partition.reopening();
  reopening.expected_end = reopening.log->log_end_offset();
  reopening.options.only_replica = partition.metadata().replicas().size() <= 1;
  if (reopening.options.only_replica) reopening.options.known_end = reopening.expected_end;
}

void LogReopener::recover(Partition& partition, const std::string& reason) {
  const bool may_be_truncated = partition.log()->failed() && !partition.leads();
  context_.lines.complain(fmt::format("{} is offline until its log is recovered: {}", partition.name(), reason));
  const bool soon_again = partition.replica().has_just_recovered(context_.now().monotonic);
  begin(partition, reason, Replica::Cause::failure, nullptr);
  if (!may_be_truncated) expect_same_end(partition);
  if (!soon_again && !planted(Fault::offline_log_not_reopened)) return;
  // A disk that fails every sync must not keep a thread busy with recoveries.
  partition.reopening()->backoff = std::chrono::milliseconds(500);
  partition.reopening()->look_again = [this](Partition& offline) { recovery_.retry_later(offline); };
}

Result<void> LogReopener::truncate(Partition& partition, int64_t offset) {
  partitions_.check_claimed(partition);
  log::Log& log = *partition.log();
  const log::TruncationCost cost = log.truncation_cost(offset);
  const WallTime now = context_.now().wall;
  // A move would begin again.
  if (cost == log::TruncationCost::low ||
      (cost == log::TruncationCost::long_replay && partition.replica().is_moving())) {
    auto truncated = truncate_with_epochs(log, offset, now);
    if (truncated) partitions_.after_truncation(partition);
    if (truncated || !io::is_delayed(truncated.error())) return truncated;
  }
  // On a full disk, a truncation of committed records can end before `offset`.
  const bool is_electable = image::contains(partition.metadata().isr(), context_.node_id) ||
                            image::contains(partition.metadata().elr(), context_.node_id);
  const bool is_counted_on = is_electable && log.what_to_keep_from(offset) == log::Keep::until_removed;
  const auto step = [offset, now](Reopening& reopening) {
    const auto truncated = truncate_on_worker(reopening, offset, now);
    if (!truncated && !reopening.cancelled) fail_step(reopening, truncated.error());
    return truncated && !reopening.log->cleaner().is_swapping();  // an open completes the swap
  };
  begin(partition, "its log is being truncated", Replica::Cause::planned, step);
  if (is_counted_on) partition.reopening()->expected_end = offset;
  return {};
}

void LogReopener::install_repair(Partition& partition, std::shared_ptr<log::RepairTask> task) {
  std::vector<log::DamagedRange> elsewhere = partition.log()->integrity().damaged_ranges();
  std::erase_if(elsewhere, [&](const log::DamagedRange& range) { return task->replaces(range); });
  const auto install = [task, elsewhere](Reopening& reopening) {
    auto& known = reopening.options.known_damage;
    known = elsewhere;
    if (const auto installed = task->install(); !installed) logging::server.error("{}", installed.error().message);
    else known.insert(known.end(), task->damage().begin(), task->damage().end());
    task->discard();
    std::ranges::stable_sort(known, {}, &log::DamagedRange::first_offset);
    return false;
  };
  begin(partition, "a repaired segment is taking the place of a damaged one", Replica::Cause::planned, install);
  expect_same_end(partition);
}

void LogReopener::install_remote_prefix(Partition& partition, log::RemotePrefix prefix) {
  const auto install = [prefix = std::move(prefix)](Reopening& reopening) {
    const log::LogFolder& folder = reopening.log->folder();
    reopening.log->let_go();
    const auto installed = log::install_remote_prefix(folder.files(), folder.directory(), prefix);
    if (!installed) fail_step(reopening, installed.error());
    return false;
  };
  begin(partition, "its log restarts behind the remote tier", Replica::Cause::planned, install);
}

void LogReopener::rescan(Partition& partition) {
  logging::server.info("{}: the producer states are rebuilt without the damaged segment", partition.name());
  auto damage = partition.log()->integrity().damaged_ranges();
  begin(partition, "its producer states are being rebuilt", Replica::Cause::planned, nullptr);
  partition.reopening()->options.known_damage = std::move(damage);
  expect_same_end(partition);
}

void LogReopener::on_open_failed(Partition& partition, const Error& error) {
  const auto cause = io::is_shortage(error) ? Replica::Cause::failure : Replica::Cause::broken;
  const auto before = partition.replica().reopening_cause();
  partition.set_offline(Replica::OpenPostponed{cause}, error.message);
  auto* directory = logs_.directories().by_path(partition.directory());
  if (cause == Replica::Cause::failure && directory) partitions_.fail_directory(*directory, error);
  if (cause != before) {
    logging::server.error("{} is offline until it can be opened: {}", partition.name(), error.message);
    context_.metrics.metadata_errors.add();
  }
  if (cause == Replica::Cause::failure) partitions_.resignations().update(partition);
  else if (cause != before) partitions_.resignations().report_offline(partition);
  if (!partition.reopening()->log) {
    // From the beginning, since the operator may have moved or corrected the folder by then.
    partition.reopening()->look_again = [this](Partition& offline) {
      const image::Partition metadata = offline.metadata();
      partitions_.opener().open_or_create(offline, metadata, offline.reopening()->old);
      if (!offline.offline()) resume_serving(offline);
    };
  }
  recovery_.retry_later(partition);
  partitions_.check_invariants(partition);
}

bool LogReopener::on_end_lost(Partition& partition, const log::Log& log) {
  const log::Log* before = partition.reopening()->log.get();
  const bool sync_failed = before != nullptr && before->folder().sync_failed();
  const Error lost{ErrorCode::KAFKA_STORAGE_ERROR,
                   fmt::format("{} has lost the offsets from {} on{}", partition.name(), log.log_end_offset(),
                               sync_failed ? " in a failed sync" : "")};
  if (!partitions_.resignations().are_supported()) {
    partitions_.give_directory_up(*logs_.directories().by_path(partition.directory()), lost);
    return false;
  }
  context_.lines.complain(lost.message + "; they are fetched from another replica");
  partition.step(Replica::RecordsLost{});
  if (partition.leads()) {
    partition.set_offline(Replica::OpenPostponed{Replica::Cause::failure}, lost.message);
    partitions_.resignations().update(partition);
    return false;
  }
  // A replica that has reported only what was on disk may lead again like any other.
  const bool flushes_each = sync_failed && before->config().flush_messages == 1;
  const auto promised_end = flushes_each ? before->recovery_point() : partition.promised_end();
  if (sync_failed && promised_end && log.log_end_offset() >= *promised_end) {
    partition.step(Replica::LossAccepted{});
    partition.step(Replica::WriteRefused{});
  }
  return true;
}

bool LogReopener::on_reopened(Partition& partition, std::unique_ptr<log::Log> log) {
  auto* directory = logs_.directories().by_path(partition.directory());
  Reopening& reopening = *partition.reopening();
  if (!directory->online() || partitions_.opener().why_not_served(partition) || reopening.step) return false;
  const bool sync_failed = reopening.log && reopening.log->folder().sync_failed();
  if (log->log_end_offset() < (sync_failed ? reopening.log->log_end_offset() : reopening.expected_end)) {
    if (!on_end_lost(partition, *log)) {
      if (!reopening.log) reopening.log = std::move(log);  // The next attempt needs its offsets.
      return false;
    }
  } else if (reopening.log && reopening.options.known_end > 0) {
    partition.step(Replica::LossAccepted{});  // it is the last in sync, and has gone on behind what it lost
  }
  if (const auto noted = partitions_.opener().note_loss(partition, partition.metadata(), *log); !noted) {
    context_.lines.complain(noted.error().message);
    partition.set_offline(Replica::OpenPostponed{Replica::Cause::failure}, noted.error().message);
    partitions_.fail_directory(*directory, noted.error());
    partitions_.resignations().update(partition);
    return false;
  }
  if (reopening.log) partition.repairs().damage_noted = reopening.options.known_damage.size();
  log->set_config(partitions_.log_config_of(partition));
  partitions_.opener().serve(partition, std::move(log), *directory, reopening.options.clean_shutdown);
  resume_serving(partition);
  return true;
}

void LogReopener::resume_serving(Partition& partition) {
  const Now now = context_.now();
  log::Log& log = *partition.log();
  // Records that must be on disk may not be yet, and are not committed before they are.
  (void)partition.state().reopen(now.monotonic, log.high_watermark(), log.high_watermark());
  partitions_.flusher().require_durable(partition);
  partitions_.flusher().flush_if_due(partition);
  if (log.has_unsynced_change()) partitions_.flusher().flush(partition);
  partitions_.act(partition, partition.state().reopen(now.monotonic, log.log_end_offset(), log.high_watermark()));
  partitions_.start_leader_epoch(partition);
  if (partition.offline()) return;
  if (partition.is_internal() && partition.leads()) listener_.on_leadership(partition, true);
  listener_.on_new_leader(partition);
  if (!partition.offline()) listener_.on_unverified(partition);
  if (!partition.offline()) listener_.on_online(partition);
  partitions_.resignations().update(partition);
  partition.waiting.look();
  partitions_.check_invariants(partition);
}

}  // namespace castellan::store
