// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "system/io/posix/volume_limits.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>

namespace castellan::io::volume_limits_test {

bool is_reliable(const std::string& mounts, const std::string& directory = "/usr/share", int quotas_in_use = 0) {
  const std::string proc = testing::TempDir() + "castellan-proc-" + std::to_string(::getpid());
  for (const auto* folder : {"/self", "/sys/fs/quota"}) std::filesystem::create_directories(proc + folder);
  std::ofstream(proc + "/self/mounts") << mounts;
  std::ofstream(proc + "/sys/fs/quota/allocated_dquots") << quotas_in_use;
  const bool result = is_free_space_reliable(directory, proc);
  std::filesystem::remove_all(proc);
  return result;
}

TEST(VolumeLimits, only_known_file_systems_without_quotas_are_reliable) {
  for (const std::string mount : {"ext4 rw", "xfs rw,inode64,noquota", "tmpfs rw,size=8k"})
    EXPECT_TRUE(is_reliable("none / " + mount + " 0 0\n")) << mount;
  for (const std::string mount : {"ext4 rw,usrjquota=aquota.user", "xfs rw,prjquota", "zfs rw", "btrfs rw", "nfs4 rw"})
    EXPECT_FALSE(is_reliable("none / " + mount + " 0 0\n")) << mount;
}

TEST(VolumeLimits, the_innermost_and_latest_mount_decides) {
  EXPECT_FALSE(is_reliable("none /usr zfs rw 0 0\nnone / ext4 rw 0 0\n"));
  EXPECT_TRUE(is_reliable("none /usr zfs rw 0 0\nnone /usr xfs rw 0 0\nnone /usr/sh zfs rw 0 0\n"));
}

TEST(VolumeLimits, an_unknown_volume_is_not_reliable) {
  EXPECT_FALSE(is_reliable(""));
  EXPECT_FALSE(is_reliable("none / ext4 rw 0 0\n", "/proc/missing"));
  EXPECT_FALSE(is_free_space_reliable("/", "/proc/missing"));
}

TEST(VolumeLimits, ext4_may_have_a_quota_without_a_mount_option) {
  EXPECT_FALSE(is_reliable("none / ext4 rw 0 0\n", "/", 1));
  EXPECT_TRUE(is_reliable("none / xfs rw,noquota 0 0\n", "/", 1));
}

}  // namespace castellan::io::volume_limits_test
