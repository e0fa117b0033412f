// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "server/node/security/listener_stores.h"

#include "auth/java_compat/providers.h"
#include "common/base/words.h"
#include "common/config/synonyms.h"
#include "common/logging/logger.h"

namespace castellan::node {
namespace {

std::string listener_prefix(const std::string& listener) {
  return "listener.name." + words::lower_case(listener) + '.';
}

}  // namespace

config::ConfigMap stores_in(config::ConfigMap settings, const std::string& listener) {
  std::erase_if(settings, [prefix = listener_prefix(listener)](const auto& setting) {
    std::string_view key = setting.first;
    return !words::skip(key, prefix) || !config::names_a_store(key);
  });
  return settings;
}

tls::Renewal::Source store_source(const config::ServerConfig& server, const config::ConfigMap& unresolved,
                                  const std::string& listener, const config::ConfigMap& dynamic) {
  const std::string prefix = listener_prefix(listener);
  config::ConfigMap variables;
  // Among dynamic settings, only secrets may come from a provider, and only from a provider of the file: an error would
  // show any other value to the client that has set it.
  for (const auto& [key, value] : dynamic) {
    const config::Key* known = config::find_key(config::Scope::broker, config::broker_synonyms(key).back());
    if (value.contains("${") && known && known->sensitive()) variables.emplace(key, value);
  }
  config::ConfigMap fixed = dynamic;
  fixed.insert(server.given.begin(), server.given.end());
  for (const auto& [key, value] : unresolved) {
    std::string_view name = key;
    const bool is_overridden = words::skip(name, prefix) ? dynamic.contains(key) : fixed.contains(prefix + key);
    if (config::names_a_store(name) && value.contains("${") && !is_overridden) variables.emplace(key, value);
  }
  if (variables.empty())
    return [settings = config::SecuritySettings::of(std::move(fixed), listener)] { return settings; };
  for (const auto& setting : server.given) {
    if (setting.first.starts_with("config.providers")) variables.insert(setting);
  }
  return [variables, fixed, listener]() -> Result<config::SecuritySettings> {
    TRY(auto settings, java_compat::resolve_providers(variables));
    settings.insert(fixed.begin(), fixed.end());
    return config::SecuritySettings::of(std::move(settings), listener);
  };
}

void log_store_change(const std::string& listener, const Result<void>& taken) {
  if (taken) logging::server.info("listener {}: new connections use its new keystore and truststore", listener);
  else
    logging::server.warn("listener {} keeps its previous keystore and truststore: {}", listener, taken.error().message);
}

}  // namespace castellan::node
