// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What an answer to ApiVersions has in common on every listener: the form of the question, and the features.

#pragma once

#include "common/config/server_config.h"
#include "metadata/image/image.h"
#include "protocol/wire/header.h"

namespace castellan::wire {
struct ApiVersionsRequest;
struct ApiVersionsResponse;
}  // namespace castellan::wire

namespace castellan::broker {

// NONE when the question is well formed.
ErrorCode check_api_versions(const wire::RequestStart& start, const wire::ApiVersionsRequest& request);

// The features that this program supports, and the levels that the cluster has finalized.
void add_features(const config::ServerConfig& server, const image::Image& image, int16_t kraft_version, int16_t request_version, wire::ApiVersionsResponse& response);

}  // namespace castellan::broker
