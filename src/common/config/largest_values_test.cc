// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The largest value that a setting's type and limit allow must be read as written.

#include <gtest/gtest.h>

#include "common/config/server_config.h"
#include "common/config/table.h"

namespace castellan::config {
namespace largest_values_test {

TEST(LargestValues, each_integer_setting_accepts_its_maximum_and_refuses_more) {
  const std::map<Type, uint64_t> maxima{{Type::SHORT, INT16_MAX}, {Type::INT, INT32_MAX}, {Type::LONG, INT64_MAX}};
  for (const Scope scope : {Scope::broker, Scope::topic, Scope::group, Scope::client_metrics}) {
    for (const Key& key : keys_of(scope)) {
      if (!maxima.contains(key.type) || key.limit.kind == Limit::Kind::gzip_level) continue;
      const uint64_t largest = key.limit.maximum ? static_cast<uint64_t>(*key.limit.maximum) : maxima.at(key.type);
      const auto value = parse_value(key, std::to_string(largest));
      ASSERT_TRUE(value) << value.error().message;
      EXPECT_EQ(value_text(*value), std::to_string(largest)) << key.name;
      EXPECT_FALSE(parse_value(key, std::to_string(largest + 1))) << key.name;
    }
  }
}

Result<ServerConfig> with_override(const std::string& limit) {
  return ServerConfig::parse({{"process.roles", "broker"},
                              {"node.id", "1"},
                              {"controller.listener.names", "CONTROLLER"},
                              {"controller.quorum.voters", "2147483647@localhost:65535"},
                              {"max.connections.per.ip.overrides", "127.0.0.1:" + limit}});
}

TEST(LargestValues, numbers_inside_a_text_setting_have_the_whole_range) {
  const auto server = with_override("2147483647");
  ASSERT_TRUE(server) << server.error().message;
  EXPECT_EQ(server->connections_per_ip_overrides.at("127.0.0.1"), INT32_MAX);
  EXPECT_EQ(server->static_voters.at(NodeId{INT32_MAX}).port, 65535);
  for (const char* limit : {"2147483648", "-1", "1e3"}) {
    const auto refused = with_override(limit);
    ASSERT_FALSE(refused) << limit;
    EXPECT_TRUE(refused.error().message.contains("from 0 to 2147483647")) << refused.error().message;
  }
}

}  // namespace largest_values_test
}  // namespace castellan::config
