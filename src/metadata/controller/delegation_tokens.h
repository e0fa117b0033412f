// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// CreateDelegationToken, RenewDelegationToken, ExpireDelegationToken (KIP-48), and the removal of tokens whose time is
// over. Whether a connection is good enough to ask is decided by the node that has it (metadata/authorizer/tokens.h).

#pragma once

#include <map>

#include "metadata/controller/context.h"

namespace castellan::wire {
struct CreateDelegationTokenRequest;
struct ExpireDelegationTokenRequest;
struct RenewDelegationTokenRequest;
}  // namespace castellan::wire

namespace castellan::controller {

// Requests name a token by its HMAC, which the metadata does not have. Soft state: it follows whatever image it is
// asked with.
class TokenIndex {
 public:
  // The token's id, good until the next call; null when there is none.
  const std::string* find(const Image& image, std::string_view secret, BytesView hmac);

 private:
  PersistentMap<std::string, image::DelegationToken> known_;
  std::map<Bytes, std::string> ids_;
};

ControllerResult create_delegation_token(const Context& context, const wire::CreateDelegationTokenRequest& request,
                                         int16_t version);
ControllerResult renew_delegation_token(const Context& context, const wire::RenewDelegationTokenRequest& request);
ControllerResult expire_delegation_token(const Context& context, const wire::ExpireDelegationTokenRequest& request);
// Some of them, when there are many: to be called until it has no records.
ControllerResult remove_expired_tokens(const Context& context);

}  // namespace castellan::controller
