// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "broker/api_versions.h"

#include <algorithm>

#include "protocol/wire/messages/api_versions_request.h"
#include "protocol/wire/messages/api_versions_response.h"

namespace castellan::broker {

namespace {

// [a-zA-Z0-9](?:[a-zA-Z0-9\-.]*[a-zA-Z0-9])? : names that metrics can carry (KIP-511).
bool is_software_name(std::string_view name) {
  const auto alphanumeric = [](char c) { return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9'); };
  if (name.empty() || !alphanumeric(name.front()) || !alphanumeric(name.back())) return false;
  return std::ranges::all_of(name, [&](char c) { return alphanumeric(c) || c == '-' || c == '.'; });
}

}  // namespace

ErrorCode check_api_versions(const wire::RequestStart& start, const wire::ApiVersionsRequest& request) {
  if (!start.version_supported) return ErrorCode::UNSUPPORTED_VERSION;
  if (start.version >= 3 && (!is_software_name(request.client_software_name) || !is_software_name(request.client_software_version))) {
    return ErrorCode::INVALID_REQUEST;
  }
  // KIP-1242: the cluster and the node that the client takes this for, or neither.
  if (start.version >= 5 && request.cluster_id.has_value() != (request.node_id >= 0)) return ErrorCode::INVALID_REQUEST;
  return ErrorCode::NONE;
}

void add_features(const config::ServerConfig& server, const image::Image& image, int16_t kraft_version, int16_t request_version, wire::ApiVersionsResponse& response) {
  for (const auto& [name, range] : image::supported_features(server.values.boolean("unstable.feature.versions.enable"))) {
    // Clients before version 4 cannot read a range that begins at 0 (KAFKA-17011).
    if (request_version < 4 && range.min == 0) continue;
    response.supported_features.push_back({.name = name, .min_version = range.min, .max_version = range.max});
  }
  const auto finalized = [&](std::string_view name, int16_t level) {
    if (level > 0) response.finalized_features.push_back({.name = std::string(name), .max_version_level = level, .min_version_level = level});
  };
  const auto& features = image.features;
  if (features.metadata_version) finalized(image::metadata_version_feature, features.metadata_version->level());
  for (const auto& [name, level] : features.levels) finalized(name, level);
  finalized(image::kraft_version_feature, kraft_version);
  response.finalized_features_epoch = image.last_offset.value;
}

}  // namespace castellan::broker
