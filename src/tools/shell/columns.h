// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Names in as many columns as a screen has room for, filled from top to bottom. Pure.

#pragma once

#include <string>
#include <vector>

namespace castellan::cli {

// `width` 0: one to a line.
std::string in_columns(const std::vector<std::string>& names, size_t width);

}  // namespace castellan::cli
