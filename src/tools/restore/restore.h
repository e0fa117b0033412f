// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// `castellan restore`: brings tiered topics back from their bucket, on stopped nodes
// (doc/operations/tiered-restore.md). Only `take-over` writes to the bucket.

#pragma once

#include <span>

#include "tools/environment.h"
#include "tools/manual.h"

namespace castellan::cli {

int run_restore(std::span<const std::string> arguments, Environment& environment);
Manual restore_manual();

}  // namespace castellan::cli
