// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Compares a position in the owner object with this node's metadata log (doc/internals/protocols/bucket-ownership.md).
//
// Both functions scan one segment without a lock, so they run on a worker or in a tool. The offset must be committed.
// The errors are the disk's.

#pragma once

#include "remote/objects/format/cluster_objects.h"
#include "system/io/file.h"

namespace castellan::tier {

Result<objects::MetadataPosition> metadata_position_at(io::FileSystem& files, const std::string& folder,
                                                       int64_t offset);

// Whose log a position belongs to. A snapshot can take the place of the records that would show it.
enum class PositionOrigin : uint8_t { unknown, own, foreign };

Result<PositionOrigin> origin_of_position(io::FileSystem& files, const std::string& folder,
                                          objects::MetadataPosition position);

}  // namespace castellan::tier
