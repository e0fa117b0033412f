// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "replica/manager/offload_mark.h"

#include "common/base/parse_number.h"
#include "common/logging/logger.h"
#include "replica/manager/context.h"
#include "replica/manager/partitions/partition.h"

namespace castellan::store {

namespace {

std::string offload_mark_path(const Partition& partition) {
  return partition.log()->folder().path("castellan.offloaded");
}

// The width is fixed, so that the offset replaces an earlier one whole.
Result<void> write_mark(io::FileSystem& files, const Partition& partition, std::optional<int64_t> unconfirmed_start) {
  TRY(const auto file, files.open(offload_mark_path(partition), io::OpenMode::create));
  if (!unconfirmed_start) return {};
  return file->write_at(0, as_bytes(fmt::format("{:020}", *unconfirmed_start)));
}

Result<void> sync_mark(io::FileSystem& files, const std::string& path) {
  TRY(const auto file, files.open(path, io::OpenMode::read_write));
  return file->sync();
}

void warn_if_failed(const Result<void>& result) {
  if (!result) logging::server.warn("{}", result.error().message);
}

// Only a log that starts at its first segment can get a gap before that segment.
void set_missing_prefix(Partition& partition, int64_t start) {
  if (start > 0 && start == partition.log()->segments().first_offset())
    partition.set_missing_prefix(MissingPrefix{start, start});
}

}  // namespace

void write_offload_mark(Context& context, Partition& partition) {
  partition.log()->folder().note_changed_names();
  const auto start = partition.missing_prefix().transform([](MissingPrefix prefix) { return prefix.end; });
  warn_if_failed(write_mark(context.files, partition, start));
  if (!start) return;
  const auto sync = [&files = context.files, path = offload_mark_path(partition), lease = partition.lease_folder()] {
    // A leader may have confirmed the start meanwhile, which removes the file.
    if (const auto synced = sync_mark(files, path); !synced && files.exists(path)) warn_if_failed(synced);
  };
  context.workers_for(partition.log()->folder().directory(), DiskWork::background_sync).run(sync);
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

void note_inferred_start(Context& context, Partition& partition, int64_t start) {
  if (start != partition.log()->segments().first_offset()) return;
  set_missing_prefix(partition, start);
  const auto written = write_mark(context.files, partition, start);
  warn_if_failed(written ? sync_mark(context.files, offload_mark_path(partition)) : written);
}

void forget_missing_prefix(Context& context, Partition& partition) {
  partition.set_missing_prefix(std::nullopt);
  if (partition.log()->local().has_remote_prefix() || !context.files.exists(offload_mark_path(partition))) return;
  warn_if_failed(context.files.remove(offload_mark_path(partition)));
}

}  // namespace castellan::store
