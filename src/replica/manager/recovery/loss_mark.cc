// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "replica/manager/recovery/loss_mark.h"

#include "common/base/parse_number.h"
#include "common/logging/logger.h"
#include "log/directory/partition_folder.h"
#include "log/segment.h"
#include "replica/manager/context.h"
#include "replica/manager/partitions/partition.h"

namespace castellan::store {

namespace {

constexpr std::string_view lost_records_mark = "castellan.records-lost";
constexpr std::string_view unconfirmed_mark = "castellan.archive-unchecked";

Result<void> create_or_remove_mark(io::FileSystem& files, const std::string& path, bool is_marked) {
  if (!is_marked) return files.remove(path);
  TRY_VOID(files.open(path, io::OpenMode::create));
  return {};
}

// Starts a sync of the folder, or logs why its mark did not change.
void finish_mark_change(Context& context, Partition& partition, const Result<void>& changed) {
  if (!changed) return logging::server.warn("{}", changed.error().message);
  io::FileSystem& files = context.files;
  const std::string folder = partition.log()->folder().directory();
  context.workers_for(folder, DiskWork::background_sync).run([&files, folder, lease = partition.lease_folder()] {
    if (const auto synced = files.sync_directory(folder); !synced) logging::server.warn("{}", synced.error().message);
  });
}

void set_folder_mark(Context& context, Partition& partition, std::string_view name, bool is_marked) {
  const std::string path = partition.log()->folder().path(name);
  finish_mark_change(context, partition, create_or_remove_mark(context.files, path, is_marked));
}

// Ends the mark of lost records. That mark also tells the next start to distrust the stored high watermark, so it
// becomes the log's .maybe-committed file. The disk may have refused that file, or may not have synced it yet. A rename
// is atomic, and needs no inode and no file descriptor.
Result<void> end_lost_records_mark(io::FileSystem& files, const log::Log& log) {
  const std::string mark = log.folder().path(lost_records_mark);
  if (log.maybe_committed_end() == 0) return files.remove(mark);
  const std::string name = log::segment_file_name(log.maybe_committed_end(), log::maybe_committed_suffix);
  return files.rename(mark, log.folder().path(name));
}

// After a restart, a tiered replica on a new disk would otherwise look like one of a partition without records.
std::string_view folder_mark_of(const Partition& partition) {
  switch (partition.replica().folder()) {
    case Replica::Folder::shortened: return lost_records_mark;
    case Replica::Folder::recreated: return partition.config().remote.is_enabled ? lost_records_mark : "";
    case Replica::Folder::unconfirmed: return unconfirmed_mark;
    default: return "";
  }
}

// Returns the content of a mark file, or nothing if it does not exist. `listing` is empty if the entries are unknown.
Result<std::optional<std::string>> read_mark(const Context& context, const std::string& folder,
                                             std::span<const io::DirectoryEntry> listing, std::string_view name) {
  if (!listing.empty() && !log::has_entry(listing, name)) return std::nullopt;
  const auto bytes = context.files.read_file(io::join(folder, name));
  if (bytes) return std::string(as_text(*bytes));
  if (io::is_not_found(bytes.error())) return std::nullopt;
  return unexpected(bytes.error());
}

}  // namespace

Result<void> read_loss_mark(const Context& context, Partition& partition, const std::string& folder,
                            std::span<const io::DirectoryEntry> listing) {
  TRY(const auto lost, read_mark(context, folder, listing, lost_records_mark));
  if (lost) {
    partition.step(Replica::FolderMissing{Replica::Folder::shortened});
    partition.set_lost_end(std::max(partition.lost_end(), parse_number<int64_t>(*lost).value_or(0)));
    return {};
  }
  TRY(const auto unconfirmed, read_mark(context, folder, listing, unconfirmed_mark));
  if (unconfirmed) partition.step(Replica::FolderMissing{Replica::Folder::unconfirmed});
  return {};
}

Result<void> create_loss_mark(io::FileSystem& files, const std::string& folder) {
  return create_or_remove_mark(files, io::join(folder, lost_records_mark), true);
}

void store_lost_end(Context& context, Partition& partition) {
  const log::Log& log = *partition.log();
  mark_folder(context, partition, Replica::Folder::shortened);
  partition.set_lost_end(std::max(partition.lost_end(), log.lost_end()));
  const std::string text = std::to_string(partition.lost_end());
  if (const auto stored = context.files.replace_file(log.folder().path(lost_records_mark), as_bytes(text)); !stored)
    logging::server.warn("{}", stored.error().message);
}

void write_loss_mark(Context& context, Partition& partition) {
  if (const auto name = folder_mark_of(partition); !name.empty()) set_folder_mark(context, partition, name, true);
}

void mark_folder(Context& context, Partition& partition, Replica::Folder state) {
  if (partition.replica().folder() == state) return;
  partition.step(Replica::FolderMissing{state});
  write_loss_mark(context, partition);
}

void mark_in_sync(Context& context, Partition& partition) {
  if (partition.replica().folder() == Replica::Folder::present) return;
  const log::Log& log = *partition.log();
  if (context.files.exists(log.folder().path(lost_records_mark)))
    finish_mark_change(context, partition, end_lost_records_mark(context.files, log));
  if (context.files.exists(log.folder().path(unconfirmed_mark)))
    set_folder_mark(context, partition, unconfirmed_mark, false);
  partition.set_lost_end(0);
  partition.step(Replica::InSync{});
}

bool must_be_replaced(const Context& context, const Partition& partition, const image::Partition& metadata) {
  return partition.has_lost_history() && metadata.leader() != no_node && metadata.leader() != context.node_id;
}

Result<void> copy_lost_history_mark(io::FileSystem& files, const Partition& partition, const std::string& copy) {
  const std::string path = io::join(copy, log::lost_history_mark);
  if (!partition.has_lost_history() && !files.exists(path)) return {};
  return create_or_remove_mark(files, path, partition.has_lost_history());
}

void end_lost_history(Context& context, Partition& partition) {
  if (!partition.has_lost_history() || !partition.leads() || partition.offline()) return;
  set_folder_mark(context, partition, log::lost_history_mark, false);
  partition.set_lost_history(false);
}

}  // namespace castellan::store
