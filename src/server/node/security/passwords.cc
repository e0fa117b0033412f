// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "server/node/security/passwords.h"

#include <algorithm>

#include "common/config/log_word.h"

namespace castellan::node {
namespace {

constexpr std::array<std::pair<std::string_view, security::ScramMechanism>, 2> scram_mechanisms{
    {{"SCRAM-SHA-256", security::ScramMechanism::SCRAM_SHA_256},
     {"SCRAM-SHA-512", security::ScramMechanism::SCRAM_SHA_512}}};

std::optional<sasl::ScramUser> scram_user(const Passwords& passwords, std::string_view name,
                                          security::ScramMechanism mechanism, const std::string& user) {
  const auto has_mechanism = [&](const auto& offer) {
    return std::ranges::contains(offer->mechanisms, name, &sasl::Offer::Mechanism::name);
  };
  if (!passwords.accepts_all_scram && std::ranges::none_of(passwords.offers, has_mechanism)) return std::nullopt;
  auto found = passwords.users.scram(mechanism, user);
  return found && found->iterations >= security::scram_iterations_min ? found : std::nullopt;
}

Result<std::string> plain_principal(const Passwords& passwords, const std::string& user, const std::string& password) {
  const std::string message = '\0' + user + '\0' + password;
  Result<std::string> principal = fail(sasl::login_failed, "no such user");
  for (const auto& offer : passwords.offers) {
    const auto plain = std::ranges::find(offer->mechanisms, "PLAIN", &sasl::Offer::Mechanism::name);
    if (plain == offer->mechanisms.end()) continue;
    const auto exchange = plain->acceptor.begin();
    const auto step = exchange->step(message, {});
    if (const auto& identity = exchange->identity) return identity->principal;
    if (!step) principal = unexpected(step.error());
  }
  return principal;
}

}  // namespace

Result<Credential> Passwords::check(const std::string& user, const std::string& password) const {
  bool has_scram = false;
  for (const auto& [name, mechanism] : scram_mechanisms) {
    const auto stored = scram_user(*this, name, mechanism, user);
    if (!stored) continue;
    has_scram = true;
    const Bytes salted = security::scram_salted_password(mechanism, password, stored->salt, stored->iterations);
    const std::string key(as_text(security::scram_keys(mechanism, salted).stored_key));
    if (sasl::same_secret(key, as_text(stored->keys.stored_key)))
      return Credential{"User:" + user, user, std::string(name), key};
  }
  const auto principal = plain_principal(*this, user, password);
  if (principal) return Credential{*principal, user, "PLAIN", password};
  // An unknown name is not logged, because it may be a password in the wrong field.
  if (has_scram) return fail(sasl::login_failed, "wrong password of {}", config::log_word("User:" + user));
  return unexpected(principal.error());
}

bool Passwords::is_current(const Credential& credential) const {
  for (const auto& [name, mechanism] : scram_mechanisms) {
    if (name != credential.mechanism) continue;
    const auto stored = scram_user(*this, name, mechanism, credential.user);
    return stored && as_text(stored->keys.stored_key) == credential.secret;
  }
  return plain_principal(*this, credential.user, credential.secret).has_value();
}

}  // namespace castellan::node
