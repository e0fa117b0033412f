// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "remote/stores/properties.h"

#include "common/base/parse_number.h"
#include "common/base/trimmed.h"
#include "common/base/words.h"

namespace castellan::stores {

std::optional<std::string> Properties::text(const std::string& key) {
  used_.insert(key);
  const auto found = values_.find(key);
  const std::string_view value = found == values_.end() ? std::string_view() : trimmed(found->second, " \t\r\n");
  return value.empty() ? std::nullopt : std::optional(std::string(value));
}

Result<std::string> Properties::required(const std::string& key, std::string_view meaning) {
  if (auto value = text(key)) return std::move(*value);
  return refuse(key, fmt::format("it is not set. Set it to {}", meaning));
}

Result<std::optional<bool>> Properties::boolean(const std::string& key) {
  const auto value = text(key);
  if (!value) return std::nullopt;
  const std::string word = words::lower_case(*value);
  if (word == "true" || word == "false") return std::optional(word == "true");
  return refuse(key, fmt::format("'{}' is neither true nor false", words::printable(*value)));
}

Result<std::optional<int64_t>> Properties::integer(const std::string& key, int64_t min, int64_t max) {
  const auto value = text(key);
  if (!value) return std::nullopt;
  if (const auto number = parse_number<int64_t>(*value); number && *number >= min && *number <= max) return number;
  return refuse(key, fmt::format("'{}' is not a whole number from {} to {}", words::printable(*value), min, max));
}

std::unexpected<Error> Properties::refuse(std::string_view key, std::string_view why) const {
  return fail(ErrorCode::INVALID_CONFIG, "{}: {}", name_of(key), why);
}

std::vector<std::string> Properties::unused() const {
  std::vector<std::string> names;
  for (const auto& [key, value] : values_) {
    if (!used_.contains(key)) names.push_back(name_of(key));
  }
  return names;
}

}  // namespace castellan::stores
