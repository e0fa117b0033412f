// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/arguments/option_values.h"

#include <fmt/ranges.h>

#include "common/base/parse_number.h"
#include "common/base/words.h"
#include "tools/exceptions.h"
#include "tools/usage/quantities.h"

namespace castellan::cli {

namespace {

bool is_fraction(const std::string& value) {
  char* end = nullptr;
  static_cast<void>(std::strtod(value.c_str(), &end));
  return !value.empty() && *end == 0;
}

Result<std::string> convert_by_type(Option::Type type, const std::string& value, bool has_own_words) {
  using enum Option::Type;
  const auto refuse = [&](std::string_view java_type) {
    return mistake("could not convert '{0}' to {1} (For input string: \"{0}\")", value, java_type);
  };
  const auto refuse_integer = [&](std::string_view java_type, int64_t max) {
    return has_own_words ? mistake("'{}' is not a whole number up to {}", value, max) : refuse(java_type);
  };
  if (type == bytes || type == seconds || type == milliseconds) {
    const std::chrono::milliseconds unit(type == seconds ? 1000 : 1);
    TRY(const int64_t number, type == bytes ? usage::parse_size(value) : usage::parse_time(value, unit));
    return std::to_string(number);
  }
  if (type == int32 && !parse_number<int32_t>(value)) return refuse_integer("Integer", INT32_MAX);
  if (type == int64 && !parse_number<int64_t>(value)) return refuse_integer("Long", INT64_MAX);
  if (type == fraction && !is_fraction(value)) return refuse("Double");
  return value;
}

}  // namespace

Result<std::string> convert_option_value(const Option& option, const std::string& value, bool has_own_words) {
  TRY(std::string converted, convert_by_type(option.type, value, has_own_words));
  const auto choices = words::split(option.choices, '|');
  if (option.choices.empty() || std::ranges::contains(choices, converted)) return converted;
  return mistake("invalid choice: '{}' (choose from {{{}}})", converted, fmt::join(choices, ","));
}

}  // namespace castellan::cli
