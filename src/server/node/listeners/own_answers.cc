// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "server/node/listeners/own_answers.h"

#include <algorithm>

#include "broker/api_versions.h"
#include "broker/describe_configs.h"
#include "common/base/metered.h"
#include "metadata/authorizer/acl_filter.h"
#include "metadata/authorizer/authorizer.h"
#include "metadata/authorizer/tokens.h"
#include "protocol/wire/any_response.h"
#include "protocol/wire/operator_tags.h"
#include "protocol/wire/refusal.h"
#include "protocol/wire/messages/api_versions_request.h"
#include "protocol/wire/messages/api_versions_response.h"
#include "protocol/wire/messages/create_delegation_token_request.h"
#include "protocol/wire/messages/create_delegation_token_response.h"
#include "protocol/wire/messages/describe_acls_request.h"
#include "protocol/wire/messages/describe_acls_response.h"
#include "protocol/wire/messages/describe_cluster_request.h"
#include "protocol/wire/messages/describe_cluster_response.h"
#include "protocol/wire/messages/describe_configs_request.h"
#include "protocol/wire/messages/describe_configs_response.h"
#include "protocol/wire/messages/expire_delegation_token_request.h"
#include "protocol/wire/messages/expire_delegation_token_response.h"
#include "protocol/wire/messages/renew_delegation_token_request.h"
#include "protocol/wire/messages/renew_delegation_token_response.h"
#include "protocol/wire/messages/sasl_authenticate_request.h"
#include "protocol/wire/messages/sasl_authenticate_response.h"
#include "protocol/wire/messages/sasl_handshake_request.h"
#include "protocol/wire/messages/sasl_handshake_response.h"

namespace castellan::node {

namespace {

using wire::ApiKey;
using security::AclOperation;

int16_t number(ErrorCode code) { return static_cast<int16_t>(code); }

int16_t last_version(const wire::ApiInfo& api) { return static_cast<int16_t>(api.valid.last - (api.latest_unstable ? 1 : 0)); }

// Where clients of that listener reach the controller; null when it has none.
const image::Endpoint* endpoint_of(const image::ControllerRegistration& controller, const std::string& listener) {
  const auto found = std::ranges::find(controller.endpoints, listener, &image::Endpoint::name);
  return found == controller.endpoints.end() ? nullptr : &*found;
}

}  // namespace

// One function for each API.
struct OwnAnswers::Table {
  struct Asked {
    const wire::RequestStart& start;
    const std::string& listener;
    const std::string& principal;
    security::Rights rights;
    MemoryClaim* memory;
  };

  static wire::ApiVersionsResponse answer(const OwnAnswers& self, const Asked& asked, const wire::ApiVersionsRequest& request) {
    wire::ApiVersionsResponse response;
    const ErrorCode error = broker::check_api_versions(asked.start, request);
    response.error_code = number(error);
    const auto offer = [&](const wire::ApiInfo& api) {
      response.api_keys.push_back({.api_key = static_cast<int16_t>(api.key), .min_version = api.valid.first, .max_version = last_version(api)});
    };
    if (error == ErrorCode::UNSUPPORTED_VERSION) offer(*asked.start.api);
    if (error != ErrorCode::NONE) return response;
    for (const auto& api : wire::all_apis()) {
      if (served_by_controllers(api)) offer(api);
    }
    wire::add_release_if_asked(request.unknown_tagged_fields, response.unknown_tagged_fields);
    if (asked.start.version >= 3) broker::add_features(*self.config_, *self.node_.image(), self.node_.view().finalized_kraft_version(), asked.start.version, response);
    return response;
  }

