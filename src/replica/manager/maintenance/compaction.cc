// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "replica/manager/maintenance/compaction.h"

#include <thread>
#include <tuple>

#include "common/base/backoff.h"
#include "common/base/planted_fault.h"
#include "common/logging/logger.h"
#include "log/compaction/cleaner.h"
#include "replica/manager/context.h"
#include "replica/manager/maintenance/maintenance.h"
#include "replica/manager/partitions/cold_reads.h"
#include "replica/manager/replica_manager.h"
#include "system/io/change_queue.h"

namespace castellan::store {

Compaction::Compaction(Context& context, ReplicaManager& partitions, Maintenance& maintenance)
    : context_(context),
      partitions_(partitions),
      maintenance_(maintenance),
      completions_(context.loop, context.workers) {}

void Compaction::start() {
  if (!context_.static_server().values.boolean("log.cleaner.enable")) return;
  last_run_ = context_.now().monotonic;
  look_later();
}

Duration Compaction::time_since_last_run() const {
  return last_run_ ? context_.now().monotonic - *last_run_ : Duration::zero();
}

void Compaction::stop() {
  completions_.stop();
  for (const auto& [name, task] : running_) *task.cancelled = true;
}

size_t Compaction::threads() const {
  return static_cast<size_t>(std::max<int64_t>(context_.server().values.integer("log.cleaner.threads"), 1));
}

void Compaction::on_settings_changed() {
  if (!running_.empty()) clean_next();
}

void Compaction::try_again(const TopicIdPartition& id) {
  uncleanable_.erase(id);
  failures_.erase(id);
  for (const auto& [name, task] : running_) {
    if (task.id == id) *task.cancelled = true;
  }
}

void Compaction::look_later() {
  if (next_look_) return;
  next_look_ = context_.deadlines.add(
      context_.now().monotonic + context_.server().milliseconds("log.cleaner.backoff.ms"), [this] { look(); });
}

void Compaction::look() {
  if (const auto timer = std::exchange(next_look_, std::nullopt)) context_.deadlines.cancel(*timer);
  looking_ = true;
  // A change makes any partition due. Those that are not compacted leave in slices, because there may be very many.
  partitions_.for_each_due(
      Periodic::compaction, [](Partition& partition) { return partition.config().compact; },
      completions_.bind([this] { look_at_compacted_logs(); }));
}

void Compaction::look_at_compacted_logs() {
  // How old segments are is on disk, and after a start nobody may have read it yet.
  look_up_without_waiting(
      context_,
      [this] {
        for (Partition* partition : partitions_.unstalled(Periodic::compaction)) {
          if (partition->offline() || !partition->log()->config().cleanup_compact) continue;
          std::ignore = partition->log()->local().count_old_segments(context_.now().wall);
          (void)candidate(*partition);
        }
      },
      completions_.bind([this] {
        const auto is_cleaning = [this](const Partition& partition) {
          return running_.contains(partition.topic_partition());
        };
        maintenance_.delete_old_segments(true, [this] { choose(); }, is_cleaning);
      }));
}

std::optional<Result<log::CleanCandidate>> Compaction::candidate(Partition& partition) {
  auto* log = partition.log();
  // A tombstone that went during a move would never reach the copy, which has the key already.
  if (partition.replica().is_moving() || partition.repairs().is_running()) return std::nullopt;
  // Damage may hide a commit marker, and the transaction's records would then be removed as aborted.
  // The cleaner also reads the part of the first segment that lies below the log start.
  if (log && !log->integrity().damaged_ranges().empty()) return std::nullopt;
  if (!log || !log->config().cleanup_compact || uncleanable_.contains(partition.id()) || backs_off(partition))
    return std::nullopt;
  if (running_.contains(partition.topic_partition())) return std::nullopt;
  auto* directory = partitions_.directories().by_path(partition.directory());
  if (!directory || !directory->online()) return std::nullopt;
  const auto& cleaned = directory->state->cleaned;
  const auto checkpoint = cleaned.find(partition.topic_partition());
  auto found = log->cleaner().candidate(checkpoint == cleaned.end() ? std::nullopt : std::optional(checkpoint->second),
                                        context_.now().wall);
  // A replica that has a transaction's records and never gets its marker ends them with the producer's next marker.
  if (found) found->keeps_markers = partition.state().isr().size() < partition.metadata().replicas().size();
  return found;
}

void Compaction::choose() {
  std::vector<std::tuple<bool, double, TopicIdPartition>> due;
  double max_dirty_ratio = 0;
  for (Partition* partition : partitions_.unstalled(Periodic::compaction)) {
    const auto found = candidate(*partition);
    if (found && *found) max_dirty_ratio = std::max(max_dirty_ratio, (*found)->dirty_ratio());
    if (found && !*found) on_failed(*partition, found->error());
    else if (found && (*found)->due(partition->log()->config()))
      due.emplace_back(!(*found)->lag_exceeded, -(*found)->dirty_ratio(), partition->id());
  }
  context_.metrics.max_dirty_percent.set(100 * max_dirty_ratio);
  std::ranges::sort(due);
  for (const auto& one : due) due_.push_back(std::get<TopicIdPartition>(one));
  cleaned_any_ = looking_ = false;
  clean_next();
}

void Compaction::clean_next() {
  if (completions_.is_stopped() || looking_) return;
  last_run_ = context_.now().monotonic;
  context_.cleaners.set_threads(threads());
  while (running_.size() < threads() && !due_.empty()) {
    auto* partition = partitions_.hosted(due_.front());
    due_.pop_front();
    const auto found = partition ? candidate(*partition) : std::nullopt;
    if (found && *found && (*found)->due(partition->log()->config())) clean(*partition, **found);
  }
  if (running_.size() >= threads()) return;
  if (cleaned_any_) look();
  else look_later();
}

void Compaction::end(const log::TopicPartition& name) {
  running_.erase(name);
  clean_next();
}

bool Compaction::backs_off(const Partition& partition) const {
  const auto failure = failures_.find(partition.id());
  if (failure == failures_.end() || planted(Fault::compaction_without_backoff)) return false;
  const MonotonicTime now = context_.now().monotonic;
  if (now < failure->second.retry_at) return true;
  // Another attempt would fill the disk again, and producers would be refused meanwhile.
  constexpr std::chrono::minutes max_wait_for_space{5};
  const auto& too_few = failure->second.usable_bytes;
  if (!too_few || now >= failure->second.retry_at + max_wait_for_space) return false;
  const auto room = room_for(partition);
  return room && *room <= *too_few && *room < partition.log()->segments().bytes();
}

std::optional<uint64_t> Compaction::room_for(const Partition& partition) const {
  return partitions_.directories().room(*partitions_.directories().by_path(partition.directory()));
}

void Compaction::on_failed(Partition& partition, const Error& error) {
  const bool of_disk = error.code == ErrorCode::KAFKA_STORAGE_ERROR;
  if (!of_disk || (io::is_too_many_open_files(error) && planted(Fault::compaction_ends_on_shortage))) {
    logging::server.error("compaction of {} failed: {}", partition.name(), error.message);
    uncleanable_.insert(partition.id());
    if (error.code == ErrorCode::CORRUPT_MESSAGE) partitions_.suspect_damage(partition);
    return;
  }
  Failure& failure = failures_[partition.id()];
  failure.backoff = next_backoff(failure.backoff, std::chrono::seconds(1), std::chrono::seconds(10));
  failure.retry_at = context_.now().monotonic + failure.backoff;
  failure.usable_bytes = io::is_no_space(error) ? room_for(partition) : std::nullopt;
  cleaned_any_ |= planted(Fault::compaction_without_backoff);
  if (!io::is_delayed(error)) {
    context_.lines.complain(
        fmt::format("compaction of {} failed and is tried again later: {}", partition.name(), error.message));
  }
  partitions_.on_storage_error(partition, error);
}

namespace {

// Waits until so many bytes may have been read and written at `rate` per second; none when the rate is without bound. A
// change of the setting counts from the next log on.
log::CleanTask::Pace pace_of(double rate, const io::Clock& clock, const std::atomic<bool>* cancelled) {
  constexpr double unbounded = 1e15;
  if (rate >= unbounded) return {};
  return [rate = std::max(rate, 1.0), &clock, cancelled, start = clock.monotonic()](uint64_t bytes) {
    const auto due = start + std::chrono::duration_cast<Duration>(
                                 std::chrono::duration<double>(std::min(static_cast<double>(bytes) / rate, 86400.0)));
    while (!*cancelled && clock.monotonic() < due)
      std::this_thread::sleep_for(std::min<Duration>(due - clock.monotonic(), std::chrono::milliseconds(50)));
  };
}

size_t dedupe_buffer_bytes(const Context& context) {
  constexpr config::IntegerKey key = "log.cleaner.dedupe.buffer.size";
  const auto bytes = static_cast<size_t>(context.server().values.integer(key));
  const image::Configs& dynamic = context.image().configs;
  const bool is_set = context.server().given.contains(key) || dynamic.of_cluster().contains(key) ||
                      dynamic.of_broker(context.node_id).contains(key);
  return is_set ? bytes : std::min(bytes, context.cleaner_bytes);
}

}  // namespace

void Compaction::clean(Partition& partition, const log::CleanCandidate& candidate) {
  const log::TopicPartition name = partition.topic_partition();
  const auto cancelled =
      running_.emplace(name, Running{partition.id(), context_.now().monotonic}).first->second.cancelled;
  auto begun = partition.log()->cleaner().begin(candidate, context_.now().wall);
  if (!begun) {
    on_failed(partition, begun.error());
    return context_.loop.post([this, name] { end(name); });
  }
  Job job{name, partition.log_id(), partition.lease_folder(), std::move(*begun)};
  const size_t memory = dedupe_buffer_bytes(context_) / threads();
  const double load = context_.server().values.real("log.cleaner.io.buffer.load.factor");
  const double rate =
      context_.server().values.real("log.cleaner.io.max.bytes.per.second") / static_cast<double>(threads());
  context_.cleaners.run([&loop = context_.loop, &clock = context_.clock, cancelled, job = std::move(job), memory, load,
                         rate, done = completions_.bind([this](const Job& ended) { swap_next(ended); })] mutable {
    log::OffsetMap map(memory, load);
    // The swap reports errors.
    std::ignore = job.task->run(map, cancelled.get(), pace_of(rate, clock, cancelled.get()));
    loop.post([done, job = std::move(job)] { done(job); });
  });
}

void Compaction::swap_next(const Job& job) {
  auto* partition = completions_.is_stopped() ? nullptr : partitions_.find_by_log_id(job.log);
  if (!partition || partition->replica().is_moving() || partition->repairs().is_running()) return discard(job);
  if (const auto begun = partition->log()->cleaner().begin_swap(*job.task); !begun) {
    if (begun.error().code == ErrorCode::OPERATION_NOT_ATTEMPTED) {
      logging::server.info("{}", begun.error().message);
      cleaned_any_ = true;  // it may be due again at once
    } else {
      on_failed(*partition, begun.error());
    }
    return discard(job);
  }
  sync_folder(*partition, job,
              [this, job](Partition& same, const Result<void>& synced) { finish_swap(same, job, synced); });
}

// Ends the job. What was not swapped in goes before the next task begins, whose files have the same names.
void Compaction::discard(const Job& job) {
  if (completions_.is_stopped()) return;  // The task's destructor removes them, and no other task begins.
  context_.cleaners.run([this, &loop = context_.loop, job] {
    job.task->discard();
    loop.post([this, name = job.name] { end(name); });
  });
}

// Ends the job if the log is gone meanwhile. Otherwise `then` has to.
void Compaction::sync_folder(Partition& partition, const Job& job,
                             std::function<void(Partition&, const Result<void>&)> then) {
  context_.cleaners.run([this, &loop = context_.loop, &files = context_.files, job = job,
                         folder = partition.log()->folder().directory(), then = std::move(then)] mutable {
    loop.post([this, job = std::move(job), then = std::move(then), synced = files.sync_directory(folder)] {
      if (auto* same = partitions_.find_by_log_id(job.log)) then(*same, synced);
      else discard(job);
    });
  });
}

void Compaction::finish_swap(Partition& partition, const Job& job, const Result<void>& synced) {
  if (const auto swapped = partition.log()->cleaner().finish_swap(synced, context_.now().wall); !swapped) {
    on_failed(partition, swapped.error());
    return discard(job);
  }
  partitions_.collect_removals(partition);
  partitions_.note_damage(partition);
  partitions_.flusher().flush_manifest(partition);
  if (job.task->has_new_segments()) return swap_next(job);
  // A power loss can bring back a replaced segment. Below the checkpoint it would never be compacted again, and its
  // records would outlive their tombstones.
  sync_folder(partition, job, [this, stats = job.task->stats()](Partition& same, const Result<void>& durable) {
    if (durable) on_swap_durable(same, stats);
    else on_failed(same, durable.error());
    end(same.topic_partition());
  });
}

void Compaction::on_swap_durable(Partition& partition, const log::CleanStats& stats) {
  failures_.erase(partition.id());
  cleaned_any_ = true;
  const Running& running = running_.at(partition.topic_partition());
  // A truncation or a repair has come between, and lowers the checkpoint.
  if (*running.cancelled || partition.repairs().is_running()) return;
  context_.metrics.compactions.add();
  context_.metrics.clean_seconds.set(std::chrono::duration<double>(context_.now().monotonic - running.begun).count());
  context_.metrics.recopy_percent.set(100.0 * static_cast<double>(stats.bytes_written) /
                                      static_cast<double>(std::max<uint64_t>(stats.bytes_read, 1)));
  logging::server.info("compacted {} up to {}: {} of {} records and {} of {} bytes are left", partition.name(),
                       stats.end_offset, stats.records_kept, stats.records_read, stats.bytes_kept, stats.bytes_read);
  partitions_.directories().by_path(partition.directory())->state->cleaned[partition.topic_partition()] =
      stats.end_offset;
  partitions_.logs().checkpoints().store(partition.directory(), Checkpoints::cleaned);
  for (int round = 0;
       round < 2 && planted(Fault::markers_dropped_at_once) && partition.log()->config().delete_retention_ms == 0;
       ++round) {
    auto task = partition.log()->cleaner().begin(
        {.first_dirty_offset = stats.end_offset, .first_uncleanable_offset = stats.end_offset}, context_.now().wall);
    log::OffsetMap map(1 << 16, 0.9);
    if (!task || !(*task)->run(map) || !partition.log()->cleaner().finish(**task, context_.now().wall)) break;
  }
}

}  // namespace castellan::store
