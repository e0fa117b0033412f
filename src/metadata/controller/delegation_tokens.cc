// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/controller/delegation_tokens.h"

#include "common/base/latin1.h"
#include "metadata/authorizer/rights.h"
#include "metadata/authorizer/tokens.h"
#include "protocol/wire/messages/create_delegation_token_request.h"
#include "protocol/wire/messages/create_delegation_token_response.h"
#include "protocol/wire/messages/expire_delegation_token_request.h"
#include "protocol/wire/messages/expire_delegation_token_response.h"
#include "protocol/wire/messages/renew_delegation_token_request.h"
#include "protocol/wire/messages/renew_delegation_token_response.h"

namespace castellan::controller {

namespace {

ErrorCode check_tokens_enabled(const Context& context) {
  if (security::token_secret(*context.settings.server).empty()) return ErrorCode::DELEGATION_TOKEN_AUTH_DISABLED;
  return context.metadata_version().delegation_tokens_supported() ? ErrorCode::NONE : ErrorCode::UNSUPPORTED_VERSION;
}

// A client may ask for less than the setting.
WallTime token_deadline(const Context& context, config::IntegerKey setting, int64_t asked_ms) {
  const int64_t most = context.settings.server->values.integer(setting);
  return context.now.wall + std::chrono::milliseconds(asked_ms > 0 ? std::min(asked_ms, most) : most);
}

wire::DelegationTokenRecord token_record(const std::string& id, const image::DelegationToken& token) {
  return {token.owner,
          token.requester,
          token.renewers,
          token.issued.milliseconds,
          token.max.milliseconds,
          token.expires.milliseconds,
          id};
}

// Gives the token another end; with none it is removed.
template <class Response>
ControllerResult change_token(const Context& context, BytesView hmac, std::optional<WallTime> expires) {
  const auto refuse = [](ErrorCode error) {
    return ControllerResult{.reply = Reply::of(Response{.error_code = number(error)})};
  };
  if (context.by_token) return {.reply = Reply::of(security::token_change_not_allowed<Response>())};
  if (const ErrorCode error = check_tokens_enabled(context); error != ErrorCode::NONE) return refuse(error);
  const std::string* id = context.tokens->find(context.image, security::token_secret(*context.settings.server), hmac);
  if (!id) return refuse(ErrorCode::DELEGATION_TOKEN_NOT_FOUND);
  image::DelegationToken token = *context.image.delegation_tokens.find(*id);
  if (token.owner != context.principal && std::ranges::count(token.renewers, context.principal) == 0)
    return refuse(ErrorCode::DELEGATION_TOKEN_OWNER_MISMATCH);
  if (expires && security::has_expired(token, context.now.wall)) return refuse(ErrorCode::DELEGATION_TOKEN_EXPIRED);
  token.expires = expires ? std::min(*expires, token.max) : context.now.wall;
  ControllerResult result{.reply = Reply::of(Response{.expiry_timestamp_ms = token.expires.milliseconds})};
  if (expires) add(result.records, token_record(*id, token));
  else add(result.records, wire::RemoveDelegationTokenRecord{*id});
  return result;
}

}  // namespace

const std::string* TokenIndex::find(const Image& image, std::string_view secret, BytesView hmac) {
  // Hashed once more, so that the time of a comparison says nothing about a token.
  const auto key_of = [&](BytesView bytes) {
    return security::token_hmac(secret, std::string(bytes.begin(), bytes.end()));
  };
  diff(known_, image.delegation_tokens, [&](const std::string& id, const auto* before, const auto* after) {
    for (const std::string& decoded : decodings_of(secret)) {  // an Apache Kafka controller may have issued it
      if (!before) ids_[key_of(security::token_hmac(decoded, id))] = id;
      if (!after) ids_.erase(key_of(security::token_hmac(decoded, id)));
    }
  });
  known_ = image.delegation_tokens;
  const auto found = ids_.find(key_of(hmac));
  return found == ids_.end() ? nullptr : &found->second;
}

ControllerResult create_delegation_token(const Context& context, const wire::CreateDelegationTokenRequest& request,
                                         int16_t version) {
  const auto answer = [&](ErrorCode error) {
    return security::response_without_token(request, version, context.principal, error);
  };
  const auto refuse = [&](ErrorCode error) { return ControllerResult{.reply = Reply::of(answer(error))}; };
  if (context.by_token) return refuse(ErrorCode::DELEGATION_TOKEN_REQUEST_NOT_ALLOWED);
  auto response = answer(ErrorCode::NONE);
  image::DelegationToken token{.owner = response.principal_type + ":" + response.principal_name,
                               .requester = context.principal,
                               .issued = context.now.wall};
  if (token.owner != token.requester &&
      !context.allowed(AclOperation::CREATE_TOKENS, AclResourceType::USER, token.owner))
    return refuse(ErrorCode::DELEGATION_TOKEN_AUTHORIZATION_FAILED);
  for (const auto& renewer : request.renewers) {
    if (renewer.principal_type != "User") return refuse(ErrorCode::INVALID_PRINCIPAL_TYPE);
    token.renewers.push_back("User:" + renewer.principal_name);
  }
  if (const ErrorCode error = check_tokens_enabled(context); error != ErrorCode::NONE) return refuse(error);
  if (!security::is_client_principal(token.owner) ||
      !std::ranges::all_of(token.renewers, security::is_client_principal))
    return refuse(ErrorCode::INVALID_REQUEST);
  token.max = token_deadline(context, "delegation.token.max.lifetime.ms", request.max_lifetime_ms);
  token.expires = std::min(token.max, token_deadline(context, "delegation.token.expiry.time.ms", -1));

  response.token_id = context.random.uuid().text();
  response.hmac = security::token_hmac(security::token_secret(*context.settings.server), response.token_id);
  response.issue_timestamp_ms = token.issued.milliseconds;
  response.expiry_timestamp_ms = token.expires.milliseconds;
  response.max_timestamp_ms = token.max.milliseconds;
  ControllerResult result{.atomic = true};
  add(result.records, token_record(response.token_id, token));
  result.reply = Reply::of(std::move(response));
  return result;
}

ControllerResult renew_delegation_token(const Context& context, const wire::RenewDelegationTokenRequest& request) {
  return change_token<wire::RenewDelegationTokenResponse>(
      context, request.hmac, token_deadline(context, "delegation.token.expiry.time.ms", request.renew_period_ms));
}

ControllerResult expire_delegation_token(const Context& context, const wire::ExpireDelegationTokenRequest& request) {
  std::optional<WallTime> expires;
  if (request.expiry_time_period_ms >= 0)
    expires = context.now.wall + std::chrono::milliseconds(request.expiry_time_period_ms);
  return change_token<wire::ExpireDelegationTokenResponse>(context, request.hmac, expires);
}

ControllerResult remove_expired_tokens(const Context& context) {
  ControllerResult result;
  for (const auto& [id, token] : context.image.delegation_tokens) {
    if (security::has_expired(token, context.now.wall)) add(result.records, wire::RemoveDelegationTokenRecord{id});
    if (result.records.size() == records_per_request_max) break;
  }
  if (!result.records.empty())
    result.notes.push_back(fmt::format("Removing {} expired delegation token(s)", result.records.size()));
  return result;
}

}  // namespace castellan::controller
