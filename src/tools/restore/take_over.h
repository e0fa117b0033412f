// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// `castellan restore take-over`: makes a cluster the owner of its bucket (doc/internals/protocols/bucket-ownership.md).
//
// It reads a broker's metadata log without a lock, so that broker may run. It can be repeated after any error.

#pragma once

#include "tools/arguments/parsed.h"
#include "tools/environment.h"

namespace castellan::cli::restore {

// Prints whom the cluster replaces, and the uploads that it lacks. It writes only with --yes.
Result<void> take_over_bucket(const Parsed& parsed, Environment& environment);

}  // namespace castellan::cli::restore
