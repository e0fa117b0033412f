// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The limit on open files that applies to a node. A service manager gives it another one than a shell has.

#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace castellan::cli::doctor {

struct OpenFilesLimit {
  uint64_t value = UINT64_MAX;
  std::string owner;  // "process 42" or "this shell"
};

// That of the Castellan or Java process which has the lock file of one of these directories open. If no such process
// is visible, this process's hard limit, to which a node would raise its own. Reads /proc.
OpenFilesLimit open_files_limit(const std::vector<std::string>& locked_directories);

}  // namespace castellan::cli::doctor
