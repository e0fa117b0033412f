// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "server/node/descriptors.h"

#include <sys/resource.h>

#include <algorithm>
#include <climits>

namespace castellan::node {

void raise_descriptor_limit() {
  rlimit limit{};
  if (::getrlimit(RLIMIT_NOFILE, &limit) != 0 || limit.rlim_cur == limit.rlim_max) return;
  limit.rlim_cur = limit.rlim_max;
  ::setrlimit(RLIMIT_NOFILE, &limit);
}

DescriptorShares descriptor_shares() {
  rlimit limit{};
  if (::getrlimit(RLIMIT_NOFILE, &limit) != 0 || limit.rlim_cur > INT_MAX) return {INT_MAX, INT_MAX, INT_MAX};
  const int all = static_cast<int>(limit.rlim_cur);
  const int kept = std::min(all / 8, 256);
  return {.clients = all - 3 * kept, .controllers = all - 2 * kept, .partitions = all - kept};
}

}  // namespace castellan::node
