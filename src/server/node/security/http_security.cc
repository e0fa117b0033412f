// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "server/node/security/http_security.h"

#include <algorithm>

#include "common/config/http_address.h"
#include "common/config/security_settings.h"
#include "metadata/authorizer/authorizer.h"

namespace castellan::node {
namespace {

struct ListenerLogins {
  bool is_required = false;
  bool accepts_passwords = false;
};

ListenerLogins logins_at(const config::ServerConfig& config, const config::Listener& listener) {
  const auto settings = config::SecuritySettings::of(config.given, listener.name);
  if (!settings) return {.is_required = true};
  const std::string_view protocol = config::security_protocol_name(listener.protocol);
  const bool has_sasl = protocol.starts_with("SASL");
  const bool needs_certificate = protocol.ends_with("SSL") && settings->text("ssl.client.auth") == "required" &&
                                 (!has_sasl || settings->has_own("ssl.client.auth"));
  const auto has_password = [](const std::string& name) { return name == "PLAIN" || name.starts_with("SCRAM"); };
  return {.is_required = has_sasl || needs_certificate,
          .accepts_passwords = has_sasl && !needs_certificate &&
                               std::ranges::any_of(settings->list("sasl.enabled.mechanisms"), has_password)};
}

}  // namespace

bool serves_https(const config::ServerConfig& config) {
  return config.values.boolean("castellan.http.ssl.enable") &&
         config::http_address(config.values).value_or(std::nullopt).has_value();
}

bool is_secured(const config::ServerConfig& config) {
  return security::has_authorizer(config) ||
         std::ranges::all_of(config.is_broker ? config.broker_listeners : config.controller_listeners,
                             [&](const auto& listener) { return logins_at(config, listener).is_required; });
}

MetricsAccess metrics_access(const config::ServerConfig& config) {
  constexpr config::BooleanKey key = "castellan.http.metrics.login.enable";
  if (!config.values.is_null(key)) return config.values.boolean(key) ? MetricsAccess::login : MetricsAccess::open;
  return security::has_authorizer(config) ? MetricsAccess::totals : MetricsAccess::open;
}

PageAccess page_access(const config::ServerConfig& config) {
  const auto given = [&](config::BooleanKey key) {
    return config.values.is_null(key) ? std::nullopt : std::optional(config.values.boolean(key));
  };
  const std::optional<bool> enabled = given("castellan.http.page.enable");
  const std::optional<bool> login = given("castellan.http.page.login.enable");
  if (enabled == false) return PageAccess::off;
  if (login == true) return PageAccess::login;
  if (enabled == true || !is_secured(config)) return PageAccess::open;
  const bool has_passwords = std::ranges::any_of(
      config.listeners, [&](const auto& listener) { return logins_at(config, listener).accepts_passwords; });
  return has_passwords && !login ? PageAccess::login : PageAccess::off;
}

}  // namespace castellan::node
