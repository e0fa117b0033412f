// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The names of the Java producer's and consumer's properties. Pure.

#pragma once

#include <string_view>

#include "common/base/result.h"

namespace castellan::cli::records {

// Fails with mistake() if neither client has that property.
Result<void> check_client_key(std::string_view key);

}  // namespace castellan::cli::records
