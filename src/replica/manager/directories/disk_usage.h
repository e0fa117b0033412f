// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Measures a log directory for the balancer. Reactor 0.

#pragma once

#include "metadata/balance/disks.h"
#include "replica/manager/context.h"
#include "replica/manager/directories/log_manager.h"
#include "system/io/space_limited_files.h"

namespace castellan::store {

// The directory must be online. The sizes of its replicas are not set. After an error its size is unknown.
inline balance::Disk measure_disk(const Context& context, LogManager& logs,
                                  const LogDirectories::Directory& directory) {
  io::DiskSpace space = context.files.disk_space(directory.path).value_or(io::DiskSpace());
  // Some network file systems report the largest number.
  if (space.total_bytes > uint64_t{balance::unlimited_room}) space = {};
  return {.accepts_replicas = !logs.directories().is_cordoned(directory),
          .total_bytes = static_cast<int64_t>(space.total_bytes),
          .free_bytes = static_cast<int64_t>(space.usable_bytes),
          .reserved_bytes = context.keeps_reserve ? static_cast<int64_t>(io::reserve_bytes(space)) : 0,
          .deleted_bytes = logs.file_remover().pending_bytes(directory.path)};
}

}  // namespace castellan::store
