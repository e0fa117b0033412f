// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/usage/settings.h"

#include <cctype>
#include <optional>
#include <vector>

#include "tools/exceptions.h"
#include "tools/usage/quantities.h"
#include "tools/usage/suggestions.h"

namespace castellan::cli::usage {
namespace {

// Returns nothing for a key that is neither a time nor a size.
std::optional<Result<int64_t>> number_of_setting(std::string_view key, std::string_view value) {
  if (key.ends_with(".ms")) return parse_long_time(value, std::chrono::milliseconds(1));
  if (key.ends_with(".seconds")) return parse_long_time(value, std::chrono::seconds(1));
  for (const std::string_view ending : {".bytes", ".bytes.per.second", "_byte_rate", ".throttled.rate", ".buffer.size"})
    if (key.ends_with(ending)) return parse_size(value);
  return std::nullopt;
}

}  // namespace

Result<void> resolve_units(config::ConfigMap& settings) {
  for (auto& [key, value] : settings) {
    const bool has_unit = !value.empty() && std::isdigit(static_cast<unsigned char>(value.front())) != 0 &&
                          std::isalpha(static_cast<unsigned char>(value.back())) != 0;
    const auto number = has_unit ? number_of_setting(key, value) : std::nullopt;
    if (!number) continue;
    if (!*number) return mistake("{}: {}", key, number->error().message);
    value = std::to_string(**number);
  }
  return {};
}

std::string suggest_key(config::Scope scope, std::string_view key) {
  if (config::find_key(scope, key) != nullptr) return {};
  std::vector<std::string> names;
  for (const config::Key& known : config::keys_of(scope)) {
    if (!known.internal) names.emplace_back(known.name);
  }
  return did_you_mean(key, names);
}

}  // namespace castellan::cli::usage
