// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#pragma once

#include <string_view>

namespace castellan {

// The text without the blanks at both of its ends.
inline std::string_view trimmed(std::string_view text, std::string_view blanks = " \t") {
  const size_t begin = text.find_first_not_of(blanks);
  return begin == std::string_view::npos ? std::string_view() : text.substr(begin, text.find_last_not_of(blanks) + 1 - begin);
}

}  // namespace castellan
