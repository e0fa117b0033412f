// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "server/node/security/secured_listener.h"

#include "auth/sasl/jaas.h"
#include "auth/sasl/login.h"
#include "auth/tls/tls_transport.h"
#include "common/logging/logger.h"

namespace castellan::node {
namespace {

void warn_of_issuer_without_tls(const std::string& listener, const config::SecuritySettings& settings) {
  constexpr std::pair<config::TextKey, std::string_view> risks[] = {
      {"sasl.oauthbearer.jwks.endpoint.url", "replace the keys, and then log in under any name"},
      {"sasl.oauthbearer.token.endpoint.url", "read this node's credentials and tokens"}};
  for (const auto& [key, risk] : risks) {
    if (!settings.text(key).starts_with("http://")) continue;
    logging::server.warn("listener {}: {} is not an https address, so anybody on the network path can {}. Use https",
                         listener, settings.name_of(key), risk);
  }
}

}  // namespace

Result<void> SecuredListener::set_up(const tls::Renewal::Source& source, const sasl::Users& users,
                                     const io::Clock& clock) {
  if (has_tls()) {
    TRY(tls, tls::Renewal::open(source, tls_use()));
    connect = [renewal = tls](int socket, const std::string& host) {
      return tls::connecting_transport(renewal->current(), socket, host);
    };
  }
  if (!has_sasl()) return {};
  TRY(const auto settings, source());
  if (accepts) {
    TRY(offer, sasl::offer_of(settings, users, clock));
  }
  warn_of_issuer_without_tls(name, settings.of_mechanism("OAUTHBEARER"));
  if (!connects()) return {};
  const std::string mechanism = settings.text(mechanism_key);
  auto login = sasl::with_login(connect, mechanism, settings, clock);
  if (!login) return fail(ErrorCode::INVALID_CONFIG, "{}={}: {}", mechanism_key, mechanism, login.error().message);
  connect = std::move(*login);
  return {};
}

Result<void> SecuredListener::validate(const tls::Renewal::Source& source, const sasl::Users& users,
                                       const io::Clock& clock) const {
  if (has_tls()) {
    TRY(const auto renewal, tls::Renewal::open(source, tls_use()));
    if (connects()) TRY_VOID(tls::try_handshake(renewal->current(), renewal->current()));
  }
  if (!has_sasl()) return {};
  TRY(const auto settings, source());
  const auto mechanisms = settings.list("sasl.enabled.mechanisms");
  if (mechanisms.empty())
    return settings.refuse("sasl.enabled.mechanisms",
                           "The listener has no SASL mechanism. Set sasl.enabled.mechanisms");
  for (const std::string& mechanism : mechanisms) {
    const auto module = sasl::login_module(settings.of_mechanism(mechanism), mechanism);
    const bool has_module = module && !module->name.empty();
    // The first would fetch its issuer's keys. offer_of() leaves out the second.
    if (mechanism == "OAUTHBEARER" && has_module) {
      TRY_VOID(sasl::takes_signed_tokens(settings.of_mechanism(mechanism), *module));
      continue;
    }
    if (mechanism == "GSSAPI" && module && !has_module && mechanisms.size() > 1) continue;
    TRY_VOID(sasl::acceptor_of(mechanism, settings, users, clock));
  }
  const std::string own = connects() ? settings.text(mechanism_key) : "";
  if (own != "PLAIN" && !own.starts_with("SCRAM")) return {};
  TRY_VOID(sasl::initiator_of(own, settings, clock));
  TRY(const auto module, sasl::login_module(settings.of_mechanism(own), own));
  if (!module.option("username").empty() && !module.option("password").empty()) return {};
  return fail(ErrorCode::INVALID_CONFIG,
              "the JAAS configuration for {} needs the options username and password, with which this broker logs in "
              "to the others",
              own);
}

void SecuredListener::announce(bool has_authorizer, WallTime now) const {
  const tls::ContextPtr context = tls ? tls->current() : nullptr;
  for (const tls::KeyEntry& entry : context ? context->keys : std::vector<tls::KeyEntry>()) {
    const X509* own = entry.chain.front().get();
    if (tls::good_until(own) < now)
      logging::server.warn("listener {}: the certificate of {} has expired", name, tls::subject_of(own));
  }
  if (!accepts || is_http()) return;
  if (offer && offer->lacks_kerberos)
    logging::server.warn("listener {} does not offer GSSAPI: the JAAS configuration has no login module for it", name);
  if (const auto tried = context && connects() ? tls::try_handshake(context, context) : Result<void>(); !tried) {
    logging::server.warn("listener {}: two nodes with this keystore and truststore refuse each other: {}", name,
                         tried.error().message);
  }
  if (context && context->client_auth == tls::Context::ClientAuth::required) return;
  if (!offer) {
    logging::server.info("listener {} is open to everybody: whoever reaches it {}", name,
                         has_authorizer ? "has the rights of User:ANONYMOUS" : "may do anything");
  } else if (std::ranges::any_of(offer->mechanisms, [](const auto& one) { return one.acceptor.is_unsecured; })) {
    logging::server.warn("listener {} is open to everybody, under any name: its OAUTHBEARER takes unsigned tokens",
                         name);
  }
}

}  // namespace castellan::node
