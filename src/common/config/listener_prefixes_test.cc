// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "common/config/listener_prefixes.h"

#include <gtest/gtest.h>

#include "common/config/alter.h"

namespace castellan::config {
namespace listener_prefixes_test {

TEST(ListenerPrefixes, a_key_that_no_listener_can_read_is_refused_and_can_be_deleted) {
  const std::pair<std::string, std::string> cases[] = {
      {"listener.name.OUT.plain.sasl.jaas.config", "Write listener.name.out.plain.sasl.jaas.config"},
      {"listener.name.out.PLAIN.sasl.jaas.config", "Write listener.name.out.plain.sasl.jaas.config"},
      {"listener.name.Out.ssl.truststore.location", "lower case"},
      {"listener.name.OUT.max.connections", "lower case"},
      {"listener.name.out.scram.sasl.jaas.config", "scram-sha-256"},
  };
  for (const auto& [key, reason] : cases) {
    const ConfigMap stored{{key, "1"}};
    const auto refused = refuse_unchangeable({}, stored);
    ASSERT_FALSE(refused) << key;
    EXPECT_TRUE(refused.error().message.contains(reason)) << refused.error().message;
    EXPECT_TRUE(refuse_unchangeable(stored, stored)) << key;
    EXPECT_TRUE(refuse_unchangeable(stored, {})) << key;
  }
}

TEST(ListenerPrefixes, other_keys_are_valid) {
  for (const char* key : {"listener.name.", "listener.name.a", "listener.name.a.", "listener.name.sasl.jaas.config",
                          "listener.name.sasl_ssl.sasl.jaas.config", "listener.name.a.scram-sha-512.sasl.jaas.config",
                          "listener.name.a.ssl.client.auth", "Somebody.Else"})
    EXPECT_TRUE(validate_listener_prefix(key)) << key;
}

TEST(ListenerPrefixes, stored_settings_that_no_listener_reads_are_named) {
  ServerConfig server;
  server.listeners = {{"OUT", "h", 1}};
  server.controller_listener_names = {"CONTROLLER"};
  const auto unused = unused_listener_settings(server, {{"listener.name.OUT.ssl.client.auth", "none"},
                                                        {"listener.name.controller.ssl.keystore.location", "k"},
                                                        {"listener.name.out.ssl.client.auth", "none"},
                                                        {"listener.name.outer.ssl.client.auth", "none"},
                                                        {"ssl.client.auth", "none"}});
  ASSERT_EQ(unused.size(), 2U);
  EXPECT_TRUE(unused[0].contains("lower case"));
  EXPECT_TRUE(unused[1].starts_with("listener.name.outer.ssl.client.auth has no effect"));
}

}  // namespace listener_prefixes_test
}  // namespace castellan::config
