// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// `castellan storage adopt`: locks a stopped broker's directories, reads its metadata, and adopts strays
// (replica/manager/directories/adoption.h, doc/reference/tools/storage.md). It blocks. Thread: the tool's.

#pragma once

#include <string>
#include <vector>

#include "common/config/server_config.h"
#include "tools/environment.h"

namespace castellan::cli {

struct AdoptRequest {
  std::vector<std::string> strays;  // Paths, or names of folders. Empty stands for --all.
  bool is_dry_run = false;
};

// Returns the exit code: 0, or 2 if it has skipped a stray that only the operator can judge.
Result<int> adopt_strays(const config::ServerConfig& server, const AdoptRequest& request, Environment& environment);

}  // namespace castellan::cli
