// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The names of Kafka's settings and protocols are ASCII; the locale has no say in their case.

#pragma once

#include <string>
#include <string_view>

namespace castellan {

inline std::string upper_case(std::string_view text) {
  std::string upper(text);
  for (char& c : upper) c = c >= 'a' && c <= 'z' ? static_cast<char>(c - 'a' + 'A') : c;
  return upper;
}

}  // namespace castellan
