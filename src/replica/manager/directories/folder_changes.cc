// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "replica/manager/directories/folder_changes.h"

#include "common/logging/logger.h"
#include "replica/manager/context.h"
#include "replica/manager/directories/folder_marks.h"

namespace castellan::store {

void change_folder_state(Context& context, Partition& partition, FolderEvent event) {
  const FolderState before = partition.replica().folder();
  if (next(before, event) == before) return;
  partition.step(event);
  const FolderState after = partition.replica().folder();
  if (after == FolderState::whole) partition.set_lost_end(0);
  const std::string& folder = partition.log()->folder().directory();
  if (const auto stored = store_folder_state(context.files, folder, before, after); !stored)
    return logging::server.warn("{}", stored.error().message);
  sync_folder_later(context, partition, folder);
}

Result<void> record_loss(Context& context, Partition& partition, const log::Log& log) {
  const FolderState before = partition.replica().folder();
  const std::string& folder = log.folder().directory();
  const int64_t lost_end = std::max(partition.lost_end(), log.lost_end());
  TRY_VOID(store_folder_state(context.files, folder, before, *next(before, FolderEvent::loss_found), lost_end));
  partition.step(FolderEvent::loss_found);
  partition.set_lost_end(lost_end);
  sync_folder_later(context, partition, folder);
  return {};
}

void sync_folder_later(Context& context, const Partition& partition, const std::string& folder) {
  io::FileSystem& files = context.files;
  context.workers_for(folder, DiskWork::background_sync).run([&files, folder, lease = partition.lease_folder()] {
    const auto synced = files.sync_directory(folder);
    if (!synced && !io::is_not_found(synced.error())) logging::server.warn("{}", synced.error().message);
  });
}

}  // namespace castellan::store
