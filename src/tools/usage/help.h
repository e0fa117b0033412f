// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The help that `castellan --help` and `castellan NAME --help` print. The kafka-*.sh names print that of
// tools/arguments/script_texts.h instead. Pure.

#pragma once

#include "tools/tools.h"

namespace castellan::cli::usage {

struct HelpRow {
  std::string term;
  std::string text;
};

std::string program_help();
// `command` is null for the whole tool, here and below.
std::string tool_help(const Tool& tool, const ToolSpec& spec, const Command* command);
// Returns the last line of a usage error.
std::string help_pointer(const Tool& tool);
// Returns the error for a first argument that names no tool.
std::string unknown_tool_message(std::string_view word);

// These are for the man pages too.
std::vector<std::pair<std::string_view, std::vector<const Tool*>>> tools_by_title();
std::span<const Example> first_examples();
std::string plain_argument_shape(const ToolSpec& spec);  // " [TOPIC...]", or ""
std::string option_help(const Option& option);
std::vector<HelpRow> all_variables();
std::vector<HelpRow> variables_of(const ToolSpec& spec, const Command* command);

}  // namespace castellan::cli::usage
