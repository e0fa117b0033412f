// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// How much memory this process may use, and the shares of it that its parts get.
//
// Plain functions; any thread.

#pragma once

#include "common/config/server_config.h"

namespace castellan::node {

// Returns the least of the machine's memory, the limits of the process's cgroups, and its limits on data and address
// space.
size_t usable_memory();

// The budget. The limits of requests and of stored state add up to less than the usable memory. The other parts count
// towards the limit of stored state, and their sum is below it.
struct MemoryLimits {
  size_t usable = 0;
  size_t all_requests = 0;
  size_t one_request = 0;
  size_t cluster_requests = 0;  // beside all_requests
  size_t stored_state = 0;
  size_t fetch_sessions = 0;
  size_t cleaner = 0;  // the most that the default of log.cleaner.dedupe.buffer.size may be
  size_t remote_reads = 0;
};

// Applies the settings, whose default is a share of `usable` bytes.
MemoryLimits memory_limits(const config::ServerConfig& config, size_t usable);

}  // namespace castellan::node
