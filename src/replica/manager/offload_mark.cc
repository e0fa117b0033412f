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

void warn_if_failed(const Result<void>& result) {
  if (!result) logging::server.warn("{}", result.error().message);
}

// The width is fixed, so that the offset replaces an earlier one whole.
void store_start(Context& context, Partition& partition, int64_t start, std::function<void()> then) {
  auto opened = context.files.open(offload_mark_path(partition), io::OpenMode::create);
  warn_if_failed(opened ? (*opened)->write_at(0, as_bytes(fmt::format("{:020}", start))) : unexpected(opened.error()));
  const std::shared_ptr<io::File> file = std::move(opened).value_or(nullptr);
  const std::string& folder = partition.log()->folder().directory();
  context.workers_for(folder, DiskWork::background_sync)
      .run([&loop = context.loop, &files = context.files, file, folder, then = std::move(then),
            lease = partition.lease_folder()]() mutable {
        if (file) warn_if_failed(file->sync());
        warn_if_failed(files.sync_directory(folder));  // The file may be new.
        loop.post([then = std::move(then), lease = std::move(lease)] { then(); });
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
  if (const auto prefix = partition.missing_prefix()) return store_start(context, partition, prefix->end, [] {});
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

void note_inferred_start(Context& context, Partition& partition, std::function<void()> then) {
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
