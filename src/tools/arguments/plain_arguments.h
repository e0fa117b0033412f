// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Gives the words of `castellan TOOL` their meaning: an action without its dashes, and a topic or a group without its
// option. So `topics delete orders` becomes --delete with --name=orders. Pure.

#pragma once

#include "tools/arguments/parsed.h"
#include "tools/arguments/scanner.h"

namespace castellan::cli {

// Moves such words from `parsed.positionals` to its options. Returns a warning for standard error, or an empty text.
Result<std::string> bind_plain_arguments(const Scan& scan, Parsed& parsed);

}  // namespace castellan::cli
