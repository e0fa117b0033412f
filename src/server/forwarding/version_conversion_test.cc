// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "server/forwarding/version_conversion.h"

#include <gtest/gtest.h>

#include "protocol/wire/codec.h"
#include "protocol/wire/messages/alter_partition_request.h"
#include "protocol/wire/messages/api_versions_response.h"
#include "protocol/wire/messages/broker_heartbeat_request.h"
#include "protocol/wire/messages/broker_registration_request.h"

namespace castellan::node {
namespace version_conversion_test {

// Returns the request as a controller reads it that serves versions up to `latest`.
template <class Request>
Result<Request> received(const Request& request, int16_t latest) {
  const wire::ApiInfo& api = *wire::find_api(Request::info().key);
  const wire::NodeApiVersions served(wire::ApiVersionsResponse{.api_keys = {{Request::info().key, 0, latest}}});
  TRY(const auto sent, convert_request(api, {api.valid.last, *wire::encode_to_bytes(request, api.valid.last)}, served));
  EXPECT_EQ(sent.version, latest);
  return wire::decode_exactly<Request>(sent.version, sent.bytes);
}

TEST(VersionConversion, a_registration_before_version_4_has_no_feature_with_level_0) {
  const wire::BrokerRegistrationRequest request{.features = {{"kraft.version", 0, 1}, {"metadata.version", 7, 30}}};
  EXPECT_EQ(received(request, 4).value().features.size(), 2U);
  const auto features = received(request, 3).value().features;
  ASSERT_EQ(features.size(), 1U);
  EXPECT_EQ(features[0].name, "metadata.version");
}

TEST(VersionConversion, an_isr_change_keeps_its_members) {
  wire::AlterPartitionRequest request;
  request.topics.emplace_back().partitions.emplace_back().new_isr_with_epochs = {{1, 10}, {3, 30}};
  EXPECT_EQ(received(request, 2).value().topics[0].partitions[0].new_isr, (std::vector{1, 3}));
  EXPECT_EQ(received(request, 1).error().code, ErrorCode::UNSUPPORTED_VERSION);
}

TEST(VersionConversion, a_needed_field_is_not_dropped) {
  wire::BrokerHeartbeatRequest request;
  EXPECT_TRUE(received(request, 0));
  request.offline_log_dirs.emplace_back();
  EXPECT_EQ(received(request, 0).error().code, ErrorCode::UNSUPPORTED_VERSION);
}

}  // namespace version_conversion_test
}  // namespace castellan::node
