// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What the checkpoints of the log directories say about partitions.

#include "replica/manager/directories/log_manager.h"
#include "common/logging/logger.h"
#include "replica/manager/context.h"

namespace castellan::store {

namespace {

// True when the partition's entry was above `offset`.
bool lower(log::OffsetsByPartition& offsets, const Partition& partition, int64_t offset) {
  const auto entry = offsets.find(partition.topic_partition());
  if (entry == offsets.end() || entry->second <= offset) return false;
  entry->second = offset;
  return true;
}

}  // namespace

LogManager::LogManager(Context& context, OnFailed on_failed)
    : context_(context),
      on_failed_(std::move(on_failed)),
      directories_(context),
      checkpoints_(context, directories_),
      journals_(context, directories_),
      remover_(context),
      kept_(context.files),
      strays_(context, directories_, remover_, kept_),
      new_folders_(context, directories_, checkpoints_),
      write_back_(context) {
  checkpoints_.on_failed = journals_.on_failed = new_folders_.on_failed = on_failed_;
}

Result<void> LogManager::open() {
  directories_.open();
  TRY_VOID(journals_.open());
  if (directories_.roomiest() != nullptr) return {};
  const Directory& first = *directories_.all().front();
  return fail(ErrorCode::KAFKA_STORAGE_ERROR, "none of log.dirs can be used: {}: {}", first.path, first.offline_reason);
}

unsigned LogManager::checkpoints_before_append(const Partition& partition) {
  const auto* directory = directories_.by_path(partition.directory());
  if (!directory || !directory->online() || checkpoints_.failure(directory->path)) return 0;
  if (partition.replica().awaits_recovery_point()) return Checkpoints::recovery_points;
  const bool is_new =
      !partition.replica().is_sealed() && !directory->state->made(partition.id().topic, partition.index());
  return is_new && directory->state->needs_purge(partition.topic_partition()) ? unsigned{Checkpoints::purge} : 0;
}

unsigned LogManager::lower_checkpoints(const Partition& partition) {
  const log::Log& log = *partition.log();
  auto& state = *directories_.by_path(partition.directory())->state;
  unsigned files = 0;
  if (lower(state.recovery_points, partition, log.recovery_point())) files |= Checkpoints::recovery_points;
  if (lower(state.log_starts, partition, log.log_start_offset())) files |= Checkpoints::log_starts;
  if (lower(state.high_watermarks, partition, log.log_end_offset())) files |= Checkpoints::high_watermarks;
  if (lower(state.cleaned, partition, log.segments().active_offset())) files |= Checkpoints::cleaned;
  return files;
}

bool LogManager::lower_cleaner_checkpoint(const Partition& partition, int64_t offset, Checkpoints::Stored stored) {
  auto& state = *directories_.by_path(partition.directory())->state;
  if (!state.cleaned.contains(partition.topic_partition())) return false;
  lower(state.cleaned, partition, offset);  // if it is that low already, the file may not be
  checkpoints_.store(partition.directory(), Checkpoints::cleaned, std::move(stored));
  return true;
}

size_t LogManager::purge(const std::vector<log::TopicPartition>& names, const Checkpoints::Stored& ended) {
  size_t writes = 0;
  for (const auto& directory : directories_.all()) {
    const auto is_stale = [&](const auto& name) { return directory->state->needs_purge(name); };
    if (!directory->online() || std::ranges::none_of(names, is_stale)) continue;
    if (checkpoints_.failure(directory->path)) continue;  // no metadata waits for space
    ++writes;
    checkpoints_.store(directory->path, Checkpoints::purge, ended, Checkpoints::Wait::one_attempt);
  }
  return writes;
}

void LogManager::close(Directory& directory, std::optional<int64_t> broker_epoch) {
  const auto keep = [&](const Result<void>& written) {
    if (written) return;
    logging::server.error("{}", written.error().message);
    broker_epoch.reset();
  };
  keep(new_folders_.finish_all(directory));
  keep(directory.state->write_recovery_points());
  keep(directory.state->write_log_starts());
  keep(directory.state->write_high_watermarks());
  // A journal that stays has only records that the logs have too.
  if (const auto removed = broker_epoch ? journals_.of(directory.path)->remove_if_empty() : Result<void>{}; !removed)
    logging::server.warn("{}", removed.error().message);
  if (broker_epoch) keep(directory.state->end(*broker_epoch));
}

}  // namespace castellan::store
