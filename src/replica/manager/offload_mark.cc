// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "replica/manager/offload_mark.h"

#include "common/base/parse_number.h"
#include "common/logging/logger.h"
#include "replica/manager/bind_to_log.h"
#include "replica/manager/context.h"
#include "replica/manager/recovery/loss_mark.h"

namespace castellan::store {

namespace {

std::string offload_mark_path(const Partition& partition) { return partition.log()->folder().path(offload_mark_name); }

Result<std::shared_ptr<io::File>> open_mark(io::FileSystem& files, const std::string& path) {
  TRY(std::shared_ptr<io::File> file, files.open(path, io::OpenMode::create));
  return file;
}

// The width is fixed, so that the offset replaces an earlier one whole.
Result<std::shared_ptr<io::File>> write_start(io::FileSystem& files, const std::string& path, int64_t start) {
  TRY(auto file, open_mark(files, path));
  TRY_VOID(file->write_at(0, as_bytes(fmt::format("{:020}", start))));
  return file;
}

Result<void> sync_mark(io::FileSystem& files, io::File& file, const std::string& folder) {
  TRY_VOID(file.sync());
  return files.sync_directory(folder);  // The file may be new.
}

void store_start(Context& context, Partition& partition, int64_t start, std::function<void(const Result<void>&)> then) {
  auto file = write_start(context.files, offload_mark_path(partition), start);
  const std::string& folder = partition.log()->folder().directory();
  context.workers_for(folder, DiskWork::background_sync)
      .run([&loop = context.loop, &files = context.files, file = std::move(file), folder, then = std::move(then),
            lease = partition.lease_folder()]() mutable {
        Result<void> stored = file ? sync_mark(files, **file, folder) : unexpected(file.error());
        loop.post([then = std::move(then), stored = std::move(stored), lease = std::move(lease)] { then(stored); });
      });
}

// Only a log that starts at its first segment can get a gap before that segment.
void set_missing_prefix(Partition& partition, int64_t start) {
  if (start > 0 && start == partition.log()->segments().first_offset())
    partition.set_missing_prefix(MissingPrefix{start, start});
}

bool needs_mark(Partition& partition) {
  return partition.missing_prefix() || partition.log()->local().has_remote_prefix();
}

bool is_settled(Partition& partition) {
  const OffloadMarkAttempts& attempts = partition.offload_mark_attempts();
  return attempts.settled == attempts.latest;
}

Result<void> write_and_sync(io::FileSystem& files, const Partition& partition) {
  const std::string path = offload_mark_path(partition);
  const auto prefix = partition.missing_prefix();
  TRY(const auto file, prefix ? write_start(files, path, prefix->end) : open_mark(files, path));
  return sync_mark(files, *file, partition.log()->folder().directory());
}

void on_attempt_ended(Context& context, ReplicaManager& partitions, Partition& partition, uint32_t attempt,
                      const Result<void>& written) {
  constexpr std::chrono::seconds retry_interval{1};
  OffloadMarkAttempts& attempts = partition.offload_mark_attempts();
  if (written) {
    if (attempt == attempts.latest) attempts.settled = attempt;
    return;
  }
  context.lines.warn(written.error().message);
  // The handling of the error waits too, because it can close the log that the writer's caller still uses.
  const auto retry = [&context, &partitions, attempt, error = written.error()](Partition& same) {
    if (attempt != same.offload_mark_attempts().latest) return;
    partitions.on_storage_error(same, error);
    if (!same.offline()) write_offload_mark_if_needed(context, partitions, same);
  };
  context.deadlines.add(context.now().monotonic + retry_interval, bind_to_log(partitions, partition, retry));
}

}  // namespace

void write_offload_mark(Context& context, ReplicaManager& partitions, Partition& partition) {
  partition.log()->folder().note_changed_names();
  const uint32_t attempt = ++partition.offload_mark_attempts().latest;
  const auto end = [&context, &partitions, attempt](Partition& same, const Result<void>& written) {
    on_attempt_ended(context, partitions, same, attempt, written);
  };
  if (const auto prefix = partition.missing_prefix())
    return store_start(context, partition, prefix->end, bind_to_log(partitions, partition, end));
  const auto created = open_mark(context.files, offload_mark_path(partition));
  end(partition, created ? Result<void>{} : unexpected(created.error()));
}

void write_offload_mark_if_needed(Context& context, ReplicaManager& partitions, Partition& partition) {
  OffloadMarkAttempts& attempts = partition.offload_mark_attempts();
  if (needs_mark(partition)) write_offload_mark(context, partitions, partition);
  else attempts.settled = attempts.latest;
}

void finish_offload_mark(Context& context, Partition& partition) {
  if (is_settled(partition) || !needs_mark(partition)) return;
  if (const auto stored = write_and_sync(context.files, partition); !stored)
    logging::server.error("{} is closed without its offload mark: {}", partition.name(), stored.error().message);
}

Result<void> read_offload_mark(const Context& context, Partition& partition, const std::string& folder,
                               std::span<const io::DirectoryEntry> listing) {
  if (!is_settled(partition)) return {};  // The partition has a later state than the file.
  TRY(const auto text, read_mark(context, folder, listing, offload_mark_name));
  if (const auto start = parse_number<int64_t>(text.value_or("")); start && *start > 0)
    partition.set_missing_prefix(MissingPrefix{*start, *start});
  return {};
}

void apply_offload_mark(Context& context, ReplicaManager& partitions, Partition& partition) {
  const bool had_missing_prefix = partition.missing_prefix().has_value();
  partition.set_missing_prefix(std::nullopt);
  log::Log& log = *partition.log();
  if (had_missing_prefix) set_missing_prefix(partition, log.log_start_offset());
  // The file lacks what this process knew of the log before it was reopened.
  if (!is_settled(partition)) {
    if (!log.config().is_tiered) set_missing_prefix(partition, log.log_start_offset());
    return write_offload_mark_if_needed(context, partitions, partition);
  }
  if (had_missing_prefix || log.segments().first_offset() == 0) return;
  if (!context.files.exists(offload_mark_path(partition)))
    return write_offload_mark_if_needed(context, partitions, partition);
  // Retention may have moved the start of a tiered log, and an unclean leader may not know that yet.
  if (!log.config().is_tiered && !log.local().has_remote_prefix()) note_missing_prefix(context, partitions, partition);
}

void note_missing_prefix(Context& context, ReplicaManager& partitions, Partition& partition) {
  set_missing_prefix(partition, partition.log()->log_start_offset());
  if (partition.missing_prefix() && context.files.exists(offload_mark_path(partition)))
    write_offload_mark(context, partitions, partition);
}

void note_inferred_start(Context& context, Partition& partition, std::function<void(const Result<void>&)> then) {
  const int64_t start = partition.log()->segments().first_offset();
  set_missing_prefix(partition, start);
  store_start(context, partition, start, std::move(then));
}

void forget_missing_prefix(Context& context, Partition& partition) {
  partition.set_missing_prefix(std::nullopt);
  if (partition.log()->local().has_remote_prefix() || !context.files.exists(offload_mark_path(partition))) return;
  if (const auto removed = context.files.remove(offload_mark_path(partition)); !removed)
    logging::server.warn("{}", removed.error().message);
}

}  // namespace castellan::store
