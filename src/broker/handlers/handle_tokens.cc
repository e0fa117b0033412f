// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Delegation tokens (KIP-48): described from the metadata here; created, renewed and expired by the controller.

#include <set>

#include "broker/broker.h"
#include "broker/handlers/handlers.h"
#include "metadata/authorizer/tokens.h"
#include "protocol/wire/messages/create_delegation_token_request.h"
#include "protocol/wire/messages/create_delegation_token_response.h"
#include "protocol/wire/messages/describe_delegation_token_request.h"
#include "protocol/wire/messages/describe_delegation_token_response.h"
#include "protocol/wire/messages/expire_delegation_token_request.h"
#include "protocol/wire/messages/expire_delegation_token_response.h"
#include "protocol/wire/messages/renew_delegation_token_request.h"
#include "protocol/wire/messages/renew_delegation_token_response.h"

namespace castellan::broker {

namespace {

constexpr auto tokens_not_allowed = ErrorCode::DELEGATION_TOKEN_REQUEST_NOT_ALLOWED;

bool may_ask_for_tokens(const Broker& broker, const Request& request) {
  const auto& protocols = broker.static_server().protocol_of_listener;
  const auto found = protocols.find(request.listener());
  return found != protocols.end() &&
         security::may_ask_for_tokens(found->second, request.principal(), request.by_token());
}

bool concerns(const image::DelegationToken& token, const std::set<std::string>& principals) {
  const auto is_one = [&](const std::string& principal) { return principals.contains(principal); };
  return is_one(token.owner) || is_one(token.requester) || std::ranges::any_of(token.renewers, is_one);
}

auto describe_token(const std::string& id, const image::DelegationToken& token, std::string_view secret,
                    int16_t version) {
  wire::DescribeDelegationTokenResponse::DescribedDelegationToken told{.issue_timestamp = token.issued.milliseconds,
                                                                       .expiry_timestamp = token.expires.milliseconds,
                                                                       .max_timestamp = token.max.milliseconds,
                                                                       .token_id = id,
                                                                       .hmac = security::token_hmac(secret, id)};
  std::tie(told.principal_type, told.principal_name) = security::split_principal(token.owner);
  if (version >= 3)
    std::tie(told.token_requester_principal_type, told.token_requester_principal_name) =
        security::split_principal(token.requester);
  for (const std::string& principal : token.renewers) {
    auto& renewer = told.renewers.emplace_back();
    std::tie(renewer.principal_type, renewer.principal_name) = security::split_principal(principal);
  }
  return told;
}

}  // namespace

void handle_create_delegation_token(Broker& broker, RequestPtr request, wire::CreateDelegationTokenRequest& body) {
  auto refusal = security::response_without_token(body, request->version(), request->principal(), tokens_not_allowed);
  if (!may_ask_for_tokens(broker, *request)) return reply(*request, refusal);
  // Not left to the controller: while ACLs come node by node it may have none yet, and the token would outlive that.
  const std::string owner = refusal.principal_type + ':' + refusal.principal_name;
  if (owner == request->principal() ||
      broker.rights(*request).allow(AclOperation::CREATE_TOKENS, {security::AclResourceType::USER, owner})) {
    return forward_to_controller(broker, std::move(request));
  }
  refusal.error_code = static_cast<int16_t>(ErrorCode::DELEGATION_TOKEN_AUTHORIZATION_FAILED);
  reply(*request, refusal);
}

void handle_renew_delegation_token(Broker& broker, RequestPtr request, wire::RenewDelegationTokenRequest&) {
  if (may_ask_for_tokens(broker, *request)) return forward_to_controller(broker, std::move(request));
  reply(*request, security::token_change_not_allowed<wire::RenewDelegationTokenResponse>());
}

void handle_expire_delegation_token(Broker& broker, RequestPtr request, wire::ExpireDelegationTokenRequest&) {
  if (may_ask_for_tokens(broker, *request)) return forward_to_controller(broker, std::move(request));
  reply(*request, security::token_change_not_allowed<wire::ExpireDelegationTokenResponse>());
}

void handle_describe_delegation_token(Broker& broker, RequestPtr request, wire::DescribeDelegationTokenRequest& body) {
  if (!may_ask_for_tokens(broker, *request)) return reply_error(*request, {tokens_not_allowed});
  const std::string_view secret = security::token_secret(broker.static_server());
  if (secret.empty()) return reply_error(*request, {ErrorCode::DELEGATION_TOKEN_AUTH_DISABLED});
  std::set<std::string> owners;
  if (body.owners)
    for (const auto& owner : *body.owners) owners.insert(owner.principal_type + ":" + owner.principal_name);
  const std::set<std::string> client{request->principal()};
  const Rights rights = broker.rights(*request);
  wire::DescribeDelegationTokenResponse response;
  for (const auto& [id, token] : broker.image().delegation_tokens) {
    if (body.owners && !concerns(token, owners)) continue;
    if (concerns(token, client) ||
        rights.has(AclOperation::DESCRIBE, {security::AclResourceType::DELEGATION_TOKEN, id}) ||
        rights.has(AclOperation::DESCRIBE_TOKENS, {security::AclResourceType::USER, token.owner}))
      response.tokens.push_back(describe_token(id, token, secret, request->version()));
  }
  reply(*request, response);
}

}  // namespace castellan::broker
