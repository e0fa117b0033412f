// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Latin-1 and UTF-8. Java reads a properties file as Latin-1, and we read it as UTF-8 where it is valid UTF-8. The same
// bytes can therefore be one password to a Java program and another one to us. Pure.

#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace castellan {

// The length of the valid UTF-8 character that the text begins with; 0 if it begins with none.
inline size_t utf8_character_size(std::string_view text) {
  const auto byte = [text](size_t at) -> unsigned { return at < text.size() ? static_cast<uint8_t>(text[at]) : 0; };
  const unsigned first = byte(0);
  if (first < 0x80) return text.empty() ? 0 : 1;
  if (first < 0xc2 || first > 0xf4) return 0;
  // The second byte's range excludes overlong forms, surrogates and code points above U+10FFFF.
  const unsigned lowest = first == 0xe0 ? 0xa0 : first == 0xf0 ? 0x90 : 0x80;
  const unsigned highest = first == 0xed ? 0x9f : first == 0xf4 ? 0x8f : 0xbf;
  if (byte(1) < lowest || byte(1) > highest) return 0;
  const size_t size = first < 0xe0 ? 2 : first < 0xf0 ? 3 : 4;
  for (size_t at = 2; at < size; ++at) {
    if ((byte(at) & 0xc0) != 0x80) return 0;
  }
  return size;
}

inline bool is_valid_utf8(std::string_view text) {
  while (const size_t size = utf8_character_size(text)) text.remove_prefix(size);
  return text.empty();
}

inline std::string latin1_to_utf8(std::string_view bytes) {
  std::string text;
  for (const char c : bytes) {
    const auto byte = static_cast<uint8_t>(c);
    if (byte >= 0x80) text += static_cast<char>(0xc0 | byte >> 6);
    text += byte >= 0x80 ? static_cast<char>(0x80 | (byte & 0x3f)) : c;
  }
  return text;
}

// None if the text is not UTF-8, or has a character that Latin-1 lacks.
inline std::optional<std::string> utf8_to_latin1(std::string_view text) {
  std::string bytes;
  while (const size_t size = utf8_character_size(text)) {
    if (static_cast<uint8_t>(text[0]) > 0xc3) return std::nullopt;
    bytes += size == 1 ? text[0] : static_cast<char>((text[0] & 0x03) << 6 | (text[1] & 0x3f));
    text.remove_prefix(size);
  }
  return text.empty() ? std::optional(bytes) : std::nullopt;
}

// What programs make of the bytes from which we have read `text`.
enum class Decoding : uint8_t {
  ours,
  java,       // Java has read UTF-8 bytes as Latin-1
  undecoded,  // a C program has passed Latin-1 bytes on as they are
};
inline constexpr Decoding all_decodings[] = {Decoding::ours, Decoding::java, Decoding::undecoded};

inline std::string decoded_as(Decoding decoding, std::string_view text) {
  if (decoding == Decoding::ours) return std::string(text);
  return decoding == Decoding::java ? latin1_to_utf8(text) : utf8_to_latin1(text).value_or(std::string(text));
}

// The distinct results of all decodings, ours first. ASCII text has one.
inline std::vector<std::string> decodings_of(std::string_view text) {
  std::vector<std::string> results;
  for (const Decoding decoding : all_decodings) {
    std::string result = decoded_as(decoding, text);
    if (!std::ranges::contains(results, result)) results.push_back(std::move(result));
  }
  return results;
}

}  // namespace castellan
