// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "replica/manager/recovery/log_recovery.h"

#include "common/base/backoff.h"
#include "common/base/planted_fault.h"
#include "replica/manager/context.h"
#include "replica/manager/replica_manager.h"

#include <cerrno>

namespace castellan::store {

namespace {

constexpr std::chrono::milliseconds lease_poll_interval{10};
constexpr std::chrono::milliseconds first_recovery_backoff{100};
constexpr std::chrono::seconds max_recovery_backoff{2};
constexpr std::chrono::seconds max_backoff_when_broken{30};

using OpenedLog = Result<std::unique_ptr<log::Log>>;

OpenedLog attempt_to_open(Reopening& reopening, io::FileSystem& files, const std::string& folder,
                          const log::LogConfig& config) {
  if (const auto step = std::exchange(reopening.step, nullptr); step && step(reopening))
    return std::move(reopening.log);
  return open_folder(reopening, files, folder, config);
}

}  // namespace

OpenedLog open_folder(Reopening& reopening, io::FileSystem& files, const std::string& folder,
                      const log::LogConfig& config) {
  auto listing = std::exchange(reopening.options.listing, {});
  // Log::open would make an empty one.
  if (listing.empty() && !files.is_directory(folder)) return unexpected(io::storage_error("open", folder, ENOENT));
  log::OpenOptions options = reopening.options;
  if (reopening.log) {
    reopening.log->let_go();
    options = reopening.log->recovery_options(options.now);
    options.known_end = reopening.options.known_end;
    options.only_replica = reopening.options.only_replica;
    options.known_damage = reopening.options.known_damage;
    options.journal = reopening.options.journal;
    options.journal_end = reopening.log->log_end_offset();
  }
  options.rewrite_unsynced |= reopening.sync_failed;
  options.sync_failed = &reopening.sync_failed;
  options.listing = std::move(listing);
  options.cancelled = &reopening.cancelled;
  return log::Log::open(files, folder, config, options);
}

Partition* LogRecovery::waiting_for(const TopicIdPartition& id, const Reopening& reopening) {
  auto* partition = stopped_ || reopening.cancelled ? nullptr : partitions_.hosted(id);
  return partition && partition->reopening().get() == &reopening ? partition : nullptr;
}

void LogRecovery::start_in(Partition& partition, Duration delay, Task then) {
  context_.deadlines.add(
      context_.now().monotonic + delay,
      [this, id = partition.id(), weak = std::weak_ptr(partition.reopening()), then = std::move(then)] {
        const auto reopening = weak.lock();
        if (auto* waiting = reopening ? waiting_for(id, *reopening) : nullptr) start(*waiting);
        if (then) then();
      });
}

// The wait counts as an attempt. A start must not end before it has seen whether each log has lost records.
void LogRecovery::await_lease(Partition& partition) {
  partition.reopening()->options.listing.clear();  // The other task may change the folder.
  ++running_;
  start_in(partition, lease_poll_interval, [this] {
    --running_;
    on_ended();
  });
}

void LogRecovery::retry_later(Partition& partition) {
  if (planted(Fault::offline_log_not_reopened)) return;
  Reopening& reopening = *partition.reopening();
  const Duration limit =
      partition.replica().reopening_cause() == Replica::Cause::broken ? max_backoff_when_broken : max_recovery_backoff;
  reopening.backoff = next_backoff(reopening.backoff, first_recovery_backoff, limit);
  start_in(partition, reopening.backoff);
}

void LogRecovery::start(Partition& partition) {
  const std::shared_ptr<Reopening> reopening = partition.reopening();
  if (stopped_) return;
  if (const auto look_again = std::exchange(reopening->look_again, nullptr)) return look_again(partition);
  if (partition.is_folder_leased()) return await_lease(partition);
  const auto* directory = partitions_.directories().by_path(partition.directory());
  if (!directory->online()) return;
  reopening->options.now = context_.now().wall;
  if (const auto& before = reopening->log; before && before->folder().sync_failed()) {
    // Where nobody else has what the disk may have lost, its offsets are not given out again.
    const auto isr = partition.metadata().isr();
    const bool alone = partition.metadata().replicas().size() < 2 || (isr.size() == 1 && isr[0] == context_.node_id);
    reopening->options.known_end = alone ? before->log_end_offset() : 0;
  }
  partitions_.logs().journals().add_entries_to(reopening->options, partition);
  reopening->running = true;
  ++running_;
  context_.log_loaders.run([this, &loop = context_.loop, &files = context_.files, id = partition.id(), held = reopening,
                            folder = directory->state->folder_path(partition.topic_partition()),
                            config = partitions_.log_config_of(partition)]() mutable {
    OpenedLog opened = attempt_to_open(*held, files, folder, config);
    if (opened) (*opened)->segments().rebuild_missing_indexes(config.index_interval_bytes, held->cancelled);
    loop.post([this, id, held = std::move(held), opened = std::move(opened)] mutable {
      finish(id, *held, std::move(opened));
    });
  });
}

void LogRecovery::finish(const TopicIdPartition& id, Reopening& reopening, Result<std::unique_ptr<log::Log>> opened) {
  reopening.running = false;
  --running_;
  if (auto* partition = waiting_for(id, reopening)) {
    if (!opened) on_failed(*partition, opened.error());
    else if (!on_opened(*partition, std::move(*opened))) retry_later(*partition);
  }
  on_ended();
}

void LogRecovery::stop() {
  stopped_ = true;
  for (const auto& [id, partition] : partitions_.all()) {
    if (partition->reopening()) partition->reopening()->cancelled = true;
  }
}

}  // namespace castellan::store
