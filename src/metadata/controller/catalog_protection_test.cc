// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include <gtest/gtest.h>

#include "metadata/controller/test_cluster.h"
#include "protocol/wire/messages/alter_configs_request.h"
#include "protocol/wire/messages/alter_configs_response.h"
#include "protocol/wire/messages/delete_topics_request.h"
#include "protocol/wire/messages/delete_topics_response.h"

namespace castellan::controller::catalog_protection_test {

constexpr const char* catalog = "__remote_log_metadata";

struct CatalogProtection : testing::Test {
  void SetUp() override {
    cluster.add_broker(1);
    cluster.create_assigned(catalog, {{1}});
    cluster.create_assigned("local", {{1}}, {{"remote.storage.enable", "false"}});
    create_tiered("5000");
  }
  void create_tiered(const std::string& retention_ms) {
    cluster.create_assigned("tiered", {{1}}, {{"remote.storage.enable", "true"}, {"retention.ms", retention_ms}});
  }
  ErrorCode remove(const std::string& topic) {
    const auto response = cluster.call<wire::DeleteTopicsResponse>(
        wire::DeleteTopicsRequest{.topic_names = {topic}, .timeout_ms = 1000}, 5);
    return static_cast<ErrorCode>(response.responses.at(0).error_code);
  }
  ErrorCode set(const std::string& key, const std::string& value) {
    wire::AlterConfigsRequest request;
    request.resources.push_back(
        {.resource_type = 2, .resource_name = catalog, .configs = {{.name = key, .value = value}}});
    return static_cast<ErrorCode>(cluster.call<wire::AlterConfigsResponse>(request).responses.at(0).error_code);
  }

  TestCluster cluster{{{"metadata.version", 33}}, {{"remote.log.storage.system.enable", "true"}}};
};

TEST_F(CatalogProtection, the_catalog_is_deleted_only_after_the_last_tiered_topic) {
  EXPECT_EQ(remove(catalog), ErrorCode::POLICY_VIOLATION);
  EXPECT_EQ(remove("tiered"), ErrorCode::NONE);
  EXPECT_EQ(remove(catalog), ErrorCode::NONE);
}

TEST_F(CatalogProtection, its_records_must_outlast_the_segments) {
  EXPECT_EQ(set("cleanup.policy", "compact"), ErrorCode::INVALID_CONFIG);
  EXPECT_EQ(set("retention.bytes", "1000000"), ErrorCode::INVALID_CONFIG);
  EXPECT_EQ(set("retention.ms", "4999"), ErrorCode::INVALID_CONFIG);
  EXPECT_EQ(set("retention.ms", "6000"), ErrorCode::NONE);
}

TEST_F(CatalogProtection, a_retention_that_is_too_short_can_be_raised) {
  remove("tiered");
  EXPECT_EQ(set("retention.ms", "1000"), ErrorCode::NONE);
  create_tiered("-1");
  EXPECT_EQ(set("retention.ms", "2000"), ErrorCode::NONE);
  EXPECT_EQ(set("retention.ms", "1500"), ErrorCode::INVALID_CONFIG);
}

}  // namespace castellan::controller::catalog_protection_test
