// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/records/options.h"
#include "client/endpoint.h"
#include "client/records/property_reader.h"
#include "common/base/trimmed.h"
#include "common/base/upper_case.h"
#include "tools/admin/topic_filter.h"
#include "tools/admin_connection.h"

namespace castellan::cli::records {

Result<ConfigMap> properties_of_file(const Parsed& given, FlagNames flags) {
  for (const FlagName flag : flags) {
    if (given.has(flag)) return read_properties_file(given.value(flag));
  }
  return ConfigMap();
}

void add_pairs(ConfigMap& properties, const Parsed& given, FlagNames flags) {
  for (const FlagName flag : flags) {
    for (const std::string& pair : given.values(flag)) {
      const size_t equals = pair.find('=');
      properties[pair.substr(0, equals)] = equals == std::string::npos ? "" : pair.substr(equals + 1);
    }
  }
}

Result<ConfigMap> properties_of_file(const Parsed& parsed, FlagName old_name, Environment& environment) {
  if (parsed.has(old_name)) {
    if (parsed.has("command-config"))
      return mistake("Options --{} and --command-config are mutually exclusive.", old_name);
    say(environment,
        fmt::format(
            "Option --{} has been deprecated and will be removed in a future version. Use --command-config instead.",
            old_name));
  }
  const auto path = parsed.find(parsed.has(old_name) ? old_name : FlagName("command-config"));
  return path ? read_properties_file(*path) : ConfigMap();
}

bool is_set(const ConfigMap& properties, std::string_view key, bool otherwise) {
  return upper_case(trimmed(text_of(properties, key, otherwise ? "true" : ""), " \t\r\n")) == "TRUE";
}

std::string text_of(const ConfigMap& properties, std::string_view key, std::string_view otherwise) {
  const auto found = properties.find(key);
  return found == properties.end() ? std::string(otherwise) : found->second;
}

Result<void> not_together(const Parsed& given, FlagName one, FlagName other) {
  if (given.count({one, other}) < 2) return {};
  return given.usage(fmt::format("Options --{} and --{} cannot be specified together.", one, other));
}

void warn_if_deprecated(const Parsed& given, std::string_view opening, FlagName old_name, FlagName name,
                        Environment& environment) {
  if (!given.has(old_name)) return;
  say(environment, fmt::format("{} --{} is deprecated and will be removed in a future version. Use --{} instead.",
                               opening, old_name, name));
}

Result<void> check_addresses(const Parsed& given, FlagName flag) {
  const ConfigMap one{{std::string(flag), given.value(flag)}};
  const auto addresses = PropertyReader(one).list(flag);
  if (addresses.empty()) return given.usage("Error while validating the bootstrap address\n");
  for (const std::string& address : addresses) {
    if (!client::parse_endpoint(address))
      return given.usage("Please provide valid host:port like host1:9091,host2:9092\n");
  }
  return {};
}

Result<void> refuse_transactions(const ConfigMap& properties) {
  if (properties.contains("transactional.id"))
    return mistake("transactional.id is set, but this tool does not use transactions: remove it");
  return {};
}

Result<void> subscribe(Subscriber& consumer, const Parsed& given) {
  if (given.has("topic")) {
    if (trimmed(given.value("topic")).empty())
      return mistake("Topic collection to subscribe to cannot contain null or empty topic");
    consumer.subscribe(given.value("topic"));
    return {};
  }
  if (given.value("include").empty()) return mistake("Topic pattern to subscribe to cannot be empty");
  TRY(const admin::TopicFilter pattern, admin::TopicFilter::compile(given.value("include")));
  consumer.subscribe_matching([pattern](const std::string& topic) { return pattern.matches(topic); });
  return {};
}

}  // namespace castellan::cli::records
