// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Text as one argument of a command that a message names. Pure.

#pragma once

#include <algorithm>
#include <string>
#include <string_view>

namespace castellan {

// Returns the text itself if a POSIX shell takes it literally, and otherwise the text in single quotes.
inline std::string shell_word(std::string_view text) {
  const auto is_plain = [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
           std::string_view("/._-:,=@+").contains(c);
  };
  if (!text.empty() && std::ranges::all_of(text, is_plain)) return std::string(text);
  std::string quoted = "'";
  for (const char c : text) quoted += c == '\'' ? "'\\''" : std::string(1, c);
  return quoted + "'";
}

}  // namespace castellan
