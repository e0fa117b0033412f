// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The metadata as one file has it: a snapshot, or a segment of the metadata log. Errors name the file.

#pragma once

#include <iosfwd>

#include "system/io/file.h"
#include "tools/shell/metadata_source.h"

namespace castellan::cli {

// Holds the lock of the file's log directory, if it has one: a running node could delete the file. Records that are
// skipped are reported to `warnings`. Both must outlive the source.
Result<std::unique_ptr<MetadataSource>> open_file_source(io::FileSystem& files, const std::string& path,
                                                         std::ostream& warnings);

}  // namespace castellan::cli
