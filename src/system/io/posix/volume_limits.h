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

}  // namespace castellan::io
