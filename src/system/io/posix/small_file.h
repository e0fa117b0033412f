// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Files that settings name: keystores, tokens, secrets. Blocks on the disk. Any thread.

#pragma once

#include <string>

#include "common/base/result.h"

namespace castellan::io {

// The whole of a regular file of 16 MiB at most; a device or a pipe might never end. INVALID_CONFIG names the path.
Result<std::string> read_small_file(const std::string& path);

// Differs when the file was written or replaced, also behind a link. Empty when there is none.
std::string file_stamp(const std::string& path);

}  // namespace castellan::io