  static wire::DescribeClusterResponse answer(const OwnAnswers& self, const Asked& asked, const wire::DescribeClusterRequest& request) {
    constexpr int8_t brokers = 1, controllers = 2;
    wire::DescribeClusterResponse response;
    const auto refuse = [&](ErrorCode code, std::string_view why) {
      response.error_code = number(code);
      response.error_message = why;
      return response;
    };
    const auto image = self.node_.image();
    if (!image->features.version_or_minimum().controller_registration_supported()) {
      return refuse(ErrorCode::UNSUPPORTED_VERSION, "The metadata does not have the addresses of the controllers (yet).");
    }
    if (request.endpoint_type != controllers) {
      // Version 0 cannot ask for anything but brokers, and knows none of the other codes.
      const auto code = request.endpoint_type == brokers ? ErrorCode::MISMATCHED_ENDPOINT_TYPE : ErrorCode::UNSUPPORTED_ENDPOINT_TYPE;
      return refuse(asked.start.version == 0 ? ErrorCode::INVALID_REQUEST : code, "The request was sent to a controller; it can describe controllers only.");
    }
    response.cluster_id = self.cluster_id_;
    response.endpoint_type = controllers;
    const NodeId leader = self.node_.view().leader.value_or(no_node);
    for (const auto& [id, registration] : image->cluster.controllers) {
      const auto* endpoint = endpoint_of(registration, asked.listener);
      if (!endpoint) continue;
      auto& described = response.brokers.emplace_back();
      described.broker_id = id.value;
      described.host = endpoint->host;
      described.port = endpoint->port;
      if (id == leader) response.controller_id = leader.value;
    }
    if (request.include_cluster_authorized_operations) response.cluster_authorized_operations = asked.rights.authorized_operations(security::Resource::cluster());
    return response;
  }

  static wire::DescribeConfigsResponse answer(const OwnAnswers& self, const Asked& asked, const wire::DescribeConfigsRequest& request) {
    return broker::describe_configs(*self.config_, *self.node_.image(), asked.rights, request, asked.start.version);
  }

  static wire::DescribeAclsResponse answer(const OwnAnswers& self, const Asked&, const wire::DescribeAclsRequest& request) {
    const auto authorizer = self.node_.authorizer();
    return security::describe_acls(authorizer ? &authorizer->index().acls() : nullptr, security::AclFilter::of(request));
  }

  static wire::SaslHandshakeResponse answer(const OwnAnswers&, const Asked&, const wire::SaslHandshakeRequest&) {
    wire::SaslHandshakeResponse response;
    response.error_code = number(ErrorCode::ILLEGAL_SASL_STATE);
    return response;
  }

  static wire::SaslAuthenticateResponse answer(const OwnAnswers&, const Asked&, const wire::SaslAuthenticateRequest&) {
    wire::SaslAuthenticateResponse response;
    response.error_code = number(ErrorCode::ILLEGAL_SASL_STATE);
    response.error_message = "This connection expects no SaslAuthenticate. To re-authenticate, send SaslHandshake first";
    return response;
  }

  // A token is given only over a connection that proves who asks (KIP-48).
  static wire::CreateDelegationTokenResponse answer(const OwnAnswers&, const Asked& asked, const wire::CreateDelegationTokenRequest& request) {
    return security::response_without_token(request, asked.start.version, asked.principal, ErrorCode::DELEGATION_TOKEN_REQUEST_NOT_ALLOWED);
  }
  static wire::RenewDelegationTokenResponse answer(const OwnAnswers&, const Asked&, const wire::RenewDelegationTokenRequest&) {
    return security::token_change_not_allowed<wire::RenewDelegationTokenResponse>();
  }
  static wire::ExpireDelegationTokenResponse answer(const OwnAnswers&, const Asked&, const wire::ExpireDelegationTokenRequest&) {
    return security::token_change_not_allowed<wire::ExpireDelegationTokenResponse>();
  }

