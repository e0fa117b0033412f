// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Castellan cannot continue a migration from ZooKeeper (KIP-866): it neither writes to ZooKeeper nor serves its
// brokers.

#pragma once

#include "common/config/server_config.h"
#include "system/io/file.h"

namespace castellan::quorum {

inline constexpr std::string_view zookeeper_migration_remedy =
    "Castellan cannot continue a migration from ZooKeeper. Finish the migration with Apache Kafka 3.9";

// `state` is that of a ZkMigrationStateRecord.
bool is_unfinished_migration(int8_t state);

// Fails with INVALID_CONFIG if the settings or the metadata log show an unfinished migration. Files that cannot be read
// are left to open_metadata_directory. It writes nothing, and needs no lock. Blocks.
Result<void> check_no_zookeeper_migration(io::FileSystem& files, const config::ServerConfig& server);

}  // namespace castellan::quorum
