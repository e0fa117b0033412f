// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "common/config/dynamic_listeners.h"

#include "common/base/parse_number.h"
#include "common/base/trimmed.h"
#include "common/base/upper_case.h"
#include "common/base/words.h"
#include "common/config/security_settings.h"
#include "common/config/synonyms.h"

namespace castellan::config {
namespace {

constexpr std::string_view listener_key_start = "listener.name.";
constexpr AnyKey protocol_map_key = "listener.security.protocol.map";
constexpr AnyKey login_size_key = "sasl.server.max.receive.size";

std::string key_prefix_of(const std::string& listener) {
  return fmt::format("{}{}.", listener_key_start, words::lower_case(listener));
}

const Listener* find_listener(const std::vector<Listener>& listeners, const std::string& name) {
  const auto found = std::ranges::find(listeners, name, &Listener::name);
  return found == listeners.end() ? nullptr : &*found;
}

bool names_controller_listener(const ServerConfig& file, const std::string& listener) {
  return std::ranges::any_of(file.controller_listener_names,
                             [&](const std::string& name) { return upper_case(name) == listener; });
}

bool is_listener_setting(std::string_view key) {
  if (key.starts_with(listener_key_start)) return is_security_key(broker_synonyms(key).back());
  const Key* known = find_key(Scope::broker, key);
  if (!known || known->dynamic == Dynamic::read_only || names_a_store(key)) return false;
  return key == "listeners" || key == protocol_map_key || is_security_key(key);
}

// The settings with this listener's prefix, except its stores.
ConfigMap prefixed_settings(const ServerConfig& server, const std::string& listener) {
  ConfigMap settings = listener_settings_in(server.given);
  std::erase_if(settings, [prefix = key_prefix_of(listener)](const auto& setting) {
    std::string_view key = setting.first;
    return !words::skip(key, prefix) || names_a_store(key);
  });
  return settings;
}

ConfigMap unprefixed_settings(const ConfigMap& dynamic) {
  ConfigMap settings = listener_settings_in(dynamic);
  std::erase_if(settings, [](const auto& setting) { return setting.first.starts_with(listener_key_start); });
  return settings;
}

Result<void> require_same_protocol(const Listener& before, const Listener& after) {
  if (before.protocol == after.protocol) return {};
  return fail(ErrorCode::INVALID_REQUEST,
              "Security protocol cannot be updated for existing listener {}: it is {}. Create a new listener",
              before.name, security_protocol_name(before.protocol));
}

Result<ServerConfig> apply_over_file(const ServerConfig& file, ConfigMap given) {
  if (given.empty()) return file;
  given.insert(file.given.begin(), file.given.end());
  auto server = ServerConfig::parse(given);
  if (!server) return fail(ErrorCode::INVALID_REQUEST, "{}", server.error().message);
  for (const Listener& advertised : file.advertised_broker_listeners) {
    const Listener* kept = find_listener(server->listeners, advertised.name);
    if (!kept) {
      return fail(ErrorCode::INVALID_REQUEST,
                  "Advertised listeners must be a subset of listeners, and {} is missing. Remove it from "
                  "server.properties and restart the broker",
                  advertised.name);
    }
    TRY_VOID(require_same_protocol(advertised, *kept));
  }
  return server;
}

// No request can remove an advertised listener or change its protocol. Where the stored settings lack one or disagree,
// the file was edited after them, and it wins.
void add_advertised_listeners(const ServerConfig& file, ConfigMap& dynamic) {
  const auto name_in = [](const std::string& entry) {
    return upper_case(trimmed(entry.substr(0, entry.find(':')), " \t"));
  };
  const auto listeners = dynamic.find(AnyKey("listeners"));
  const auto protocols = dynamic.find(protocol_map_key);
  for (const std::string& entry : file.values.list("listeners")) {
    const Listener* advertised = find_listener(file.advertised_broker_listeners, name_in(entry));
    if (!advertised) continue;
    const auto has_its_name = [&](const std::string& other) { return name_in(other) == advertised->name; };
    if (listeners != dynamic.end() && std::ranges::none_of(split_list(listeners->second), has_its_name))
      listeners->second += "," + entry;
    if (protocols == dynamic.end()) continue;
    std::vector<std::string> pairs = split_list(protocols->second);
    std::erase_if(pairs, has_its_name);
    pairs.push_back(fmt::format("{}:{}", advertised->name, security_protocol_name(advertised->protocol)));
    protocols->second = fmt::format("{}", fmt::join(pairs, ","));
  }
}

bool is_changed(const ConfigMap& before, const ConfigMap& after, std::string_view key) {
  const auto was = before.find(key), is = after.find(key);
  return is != after.end() && (was == before.end() || was->second != is->second);
}

// A listener takes this limit when it opens.
Result<void> validate_login_sizes(const std::vector<Listener>& existing, const ConfigMap& before,
                                  const ConfigMap& after) {
  constexpr int32_t min_bytes = 1024;  // the limit also applies to ApiVersions and SaslHandshake
  for (const auto& [key, value] : after) {
    if (!key.starts_with(listener_key_start) || !key.ends_with(login_size_key) || !is_changed(before, after, key))
      continue;
    if (parse_number<int32_t>(trimmed(value, " \t\r\n")).value_or(0) < min_bytes)
      return fail(ErrorCode::INVALID_REQUEST, "{} must be at least {}, or nobody could log in", key, min_bytes);
  }
  for (const Listener& listener : existing) {
    const std::string key = key_prefix_of(listener.name).append(login_size_key);
    if (!is_changed(before, after, key)) continue;
    return fail(ErrorCode::INVALID_REQUEST,
                "{} cannot be changed for an existing listener. Set it in server.properties and restart the node", key);
  }
  return {};
}

}  // namespace

bool is_security_key(std::string_view key) {
  return key.starts_with("ssl.") || key.starts_with("sasl.") || key == "principal.builder.class" ||
         key == "connections.max.reauth.ms";
}

ConfigMap listener_settings_in(ConfigMap dynamic) {
  std::erase_if(dynamic, [](const auto& setting) { return !is_listener_setting(setting.first); });
  return dynamic;
}

ConfigMap security_settings_in(const ServerConfig& file, ConfigMap dynamic, const std::string& listener) {
  const bool only_stores = names_controller_listener(file, listener);
  std::erase_if(dynamic, [only_stores, prefix = key_prefix_of(listener)](const auto& setting) {
    std::string_view key = setting.first;
    if (!is_listener_setting(key)) return true;
    if (words::skip(key, prefix)) return only_stores && !names_a_store(key);
    return only_stores || !is_security_key(key);
  });
  return dynamic;
}

Result<ServerConfig> with_listener_settings(const ServerConfig& file, const ConfigMap& dynamic) {
  ConfigMap given = listener_settings_in(dynamic);
  add_advertised_listeners(file, given);
  return apply_over_file(file, std::move(given));
}

Result<void> validate_listener_change(const ServerConfig& file, const ConfigMap& before, const ConfigMap& after) {
  if (listener_settings_in(before) == listener_settings_in(after)) return {};
  if (is_changed(before, after, "listeners") || is_changed(before, after, protocol_map_key))
    TRY_VOID(apply_over_file(file, listener_settings_in(after)));
  TRY(const ServerConfig next, with_listener_settings(file, after));
  // A controller stores settings without validation. Invalid ones were not applied, and may be corrected.
  const auto applied = with_listener_settings(file, before);
  TRY_VOID(validate_login_sizes(applied ? applied->listeners : file.listeners, before, after));
  if (!applied) return {};
  for (const std::string& name : file.controller_listener_names) {
    const ConfigMap settings = prefixed_settings(next, name);
    if (settings == prefixed_settings(*applied, name) || settings == prefixed_settings(file, name)) continue;
    return fail(ErrorCode::INVALID_REQUEST,
                "Only the keystore and truststore of controller listener {} can be updated dynamically. Change "
                "server.properties and restart the node",
                name);
  }
  // Apache Kafka checks the existing listeners only when a setting without a prefix changes.
  if (unprefixed_settings(before) == unprefixed_settings(after)) return {};
  for (const Listener& existing : applied->listeners) {
    const Listener* kept = find_listener(next.listeners, existing.name);
    if (!kept) continue;
    TRY_VOID(require_same_protocol(existing, *kept));
    if (prefixed_settings(*applied, existing.name) == prefixed_settings(next, existing.name)) continue;
    return fail(ErrorCode::INVALID_REQUEST,
                "Configs cannot be updated dynamically for existing listener {} together with listener settings that "
                "have no prefix. Change {}* in a separate request",
                existing.name, key_prefix_of(existing.name));
  }
  return {};
}

bool has_fixed_address(const ServerConfig& file, const std::string& listener) {
  return listener == file.inter_broker_listener_name ||
         (!file.values.is_null("advertised.listeners") && find_listener(file.advertised_broker_listeners, listener));
}

std::vector<Listener> listeners_to_advertise(const ServerConfig& file, const std::vector<Listener>& open) {
  if (file.values.is_null("advertised.listeners")) return open;
  std::vector<Listener> advertised = file.advertised_broker_listeners;
  // advertised.listeners cannot name a listener that is added later, and clients cannot use one without an endpoint.
  for (Listener listener : open) {
    if (find_listener(file.listeners, listener.name)) continue;
    if (listener.host == "0.0.0.0" || listener.host == "::") listener.host.clear();
    advertised.push_back(std::move(listener));
  }
  return advertised;
}

}  // namespace castellan::config
