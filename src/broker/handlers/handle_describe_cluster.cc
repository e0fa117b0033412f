// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// DescribeCluster.

#include "broker/handlers/handlers.h"
#include "broker/metadata_view.h"
#include "broker/processor.h"
#include "protocol/wire/messages/describe_cluster_request.h"
#include "protocol/wire/messages/describe_cluster_response.h"

namespace castellan::broker {

void handle_describe_cluster(Processor& processor, RequestPtr request, wire::DescribeClusterRequest& body) {
  constexpr int8_t brokers = 1;
  constexpr int8_t controllers = 2;
  wire::DescribeClusterResponse response;
  if (body.endpoint_type != brokers) {
    const auto error = body.endpoint_type == controllers ? ErrorCode::MISMATCHED_ENDPOINT_TYPE : ErrorCode::UNSUPPORTED_ENDPOINT_TYPE;
    response.error_code = static_cast<int16_t>(error);
    response.error_message = "The request was sent to a broker; it can describe brokers only.";
    return reply(*request, response);
  }
  const MetadataView view{processor.image(), request->listener()};
  const auto listed = view.listed_brokers(processor.context().node_id);
  if (listed.empty()) return request->close(std::string(no_broker_to_list));
  for (const auto& [id, registration] : view.image.cluster.brokers) {
    const auto* endpoint = registration.endpoint(view.listener);
    if (!endpoint || (registration.fenced && !body.include_fenced_brokers && id != listed.front()->id)) continue;
    auto& described = response.brokers.emplace_back();
    described.broker_id = id.value;
    described.host = endpoint->host;
    described.port = endpoint->port;
    described.rack = registration.rack;
    described.is_fenced = request->version() >= 2 && registration.fenced;
  }
  response.cluster_id = processor.broker().options().cluster_id;
  response.controller_id = listed[processor.context().prng.below(listed.size())]->id.value;
  if (body.include_cluster_authorized_operations) response.cluster_authorized_operations = processor.rights(*request).authorized_operations(Resource::cluster());
  reply(*request, response);
}

}  // namespace castellan::broker
