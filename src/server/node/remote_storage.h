// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A node's settings of tiered storage, and the object store that they describe. The server and the tools use it.
//
// It reads key files and credential files. It opens no connection and starts no thread. Any thread.

#pragma once

#include "broker/tier/settings.h"
#include "common/config/server_config.h"

namespace castellan::node {

// The result is null unless this is a broker with remote.log.storage.system.enable=true. `files` outlives the store.
// INVALID_CONFIG names the key, and never a secret.
Result<std::shared_ptr<tier::Settings>> open_remote_storage(const config::ServerConfig& config, io::FileSystem& files,
                                                            std::vector<std::string>& warnings);

}  // namespace castellan::node
