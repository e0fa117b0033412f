// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A node that the restore works on.

#pragma once

#include "broker/tier/settings.h"
#include "common/config/server_config.h"
#include "tools/environment.h"

namespace castellan::cli::restore {

// Its directories are formatted. It may be running.
struct FormattedNode {
  static Result<FormattedNode> open(const std::string& config_file, Environment& environment);

  std::string metadata_folder() const;
  // It is an error unless the node is a broker with tiered storage.
  Result<std::shared_ptr<tier::Settings>> open_bucket(Environment& environment) const;

  std::string config_file;
  config::ServerConfig server;
  std::string cluster_id;
};

// Its directories are locked while this object lives.
struct StoppedNode : FormattedNode {
  static Result<StoppedNode> lock(const std::string& config_file, Environment& environment);

  // It is an error if the node has been part of a running cluster.
  Result<void> check_never_started(const io::FileSystem& files) const;

  std::vector<std::unique_ptr<io::FileLock>> locks;
};

}  // namespace castellan::cli::restore
