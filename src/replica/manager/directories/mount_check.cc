// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "replica/manager/directories/mount_check.h"

namespace castellan::store {

Result<void> check_still_mounted(const io::FileSystem& files, const LogDirectories::Directory& directory) {
  if (!directory.state->meta_properties()) return {};
  const std::string path = io::join(directory.path, log::meta_properties_name);
  // Any other error is left to the write that follows.
  if (const auto found = files.modified_ms(path); found || !io::is_not_found(found.error())) return {};
  return fail(ErrorCode::KAFKA_STORAGE_ERROR, "{} is gone. Mount its disk or restore the file, and restart the broker",
              path);
}

}  // namespace castellan::store
