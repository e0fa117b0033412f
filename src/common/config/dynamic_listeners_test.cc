// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "common/config/dynamic_listeners.h"

#include <gtest/gtest.h>

#include "common/config/alter.h"

namespace castellan::config {
namespace dynamic_listeners_test {

const std::string fixed = "IN://h:1,OUT://h:2,CONTROLLER://h:3";
const std::string protocols = "IN:PLAINTEXT,OUT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT";
const std::string map_key = "listener.security.protocol.map";
const ConfigMap added{{"listeners", fixed + ",NEW://h:4"}, {map_key, protocols + ",NEW:SSL"}};

ConfigMap with(ConfigMap settings, const ConfigMap& others) {
  settings.insert(others.begin(), others.end());
  return settings;
}

ServerConfig file(const ConfigMap& more = {}) {
  return ServerConfig::parse(with(more, {{"process.roles", "broker,controller"},
                                         {"node.id", "1"},
                                         {"listeners", fixed},
                                         {map_key, protocols},
                                         {"inter.broker.listener.name", "IN"},
                                         {"controller.listener.names", "CONTROLLER"},
                                         {"controller.quorum.bootstrap.servers", "h:3"}}))
      .value();
}

std::string refusal(const ConfigMap& before, const ConfigMap& after) {
  const auto valid = validate_listener_change(file(), before, after);
  EXPECT_TRUE(valid || valid.error().code == ErrorCode::INVALID_REQUEST);
  return valid ? "" : valid.error().message;
}

TEST(DynamicListeners, a_listener_is_added_secured_and_removed) {
  const ConfigMap secured = with({{"listener.name.new.ssl.client.auth", "required"}}, added);
  EXPECT_EQ(refusal({}, secured), "");
  EXPECT_EQ(refusal(added, secured), "");
  EXPECT_EQ(refusal(secured, {}), "");
  EXPECT_EQ(with_listener_settings(file(), added)->broker_listeners.back(),
            (Listener{"NEW", "h", 4, SecurityProtocol::SSL}));
}

TEST(DynamicListeners, what_apache_kafka_refuses_is_refused) {
  const std::vector<std::pair<ConfigMap, std::string>> cases = {
      {{{"listeners", fixed + ",OTHER://h:5"}}, "No security protocol defined for listener OTHER"},
      {{{"listeners", fixed + ",NEW://h:2"}}, "different port"},
      {{{"listeners", "IN://h:1,CONTROLLER://h:3"}}, "OUT is missing"},
      {{{"listeners", "OUT://h:2,CONTROLLER://h:3"}}, "inter.broker.listener.name"},
      {{{"listeners", "IN://h:1,OUT://h:2"}}, "controller.listener.names"},
      {{{map_key, protocols + ",NEW:PLAINTEXT"}}, "Security protocol cannot be updated for existing listener NEW"},
      {{{map_key, "IN:SSL,OUT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT,NEW:SSL"}}, "existing listener IN"},
      {{{"sasl.enabled.mechanisms", "PLAIN"}, {"listener.name.out.plain.sasl.jaas.config", "x"}}, "separate request"},
      {{{"listener.name.controller.ssl.client.auth", "none"}}, "controller listener CONTROLLER"},
  };
  for (const auto& [change, reason] : cases) {
    const std::string message = refusal(added, with(change, added));
    EXPECT_TRUE(message.contains(reason)) << reason << ": " << message;
  }
  EXPECT_FALSE(validate_broker_settings({ResourceType::BROKER, ""},
                                        {{"listener.name.out.ssl.principal.mapping.rules", "DEFAULT"}}, file()));
}

TEST(DynamicListeners, invalid_stored_settings_hold_up_no_other_change) {
  const ConfigMap invalid{{"listeners", "nonsense"}};
  EXPECT_EQ(refusal(invalid, with({{"log.retention.ms", "5"}}, invalid)), "");
  EXPECT_EQ(refusal(invalid, {}), "");
}

TEST(DynamicListeners, the_login_size_is_set_only_for_a_new_listener_and_admits_a_login) {
  const std::string key = "listener.name.new.sasl.server.max.receive.size";
  EXPECT_EQ(refusal({}, with({{key, "65536"}}, added)), "");
  EXPECT_TRUE(refusal({}, with({{key, "10"}}, added)).contains("at least 1024"));
  EXPECT_TRUE(refusal({}, {{key, "-1"}}).contains("at least 1024"));
  EXPECT_TRUE(refusal(added, with({{key, "65536"}}, added)).contains("existing listener"));
  EXPECT_EQ(refusal(with({{key, "10"}}, added), added), "");
}

TEST(DynamicListeners, a_later_edit_of_the_file_keeps_the_dynamic_listeners) {
  const ServerConfig edited = file(
      {{"listeners", fixed + ",later://:5"}, {map_key, "IN:PLAINTEXT,OUT:SASL_SSL,CONTROLLER:PLAINTEXT,LATER:SSL"}});
  EXPECT_EQ(with_listener_settings(edited, added).value().broker_listeners,
            (std::vector<Listener>{{"IN", "h", 1},
                                   {"OUT", "h", 2, SecurityProtocol::SASL_SSL},
                                   {"NEW", "h", 4, SecurityProtocol::SSL},
                                   {"LATER", "", 5, SecurityProtocol::SSL}}));
  EXPECT_TRUE(validate_listener_change(edited, added, with({{"listener.name.new.ssl.client.auth", "none"}}, added)));
  EXPECT_TRUE(validate_listener_change(edited, added, {}));
  EXPECT_FALSE(validate_listener_change(edited, added, with({{"listeners", fixed}}, added)));
}

TEST(DynamicListeners, a_controller_listener_takes_only_its_stores) {
  const ConfigMap store{{"listener.name.controller.ssl.keystore.location", "k"}}, all{{"ssl.client.auth", "none"}};
  const ConfigMap dynamic =
      with(with(store, all), {{"listener.name.controller.ssl.client.auth", "none"}, {"ssl.keystore.location", "x"}});
  EXPECT_EQ(security_settings_in(file(), dynamic, "CONTROLLER"), store);
  EXPECT_EQ(security_settings_in(file(), dynamic, "OUT"), all);
}

TEST(DynamicListeners, an_added_listener_is_advertised_beside_those_of_the_file) {
  const ServerConfig explicit_file = file({{"advertised.listeners", "IN://public:1"}});
  const std::vector<Listener> open{{"IN", "h", 1}, {"OUT", "h", 2}, {"NEW", "0.0.0.0", 4}};
  EXPECT_EQ(listeners_to_advertise(explicit_file, open), (std::vector<Listener>{{"IN", "public", 1}, {"NEW", "", 4}}));
  EXPECT_EQ(listeners_to_advertise(file(), open), open);
  EXPECT_TRUE(has_fixed_address(file(), "IN"));
  EXPECT_FALSE(has_fixed_address(file(), "OUT"));
  EXPECT_TRUE(has_fixed_address(file({{"advertised.listeners", fixed}}), "OUT"));
}

}  // namespace dynamic_listeners_test
}  // namespace castellan::config
