// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "server/node/security/known_users.h"

#include "common/base/latin1.h"
#include "metadata/authorizer/tokens.h"

namespace castellan::node {
namespace {

template <class Revocations>
io::Revocation revocation_of(Revocations& revocations, const typename Revocations::key_type& key) {
  auto& revocation = revocations[key];
  if (!revocation) revocation = std::make_shared<std::atomic<bool>>(false);
  return revocation;
}

template <class Credentials, class Revocations>
void replace_credentials(Credentials& known, const Credentials& next, Revocations& revocations) {
  if (known.same_version(next)) return;
  known = next;
  std::erase_if(revocations, [&](const auto& entry) {
    if (!next.contains(entry.first)) *entry.second = true;
    return entry.second->load();
  });
}

}  // namespace

void KnownUsers::follow(const image::Image& image) {
  const std::lock_guard lock(mutex_);
  replace_credentials(scram_, image.scram, scram_revocations_);
  replace_credentials(tokens_, image.delegation_tokens, token_revocations_);
}

sasl::Users KnownUsers::users() const {
  sasl::Users users;
  users.scram = [this](security::ScramMechanism mechanism, const std::string& name) -> std::optional<sasl::ScramUser> {
    const std::lock_guard lock(mutex_);
    const image::ScramUser user{static_cast<int8_t>(mechanism), name};
    const auto* found = scram_.find(user);
    if (!found || found->stored_key.empty() || found->server_key.empty()) return std::nullopt;
    return sasl::ScramUser{found->salt,
                           {found->stored_key, found->server_key},
                           found->iterations,
                           revocation_of(scram_revocations_, user)};
  };
  users.token = [this](const std::string& id) -> std::optional<sasl::Token> {
    const std::lock_guard lock(mutex_);
    const auto* found = tokens_.find(id);
    if (!found || token_secret_.empty()) return std::nullopt;
    sasl::Token token{.owner = {.principal = found->owner,
                                .by_token = true,
                                .expires = std::min(found->expires, found->max),
                                .revocation = revocation_of(token_revocations_, id)}};
    for (const std::string& secret : decodings_of(token_secret_))
      token.passwords.push_back(to_base64(security::token_hmac(secret, id)));
    return token;
  };
  return users;
}

}  // namespace castellan::node
