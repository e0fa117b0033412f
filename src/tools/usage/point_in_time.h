// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The times that `castellan TOOL` accepts. An error names the text and the accepted forms. Pure.

#pragma once

#include "common/base/result.h"

namespace castellan::cli::usage {

// Returns milliseconds since 1970 for an age such as 10m, a date with an optional time and zone, or such a number.
Result<int64_t> parse_point_in_time(const std::string& text, int64_t now);

}  // namespace castellan::cli::usage
