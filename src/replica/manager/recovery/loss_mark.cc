// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "replica/manager/recovery/loss_mark.h"

#include "common/logging/logger.h"
#include "replica/manager/context.h"
#include "replica/manager/partitions/partition.h"

namespace castellan::store {

namespace {

std::string loss_mark_in(const std::string& folder) { return io::join(folder, "castellan.records-lost"); }

Result<void> change_loss_mark(io::FileSystem& files, const std::string& folder, bool is_marked) {
  if (!is_marked) return files.remove(loss_mark_in(folder));
  TRY_VOID(files.open(loss_mark_in(folder), io::OpenMode::create));
  return {};
}

}  // namespace

bool has_loss_mark(const Context& context, const std::string& folder) {
  return context.files.exists(loss_mark_in(folder));
}

void set_loss_mark(Context& context, Partition& partition, bool is_marked) {
  io::FileSystem& files = context.files;
  const std::string folder = partition.log()->folder().directory();
  if (const auto changed = change_loss_mark(files, folder, is_marked); !changed)
    return logging::server.warn("{}", changed.error().message);
  context.workers_for(folder, DiskWork::background_sync).run([&files, folder, lease = partition.lease_folder()] {
    if (const auto synced = files.sync_directory(folder); !synced) logging::server.warn("{}", synced.error().message);
  });
}

}  // namespace castellan::store
