// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "system/io/posix/volume_limits.h"

#include <linux/magic.h>
#include <mntent.h>
#include <sys/vfs.h>

#include <filesystem>
#include <fstream>
#include <vector>

#include "system/io/paths.h"

namespace castellan::io {

namespace {

bool has_quota(const mntent& mount, const std::string& proc) {
  if (std::string_view(mount.mnt_opts).contains("quota") && ::hasmntopt(&mount, "noquota") == nullptr) return true;
  // quotaon(8) can enable the quotas of ext4 without a mount option. This count covers all volumes of the machine.
  // quotactl(2) would be exact, but a service's system call filter may end the process for it.
  int64_t in_use = 0;
  std::ifstream(proc + "/sys/fs/quota/allocated_dquots") >> in_use;
  return in_use > 0 && std::string_view(mount.mnt_type) == "ext4";
}

}  // namespace

bool is_free_space_reliable(const std::string& directory, const std::string& proc) {
  std::error_code error;
  const std::string path = std::filesystem::canonical(directory, error);
  FILE* table = error ? nullptr : ::setmntent((proc + "/self/mounts").c_str(), "re");
  if (table == nullptr) return false;
  bool is_reliable = false;
  size_t longest = 0;
  std::vector<char> line(64 << 10);
  for (mntent mount{}; ::getmntent_r(table, &mount, line.data(), static_cast<int>(line.size())) != nullptr;) {
    const std::string_view point = mount.mnt_dir, type = mount.mnt_type;
    if (!is_within(path, point) || point.size() < longest) continue;
    longest = point.size();
    is_reliable = (type == "ext4" || type == "xfs" || type == "tmpfs") && !has_quota(mount, proc);
  }
  ::endmntent(table);
  return is_reliable;
}

bool is_in_memory(const std::string& directory) {
  struct statfs volume{};
  return ::statfs(directory.c_str(), &volume) == 0 && (volume.f_type == TMPFS_MAGIC || volume.f_type == RAMFS_MAGIC);
}

}  // namespace castellan::io
