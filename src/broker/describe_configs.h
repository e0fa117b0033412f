// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What any node answers to DescribeConfigs: its own settings, and those of topics, groups and the like as its
// image has them. The listeners of brokers and of controllers say the same.

#pragma once

#include "common/config/server_config.h"
#include "metadata/image/image.h"
#include "metadata/authorizer/rights.h"

namespace castellan::wire {
struct DescribeConfigsRequest;
struct DescribeConfigsResponse;
}  // namespace castellan::wire

namespace castellan::broker {

// `file`: the node's settings without the dynamic ones, which are in the image.
wire::DescribeConfigsResponse describe_configs(const config::ServerConfig& file, const image::Image& image, const security::Rights& rights,
                                               const wire::DescribeConfigsRequest& request, int16_t version);

}  // namespace castellan::broker
