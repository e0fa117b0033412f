// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/produce_consume/arguments.h"

#include <re2/re2.h>

#include <charconv>

#include "common/base/parse_number.h"
#include "tools/admin_connection.h"
#include "tools/groups/reset_inputs.h"
#include "tools/produce_consume/client_keys.h"
#include "tools/usage/quantities.h"

namespace castellan::cli::records {

std::vector<Option> with_client_options(std::vector<Option> own) {
  own.insert(own.end(),
             {value_option("--timeout", "", "How long to wait for the cluster, such as 10s. Default: 60s.",
                           Option::Type::milliseconds),
              {"--command-property", "-X", Option::Kind::repeated, false, 0,
               "A Java client property as KEY=VALUE. May be repeated. Overrides --command-config."},
              value_option("--bootstrap-server", "-b", "The addresses of one or more brokers."),
              value_option("--command-config", "", "A file with Java client properties, such as security.protocol.")});
  return own;
}

Result<ConfigMap> client_properties(const Parsed& parsed, ConfigMap defaults,
                                    std::initializer_list<const char*> ignored_keys) {
  if (parsed.number("--timeout", 1) <= 0) return mistake("--timeout must be positive");
  ConfigMap properties;
  if (const auto file = parsed.value("--command-config")) {
    TRY(properties, read_properties_file(*file));
    for (const char* key : ignored_keys) properties.erase(key);
  }
  for (const std::string& pair : parsed.values("--command-property")) {
    const size_t equals = pair.find('=');
    if (equals == std::string::npos) return mistake("--command-property takes KEY=VALUE");
    TRY_VOID(check_client_key(std::string_view(pair).substr(0, equals)));
    properties[pair.substr(0, equals)] = pair.substr(equals + 1);
  }
  if (const auto servers = parsed.value("--bootstrap-server")) properties["bootstrap.servers"] = *servers;
  properties.merge(defaults);
  return properties;
}

Result<void> check_exclusion(const CommandLine& line, const Parsed& parsed, OptionName option, OptionNames others) {
  for (const OptionName other : others) {
    if (parsed.has(option) && parsed.has(other))
      return usage_error(line, fmt::format("{} cannot be used with {}", option, other));
  }
  return {};
}

std::string unescaped(std::string_view text) {
  constexpr std::string_view letters = "nrt0\\", meanings("\n\r\t\0\\", 5);
  std::string plain;
  while (!text.empty()) {
    const size_t letter = text.size() > 1 && text[0] == '\\' ? letters.find(text[1]) : letters.npos;
    uint8_t byte = 0;
    size_t length = 1;
    if (letter != letters.npos) {
      plain += meanings[letter];
      length = 2;
    } else if (text.starts_with("\\x") && text.size() >= 4 &&
               std::from_chars(text.data() + 2, text.data() + 4, byte, 16).ptr == text.data() + 4) {
      plain += static_cast<char>(byte);
      length = 4;
    } else {
      plain += text[0];
    }
    text.remove_prefix(length);
  }
  return plain;
}

Result<int64_t> parse_point_in_time(const std::string& text, int64_t now) {
  if (const auto number = parse_number<int64_t>(text)) {
    if (*number < 0) return mistake("'{}' is before 1970", text);
    if (text.size() == 10) return mistake("'{0}' looks like seconds since 1970. Give milliseconds: {0}000", text);
    if (*number > 0 && text.size() < 10)
      return mistake("'{0}' as milliseconds is in January 1970. Give an age such as {0}m, or a date such as 2026-01-31",
                     text);
    return *number;
  }
  if (const auto age = usage::parse_long_time(text, Milliseconds(1))) return std::max<int64_t>(0, now - *age);
  const RE2 form(R"((\d{4}-\d\d-\d\d)(?:[T ](\d\d:\d\d)(?::(\d\d)(?:\.(\d{1,3})\d*)?)?(Z|[+-][\d:]+)?)?)");
  std::string date, clock, second, fraction, zone;
  if (RE2::FullMatch(text, form, &date, &clock, &second, &fraction, &zone)) {
    const auto time = admin::parse_datetime(
        fmt::format("{}T{}:{:0<2}.{:0<3}{}", date, clock.empty() ? "00:00" : clock, second, fraction, zone));
    if (time) return std::max<int64_t>(0, *time);
  }
  return mistake(
      "'{}' is not a time. Give an age such as 10m, a date such as 2026-01-31 or 2026-01-31T12:00:00+01:00, or "
      "milliseconds since 1970",
      text);
}

}  // namespace castellan::cli::records
