// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The empty file `downgrade-in-progress` in the metadata log's folder: files from before a downgrade may still exist.
//
// A node learns of a downgrade from its record. A start does not read that record again once a snapshot covers it. So
// the marker is durable before such a snapshot, and is removed only when the deletion of the older files is durable.
//
// These functions block. Errors are the file system's.

#pragma once

#include "common/base/ids.h"
#include "system/io/file.h"

namespace castellan::quorum {

bool has_downgrade_marker(const io::FileSystem& files, const std::string& folder);
Result<void> write_downgrade_marker(io::FileSystem& files, const std::string& folder);
// Apache Kafka up to 4.2 writes `bootstrap.checkpoint` beside the folder when it formats. It reads that file at each
// start, and fails on a level that it does not know. Nothing needs the file once a snapshot exists.
Result<void> remove_bootstrap_checkpoint(io::FileSystem& files, const std::string& folder);
// Deletes that file and the snapshots that end before `log_start`, syncs the folder, and removes the marker.
Result<void> finish_downgrade_files(io::FileSystem& files, const std::string& folder, Offset log_start);

}  // namespace castellan::quorum
