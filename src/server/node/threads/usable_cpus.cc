// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "server/node/threads/usable_cpus.h"

#include <sched.h>

#include <algorithm>
#include <fstream>
#include <thread>

namespace castellan::node {
namespace {

// "max" in v2 and -1 in v1 mean no quota.
std::optional<size_t> cpu_quota_in(const std::string& folder, bool is_v2) {
  int64_t quota = 0;
  int64_t period = 0;
  if (is_v2) {
    std::ifstream(folder + "/cpu.max") >> quota >> period;
  } else {
    std::ifstream(folder + "/cpu.cfs_quota_us") >> quota;
    std::ifstream(folder + "/cpu.cfs_period_us") >> period;
  }
  if (quota <= 0 || period <= 0) return std::nullopt;
  return static_cast<size_t>(((quota - 1) / period) + 1);
}

std::optional<size_t> memory_limit_in(const std::string& folder, bool is_v2) {
  const auto read = [&](const char* file) {
    size_t bytes = 0;
    std::ifstream(folder + file) >> bytes;
    return bytes > 0 ? bytes : SIZE_MAX;
  };
  // Above memory.high the kernel stalls the process.
  const size_t least = is_v2 ? std::min(read("/memory.max"), read("/memory.high")) : read("/memory.limit_in_bytes");
  return least < SIZE_MAX ? std::optional(least) : std::nullopt;
}

std::optional<size_t> least_cgroup_limit(const std::string& root, const std::string& controller,
                                         std::optional<size_t> (*limit_in)(const std::string& folder, bool is_v2)) {
  std::optional<size_t> least;
  std::ifstream groups(root + "/proc/self/cgroup");
  // NUMBER:CONTROLLERS:PATH
  const std::string v1_mount = "/sys/fs/cgroup/" + controller;
  for (std::string line; std::getline(groups, line);) {
    const size_t first = line.find(':');
    const size_t second = line.find(':', first + 1);
    if (second == std::string::npos) continue;
    const std::string controllers = line.substr(first + 1, second - first - 1);
    const bool is_v2 = controllers.empty();
    if (!is_v2 && !("," + controllers + ",").contains("," + controller + ",")) continue;
    const std::string mount = root + (is_v2 ? "/sys/fs/cgroup" : v1_mount);
    // Every ancestor's quota holds too. In a container the mount may be the group itself, whatever its path says.
    for (std::string path = line.substr(second + 1);; path.resize(path.rfind('/'))) {
      if (const auto quota = limit_in(mount + path, is_v2)) least = std::min(*quota, least.value_or(*quota));
      if (!path.contains('/')) break;
    }
  }
  return least;
}

}  // namespace

std::optional<size_t> cgroup_cpu_limit(const std::string& root) {
  return least_cgroup_limit(root, "cpu", cpu_quota_in);
}

std::optional<size_t> cgroup_memory_limit(const std::string& root) {
  return least_cgroup_limit(root, "memory", memory_limit_in);
}

size_t usable_cpus() {
  cpu_set_t mask;
  // It fails on a machine with more CPUs than the type has bits.
  const size_t allowed = ::sched_getaffinity(0, sizeof mask, &mask) == 0 ? static_cast<size_t>(CPU_COUNT(&mask))
                                                                         : std::thread::hardware_concurrency();
  return std::max<size_t>(1, std::min(allowed, cgroup_cpu_limit().value_or(allowed)));
}

}  // namespace castellan::node
