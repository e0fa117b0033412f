// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "common/config/listener_prefixes.h"

#include <algorithm>

#include "common/base/words.h"
#include "common/config/loggable_key.h"
#include "common/config/synonyms.h"

namespace castellan::config {
namespace {

constexpr std::string_view prefix_start = "listener.name.";

// Returns the mechanism in listener.name.LISTENER.MECHANISM.KEY. It is empty if the key has none.
std::string_view mechanism_in(std::string_view key) {
  key.remove_suffix(broker_synonyms(key).back().size());
  if (!words::skip(key, prefix_start) || key.empty()) return {};
  key.remove_suffix(1);
  const size_t dot = key.rfind('.');
  return dot == std::string_view::npos ? std::string_view() : key.substr(dot + 1);
}

bool names_a_listener(const ServerConfig& server, std::string_view key) {
  const auto is_named = [key](const std::string& listener) {
    return key.starts_with(fmt::format("{}{}.", prefix_start, words::lower_case(listener)));
  };
  return (is_named("http") && server.values.boolean("castellan.http.ssl.enable")) ||
         std::ranges::any_of(server.listeners, is_named, &Listener::name) ||
         std::ranges::any_of(server.controller_listener_names, is_named);
}

}  // namespace

Result<void> validate_listener_prefix(std::string_view key) {
  if (!key.starts_with(prefix_start)) return {};
  if (const std::string lower = words::lower_case(key); lower != key) {
    return fail(ErrorCode::INVALID_REQUEST,
                "{} has no effect, because listeners and mechanisms are in lower case in a key. Write {}",
                loggable_key(key), loggable_key(lower));
  }
  constexpr std::string_view mechanisms[] = {"gssapi", "oauthbearer", "plain", "scram-sha-256", "scram-sha-512"};
  const std::string_view mechanism = mechanism_in(key);
  if (mechanism.empty() || std::ranges::contains(mechanisms, mechanism)) return {};
  return fail(ErrorCode::INVALID_REQUEST, "{} has no effect, because its SASL mechanism is unknown. Use one of {}",
              loggable_key(key), fmt::join(mechanisms, ", "));
}

std::vector<std::string> unused_listener_settings(const ServerConfig& server, const ConfigMap& dynamic) {
  std::vector<std::string> messages;
  for (const auto& [key, value] : dynamic) {
    if (!key.starts_with(prefix_start)) continue;
    if (const auto valid = validate_listener_prefix(key); !valid) messages.push_back(valid.error().message);
    else if (!names_a_listener(server, key))
      messages.push_back(loggable_key(key) + " has no effect, because this broker has no listener of that name");
  }
  return messages;
}

}  // namespace castellan::config
