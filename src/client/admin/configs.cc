// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "client/admin/configs.h"

#include <algorithm>

#include "common/base/parse_number.h"
#include "protocol/wire/messages/describe_configs_request.h"
#include "protocol/wire/messages/incremental_alter_configs_request.h"
#include "protocol/wire/messages/incremental_alter_configs_response.h"
#include "protocol/wire/messages/list_config_resources_request.h"
#include "protocol/wire/messages/list_config_resources_response.h"

namespace castellan::client::admin {
namespace {

Route config_route(ResourceType type, const std::string& name) {
  const auto id = parse_number<int32_t>(name);
  return id && (type == ResourceType::BROKER || type == ResourceType::BROKER_LOGGER) ? Route::node(*id)
                                                                                     : Route::controller();
}

std::vector<Result<Settings>> ask_configs(Admin& admin, const Route& route, ResourceType type,
                                          std::span<const std::string> names) {
  wire::DescribeConfigsRequest request{.include_synonyms = true};
  for (const std::string& name : names) request.resources.push_back({static_cast<int8_t>(type), name, std::nullopt});
  auto response = admin.ask<wire::DescribeConfigsResponse>("describeConfigs", route, request);
  std::vector<Result<Settings>> results(
      names.size(), response ? failure(ErrorCode::UNKNOWN_SERVER_ERROR) : unexpected(response.error()));
  if (!response) return results;
  for (auto& one : response->results) {
    const auto place = static_cast<size_t>(std::ranges::find(names, one.resource_name) - names.begin());
    if (place == names.size()) continue;
    const auto good = outcome(one.error_code, one.error_message);
    results[place] = good ? Result<Settings>(std::move(one.configs)) : unexpected(good.error());
  }
  return results;
}

bool shows_change(const Settings& settings, int8_t source, const SettingChange& change) {
  const auto found = std::ranges::find(settings, change.key, &Setting::name);
  if (found == settings.end() || found->config_source != source) return !change.value;
  return change.value && (found->is_sensitive || found->value == change.value ||
                          (!found->synonyms.empty() && found->synonyms.front().value == change.value));
}

}  // namespace

int8_t own_source(ResourceType type, const std::string& name) {
  switch (type) {
    case ResourceType::TOPIC: return 1;
    case ResourceType::BROKER: return name.empty() ? 3 : 2;
    case ResourceType::BROKER_LOGGER: return 6;
    case ResourceType::CLIENT_METRICS: return 7;
    case ResourceType::GROUP: return 8;
    default: return 0;
  }
}

std::string_view source_name(int8_t source) {
  constexpr std::string_view names[] = {"UNKNOWN",
                                        "DYNAMIC_TOPIC_CONFIG",
                                        "DYNAMIC_BROKER_CONFIG",
                                        "DYNAMIC_DEFAULT_BROKER_CONFIG",
                                        "STATIC_BROKER_CONFIG",
                                        "DEFAULT_CONFIG",
                                        "DYNAMIC_BROKER_LOGGER_CONFIG",
                                        "DYNAMIC_CLIENT_METRICS_CONFIG",
                                        "DYNAMIC_GROUP_CONFIG"};
  return names[source > 0 && source < std::ssize(names) ? source : 0];
}

std::vector<Result<Settings>> describe_configs(Admin& admin, ResourceType type, const Names& names) {
  const size_t at_once = type == ResourceType::BROKER || type == ResourceType::BROKER_LOGGER ? 1 : 500;
  std::vector<Result<Settings>> results;
  while (results.size() < names.size()) {
    const auto some = std::span(names).subspan(results.size(), std::min(at_once, names.size() - results.size()));
    for (auto& one : ask_configs(admin, config_route(type, some.front()), type, some))
      results.push_back(std::move(one));
    if (!admin.trouble().empty()) results.resize(names.size(), Result<Settings>(results.back()));  // the time is over
  }
  return results;
}

Result<void> alter_configs(Admin& admin, ResourceType type, const std::string& name,
                           const std::vector<SettingChange>& changes) {
  wire::IncrementalAlterConfigsRequest request;
  request.resources.push_back({static_cast<int8_t>(type), name});
  for (const auto& [key, value] : changes) {
    request.resources[0].configs.push_back(
        {key, static_cast<int8_t>(value ? config::Operation::SET : config::Operation::DELETE), value});
  }
  const bool logger = type == ResourceType::BROKER_LOGGER;
  const Route route = admin.options().controllers && !logger ? Route::controller() : config_route(type, name);
  TRY(const auto response, admin.ask<wire::IncrementalAlterConfigsResponse>(
                               "incrementalAlterConfigs", route, request,
                               [](const auto& response) { return first_code(response.responses); }));
  TRY_VOID(first_outcome(response.responses));
  if (logger) return {};
  admin.until_known([&](const Route& broker) -> Result<bool> {
    if (route.kind == Route::Kind::node && route.number != broker.number) return true;
    TRY(const Settings settings, ask_configs(admin, broker, type, {&name, 1}).front());
    return std::ranges::all_of(changes,
                               [&](const auto& one) { return shows_change(settings, own_source(type, name), one); });
  });
  return {};
}

Result<Names> list_config_resources(Admin& admin, ResourceType type) {
  const auto ask = [&](std::vector<int8_t> types) {
    return admin.ask<wire::ListConfigResourcesResponse>("listConfigResources", Route::broker(),
                                                        wire::ListConfigResourcesRequest{std::move(types)});
  };
  auto response = ask({static_cast<int8_t>(type)});
  // The first version has no types, and lists these.
  if (!response && response.error().code == ErrorCode::UNSUPPORTED_VERSION && type == ResourceType::CLIENT_METRICS)
    response = ask({});
  if (!response) return unexpected(response.error());
  TRY_VOID(outcome(response->error_code));
  Names names;
  for (const auto& resource : response->config_resources) names.push_back(resource.resource_name);
  return names;
}

}  // namespace castellan::client::admin
