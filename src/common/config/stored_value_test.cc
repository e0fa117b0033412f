// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "common/config/stored_value.h"

#include <gtest/gtest.h>

#include "common/config/alter.h"
#include "common/config/topic_config.h"

namespace castellan::config {
namespace stored_value_test {

class StoredValue : public testing::Test {
 protected:
  const ServerConfig server_ = ServerConfig::parse({{"process.roles", "broker"},
                                                    {"node.id", "1"},
                                                    {"controller.listener.names", "CONTROLLER"},
                                                    {"controller.quorum.voters", "2@localhost:9093"}})
                                   .value();
  const ConfigMap topic_{{"max.compaction.lag.ms", "-1"}, {"message.format.version", "2.8"}, {"segment.bytes", "1000"}};
  const ConfigMap cluster_{{"log.segment.bytes", "1000"}};
};

TEST_F(StoredValue, below_a_raised_minimum_becomes_that_minimum) {
  EXPECT_EQ(topic_config(server_, topic_).segment_bytes, 1 << 20);
  EXPECT_EQ(topic_config(server_, topic_).max_compaction_lag_ms, INT64_MAX);
  EXPECT_EQ(topic_config(server_.with_dynamic(cluster_, {}), {}).segment_bytes, 1 << 20);
}

TEST_F(StoredValue, that_does_not_apply_has_a_warning) {
  const auto warnings = topic_setting_warnings(topic_);
  ASSERT_EQ(warnings.size(), 3U);
  EXPECT_EQ(warnings[2], "segment.bytes=1000 is below the minimum. Castellan uses 1048576");
  EXPECT_TRUE(topic_setting_warnings({{"segment.bytes", "1048576"}}).empty());
  EXPECT_EQ(server_.with_dynamic(cluster_, {}).warnings.size(), server_.warnings.size() + 1);
}

TEST_F(StoredValue, does_not_block_a_change_of_another_setting) {
  const auto with = [](ConfigMap settings, const std::string& key) {
    settings[key] = "2000";
    return settings;
  };
  const Resource topic{ResourceType::TOPIC, "orders"}, cluster{ResourceType::BROKER, ""};
  EXPECT_TRUE(validate_settings(topic, topic_, with(topic_, "retention.ms"), server_));
  EXPECT_FALSE(validate_settings(topic, topic_, with(topic_, "segment.bytes"), server_));
  EXPECT_TRUE(validate_broker_settings(cluster, with(cluster_, "log.retention.ms"), server_, cluster_, {}));
  EXPECT_FALSE(validate_broker_settings(cluster, with(cluster_, "log.segment.bytes"), server_, cluster_, {}));
}

}  // namespace stored_value_test
}  // namespace castellan::config
