// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "server/node/security/closed_directories.h"

#include "common/logging/logger.h"
#include "log/directory/topic_partition.h"
#include "system/io/posix/file_access.h"

namespace castellan::node {
namespace {

bool try_to_close(const std::string& path) {
  const auto closed = io::deny_access_to_others(path);
  if (!closed) logging::server.info("{}. Other users can read the files that allow it", closed.error().message);
  return closed.has_value();
}

}  // namespace

void close_to_other_users(const io::FileSystem& files, const std::string& directory) {
  if (!io::is_readable_by_others(directory)) return;
  std::vector<std::string> folders;
  bool is_shared = false;
  for (const auto& entry : files.list(directory).value_or(std::vector<io::DirectoryEntry>())) {
    if (!entry.is_directory || entry.name == "lost+found") continue;
    if (log::parse_folder_name(entry.name)) folders.push_back(io::join(directory, entry.name));
    else is_shared = true;
  }
  if (!is_shared && io::deny_access_to_others(directory)) return;
  for (const std::string& folder : folders) {
    if (!try_to_close(folder)) return;
  }
}

}  // namespace castellan::node
