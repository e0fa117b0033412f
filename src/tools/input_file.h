// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Files that a command line names. They may be pipes: scripts pass /dev/stdin and <(...). Blocks.

#pragma once

#include "common/config/properties.h"
#include "system/io/file.h"

namespace castellan::cli {

// Whether the path is a pipe, a socket or a device. Such a file has no size, and can be read only once.
bool is_stream(const std::string& path);

// The content without a byte order mark. Errors name the file.
Result<std::string> read_input(const std::string& path, const io::FileSystem& files);
Result<config::ConfigMap> read_properties(const std::string& path, const io::FileSystem& files);

}  // namespace castellan::cli
