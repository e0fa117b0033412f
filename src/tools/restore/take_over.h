// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// `castellan restore take-over`: makes a cluster the owner of its bucket (doc/internals/protocols/bucket-ownership.md).
//
// It reads a broker's metadata log without a lock, so that broker may run. It can be repeated after any error.

#pragma once

#include "tools/environment.h"

namespace castellan::cli::restore {

// It prints whom the cluster replaces, and writes only if `is_confirmed`.
Result<void> take_over_bucket(const std::string& config_file, bool is_confirmed, Environment& environment);

}  // namespace castellan::cli::restore
