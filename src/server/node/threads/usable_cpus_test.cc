// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "server/node/threads/usable_cpus.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <map>

namespace castellan::node {
namespace usable_cpus_test {

std::optional<size_t> limit_with(const std::map<std::string, std::string>& files,
                                 decltype(&cgroup_cpu_limit) read = cgroup_cpu_limit) {
  const auto root = std::filesystem::temp_directory_path() / ("castellan-cgroups-" + std::to_string(::getpid()));
  for (const auto& [path, text] : files) {
    std::filesystem::create_directories((root / path).parent_path());
    std::ofstream(root / path) << text;
  }
  const auto limit = read(root);
  std::filesystem::remove_all(root);
  return limit;
}

TEST(UsableCpus, the_least_quota_of_a_cgroup_and_its_ancestors_counts_rounded_up) {
  EXPECT_EQ(limit_with({{"proc/self/cgroup", "0::/a/b\n"},
                        {"sys/fs/cgroup/a/b/cpu.max", "800000 100000\n"},
                        {"sys/fs/cgroup/a/cpu.max", "250000 100000\n"},
                        {"sys/fs/cgroup/cpu.max", "max 100000\n"}}),
            3U);
}

TEST(UsableCpus, a_container_has_its_own_group_at_the_mount_point) {
  EXPECT_EQ(limit_with({{"proc/self/cgroup", "0::/\n"}, {"sys/fs/cgroup/cpu.max", "5000 100000\n"}}), 1U);
  EXPECT_EQ(limit_with({{"proc/self/cgroup", "5:cpuset:/x\n4:cpu,cpuacct:/docker/abc\n"},
                        {"sys/fs/cgroup/cpu/cpu.cfs_quota_us", "200000\n"},
                        {"sys/fs/cgroup/cpu/cpu.cfs_period_us", "100000\n"}}),
            2U);
}

TEST(UsableMemory, the_least_limit_of_either_cgroup_version_counts) {
  EXPECT_EQ(limit_with({{"proc/self/cgroup", "0::/a/b\n"},
                        {"sys/fs/cgroup/a/b/memory.max", "max\n"},
                        {"sys/fs/cgroup/a/memory.max", "4096\n"}},
                       cgroup_memory_limit),
            4096U);
  EXPECT_EQ(limit_with({{"proc/self/cgroup", "0::/\n"},
                        {"sys/fs/cgroup/memory.max", "max\n"},
                        {"sys/fs/cgroup/memory.high", "2048\n"}},
                       cgroup_memory_limit),
            2048U);
  EXPECT_EQ(limit_with({{"proc/self/cgroup", "4:memory:/docker/abc\n"},
                        {"sys/fs/cgroup/memory/memory.limit_in_bytes", "8192\n"}},
                       cgroup_memory_limit),
            8192U);
}

TEST(UsableCpus, there_is_no_limit_without_a_readable_quota) {
  EXPECT_EQ(limit_with({}), std::nullopt);
  EXPECT_EQ(limit_with({{"proc/self/cgroup", "nonsense\n0::/\n"}, {"sys/fs/cgroup/cpu.max", "1 0"}}), std::nullopt);
  EXPECT_EQ(limit_with({{"proc/self/cgroup", "1:cpu:/\n"},
                        {"sys/fs/cgroup/cpu/cpu.cfs_quota_us", "-1\n"},
                        {"sys/fs/cgroup/cpu/cpu.cfs_period_us", "100000\n"}}),
            std::nullopt);
}

}  // namespace usable_cpus_test
}  // namespace castellan::node
