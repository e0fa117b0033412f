// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "log/integrity/missing_prefix.h"

#include "common/base/check.h"

namespace castellan::log {

Result<void> record_missing_prefix(Log& log, int64_t base_offset) {
  const int64_t end = log.segments().first_offset();
  CHECK(base_offset < end, "{} does not lack offset {}", log.folder().directory(), base_offset);
  io::FileSystem& files = log.folder().files();
  LogFolder folder(files, log.folder().directory(), true);
  Manifest manifest(folder);
  TRY(const auto names, files.list(folder.directory()));
  TRY_VOID(manifest.load(names));
  manifest.record({.base_offset = base_offset, .end_offset = end, .size = SealedSegment::unknown_size});
  FolderSync sync;
  TRY(const auto ticket, manifest.stage(std::max(manifest.content().synced_end, end), log.leader_epochs(), sync));
  for (const auto& file : sync.files) TRY_VOID(file->sync());
  TRY_VOID(manifest.finish(ticket, true));
  return files.sync_directory(folder.directory());
}

}  // namespace castellan::log
