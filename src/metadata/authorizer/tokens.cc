// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/authorizer/tokens.h"

#include <openssl/hmac.h>
#include <openssl/sha.h>

#include "common/base/principal.h"
#include "protocol/wire/messages/create_delegation_token_request.h"
#include "protocol/wire/messages/create_delegation_token_response.h"

namespace castellan::security {

std::string_view token_secret(const config::ServerConfig& server) {
  constexpr config::TextKey key = "delegation.token.secret.key";
  return server.values.is_null(key) ? std::string_view() : std::string_view(server.values.text(key));
}

Bytes token_hmac(std::string_view secret, std::string_view token_id) {
  Bytes out(SHA512_DIGEST_LENGTH);
  const auto* data = reinterpret_cast<const unsigned char*>(token_id.data());
  CHECK(HMAC(EVP_sha512(), secret.data(), static_cast<int>(secret.size()), data, token_id.size(), out.data(),
             nullptr) != nullptr);
  return out;
}

bool may_ask_for_tokens(config::SecurityProtocol protocol, std::string_view principal, bool by_token) {
  if (by_token || protocol == config::SecurityProtocol::PLAINTEXT) return false;
  return protocol != config::SecurityProtocol::SSL || principal != anonymous_principal;
}

std::pair<std::string, std::string> split_principal(std::string_view principal) {
  const size_t colon = principal.find(':');
  return {std::string(principal.substr(0, colon)),
          std::string(colon == std::string_view::npos ? "" : principal.substr(colon + 1))};
}

wire::CreateDelegationTokenResponse response_without_token(const wire::CreateDelegationTokenRequest& request,
                                                           int16_t version, std::string_view requester,
                                                           ErrorCode error) {
  wire::CreateDelegationTokenResponse response;
  response.error_code = static_cast<int16_t>(error);
  std::tie(response.principal_type, response.principal_name) = split_principal(requester);
  if (version >= 3)
    std::tie(response.token_requester_principal_type, response.token_requester_principal_name) =
        split_principal(requester);
  if (request.owner_principal_name && !request.owner_principal_name->empty()) {
    response.principal_type = request.owner_principal_type.value_or("");
    response.principal_name = *request.owner_principal_name;
  }
  if (error != ErrorCode::DELEGATION_TOKEN_AUTH_DISABLED)
    response.issue_timestamp_ms = response.expiry_timestamp_ms = response.max_timestamp_ms = -1;
  return response;
}

}  // namespace castellan::security
