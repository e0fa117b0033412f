// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Translates `castellan NAME ARGUMENT...` into the arguments that the tool's parser reads. It handles the help, an
// action without its dashes, and the environment variables. A tool that runs under a kafka-*.sh name bypasses it.
//
//   prepare_call(topics, {"list"}, {.address = "a:1"}).arguments == {"--bootstrap-server=a:1", "--list"}
//
// Pure, except for Variables::of_this_process.

#pragma once

#include <optional>
#include <span>
#include <string>
#include <vector>

#include "tools/tools.h"

namespace castellan::cli::usage {

// An empty variable counts as unset.
struct Variables {
  std::string address;
  std::string client_file;

  static Variables of_this_process();
};

struct PreparedCall {
  // If set, the tool does not run. `message` goes to standard output for 0, and to standard error otherwise.
  std::optional<int> exit_code;
  std::string message;

  std::vector<std::string> arguments;
  std::string notice;  // for standard error, before the tool runs
  std::string hint;    // for standard error, after the tool has failed
};

PreparedCall prepare_call(const Tool& tool, std::span<const std::string> arguments, const Variables& variables);

// The error for a first argument that names no tool.
std::string unknown_tool_message(std::string_view word);

}  // namespace castellan::cli::usage
