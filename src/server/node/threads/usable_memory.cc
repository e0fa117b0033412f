// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "server/node/threads/usable_memory.h"

#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>

#include "server/node/threads/usable_cpus.h"

namespace castellan::node {

size_t usable_memory() {
  size_t least = static_cast<size_t>(::sysconf(_SC_PHYS_PAGES)) * static_cast<size_t>(::sysconf(_SC_PAGESIZE));
  for (const auto resource : {RLIMIT_DATA, RLIMIT_AS})
    if (rlimit limit{}; ::getrlimit(resource, &limit) == 0) least = std::min<size_t>(least, limit.rlim_cur);
  return std::min(least, cgroup_memory_limit().value_or(least));
}

MemoryLimits memory_limits(const config::ServerConfig& config, size_t usable) {
  // More would let one request hold an event loop for many seconds.
  constexpr size_t one_request_max = size_t{1} << 30;
  // A smaller pool would refuse ordinary Produce requests.
  constexpr size_t all_requests_min = 16 << 20;
  const auto setting_or = [&](config::IntegerKey key, size_t share) {
    const int64_t given = config.values.integer(key);
    return given < 0 ? share : static_cast<size_t>(given);
  };
  const size_t all_requests = std::max(setting_or("castellan.request.memory.max.bytes", usable / 2), all_requests_min);
  const bool is_given = config.values.integer("castellan.request.memory.max.bytes") >= 0;
  const auto frame_max = static_cast<size_t>(config.values.integer("socket.request.max.bytes"));
  const size_t cluster_requests = all_requests / 8;
  // Stored state gets what a smaller pool leaves. A larger pool is the operator's choice, and takes nothing from it.
  const size_t taken = std::min(all_requests + cluster_requests, usable / 16 * 9);
  return {.usable = usable,
          .all_requests = all_requests,
          .one_request = is_given ? all_requests : std::max(one_request_max, 2 * frame_max),
          .cluster_requests = cluster_requests,
          .stored_state = usable / 16 * 15 - taken,
          .fetch_sessions = setting_or("castellan.fetch.session.cache.max.bytes", usable / 8),
          .cleaner = usable / 16,
          .remote_reads = usable / 8};
}

}  // namespace castellan::node
