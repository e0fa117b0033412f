// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The object store that the settings of Aiven's plug-in describe: S3, or a directory.

#pragma once

#include <map>

#include "system/io/file.h"
#include "system/io/object_store.h"

namespace castellan::stores {

// `properties` are the keys below rsm.config.storage., without that prefix. `files` outlives the store.
// It opens no connection, and starts no thread before the store's first use.
// INVALID_CONFIG names the key, and never a secret.
Result<std::unique_ptr<io::ObjectStore>> make_store(const std::map<std::string, std::string>& properties,
                                                    const std::string& key_prefix, io::FileSystem& files,
                                                    std::vector<std::string>& warnings);

}  // namespace castellan::stores
