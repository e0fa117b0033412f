// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Apache Kafka compiles clients' regular expressions with RE2/J, which accepts two things that Debian 12's RE2 refuses:
// `(?<name>...)`, and a backslash before a character outside ASCII. This rewrites both. Pure.

#pragma once

#include <string>
#include <string_view>

namespace castellan {

inline std::string in_re2_syntax(std::string_view expression) {
  constexpr size_t none = std::string_view::npos;
  std::string result;
  bool in_class = false;
  while (!expression.empty()) {
    size_t copied = 1;
    if (!in_class && expression.starts_with("\\Q")) {
      const size_t end = expression.find("\\E", 2);
      copied = end == none ? expression.size() : end + 2;
    } else if (expression.size() > 1 && expression[0] == '\\') {
      if (static_cast<unsigned char>(expression[1]) >= 0x80) expression.remove_prefix(1);
      else copied = 2;
    } else if (in_class) {
      const size_t end = expression.starts_with("[:") ? expression.substr(0, 12).find(":]", 2) : none;  // [:^xdigit:]
      if (end != none) copied = end + 2;
      in_class = expression[0] != ']';
    } else if (expression[0] == '[') {
      in_class = true;
      if (expression.substr(copied).starts_with('^')) ++copied;
      if (expression.substr(copied).starts_with(']')) ++copied;  // a literal in this position
    } else if (expression.starts_with("(?<") && !expression.starts_with("(?<=") && !expression.starts_with("(?<!")) {
      result += "(?P";
      expression.remove_prefix(2);
    }
    result += expression.substr(0, copied);
    expression.remove_prefix(copied);
  }
  return result;
}

}  // namespace castellan
