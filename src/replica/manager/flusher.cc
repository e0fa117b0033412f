// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "replica/manager/flusher.h"

#include "common/base/planted_fault.h"
#include "log/partition_metadata.h"
#include "replica/manager/context.h"
#include "replica/manager/partitions.h"

namespace castellan::store {

namespace {

constexpr size_t max_required_in_flight = 16;
constexpr std::chrono::milliseconds first_flush_backoff{100};
constexpr std::chrono::milliseconds max_flush_backoff{2000};

}  // namespace

void Flusher::flush_if_due(Partition& partition) {
  log::Log& log = *partition.log();
  const Now now = context_.now();
  if (log.flush_due(now.wall, partition.flush.required)) {
    // A lower limit has no effects.
    if (!partition.awaits_flush()) partition.state().limit_high_watermark(now.monotonic, partition.state().log_end());
    partition.flush.required = log.log_end_offset();
    start(partition);
  } else if (partition.flush.failed && partition.awaits_flush() && !planted(Fault::failed_flush_not_retried)) {
    start(partition);  // a producer's retry does not sit out the backoff
  }
}

void Flusher::pass_to_reactor_0(Partition& partition) {
  if (std::exchange(partition.flush.posted, true)) return;
  partitions_.post(partition, [this](Partition& same) {
    same.flush.posted = false;
    if (same.awaits_flush()) start(same);
    else if (same.log()->has_unsynced_sealed_segment() && same.flush.in_flight != same.log_id().number) flush(same);
  });
}

void Flusher::flush(Partition& partition) {
  if (partition.mutex.held_elsewhere()) {
    if (!partition.flush.queued) pass_to_reactor_0(partition);
    return;
  }
  if (partition.flush.failed || std::exchange(partition.flush.queued, true)) return;
  background_.push_back(partition.id());
  start_next_in_background();
}

void Flusher::start_next_required() {
  while (required_in_flight_ < max_required_in_flight && !required_.empty()) {
    auto* partition = partitions_.hosted(required_.front());
    required_.pop_front();
    if (partition && std::exchange(partition->flush.queued_as_required, false) && !partition->offline())
      start(*partition);
  }
}

void Flusher::start_next_in_background() {
  while (!background_busy_ && !background_.empty()) {
    auto* partition = partitions_.hosted(background_.front());
    background_.pop_front();
    if (partition && std::exchange(partition->flush.queued, false) && !partition->offline()) start(*partition, true);
  }
}

void Flusher::on_truncated(Partition& partition) {
  partition.flush.required = std::min(partition.flush.required, partition.log()->log_end_offset());
  limit_high_watermark(partition);
}

void Flusher::release(const TopicIdPartition& id) {
  auto* partition = partitions_.hosted(id);
  if (!partition || partition->flush.holds == 0) return;
  --partition->flush.holds;
  if (partition->flush.holds > 0 || partition->offline()) return;
  if (partition->awaits_flush()) return start(*partition);
  if (!partition->flush.again && !partition->log()->has_unsynced_sealed_segment()) return;
  partition->flush.failed = false;
  flush(*partition);
}

void Flusher::start(Partition& partition, bool in_background) {
  if (partition.mutex.held_elsewhere()) return pass_to_reactor_0(partition);
  if (stopped_) return;
  const LogId id = partition.log_id();
  partition.flush.again = partition.flush.in_flight == id.number || partition.flush.holds > 0;
  if (partition.flush.again) return;
  if (!in_background && required_in_flight_ >= max_required_in_flight) {
    partition.flush.failed = false;
    if (!std::exchange(partition.flush.queued_as_required, true)) required_.push_back(partition.id());
    return;
  }
  required_in_flight_ += in_background ? 0 : 1;
  partition.flush.in_flight = id.number;
  partition.flush.failed = false;
  background_busy_ |= in_background;
  const auto* directory = partitions_.directories().by_path(partition.directory());
  const bool new_folder = !directory->state->made(partition.id().topic, partition.index());
  auto task = std::make_shared<log::FlushTask>(partition.log()->begin_flush());
  context_.workers.run([this, &loop = context_.loop, &files = context_.files, id, task, new_folder, in_background,
                        folder = partition.log()->directory(), lease = partition.folder_lease]() mutable {
    const MonotonicTime begun = context_.clock.monotonic();
    auto result = task->run();
    if (result && new_folder) result = log::sync_partition_folder(files, folder);
    if (result && new_folder) result = files.sync_directory(io::parent(folder));
    context_.metrics.flush_ms.observe(
        std::chrono::duration<double, std::milli>(context_.clock.monotonic() - begun).count());
    loop.post([this, id, task = std::move(task), result, in_background, lease = std::move(lease)]() mutable {
      lease.reset();
      background_busy_ &= !in_background;
      required_in_flight_ -= in_background ? 0 : 1;
      start_next_required();  // before this log's next one
      finish(id, *std::exchange(task, nullptr), result);
      start_next_in_background();
    });
  });
}

void Flusher::finish(const LogId& log, const log::FlushTask& task, const Result<void>& result) {
  auto* partition = partitions_.still_with(log);
  if (!partition) return;
  partition->flush.in_flight = 0;
  if (result) {
    partition->log()->finish_flush(task);
    partition->flush.backoff = {};
    limit_high_watermark(*partition);
    if (partition->awaits_flush()) start(*partition);
    else if (std::exchange(partition->flush.again, false)) flush(*partition);
  } else {
    partition->log()->fail_flush(task, result.error());
    partition->flush.failed = true;
    if (partition->awaits_flush()) partitions_.on_append_error(*partition, result.error());
    else partitions_.on_storage_error(*partition, result.error());
    if (partition->offline()) return;
    // The other logs have closed their files now, so the producers need not hear of it.
    if (partition->awaits_flush() && partition->flush.backoff == Duration{} &&
        io::is_too_many_open_files(result.error()) && !planted(Fault::failed_flush_not_retried)) {
      partition->flush.backoff = first_flush_backoff / 2;
      return start(*partition);
    }
    retry_later(*partition);
  }
  partition->waiting.look();
  if (partitions_.on_flushed) partitions_.on_flushed(*partition);
}

void Flusher::retry_later(Partition& partition) {
  if (planted(Fault::failed_flush_not_retried)) return;
  auto& backoff = partition.flush.backoff;
  backoff = std::clamp<Duration>(backoff * 2, first_flush_backoff, max_flush_backoff);
  const MonotonicTime due = context_.now().monotonic + backoff;
  partition.flush.retry_at = due;
  context_.deadlines.add(due, [this, id = partition.log_id(), due] {
    auto* failed = partitions_.still_with(id);
    if (!failed || !failed->flush.failed || failed->flush.retry_at != due) return;
    if (failed->awaits_flush()) return start(*failed);
    failed->flush.failed = false;
    flush(*failed);
  });
}

void Flusher::limit_high_watermark(Partition& partition) {
  const int64_t limit = partition.awaits_flush() ? partition.log()->recovery_point() : INT64_MAX;
  partitions_.act(partition, partition.state().limit_high_watermark(context_.now().monotonic, limit));
}

}  // namespace castellan::store
