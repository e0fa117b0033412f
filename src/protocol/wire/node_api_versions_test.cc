// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "protocol/wire/node_api_versions.h"

#include <gtest/gtest.h>

#include "protocol/wire/messages/api_versions_response.h"

namespace castellan::wire {
namespace node_api_versions_test {

constexpr int16_t produce = 0, fetch = 1;

TEST(NodeApiVersions, the_latest_version_of_both_ranges_is_used) {
  ApiVersionsResponse response;
  response.api_keys.push_back({.api_key = fetch, .min_version = 4, .max_version = 17});
  const NodeApiVersions versions(response);
  EXPECT_EQ(versions.intersect(fetch, {0, 18}), (VersionRange{4, 17}));
  EXPECT_EQ(versions.latest_usable_version(fetch, {0, 18}), 17);
  EXPECT_EQ(versions.latest_usable_version(fetch, {17, 18}), 17);
  EXPECT_EQ(versions.latest_usable_version(fetch, {0, 4}), 4);
  EXPECT_EQ(versions.latest_usable_version(fetch, {0, 3}), std::nullopt);
  EXPECT_EQ(versions.latest_usable_version(fetch, {18, 18}), std::nullopt);
  EXPECT_EQ(versions.latest_usable_version(produce, {0, 13}), std::nullopt);
  EXPECT_TRUE(versions.has(fetch));
  EXPECT_FALSE(versions.has(produce));
  EXPECT_FALSE(versions.empty());
  EXPECT_TRUE(NodeApiVersions().empty());
}

}  // namespace node_api_versions_test
}  // namespace castellan::wire
