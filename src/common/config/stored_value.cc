// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "common/config/stored_value.h"

#include "common/config/limit.h"
#include "common/config/loggable_key.h"

namespace castellan::config {

Result<Value> parse_stored_value(const Key& key, std::string_view text) {
  auto value = parse_value(key, text);
  if (value || !key.limit.minimum) return value;
  const auto minimum = static_cast<int64_t>(*key.limit.minimum);
  const Value typed = parse_type(key, text).value_or(Value());
  // Zero and negative numbers often mean "no limit", which is not near the minimum.
  const auto* number = std::get_if<int64_t>(&typed);
  if (number != nullptr && *number > 0 && *number < minimum) return Value(minimum);
  return value;
}

std::optional<std::string> stored_value_warning(const Key& key, std::string_view text) {
  const auto strict = parse_value(key, text);
  if (strict) return std::nullopt;
  const auto used = parse_stored_value(key, text);
  if (!used) return fmt::format("{}. Castellan ignores it", strict.error().message);
  return fmt::format("{}={} is below the minimum. Castellan uses {}", key.name, text, std::get<int64_t>(*used));
}

std::vector<std::string> topic_setting_warnings(const ConfigMap& settings) {
  std::vector<std::string> warnings;
  for (const auto& [name, text] : settings) {
    const Key* key = find_key(Scope::topic, name);
    if (key == nullptr) warnings.push_back(fmt::format("{} is unknown. Castellan ignores it", loggable_key(name)));
    else if (auto warning = stored_value_warning(*key, text)) warnings.push_back(std::move(*warning));
  }
  return warnings;
}

}  // namespace castellan::config
