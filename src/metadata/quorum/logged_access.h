// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The SCRAM users, ACLs and nodes' settings in a replica's directory, before anybody can say what of it is committed:
// a secured node needs them to reach the quorum at all.

#pragma once

#include "metadata/image/image.h"
#include "metadata/quorum/metadata_directory.h"

namespace castellan::quorum {

// An image with nothing but them and the log's last offset. Reads the snapshot and the log behind it; blocks.
Result<image::Image> logged_access(io::FileSystem& files, const MetadataDirectory& directory);

}  // namespace castellan::quorum
