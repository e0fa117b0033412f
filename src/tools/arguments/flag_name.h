// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The name by which a tool looks up an option, without its dashes. A string literal converts to it only if some tool
// declares that option:
//
//   parsed.has("if-exists")   // compiles
//   parsed.has("if-exist")    // error: call to non-constexpr function no_tool_declares_this_flag
//
// No argument of a user can become a name. An option that only other tools declare is absent, and shared code relies
// on that. The build collects the names from the declarations.

#pragma once

#include <fmt/format.h>

#include <algorithm>

#include "tools/arguments/spec.h"

namespace castellan::cli {

inline constexpr std::string_view declared_flags[] = {
#include "tools/flag_names.inc"
};

// Not defined: only the compiler's error shows it.
void no_tool_declares_this_flag();

class FlagName : public std::string_view {
 public:
  // No option: empty(), and never given.
  constexpr FlagName() = default;
  consteval FlagName(const char* name) : std::string_view(name) {
    if (!is_declared(*this)) no_tool_declares_this_flag();
  }
  constexpr FlagName(const Option& option) : std::string_view(option.name.substr(option.name.find_first_not_of('-'))) {}

  static constexpr bool is_declared(std::string_view name) { return std::ranges::binary_search(declared_flags, name); }
};

using FlagNames = std::initializer_list<FlagName>;

}  // namespace castellan::cli

// Since fmt 10, fmt::join does not format a class that only derives from std::string_view.
template <>
struct fmt::formatter<castellan::cli::FlagName> : fmt::formatter<std::string_view> {
  auto format(std::string_view name, format_context& context) const {
    return fmt::formatter<std::string_view>::format(name, context);
  }
};
