// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Checks the value of an option against its type and its choices. Pure.

#pragma once

#include "common/base/result.h"
#include "tools/arguments/spec.h"

namespace castellan::cli {

// Returns the value, or the plain number of one with a unit. Without `has_own_words`, an error has Java's wording.
Result<std::string> convert_option_value(const Option& option, const std::string& value, bool has_own_words);

}  // namespace castellan::cli
