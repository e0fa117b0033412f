// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "client/records/property_reader.h"
#include "common/base/parse_number.h"
#include "common/base/trimmed.h"
#include "common/base/upper_case.h"

namespace castellan::client::records {

std::optional<std::string> PropertyReader::text(std::string_view key) const {
  const auto found = properties_.find(key);
  if (found == properties_.end()) return std::nullopt;
  return std::string(trimmed(found->second, " \t\r\n"));
}

std::optional<std::string> PropertyReader::non_empty(std::string_view key) {
  auto given = text(key);
  if (given && given->empty()) refuse_value(key, "String must be non-empty");
  return given;
}

std::vector<std::string> PropertyReader::list(std::string_view key, std::string_view otherwise) const {
  const std::string given = text(key).value_or(std::string(otherwise));
  std::vector<std::string> items;
  for (size_t begin = 0; begin < given.size();) {
    const size_t end = std::min(given.find(',', begin), given.size());
    const auto item = trimmed(std::string_view(given).substr(begin, end - begin));
    if (!item.empty()) items.emplace_back(item);
    begin = end + 1;
  }
  return items;
}

bool PropertyReader::flag(std::string_view key, bool otherwise) {
  const auto given = text(key);
  if (!given) return otherwise;
  const std::string word = upper_case(*given);
  if (word != "TRUE" && word != "FALSE") refuse_value(key, "Expected value to be either true or false");
  return word == "TRUE";
}

int32_t PropertyReader::int32(std::string_view key, int32_t otherwise, int32_t minimum, int32_t maximum) {
  const auto given = text(key);
  if (!given) return otherwise;
  const auto number = parse_number<int32_t>(*given);
  if (number && *number >= minimum && *number <= maximum) return *number;
  refuse_value(key, !number             ? "Not a number of type INT"
                    : *number < minimum ? fmt::format("Value must be at least {}", minimum)
                                        : fmt::format("Value must be no more than {}", maximum));
  return otherwise;
}

int64_t PropertyReader::int64(std::string_view key, int64_t otherwise) {
  const auto given = text(key);
  if (!given) return otherwise;
  const auto number = parse_number<int64_t>(*given);
  if (number && *number >= 0) return *number;
  refuse_value(key, number ? "Value must be at least 0" : "Not a number of type LONG");
  return otherwise;
}

std::chrono::milliseconds PropertyReader::time(std::string_view key, int64_t otherwise) {
  return std::chrono::milliseconds(std::min(int64(key, otherwise), int64_t{1} << 40));
}

size_t PropertyReader::choice(std::string_view key, size_t otherwise, std::initializer_list<std::string_view> choices) {
  const auto given = text(key);
  if (!given) return otherwise;
  const auto* found = std::find(choices.begin(), choices.end(), *given);
  if (found != choices.end()) return static_cast<size_t>(found - choices.begin());
  refuse_value(key, fmt::format("String must be one of: {}", fmt::join(choices, ", ")));
  return otherwise;
}

void PropertyReader::refuse(std::string message) {
  if (verdict_) verdict_ = unexpected({ErrorCode::INVALID_CONFIG, std::move(message)});
}

void PropertyReader::refuse_value(std::string_view key, std::string_view why) {
  refuse(fmt::format("Invalid value {} for configuration {}: {}", text(key).value_or(""), key, why));
}

void PropertyReader::refuse_class(std::string_view key, std::string_view name) {
  refuse_value(
      key, fmt::format("Class {} could not be found. This tool runs no Java classes: remove it from {}.", name, key));
}

}  // namespace castellan::client::records
