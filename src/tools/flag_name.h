// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The name by which a tool looks up a flag, checked by the compiler. A string literal converts to it only if some tool
// declares that flag:
//
//   given.has("if-exists")   // compiles
//   given.has("if-exist")    // error: call to non-constexpr function no_tool_declares_this_flag
//
// Nothing converts at run time, so no argument of a user can become a name. A flag that only other tools declare is
// absent: shared code relies on that. A new flag needs a line in tools/flag_names.inc, which a test compares with the
// tools' declarations.

#pragma once

#include <fmt/format.h>

#include <algorithm>
#include <initializer_list>
#include <string_view>

namespace castellan::cli {

inline constexpr std::string_view declared_flags[] = {
#include "tools/flag_names.inc"
};

// Not defined: only the compiler's error shows it.
void no_tool_declares_this_flag();

// `dashes`: how many precede the name.
template <size_t dashes>
class DeclaredName : public std::string_view {
 public:
  // No flag: empty(), and never given.
  constexpr DeclaredName() = default;
  consteval DeclaredName(const char* name) : std::string_view(name) {
    if (!is_declared(*this)) no_tool_declares_this_flag();
  }

  static constexpr bool is_declared(std::string_view name) {
    return name.find_first_not_of('-') == dashes && std::ranges::binary_search(declared_flags, name.substr(dashes));
  }
};

using FlagName = DeclaredName<0>;    // "topic", for tools/flag_line.h
using OptionName = DeclaredName<2>;  // "--topic", for tools/command_line.h
using FlagNames = std::initializer_list<FlagName>;
using OptionNames = std::initializer_list<OptionName>;

}  // namespace castellan::cli

// Since fmt 10, fmt::join does not format a class that only derives from std::string_view.
template <size_t dashes>
struct fmt::formatter<castellan::cli::DeclaredName<dashes>> : fmt::formatter<std::string_view> {
  auto format(std::string_view name, format_context& context) const {
    return fmt::formatter<std::string_view>::format(name, context);
  }
};