  template <class Request>
  static Result<Bytes> serve(const OwnAnswers& self, const Asked& asked, BytesView body) {
    Request request;
    if (asked.start.version_supported) {
      wire::Reader reader(body);
      TRY_VOID(wire::decode_message(Request::info(), &request, asked.start.version, reader));
    }
    const int16_t version = asked.start.version_supported ? asked.start.version : int16_t{0};
    auto encoded = metered(asked.memory, [&] { return wire::encode_to_bytes(answer(self, asked, request), version); });
    if (encoded) return std::move(*encoded);
    if (encoded.error().cause == Cause::busy) return unexpected(encoded.error());
    TRY(auto refusal, metered(asked.memory, [&] { return wire::refusal_of_each(*asked.start.api, version, &request, encoded.error()); }));
    if (!refusal) return unexpected(encoded.error());
    return std::move(*refusal);
  }

  struct Row {
    ApiKey key;
    std::optional<AclOperation> on_cluster;  // the right that it needs; none: none, or one for each resource
    Result<Bytes> (*serve)(const OwnAnswers&, const Asked&, BytesView);
  };
  static constexpr Row rows[] = {
      {ApiKey::API_VERSIONS, std::nullopt, serve<wire::ApiVersionsRequest>},
      {ApiKey::DESCRIBE_CLUSTER, AclOperation::ALTER, serve<wire::DescribeClusterRequest>},
      {ApiKey::DESCRIBE_CONFIGS, std::nullopt, serve<wire::DescribeConfigsRequest>},
      {ApiKey::DESCRIBE_ACLS, AclOperation::DESCRIBE, serve<wire::DescribeAclsRequest>},
      {ApiKey::CREATE_DELEGATION_TOKEN, std::nullopt, serve<wire::CreateDelegationTokenRequest>},
      {ApiKey::RENEW_DELEGATION_TOKEN, std::nullopt, serve<wire::RenewDelegationTokenRequest>},
      {ApiKey::EXPIRE_DELEGATION_TOKEN, std::nullopt, serve<wire::ExpireDelegationTokenRequest>},
      {ApiKey::SASL_HANDSHAKE, std::nullopt, serve<wire::SaslHandshakeRequest>},
      {ApiKey::SASL_AUTHENTICATE, std::nullopt, serve<wire::SaslAuthenticateRequest>},
  };
  static const Row* find(ApiKey key) {
    const auto* found = std::ranges::find(rows, key, &Row::key);
    return found == std::end(rows) ? nullptr : found;
  }
};

bool served_by_controllers(const wire::ApiInfo& api) {
  if (!(api.listeners & wire::LISTENER_CONTROLLER)) return false;
  return api.key == ApiKey::ENVELOPE || quorum::MetadataNode::handles(static_cast<int16_t>(api.key)) || OwnAnswers::has(api.key, {});
}

bool OwnAnswers::has(ApiKey api, const net::ConnectionInfo& client) {
  const bool of_tokens = api == ApiKey::CREATE_DELEGATION_TOKEN || api == ApiKey::RENEW_DELEGATION_TOKEN || api == ApiKey::EXPIRE_DELEGATION_TOKEN;
  return of_tokens ? !security::may_ask_for_tokens(client.protocol, client.principal, client.by_token) : Table::find(api) != nullptr;
}

bool OwnAnswers::awaits_leader(const std::string& listener) const {
  const auto image = node_.image();
  const auto& version = image->features.metadata_version;
  if (version && !version->controller_registration_supported()) return false;
  const auto leader = node_.view().leader;
  const auto* registration = leader ? image->cluster.controller(*leader) : nullptr;
  return !registration || !endpoint_of(*registration, listener);
}

Result<Bytes> OwnAnswers::answer(const wire::RequestStart& start, const net::ConnectionInfo& client, BytesView body, MemoryClaim* memory) const {
  const auto* row = Table::find(start.api->key);
  CHECK(row != nullptr, "{} has no answer here", start.api->name);
  const auto authorizer = node_.authorizer();
  const auto rights = security::Rights(authorizer.get(), client.principal, client.remote_host).for_api(start.api->name);
  if (row->on_cluster) {
    if (const auto allowed = rights.require(*row->on_cluster); !allowed) return wire::error_response_body(*start.api, start.version, allowed.error());
  }
  return row->serve(*this, {start, client.listener, client.principal, rights, memory}, body);
}

}  // namespace castellan::node
