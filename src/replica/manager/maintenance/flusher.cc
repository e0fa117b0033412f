// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "replica/manager/maintenance/flusher.h"

#include "common/base/backoff.h"
#include "common/base/planted_fault.h"
#include "log/directory/partition_metadata.h"
#include "replica/manager/context.h"
#include "replica/manager/replica_manager.h"
#include "system/io/write_behind_files.h"

namespace castellan::store {

namespace {

constexpr std::chrono::milliseconds first_flush_backoff{100};
constexpr std::chrono::milliseconds max_flush_backoff{2000};
// A replica that flushed before each fetch would never catch up with busy producers. Records that are younger than this
// are not synced on the other replicas either.
constexpr std::chrono::seconds copy_flush_interval{30};

// An append has rolled the log. The sealed segment may be synced already, but its indexes and its entry are not.
bool has_rolled_since_flush(const log::Log& log) {
  const int64_t active = log.segments().active_offset();
  return log.recovery_point() < active ||
         (log.recovery_point() == active && log.log_end_offset() > active && log.integrity().manifest().is_unwritten());
}

}  // namespace

Flusher::Flusher(Context& context, ReplicaManager& partitions, ReplicaListener& listener)
    : context_(context), partitions_(partitions), listener_(listener) {
  Journals& journals = partitions.logs().journals();
  journals.on_written = std::bind_front(&Flusher::on_journal_written, this);
  journals.on_not_written = std::bind_front(&Flusher::on_journal_failed, this);
}

bool Flusher::needs_start(const Partition& partition) {
  return partition.awaits_sync() || (partition.awaits_durable_end() && partition.flush_.progress.needs_flush());
}

// After a move, the rename of the old folder must be done too, or the next start would use that folder.
bool Flusher::has_deferred_writes(const Partition& partition) const {
  const LogDirectories& directories = partitions_.directories();
  return directories.is_any_behind() && (partition.flush_.holds > 0 || directories.is_behind(partition.directory())) &&
         partition.log()->log_end_offset() > std::max(partition.flush_.required, partition.flushed_end());
}

void Flusher::require_flush(Partition& partition) {
  // A lower limit has no effects.
  if (!partition.awaits_flush()) {
    const int64_t durable_end = partition.is_synced() ? partition.durable_end() : INT64_MAX;
    partition.state().limit_high_watermark(context_.clock.monotonic(),
                                           std::min(partition.state().log_end(), durable_end));
  }
  partition.flush_.required = partition.log()->log_end_offset();
  start(partition);
}

void Flusher::flush_copy(Partition& partition) {
  const int64_t end = partition.log()->log_end_offset();
  if (context_.clock.monotonic() < partition.flush_.copy_flush_due || partition.flushed_end() >= end) return;
  partition.flush_.copy_end = end;
  require_flush(partition);
}

void Flusher::flush_if_due(Partition& partition) {
  log::Log& log = *partition.log();
  if (log.flush_due(context_.clock.wall(), partition.flush_.required) || has_deferred_writes(partition)) {
    require_flush(partition);
  } else if (partition.flush_.failed && needs_start(partition) && !planted(Fault::failed_flush_not_retried)) {
    start(partition);  // a producer's retry does not sit out the backoff
  } else if (has_rolled_since_flush(log) && !partition.is_flushing()) {
    flush(partition);
  }
}

void Flusher::pass_to_reactor_0(Partition& partition) {
  if (std::exchange(partition.flush_.posted, true)) return;
  partitions_.post(partition, [this](Partition& same) {
    same.flush_.posted = false;
    if (needs_start(same)) start(same);
    else if ((needs_background_flush(*same.log()) || has_rolled_since_flush(*same.log())) && !same.is_flushing())
      flush(same);
  });
}

void Flusher::flush(Partition& partition) {
  if (partition.mutex.held_elsewhere()) {
    if (!partition.flush_.queued) pass_to_reactor_0(partition);
    return;
  }
  if (partition.flush_.failed || std::exchange(partition.flush_.queued, true)) return;
  Queues& queues = queues_[partition.directory()];
  queues.background.push_back(partition.id());
  start_next_in_background(queues);
}

void Flusher::flush_now(Partition& partition) {
  if (!partition.flush_.failed && !partition.is_flushing()) start(partition);
}

void Flusher::flush_manifest(Partition& partition) {
  if (partition.log()->integrity().manifest().is_unwritten()) flush(partition);
}

void Flusher::start_next_required(Queues& queues) {
  while (queues.required_in_flight < max_required_syncs && !queues.required.empty()) {
    auto* partition = partitions_.hosted(queues.required.front());
    queues.required.pop_front();
    if (partition && std::exchange(partition->flush_.queued_as_required, false) && !partition->offline())
      start(*partition);
  }
}

void Flusher::start_next_in_background(Queues& queues) {
  while (queues.background_in_flight == 0 && !queues.background.empty()) {
    auto* partition = partitions_.hosted(queues.background.front());
    queues.background.pop_front();
    if (partition && std::exchange(partition->flush_.queued, false) && !partition->offline()) start(*partition, true);
  }
}

void Flusher::on_truncated(Partition& partition) {
  const int64_t end = partition.log()->log_end_offset();
  partition.flush_.required = std::min(partition.flush_.required, end);
  partition.flush_.progress.on_truncated(end);
  partition.unsynced_end_ = std::min(partition.unsynced_end_, end);
  partitions_.logs().journals().cut(partition.id(), end);
  require_durable(partition);  // The log may have restarted at a higher offset.
  limit_high_watermark(partition);
}

void Flusher::release(const TopicIdPartition& id) {
  auto* partition = partitions_.hosted(id);
  if (!partition || partition->flush_.holds == 0) return;
  --partition->flush_.holds;
  if (partition->flush_.holds > 0) return;
  const bool has_moved = std::exchange(partition->flush_.flushed_in_old_folder, INT64_MAX) != INT64_MAX;
  if (partition->offline()) return;
  if (has_moved) {
    limit_high_watermark(*partition);
    partition->waiting.look();
    listener_.on_flushed(*partition);
  }
  if (needs_start(*partition)) return start(*partition);
  if (!partition->flush_.again && !needs_background_flush(*partition->log())) return;
  partition->flush_.failed = false;
  flush(*partition);
}

void Flusher::start(Partition& partition, bool in_background) {
  if (partition.mutex.held_elsewhere()) return pass_to_reactor_0(partition);
  if (stopped_) return;
  const LogId id = partition.log_id();
  partition.flush_.again = partition.flush_.in_flight == id.number || partition.flush_.holds > 0;
  if (partition.flush_.again) return;
  Queues& queues = queues_[partition.directory()];
  if (!in_background && queues.required_in_flight >= max_required_syncs) {
    partition.flush_.failed = false;
    if (!std::exchange(partition.flush_.queued_as_required, true)) queues.required.push_back(partition.id());
    return;
  }
  ++(in_background ? queues.background_in_flight : queues.required_in_flight);
  partition.flush_.in_flight = id.number;
  partition.flush_.failed = false;
  const bool new_folder = !partition.flush_.has_folder;
  log::FlushTask task = partition.log()->begin_flush();
  partition.flush_.progress.on_flush_begun(task.offset());
  SyncTimes& times = partitions_.directories().by_path(partition.directory())->sync_times;
  io::Workers& workers =
      context_.workers_for(partition.directory(), in_background ? DiskWork::background_sync : DiskWork::required_sync);
  workers.run([this, &loop = context_.loop, &files = context_.files, &queues, &times, id, task = std::move(task),
               new_folder, in_background, folder = partition.log()->folder().directory(),
               lease = partition.lease_folder()]() mutable {
    const MonotonicTime begun = context_.clock.monotonic();
    auto result = task.run();
    if (result && new_folder) result = log::sync_partition_folder(files, folder);
    if (result && new_folder) result = files.sync_directory(io::parent(folder));
    const Duration took = context_.clock.monotonic() - begun;
    context_.metrics.flush_ms.observe(std::chrono::duration<double, std::milli>(took).count());
    loop.post([this, &queues, &times, id, task = std::move(task), result, in_background, took,
               lease = std::move(lease)]() mutable {
      lease.reset();
      if (!in_background) times.add(context_.clock.monotonic(), took);
      --(in_background ? queues.background_in_flight : queues.required_in_flight);
      start_next_required(queues);  // before this log's next one
      finish(id, std::exchange(task, {}), result);
      start_next_in_background(queues);
    });
  });
}

void Flusher::finish(const LogId& log, const log::FlushTask& task, const Result<void>& result) {
  auto* partition = partitions_.find_by_log_id(log);
  if (!partition) return;
  partition->flush_.in_flight = 0;
  partition->flush_.has_folder |= result.has_value();
  const bool has_records = partition->log()->finish_flush(task, result);
  partition->flush_.progress.on_flush_ended(has_records && partition->flush_.has_folder);
  if (result) {
    partitions_.logs().journals().release(partition->id(), partition->flushed_end());
    partition->flush_.backoff = {};
    if (partition->flush_.copy_end >= 0 && partition->flushed_end() >= partition->flush_.copy_end) {
      partition->flush_.copy_end = -1;
      partition->flush_.copy_flush_due = context_.clock.monotonic() + copy_flush_interval;
    }
    limit_high_watermark(*partition);
    const bool has_rolled = has_rolled_since_flush(*partition->log());
    if (needs_start(*partition)) start(*partition);
    else if (std::exchange(partition->flush_.again, false) || has_rolled) flush(*partition);
  } else {
    partition->flush_.failed = true;
    limit_high_watermark(*partition);
    if (partition->depends_on_flush()) {
      partitions_.on_append_error(*partition, result.error());
    } else if (result.error().code == ErrorCode::CORRUPT_MESSAGE) {
      // A lost write looks like any other damage, and the repair replaces both. No acknowledgement rests on this sync.
      context_.lines.complain(result.error().message);
      partitions_.suspect_damage(*partition);
    } else {
      partitions_.on_storage_error(*partition, result.error());
    }
    if (partition->offline()) return;
    retry_later(*partition);
  }
  partition->waiting.look();
  listener_.on_flushed(*partition);
}

void Flusher::retry_later(Partition& partition) {
  if (planted(Fault::failed_flush_not_retried)) return;
  auto& backoff = partition.flush_.backoff;
  backoff = next_backoff(backoff, first_flush_backoff, max_flush_backoff);
  const MonotonicTime due = context_.now().monotonic + backoff;
  partition.flush_.retry_at = due;
  const auto retry = [this, due](Partition& same) {
    if (!same.flush_.failed || same.flush_.retry_at != due) return;
    if (needs_start(same)) return start(same);
    same.flush_.failed = false;
    flush(same);
  };
  context_.deadlines.add(due, partitions_.scope_of(partition).bind(retry));
}

void Flusher::limit_high_watermark(Partition& partition) {
  const int64_t limit =
      std::min({partition.awaits_sync() ? partition.flushed_end() : INT64_MAX,
                partition.is_synced() ? partition.durable_end() : INT64_MAX, partition.flush_.unwritten_from});
  partitions_.act(partition, partition.state().limit_high_watermark(context_.clock.monotonic(), limit));
}

// --- grouped writes

// The other replicas have reasons of their own to wait for a flush, or must learn at once whether they can write.
bool Flusher::can_group_writes(const Partition& partition) const {
  return !partition.flushes_appends() && !partition.awaits_sync() && partition.flush_.holds == 0 &&
         partition.replica().is_healthy() && !partition.appends_on_reactor_0() &&
         !partition.is_being_added(context_.node_id);
}

void Flusher::await_write(Partition& partition, int64_t first_offset, uint64_t number) {
  partition.flush_.unwritten_from = std::min(partition.flush_.unwritten_from, first_offset);
  partition.flush_.last_grouped_write = number;
  limit_high_watermark(partition);
}

void Flusher::finish_write(Partition& partition) {
  // Another reactor may have done this. A new log has turned the wait into one for a sync (Partition::set_log).
  if (!partition.awaits_write()) return;
  if (!context_.write_behind->finish_group(partition.directory(), partition.flush_.last_grouped_write))
    require_flush(partition);
  partition.flush_.unwritten_from = INT64_MAX;
  limit_high_watermark(partition);
  if (!std::exchange(partition.flush_.has_waiter, false)) return;
  if (partition.leads()) partition.waiting.look();
  else if (!partition.mutex.held_elsewhere()) listener_.on_flushed(partition);
  else partitions_.post(partition, [this](Partition& same) { listener_.on_flushed(same); });
}

}  // namespace castellan::store
