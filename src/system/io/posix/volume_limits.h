// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Whether a volume's free space predicts that a write finds space. It does not under a quota, on a copy-on-write file
// system or over a network.
//
// Any thread. The result is false for an unknown volume.

#pragma once

#include <string>

namespace castellan::io {

bool is_free_space_reliable(const std::string& directory, const std::string& proc = "/proc");
// Returns whether the directory is in memory, where no sync makes anything survive a power failure.
bool is_in_memory(const std::string& directory);

}  // namespace castellan::io
