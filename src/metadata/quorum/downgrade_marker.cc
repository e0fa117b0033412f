// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/quorum/downgrade_marker.h"

#include "log/metadata_snapshot.h"

namespace castellan::quorum {
namespace {

std::string marker_path(const std::string& folder) { return io::join(folder, "downgrade-in-progress"); }

}  // namespace

bool has_downgrade_marker(const io::FileSystem& files, const std::string& folder) {
  return files.exists(marker_path(folder));
}

Result<void> write_downgrade_marker(io::FileSystem& files, const std::string& folder) {
  TRY(const auto file, files.open(marker_path(folder), io::OpenMode::create));
  TRY_VOID(file->sync());
  return files.sync_directory(folder);
}

Result<void> remove_bootstrap_checkpoint(io::FileSystem& files, const std::string& folder) {
  const std::string directory = io::parent(folder);
  const std::string path = io::join(directory, "bootstrap.checkpoint");
  if (!files.exists(path)) return {};
  TRY_VOID(files.remove(path));
  return files.sync_directory(directory);
}

Result<void> finish_downgrade_files(io::FileSystem& files, const std::string& folder, Offset log_start) {
  TRY_VOID(remove_bootstrap_checkpoint(files, folder));
  TRY(const auto ids, log::list_snapshots(files, folder));
  for (const log::SnapshotId id : ids) {
    // Not by a rename, which may need space. Retention may delete the same file meanwhile: absent is success.
    if (id.end_offset < log_start.value) TRY_VOID(files.remove(log::snapshot_path(folder, id)));
  }
  TRY_VOID(files.sync_directory(folder));
  return files.remove(marker_path(folder));
}

}  // namespace castellan::quorum
