// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "replica/manager/maintenance/maintenance.h"

#include <tuple>

#include "common/logging/logger.h"
#include "replica/manager/context.h"
#include "replica/manager/partitions/cold_reads.h"
#include "replica/manager/replica_manager.h"
#include "replica/manager/tiered_log_start.h"
#include "system/io/change_queue.h"

namespace castellan::store {

namespace {

// The first record of an epoch, or the checkpoint that names it, is not on disk yet.
bool has_unsynced_epoch_start(log::Log& log) {
  if (log.recovery_point() >= log.log_end_offset()) return false;
  const auto& epochs = log.leader_epochs().entries();
  const auto first = std::ranges::lower_bound(epochs, log.recovery_point(), {}, &log::EpochEntry::start_offset);
  return log.epoch_file().is_unwritten() || (first != epochs.end() && first->start_offset < log.log_end_offset());
}

}  // namespace

Maintenance::Maintenance(Context& context, ReplicaManager& partitions)
    : context_(context), partitions_(partitions), completions_(context.loop, context.workers) {}

void Maintenance::start() {
  started_ = true;
  if (std::exchange(making_room_, false)) make_room();
  // Soon after the start for the first time: a node that comes up on a disk that is almost full cannot wait for a whole
  // interval.
  every("log.retention.check.interval.ms", &Maintenance::apply_retention, std::chrono::seconds(30));
  every("log.flush.scheduler.interval.ms", &Maintenance::flush_old);
  every("log.flush.offset.checkpoint.interval.ms", &Maintenance::write_offset_checkpoints);
  every("replica.high.watermark.checkpoint.interval.ms", &Maintenance::write_high_watermarks);
  every("producer.id.expiration.check.interval.ms", &Maintenance::expire_producers);
}

void Maintenance::every(config::IntegerKey interval_key, Action action, std::chrono::milliseconds max_first_delay) {
  const auto interval = std::min(context_.server().milliseconds(interval_key), max_first_delay);
  context_.deadlines.add(context_.now().monotonic + interval, [this, interval_key, action] {
    (this->*action)();
    every(interval_key, action);
  });
}

// Each directory has its own pass, which waits only for its own disk.
void Maintenance::apply_retention() {
  for (const auto& directory : partitions_.directories().all()) {
    const Skip is_elsewhere = [path = directory->path](const Partition& one) { return one.directory() != path; };
    // The age of a segment is in its index, which nobody may have read since the start.
    look_up_without_waiting(
        context_,
        [this, is_elsewhere] {
          for (Partition* partition : partitions_.unstalled())
            if (!partition->offline() && !is_elsewhere(*partition) && !partition->log()->config().cleanup_compact)
              std::ignore = partition->log()->local().count_old_segments(context_.now().wall);
        },
        [this, is_elsewhere] { delete_old_segments(false, [] {}, is_elsewhere); });
  }
}

void Maintenance::delete_old_segments(bool compacted, std::function<void()> done, Skip skip) {
  auto visit = [this, compacted, skip = std::move(skip)](Partition& partition) {
    if (!partition.offline() && partition.config().compact == compacted && !(skip && skip(partition)))
      delete_old_segments(partition);
    return partition.config().compact;
  };
  if (compacted) partitions_.for_each_due(Periodic::compaction, std::move(visit), std::move(done));
  else partitions_.for_each_in_slices(std::move(visit), std::move(done));
}

// The files of a tiered log do not show its start. After a crash, segments that were deleted before the checkpoint was
// written would seem to be missing from the remote tier.
void Maintenance::delete_old_segments(Partition& partition) {
  log::Log& log = *partition.log();
  if (!log.config().is_tiered) return delete_old_segments_below(partition, INT64_MAX);
  // The deletion meets any error again, and reports it.
  const int count = log.local().count_old_segments(context_.now().wall).value_or(0);
  if (count > 0)
    std::ignore = log.advance_log_start(log.segments().end_of(std::next(log.segments().begin(), count - 1)));
  if (log.log_start_offset() <= partition.stored_log_start())
    return delete_old_segments_below(partition, partition.stored_log_start());
  partition.waiting.look();
  const auto on_stored = [this](Partition& same, const Result<void>& stored) {
    // A full disk may have no room for the checkpoint until something is deleted.
    LogDirectories& directories = partitions_.directories();
    const bool lacks_room = !stored && directories.is_full(*directories.by_path(same.directory()));
    if (lacks_room) mark_log_start(partitions_, same);
    // What has expired meanwhile waits for the next check. A log that keeps growing would otherwise never lose a
    // segment.
    delete_old_segments_below(same, lacks_room ? same.log()->log_start_offset() : same.stored_log_start());
  };
  partitions_.store_log_start(partition, LogScope(completions_, partitions_, partition).bind(on_stored));
}

void Maintenance::delete_old_segments_below(Partition& partition, int64_t max_log_start) {
  const auto* directory = partitions_.directories().by_path(partition.directory());
  // Only a log whose records are all deleted depends on it, and asking the disk costs a system call.
  const bool disk_full = partition.log()->log_start_offset() == partition.log()->log_end_offset() &&
                         partition.log()->segments().active_offset() < partition.log()->log_end_offset() &&
                         partitions_.directories().is_full(*directory);
  const auto deleted = partition.log()->delete_old_segments(context_.now().wall, disk_full, max_log_start);
  context_.lines.print(partition.log()->folder().take_notices());
  partitions_.collect_removals(partition);
  if (!deleted) {
    if (!io::is_delayed(deleted.error()))
      context_.lines.complain(fmt::format("retention of {}: {}", partition.name(), deleted.error().message));
    if (deleted.error().code == ErrorCode::KAFKA_STORAGE_ERROR)
      partitions_.on_storage_error(partition, deleted.error());
  } else if (*deleted > 0) {
    logging::server.info("retention of {}: {} segments deleted, it starts at {} now", partition.name(), *deleted,
                         partition.log()->log_start_offset());
    partition.waiting.look();
    // What found no space is written as soon as there is some.
    if (partition.log()->epoch_file().is_unwritten() || partitions_.directories().is_full(*directory))
      partitions_.flusher().flush(partition);
  }
  partitions_.note_damage(partition);
}

void Maintenance::make_room() {
  if (std::exchange(making_room_, true) || !started_) return;
  const auto sweep = [this] {
    making_room_ = false;
    room_made_at_ = context_.now().monotonic;
    delete_old_segments(false, [this] {
      if (context_.static_server().values.boolean("log.cleaner.enable")) delete_old_segments(true, [] {});
    });
  };
  const MonotonicTime earliest = room_made_at_ + std::chrono::seconds(1);
  if (earliest <= context_.now().monotonic) context_.loop.post(sweep);
  else context_.deadlines.add(earliest, sweep);
}

// What flush.ms asks for where no append comes any more that would do it.
void Maintenance::flush_old() {
  partitions_.for_each_in_slices(
      [this](Partition& partition) {
        if (!partition.offline() && partition.log()->flush_due(context_.now().wall))
          partitions_.flusher().flush(partition);
      },
      [] {});
}

void Maintenance::write_offset_checkpoints() {
  const auto changed = std::make_shared<ChangedFiles>();
  for (const auto& directory : partitions_.directories().all()) (*changed)[directory->path] = Checkpoints::purge;
  // A segment that was rolled is synced in the background; the active one is left to the system, as Kafka does.
  // New leader epochs are synced too: after a crash, only their checkpoint exposes a damaged epoch in a batch.
  const auto visit = [this, changed](Partition& partition) {
    if (partition.offline()) return;
    log::Log& log = *partition.log();
    const bool is_replicated = partition.metadata().replicas().size() > 1;
    if (needs_background_flush(log) || (is_replicated && has_unsynced_epoch_start(log)))
      partitions_.flusher().flush(partition);
    else partitions_.flusher().flush_manifest(partition);
    (*changed)[partition.directory()] |= partitions_.note_offsets(partition);
  };
  partitions_.for_each_in_slices(visit, completions_.bind([this, changed] { store_checkpoints(*changed); }));
}

void Maintenance::write_high_watermarks() {
  const auto changed = std::make_shared<ChangedFiles>();
  const auto visit = [this, changed](Partition& partition) {
    if (partition.offline()) return false;
    log::LogDirectory& state = *partitions_.directories().by_path(partition.directory())->state;
    const auto note = [&](log::OffsetsByPartition& offsets, int64_t offset, Checkpoints::File file) {
      if (std::exchange(offsets[partition.topic_partition()], offset) != offset)
        (*changed)[partition.directory()] |= file;
    };
    note(state.high_watermarks, partition.high_watermark(), Checkpoints::high_watermarks);
    // Above the stored recovery point, a recovery takes damage for a torn write.
    note(state.recovery_points, partition.log()->recovery_point(), Checkpoints::recovery_points);
    return partitions_.flusher().watch(partition);
  };
  partitions_.for_each_due(Periodic::high_watermark_checkpoint, visit,
                           completions_.bind([this, changed] { store_checkpoints(*changed); }));
}

void Maintenance::store_checkpoints(const ChangedFiles& changed) {
  for (const auto& [path, files] : changed) {
    if (partitions_.directories().by_path(path)->online()) partitions_.logs().checkpoints().store(path, files);
  }
}

void Maintenance::expire_producers() {
  partitions_.for_each_in_slices(
      [this](Partition& partition) {
        if (!partition.offline()) partition.log()->expire_producers(context_.now().wall);
      },
      [] {});
}

}  // namespace castellan::store
