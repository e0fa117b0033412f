// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The help and the usage errors of the kafka-*.sh names, in the layouts of their Java libraries. Pure.

#pragma once

#include "tools/arguments/reporter.h"
#include "tools/arguments/spec.h"

namespace castellan::cli {

// `command` is null for the whole tool, here and below.
std::string script_help(const ToolSpec& spec, const Command* command);
// Returns the reason with the script's usage. For `castellan TOOL` it returns one line instead. Each ends its line.
std::string usage_error_text(const ToolSpec& spec, const Command* command, Reporter& reporter, std::string_view reason);

}  // namespace castellan::cli
