// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Numbers in names of files, in configurations and on command lines.

#pragma once

#include <charconv>
#include <concepts>
#include <optional>
#include <string_view>

namespace castellan {

// The text as a whole: an optional minus and decimal digits. Nothing for anything else, and for what T cannot hold.
template <std::integral T>
std::optional<T> parse_number(std::string_view text) {
  T number{};
  const char* end = text.data() + text.size();
  const auto [stop, error] = std::from_chars(text.data(), end, number);
  if (error != std::errc() || stop != end) return std::nullopt;
  return number;
}

}  // namespace castellan
