// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A new folder in $TMPDIR or /tmp, which is deleted when this process and all that it forks later have ended.
//
// A separate process deletes it, so that it also disappears after SIGKILL. That process waits for the end of a pipe
// whose other end the users of the folder inherit. It deletes only the path that mkdtemp has returned.
//
// Create it before the process has other threads, and with the stop signals blocked.

#pragma once

#include <sys/types.h>

#include <memory>
#include <string>

#include "tools/environment.h"

namespace castellan::cli::dev {

class TemporaryFolder {
 public:
  static Result<std::unique_ptr<TemporaryFolder>> create(Environment& environment);
  // Waits for the deletion. The processes that were forked since create() must have ended.
  ~TemporaryFolder();
  TemporaryFolder(const TemporaryFolder&) = delete;
  TemporaryFolder& operator=(const TemporaryFolder&) = delete;

  const std::string& path() const { return path_; }

 private:
  TemporaryFolder() = default;

  std::string path_;
  int pipe_ = -1;
  pid_t remover_ = -1;
};

}  // namespace castellan::cli::dev
