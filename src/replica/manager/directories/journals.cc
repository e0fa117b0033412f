// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "replica/manager/directories/journals.h"

#include "common/logging/logger.h"
#include "common/metrics/table.h"
#include "log/directory/partition_metadata.h"
#include "replica/manager/context.h"

namespace castellan::store {

namespace {

constexpr uint64_t default_journal_bytes = 256 << 20;
constexpr std::chrono::seconds journal_retry_interval{1};
constexpr std::array journal_write_bounds{0.0001, 0.00025, 0.0005, 0.001, 0.0025, 0.005, 0.01,
                                          0.025,  0.05,    0.1,    0.25,  1.0,    10.0};

// A topic is synced only if each directory says so. They differ after a crash between their writes.
std::optional<wire::SyncedRun> merge_runs(const std::vector<std::optional<wire::SyncedRun>>& runs) {
  std::set<TopicId> topics;
  for (const auto& run : runs) {
    if (!run || run->broker_epoch != runs.front()->broker_epoch) return std::nullopt;
    topics.insert_range(run->unsynced_topics);
  }
  return wire::SyncedRun{runs.front()->broker_epoch, {topics.begin(), topics.end()}};
}

}  // namespace

Result<void> Journals::open() {
  std::vector<std::optional<wire::SyncedRun>> runs;
  for (const auto& directory : directories_.all()) {
    const auto run = directory->online() ? open(*directory) : std::nullopt;
    // A shortage passes, and the directory would stay offline until the next start.
    if (!run && io::is_shortage(run.error())) return unexpected(run.error());
    if (!run) directories_.set_offline(*directory, run.error().message);
    runs.push_back(run.value_or(std::nullopt));
  }
  previous_run_ = merge_runs(runs);
  return {};
}

Result<std::optional<wire::SyncedRun>> Journals::open(LogDirectories::Directory& directory) {
  TRY(log::StoredJournal stored, log::read_journal(context_.files, directory.path));
  OpenJournal& open = journals_.emplace_back(&directory);
  open.is_damaged = !stored.damage.empty();
  context_.metrics.registry.counter(metric::castellan_journal_damaged_total, {{"logDirectory", directory.path}})
      .add(open.is_damaged ? 1 : 0);
  if (open.is_damaged) {
    logging::server.error(
        "{}. The last records of {} may be lost. Its replicas are compared with the others before they lead. Check the "
        "disk",
        stored.damage, directory.path);
  }
  // Beside the mark of a clean shutdown, the journal is that of an earlier run.
  const bool counts = stored.header && !open.is_damaged && !directory.state->clean_shutdown();
  auto run = counts ? stored.header->run : std::nullopt;
  open.journal = std::make_unique<log::Journal>(
      log::Journal::Surroundings{context_.files, context_.clock,
                                 context_.workers_for(directory.path, DiskWork::journal),
                                 context_.workers_for(directory.path, DiskWork::background_sync), listener_for(open)},
      directory.path, limits_for(directory.path), std::move(stored), context_.journal_id);
  return run;
}

log::JournalLimits Journals::limits_for(const std::string& directory) const {
  const int64_t given = context_.static_server().values.integer("castellan.log.journal.max.bytes");
  if (given >= 0) return log::JournalLimits::of(static_cast<uint64_t>(given));
  const uint64_t volume = context_.files.disk_space(directory).value_or(io::DiskSpace{}).total_bytes;
  return log::JournalLimits::of(volume == 0 ? default_journal_bytes : std::min(default_journal_bytes, volume / 50));
}

log::Journal::Listener Journals::listener_for(OpenJournal& open) {
  metrics::Registry& registry = context_.metrics.registry;
  const metrics::Labels labels{{"logDirectory", open.directory->path}};
  auto& seconds = registry.histogram(metric::castellan_journal_write_seconds, journal_write_bounds, labels);
  auto& written = registry.counter(metric::castellan_journal_written_bytes_total, labels);
  auto& fill = registry.gauge(metric::castellan_journal_fill_ratio, labels);
  const auto measure_fill = [&open, &fill] {
    const log::Journal::Usage usage = open.journal->usage();
    fill.set(static_cast<double>(usage.needed_bytes) / static_cast<double>(std::max<uint64_t>(usage.max_bytes, 1)));
  };
  using Receipts = std::vector<log::JournalReceipt>;
  return {.on_written =
              [this, &open, &seconds, &written, measure_fill](Receipts receipts, uint64_t bytes, Duration took) {
                context_.loop.post([this, &open, receipts = std::move(receipts), took] {
                  open.directory->sync_times.add(context_.clock.monotonic(), took);
                  on_written(open.directory->path, receipts);
                });
                seconds.observe(std::chrono::duration<double>(took).count());
                written.add(bytes);
                measure_fill();
              },
          .on_write_failed =
              [this, &open](Receipts receipts, const Error& error) {
                context_.loop.post([this, &open, receipts = std::move(receipts), error] {
                  if (io::is_shortage(error)) context_.lines.warn(error.message + ". Each log is synced by itself");
                  fail(open, error);
                  on_not_written(receipts);
                });
              },
          .on_header_stored =
              [this, measure_fill] {
                measure_fill();
                context_.loop.post([this] { on_header_stored(); });
              },
          .on_upkeep_failed =
              [this, &open](const Error& error) { context_.loop.post([this, &open, error] { fail(open, error); }); }};
}

// A journal without space or a descriptor refuses entries meanwhile, and the logs are flushed instead.
void Journals::fail(OpenJournal& open, const Error& error) {
  if (!io::is_shortage(error)) return on_failed(*open.directory, error);
  if (std::exchange(open.is_resume_due, true)) return;
  context_.deadlines.add(context_.now().monotonic + journal_retry_interval, [&open] {
    open.is_resume_due = false;
    if (open.directory->online()) open.journal->resume();
  });
}

log::Journal* Journals::of(std::string_view directory) {
  for (const OpenJournal& open : journals_) {
    if (open.journal->directory() == directory) return open.journal.get();
  }
  return nullptr;
}

std::vector<log::Journal*> Journals::online() const {
  std::vector<log::Journal*> found;
  for (const OpenJournal& open : journals_) {
    if (open.directory->online()) found.push_back(open.journal.get());
  }
  return found;
}

bool Journals::has_entries(const TopicIdPartition& id) const {
  return std::ranges::any_of(
      journals_, [&id](const OpenJournal& open) { return open.directory->online() && open.journal->has_entries(id); });
}

bool Journals::has_entries_of_crash(const TopicIdPartition& id, const LogDirectories::Directory& directory) const {
  return std::ranges::any_of(journals_, [&](const OpenJournal& open) {
    return open.directory == &directory && directory.online() && !directory.state->clean_shutdown() &&
           open.journal->has_entries(id);
  });
}

void Journals::add_entries_to(log::OpenOptions& options, const Partition& partition) const {
  options.journal = has_entries(partition.id()) ? reader(partition.id(), partition.directory()) : nullptr;
  options.is_journal_damaged = std::ranges::any_of(journals_, [&partition](const OpenJournal& open) {
    return open.is_damaged && open.directory->path == partition.directory();
  });
}

log::ReadEntries Journals::reader(const TopicIdPartition& id, std::string_view directory) const {
  auto journals = online();
  std::ranges::stable_partition(journals, [directory](const auto* one) { return one->directory() == directory; });
  return [id, journals = std::move(journals)](const log::VisitEntry& visit) -> Result<void> {
    for (const log::Journal* journal : journals) TRY_VOID(journal->read_entries(id, visit));
    return {};
  };
}

void Journals::cut(const TopicIdPartition& id, int64_t offset) {
  for (log::Journal* journal : online()) journal->cut(id, offset);
}

void Journals::release(const TopicIdPartition& id, int64_t offset) {
  for (log::Journal* journal : online()) journal->release(id, offset);
}

bool Journals::is_assigned(const TopicIdPartition& id) const {
  const image::Partition* metadata = context_.image().topics.partition({id.topic, id.index});
  return metadata != nullptr && image::contains(metadata->replicas(), context_.node_id);
}

void Journals::copy_to_stray(const std::string& folder, int32_t index) {
  const auto topic = log::read_partition_metadata(context_.files, folder).value_or(std::nullopt);
  const TopicIdPartition id{topic.value_or(TopicId{}), index};
  if (!has_entries(id)) return;
  const std::string directory = io::parent(folder);
  log::ReadEntries read = reader(id, directory);
  if (is_assigned(id)) {
    // The entries of this directory belong to its live folder, or else to the stray, which was that folder.
    const log::TopicPartition name{context_.image().topics.topic(id.topic)->name, index};
    if (context_.files.is_directory(directories_.by_path(directory)->state->folder_path(name))) return;
    read = std::bind_front(&log::Journal::read_entries, of(directory), id);
  }
  const auto copy = [&files = context_.files, folder, read] {
    return log::move_entries_to_folder(files, folder, read);
  };
  if (!has_started_) return on_copied(id, folder, copy());
  context_.workers_for(folder, DiskWork::checkpoint).run([this, id, folder, copy] {
    context_.loop.post([this, id, folder, copied = copy()] { on_copied(id, folder, copied); });
  });
}

void Journals::on_copied(const TopicIdPartition& id, const std::string& folder, const Result<void>& copied) {
  if (copied) {
    // During the start, another stray may belong to the same partition.
    if (has_started_ && !is_assigned(id)) cut(id, 0);
    if (!has_started_ && is_assigned(id)) of(io::parent(folder))->cut(id, 0);
    return;
  }
  not_copied_.insert(id);
  logging::server.error("the journal keeps the last records of {} until this broker starts again: {}", folder,
                        copied.error().message);
}

void Journals::finish_start() {
  has_started_ = true;
  for (log::Journal* journal : online()) {
    for (const TopicIdPartition& id : journal->partitions()) {
      if (!is_assigned(id) && !not_copied_.contains(id)) journal->cut(id, 0);
    }
  }
}

void Journals::store_run(const std::optional<wire::SyncedRun>& run) {
  for (log::Journal* journal : online()) journal->store_run(run);
}

bool Journals::is_run_stored() const { return std::ranges::all_of(online(), &log::Journal::is_run_stored); }

void Journals::stop() {
  for (const OpenJournal& open : journals_) open.journal->stop();
}

}  // namespace castellan::store
