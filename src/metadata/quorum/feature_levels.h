// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What a FeatureLevelRecord means for the node that applies it (KIP-778): whether the node supports the level, and
// whether the level rises or falls.
//
// Pure.

#pragma once

#include "common/config/server_config.h"
#include "metadata/image/apply.h"

namespace castellan::quorum {

// Ordered by what follows from it: a snapshot, and after a downgrade also the deletion of the older files.
enum class LevelChange : uint8_t { none, raised, lowered };

// `replay` has not applied the record yet. The first levels of a cluster are no change.
LevelChange level_change_of(const image::Replay& replay, const image::MetadataRecord& record);

// Errors: UNSUPPORTED_VERSION with the feature, the level and what the operator must do.
Result<void> check_node_supports(const config::ServerConfig& server, std::string_view feature, int16_t level);

}  // namespace castellan::quorum
