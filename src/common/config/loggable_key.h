// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A key of a properties file, as a message may show it. Pure.
//
// A line of a PEM key or of a JAAS setting that lacks its backslash is read as a key, and so is a password that was
// wrapped onto a line of its own. Only text that looks like a configuration key is shown in full.

#pragma once

#include <algorithm>
#include <string>
#include <string_view>

#include "common/base/words.h"

namespace castellan::config {

inline std::string loggable_key(std::string_view key) {
  const auto only = [key](std::string_view allowed) { return key.find_first_not_of(allowed) == key.npos; };
  constexpr std::string_view name_characters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-";
  const bool is_word = key.size() <= 20 && only(name_characters.substr(0, 26));
  if (is_word || (only(name_characters) && key.find_first_of("._") != key.npos)) return std::string(key);
  return words::printable(key, std::min<size_t>(4, key.size() / 4));
}

}  // namespace castellan::config
