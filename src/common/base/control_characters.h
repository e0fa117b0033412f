// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Escapes text that a client has chosen, for a log or a terminal. Pure.

#pragma once

#include <fmt/format.h>

#include <algorithm>
#include <string>
#include <string_view>

#include "common/base/latin1.h"

namespace castellan {

// Returns whether `character`, which is one UTF-8 character or one stray byte, can change how other text is shown.
inline bool is_control_character(std::string_view character) {
  const auto first = static_cast<uint8_t>(character.front());
  if (character.size() == 1) return first < ' ' || first >= 0x7f;
  if (first == 0xc2) return static_cast<uint8_t>(character[1]) < 0xa0;
  if (first != 0xe2 || character.size() != 3) return false;
  // The line and paragraph separators, and the characters that reverse the direction of the following text.
  const int code = 0x2000 | (character[1] & 0x3f) << 6 | (character[2] & 0x3f);
  return (code >= 0x2028 && code <= 0x202e) || (code >= 0x2066 && code <= 0x2069);
}

// Returns valid UTF-8, in which control characters and stray bytes are written as \n or \x1b. The ASCII characters in
// `kept` are not escaped.
inline std::string escape_control_characters(std::string_view text, std::string_view kept = {}) {
  std::string out;
  out.reserve(text.size());
  for (;;) {
    const auto printable = std::ranges::find_if(text, [](uint8_t c) { return c < ' ' || c >= 0x7f; }) - text.begin();
    out += text.substr(0, printable);
    text.remove_prefix(printable);
    if (text.empty()) return out;
    const std::string_view character = text.substr(0, std::max<size_t>(utf8_character_size(text), 1));
    text.remove_prefix(character.size());
    if (!is_control_character(character) || kept.contains(character)) {
      out += character;
      continue;
    }
    for (const char c : character)
      out += c == '\n' ? "\\n" : c == '\r' ? "\\r" : c == '\t' ? "\\t" : fmt::format("\\x{:02x}", uint8_t(c));
  }
}

}  // namespace castellan
