// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "broker/tier/empty_leaders.h"

#include "common/logging/logger.h"
#include "protocol/record/control.h"
#include "remote/catalog/log_start.h"
#include "replica/manager/directories/folder_changes.h"
#include "replica/manager/lifecycle/log_reopener.h"
#include "replica/manager/recovery/archive_wait.h"

namespace castellan::tier {

namespace {

// An outage of the store or of the catalog must not stop a leader whose log is complete as far as the other one shows.
constexpr std::chrono::seconds optional_wait_timeout{10};

}  // namespace

EmptyLeaders::Wait& EmptyLeaders::wait_of(const Partition& leader) {
  Wait& wait = waits_[leader.id()];
  if (wait.leader_epoch != leader.leader_epoch()) wait = {.leader_epoch = leader.leader_epoch()};
  return wait;
}

bool EmptyLeaders::has_timed_out(const Partition& leader, std::optional<MonotonicTime>& deadline) {
  const MonotonicTime now = services_.context.now().monotonic;
  if (!deadline) deadline = now + optional_wait_timeout;
  services_.visit_after(leader.id(), std::chrono::milliseconds(500));
  return now >= *deadline;
}

void EmptyLeaders::require_archive(const TopicIdPartition& id) {
  if (const auto found = waits_.find(id); found != waits_.end()) found->second.needs_archive = true;
}

void EmptyLeaders::visit_without_catalog(Partition& leader) {
  Wait& wait = wait_of(leader);
  if (wait.needs_archive || leader.replica().has_lost_records() || !has_history(*leader.log())) return;
  if (!std::exchange(wait.has_listed, true)) {
    archive_.find_later_key(leader, [this, id = leader.id(), epoch = wait.leader_epoch](const Result<bool>& is_found) {
      const auto same = waits_.find(id);
      if (same == waits_.end() || same->second.leader_epoch != epoch) return;
      same->second.has_listed = is_found.has_value();
      same->second.needs_archive |= is_found.value_or(false);
    });
  }
  if (!has_timed_out(leader, wait.catalog_deadline)) return;
  logging::server.warn("{} continues without reading {}, which is unavailable", leader.name(), catalog::metadata_topic);
  end_wait(leader);
}

void EmptyLeaders::visit(Partition& leader) {
  const bool has_records = has_local_records(*leader.log());
  const auto advanced = advance(leader, wait_of(leader));
  if (advanced) return;
  const bool is_expected = advanced.error().code == ErrorCode::OPERATION_NOT_ATTEMPTED;
  services_.visit_after(leader.id(), std::chrono::milliseconds(is_expected ? 100 : 1000));
  if (is_expected) return;
  services_.context.lines.complain(
      fmt::format("{} has {} log, and serves nothing until it can continue behind its remote segments: {}",
                  leader.name(), has_records ? "an outdated" : "an empty", advanced.error().message));
}

void EmptyLeaders::cancel(const TopicIdPartition& id) {
  if (const auto found = waits_.find(id); found != waits_.end()) found->second.search = nullptr;
}

Result<void> EmptyLeaders::advance(Partition& leader, Wait& wait) {
  log::Log& log = *leader.log();
  // Nothing is uploaded before the catalog exists, and a cluster with too few brokers never creates it.
  if (!services_.context.image().topics.by_name(catalog::metadata_topic)) return serve(leader);
  if (log.log_end_offset() >= wait.archive_end) return serve(leader);
  if (!has_history(log) || services_.segments_of(leader.id()).has_finished_between(log.log_end_offset(), INT64_MAX))
    wait.needs_archive = true;
  if (!wait.search) begin_search(leader, wait);
  auto found = *wait.search;
  if (found && *found) {
    wait.archive_end = (*found)->end_offset;
    return wait.archive_end > log.log_end_offset() ? install(leader, std::move(**found)) : serve(leader);
  }
  if (found) wait.search = nullptr;
  if (wait.needs_archive) return found ? unexpected(found->error()) : Result<void>();
  if (!has_timed_out(leader, wait.store_deadline)) return {};
  logging::server.warn("{} continues without a search of the bucket: {}", leader.name(),
                       found ? found->error().message : "the search timed out");
  wait.archive_end = 0;
  return serve(leader);
}

void EmptyLeaders::begin_search(Partition& leader, Wait& wait) {
  const auto search = wait.search = std::make_shared<Search>();
  const ArchiveSearch::OnPrefix end = [this, search, id = leader.id()](Result<log::RemotePrefix> prefix) {
    // An error can come at once, and must not cause a busy loop.
    services_.visit_after(id, std::chrono::milliseconds(prefix ? 0 : 500));
    search->emplace(std::move(prefix));
  };
  const auto is_later = [log_end = leader.log()->log_end_offset()](const catalog::RemoteSegment& segment) {
    return segment.end_offset > log_end;
  };
  archive_.find_segments(leader, [=, this, scope = services_.scope_of(leader)](Result<Adoption::Segments> all) {
    if (!all && all.error().code == ErrorCode::OFFSET_NOT_AVAILABLE) require_archive(scope.id());
    if (!all) return end(unexpected(all.error()));
    if (std::ranges::none_of(*all, is_later)) return end(log::RemotePrefix());
    require_archive(scope.id());
    archive_.find_prefix(scope, std::move(*all), end);
  });
}

Result<void> EmptyLeaders::serve(Partition& leader) {
  log::Log& log = *leader.log();
  if (leader.replica().has_lost_records() && !has_local_records(log) && log.local().has_remote_prefix())
    TRY_VOID(abort_open_transactions(leader));
  TRY_VOID(services_.partitions.skip_lost_offsets(leader));
  TRY_VOID(expect_online(leader));
  adoption_.fill_gaps(leader);
  end_wait(leader);
  return {};
}

void EmptyLeaders::end_wait(Partition& leader) {
  store::end_archive_wait(services_.context, leader);
  services_.visit_after(leader.id(), {});
  forget(leader.id());
}

// These are the steps of a follower that restarts behind the remote tier.
Result<void> EmptyLeaders::install(Partition& leader, log::RemotePrefix prefix) {
  store::ReplicaManager& partitions = services_.partitions;
  log::Log& log = *leader.log();
  const auto epochs = log::LeaderEpochCache::of(prefix.epochs, prefix.end_offset);
  if (epochs.entries().back().epoch >= leader.leader_epoch()) {
    return fail(ErrorCode::FENCED_LEADER_EPOCH,
                "they have the leader epoch {}, and the partition is only in epoch {}. Each election raises it",
                epochs.entries().back().epoch, leader.leader_epoch());
  }
  const int64_t recorded =
      catalog::recorded_start(services_.segments_of(leader.id()), {epochs, prefix.log_start, prefix.end_offset});
  prefix.log_start = std::max({prefix.log_start, recorded, log.log_start_offset()});
  TRY_VOID(partitions.seal(leader));
  store::change_folder_state(services_.context, leader, store::FolderEvent::loss_found);
  if (log.segments().first_offset() != prefix.log_start || log.log_start_offset() != prefix.log_start ||
      log.log_end_offset() != prefix.log_start) {
    if (auto emptied = log.truncate_fully_and_start_at(prefix.log_start); !emptied) {
      partitions.on_storage_error(leader, emptied.error());
      return emptied;
    }
    partitions.after_truncation(leader);
    return fail(ErrorCode::OPERATION_NOT_ATTEMPTED, "the log was emptied");
  }
  if (leader.stored_log_start() < prefix.log_start || leader.replica().awaits_checkpoints() ||
      log.has_unsynced_change())
    return fail(ErrorCode::OPERATION_NOT_ATTEMPTED, "the emptied log is not on disk yet");
  logging::server.warn(
      "{} has lost its log, and continues behind the offsets {} to {} of the remote tier. Later records are lost",
      leader.name(), prefix.log_start, prefix.end_offset - 1);
  partitions.reopener().install_remote_prefix(leader, std::move(prefix));
  return {};
}

// Only decided transactions are uploaded, so their markers were in the lost records. The next marker of the same
// producer would otherwise decide them again, and could commit what was aborted.
Result<void> EmptyLeaders::abort_open_transactions(Partition& leader) {
  const WallTime now = services_.context.now().wall;
  Bytes markers;  // One append has them all, because a log with the first of them would no longer look empty.
  for (const auto& [producer_id, state] : leader.log()->producers().all()) {
    if (state.current_transaction_first_offset < 0) continue;
    const record::EndTransactionMarker abort{.coordinator_epoch = std::max(state.coordinator_epoch, 0)};
    std::ranges::copy(record::end_transaction_batch(now.milliseconds, producer_id, state.epoch, abort),
                      std::back_inserter(markers));
    logging::server.warn("{}: the transaction from offset {} is aborted, because its marker is lost", leader.name(),
                         state.current_transaction_first_offset);
  }
  if (markers.empty()) return {};
  TRY_VOID(services_.partitions.append(leader, markers, now, log::AppendOrigin::coordinator));
  services_.partitions.after_append(leader);
  return {};
}

}  // namespace castellan::tier
