// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// ApiVersions: what this listener serves and which features the cluster has.

#include "broker/api_table.h"
#include "broker/api_versions.h"
#include "broker/broker.h"
#include "broker/handlers/handlers.h"
#include "metadata/image/image.h"
#include "broker/client_metrics/client_metrics.h"
#include "protocol/wire/messages/api_versions_request.h"
#include "protocol/wire/messages/api_versions_response.h"
#include "protocol/wire/operator_tags.h"

namespace castellan::broker {

namespace {

ErrorCode check(const Broker& broker, const Request& request, const wire::ApiVersionsRequest& body) {
  if (const ErrorCode error = check_api_versions(request.start(), body); error != ErrorCode::NONE) return error;
  // Does the client talk to whom it thinks?
  const bool other = body.cluster_id && (*body.cluster_id != broker.options().cluster_id || body.node_id != broker.node_id().value);
  return other ? ErrorCode::REBOOTSTRAP_REQUIRED : ErrorCode::NONE;
}

// Apache Kafka offers these only with a plugin that takes the metrics. Here a subscription says that somebody wants them.
bool is_unwanted(Broker& broker, wire::ApiKey key) {
  const bool of_telemetry = key == wire::ApiKey::GET_TELEMETRY_SUBSCRIPTIONS || key == wire::ApiKey::PUSH_TELEMETRY;
  return of_telemetry && !broker.client_metrics().has_subscriptions();
}

}  // namespace

void handle_api_versions(Broker& broker, RequestPtr request, wire::ApiVersionsRequest& body) {
  wire::ApiVersionsResponse response;
  const auto error = check(broker, *request, body);
  response.error_code = static_cast<int16_t>(error);
  if (error == ErrorCode::UNSUPPORTED_VERSION) {
    const auto& own = *find_api(static_cast<int16_t>(wire::ApiKey::API_VERSIONS));
    response.api_keys.push_back({.api_key = static_cast<int16_t>(own.key), .min_version = own.served.first, .max_version = own.served.last});
  } else if (error == ErrorCode::NONE) {
    for (const auto& api : apis()) {
      wire::VersionRange offered{api.advertised_first, served_versions(api, broker.server()).last};
      if (api.handle == forward_to_controller) offered = broker.context().controller.versions(static_cast<int16_t>(api.key), offered);
      if (offered.empty() || is_unwanted(broker, api.key)) continue;
      response.api_keys.push_back({.api_key = static_cast<int16_t>(api.key), .min_version = offered.first, .max_version = offered.last});
    }
    if (request->version() >= 3) {
      broker.client_metrics().on_software(request->connection(), body.client_software_name, body.client_software_version);
      wire::add_release_if_asked(body.unknown_tagged_fields, response.unknown_tagged_fields);
      const auto& kraft_version = broker.options().kraft_version;
      add_features(broker.static_server(), broker.image(), kraft_version ? kraft_version() : int16_t{0}, request->version(), response);
    }
  }
  reply(*request, response);
}

}  // namespace castellan::broker
