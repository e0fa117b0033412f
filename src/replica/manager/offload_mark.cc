// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "replica/manager/offload_mark.h"

#include "common/base/parse_number.h"
#include "common/logging/logger.h"
#include "replica/manager/context.h"
#include "replica/manager/partitions/partition.h"

namespace castellan::store {

namespace {

std::string offload_mark_path(const Partition& partition) { return partition.log()->folder().path(offload_mark_name); }

// The folder can be deleted or moved while a worker syncs it.
void warn_if_failed(const Result<void>& result) {
  if (!result && !io::is_not_found(result.error())) logging::server.warn("{}", result.error().message);
}

// The width is fixed, so that the offset replaces an earlier one whole.
Result<std::shared_ptr<io::File>> write_start(io::FileSystem& files, const std::string& path, int64_t start) {
  TRY(std::shared_ptr<io::File> file, files.open(path, io::OpenMode::create));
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

}  // namespace

void write_offload_mark(Context& context, Partition& partition) {
  partition.log()->folder().note_changed_names();
  if (const auto prefix = partition.missing_prefix())
    return store_start(context, partition, prefix->end, warn_if_failed);
  if (const auto created = context.files.open(offload_mark_path(partition), io::OpenMode::create); !created)
    logging::server.warn("{}", created.error().message);
}

void read_offload_mark(Context& context, Partition& partition) {
  partition.set_missing_prefix(std::nullopt);
  log::Log& log = *partition.log();
  if (log.segments().first_offset() == 0) return;
  const std::string path = offload_mark_path(partition);
  if (!context.files.exists(path)) {
    if (log.local().has_remote_prefix()) write_offload_mark(context, partition);
    return;
  }
  if (log.local().has_remote_prefix()) return;
  const auto text = context.files.read_file(path);
  const bool has_start = text && parse_number<int64_t>(as_text(*text)) == log.log_start_offset();
  if (has_start) set_missing_prefix(partition, log.log_start_offset());
  // Retention may have moved the start of a tiered log, and an unclean leader may not know that yet.
  else if (!log.config().is_tiered) note_missing_prefix(context, partition);
}

void note_missing_prefix(Context& context, Partition& partition) {
  set_missing_prefix(partition, partition.log()->log_start_offset());
  if (partition.missing_prefix() && context.files.exists(offload_mark_path(partition)))
    write_offload_mark(context, partition);
}

void note_inferred_start(Context& context, Partition& partition, std::function<void(const Result<void>&)> then) {
  const int64_t start = partition.log()->segments().first_offset();
  set_missing_prefix(partition, start);
  store_start(context, partition, start, std::move(then));
}

void forget_missing_prefix(Context& context, Partition& partition) {
  partition.set_missing_prefix(std::nullopt);
  if (partition.log()->local().has_remote_prefix() || !context.files.exists(offload_mark_path(partition))) return;
  warn_if_failed(context.files.remove(offload_mark_path(partition)));
}

}  // namespace castellan::store
