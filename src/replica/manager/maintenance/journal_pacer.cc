// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "replica/manager/maintenance/journal_pacer.h"

#include "log/directory/partition_metadata.h"
#include "replica/manager/context.h"
#include "replica/manager/recovery/log_recovery.h"
#include "replica/manager/replica_manager.h"

namespace castellan::store {

namespace {

constexpr std::chrono::milliseconds shortest_journal_period{100};
constexpr std::chrono::milliseconds journal_tick{50};
// A pass ends before the journal has grown by this share of its limit.
constexpr double journal_growth_per_pass = 1.0 / 3;

}  // namespace

void JournalPacer::start() {
  for (const auto& directory : partitions_.directories().all()) {
    if (!directory->online()) continue;
    for (const TopicIdPartition& id : partitions_.logs().journals().of(directory->path)->partitions())
      add(directory->path, id);
  }
}

void JournalPacer::add(const std::string& directory, const TopicIdPartition& id) {
  Pass& pass = passes_[directory];
  if (!pass.members.insert(id).second) return;
  pass.order.push_back(id);
  if (pass.members.size() > 1) return;
  pass.last_tick = context_.now().monotonic;
  pass.due = 0;
  schedule(directory);
}

Duration JournalPacer::period() const {
  return std::max(context_.server().milliseconds("log.flush.offset.checkpoint.interval.ms") / 3,
                  shortest_journal_period);
}

void JournalPacer::schedule(const std::string& directory) {
  context_.deadlines.add(context_.now().monotonic + journal_tick, [this, directory] { tick(directory); });
}

// A partition stays in the pass until it has no entries, so a flush that fails or is held is tried again.
void JournalPacer::tick(const std::string& directory) {
  if (is_stopped_ || !partitions_.directories().by_path(directory)->online()) return;
  Pass& pass = passes_[directory];
  const log::Journal& journal = *partitions_.logs().journals().of(directory);
  const log::Journal::Usage usage = journal.usage();
  const MonotonicTime now = context_.now().monotonic;
  const double by_time = std::chrono::duration<double>(now - std::exchange(pass.last_tick, now)) / period();
  const double by_bytes = static_cast<double>(usage.end - std::exchange(pass.last_end, usage.end)) /
                          (static_cast<double>(std::max<uint64_t>(usage.max_bytes, 1)) * journal_growth_per_pass);
  const size_t count = pass.order.size();
  pass.due += static_cast<double>(count) * std::min(1.0, std::max(by_time, by_bytes));
  std::vector<TopicIdPartition> due;
  for (size_t i = 0; i < count && pass.due >= 1; ++i) {
    const TopicIdPartition id = pass.order.front();
    pass.order.pop_front();
    if (!journal.has_entries(id)) {
      pass.members.erase(id);
      continue;
    }
    pass.order.push_back(id);
    due.push_back(id);
    --pass.due;
  }
  pass.due = std::min(pass.due, 1.0);
  if (!pass.order.empty()) schedule(directory);
  // Background flushes run one at a time, and have fallen behind if the journal is half full.
  const bool is_urgent = usage.needed_bytes > usage.max_bytes / 2;
  for (const TopicIdPartition& id : due) {
    if (Partition* partition = partitions_.unstalled(id)) drain(*partition, is_urgent);
  }
}

void JournalPacer::drain(Partition& partition, bool is_urgent) {
  if (partition.offline()) return move_to_folder(partition);
  if (is_urgent) partitions_.flusher().flush_now(partition);
  else partitions_.flusher().flush(partition);
}

// The entries of an offline replica would keep the journal from dropping any later one.
void JournalPacer::move_to_folder(Partition& partition) {
  const auto* directory = partitions_.directories().by_path(partition.directory());
  // A step may hand the old log back without an open, which would leave the file behind.
  const bool is_busy = partition.reopening() && (partition.reopening()->running || partition.reopening()->step);
  if (is_busy || partition.is_folder_leased()) return;
  if (directory == nullptr || !directory->online()) {
    return context_.lines.warn(
        fmt::format("the journal keeps the last records of {}, which is offline: {}. Syncs get slower when the journal "
                    "is full",
                    partition.name(), partition.offline_reason()));
  }
  context_.workers_for(directory->path, DiskWork::checkpoint)
      .run([this, id = partition.id(), folder = directory->state->folder_path(partition.topic_partition()),
            read = partitions_.logs().journals().reader(partition.id(), directory->path),
            lease = partition.lease_folder()]() mutable {
        const auto topic = log::read_partition_metadata(context_.files, folder);
        const Result<void> moved = topic.value_or(std::nullopt) == id.topic
                                       ? log::move_entries_to_folder(context_.files, folder, read)
                                       : fail(ErrorCode::KAFKA_STORAGE_ERROR, "{} is not its folder", folder);
        context_.loop.post([this, id, moved, lease = std::move(lease)] {
          const Partition* same = partitions_.hosted(id);
          if (same == nullptr || !same->offline() || same->lease_folder() != lease) return;
          if (moved) return partitions_.logs().journals().cut(id, 0);
          context_.lines.warn(
              fmt::format("the journal keeps the last records of {}: {}", same->name(), moved.error().message));
        });
      });
}

}  // namespace castellan::store
