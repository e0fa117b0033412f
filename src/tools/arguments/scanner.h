// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Divides a tool's arguments into its command, its options with their values, and other words. It is the only code
// that reads the spelling of an argument. It goes on after a mistake, so that help and completion see the whole line.
//
// A Scan refers to the declaration, which outlives it. Pure.

#pragma once

#include <optional>

#include "tools/arguments/spec.h"

namespace castellan::cli {

struct GivenOption {
  const Option* option = nullptr;
  std::string value;
  size_t position = 0;
  size_t value_position = 0;  // of the argument that ends with the value
};

struct GivenWord {
  std::string text;
  size_t position = 0;
};

struct Scan {
  const Command* command = nullptr;  // null if the tool has commands, and none is given
  std::vector<GivenOption> options;
  std::vector<GivenWord> words;
  // A script notices these two only before its first mistake.
  bool asks_for_help = false;
  bool asks_for_version = false;
  std::optional<std::string> mistake;  // the first one, in the words of the script's dialect
  std::string unknown_option;          // the first one

  bool has(std::string_view option) const;
};

Scan scan(const ToolSpec& spec, Dialect dialect, std::span<const std::string> arguments);

// Returns "--config/-c".
std::string both_names_of(const Option& option);

}  // namespace castellan::cli
