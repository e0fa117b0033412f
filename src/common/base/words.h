// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Text that is taken apart, compared or quoted byte by byte. Pure.

#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace castellan::words {

// All parts between separators, empty ones too; at most `max_parts`, the last of which has the rest.
inline std::vector<std::string_view> split(std::string_view text, char separator, size_t max_parts = SIZE_MAX) {
  std::vector<std::string_view> parts;
  for (size_t at = text.find(separator); at != text.npos && parts.size() + 1 < max_parts; at = text.find(separator)) {
    parts.push_back(text.substr(0, at));
    text.remove_prefix(at + 1);
  }
  parts.push_back(text);
  return parts;
}

// Takes the prefix away where the text has it.
inline bool skip(std::string_view& text, std::string_view prefix) {
  if (!text.starts_with(prefix)) return false;
  text.remove_prefix(prefix.size());
  return true;
}

inline std::string lower_case(std::string_view text) {
  std::string lower(text);
  for (char& c : lower) c = c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
  return lower;
}

// What an unauthenticated client has sent, fit for a line of the log: short, and unable to begin a line of its own.
inline std::string printable(std::string_view text, size_t max_length = 200) {
  std::string shown(text.substr(0, max_length));
  for (char& c : shown) c = static_cast<unsigned char>(c) < ' ' || c == '\x7f' ? '?' : c;
  return text.size() > max_length ? shown + "..." : shown;
}

}  // namespace castellan::words
