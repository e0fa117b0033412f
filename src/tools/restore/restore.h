// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// `castellan restore`: brings tiered topics back from their bucket, on stopped nodes
// (doc/operations/tiered-restore.md). Only `take-over` writes to the bucket.

#pragma once

#include <span>

#include "tools/arguments/parsed.h"
#include "tools/environment.h"

namespace castellan::cli {

int run_restore(Parsed& parsed, Environment& environment);
ToolSpec restore_spec();

}  // namespace castellan::cli
