// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "broker/client_metrics/client_metrics.h"

#include <gtest/gtest.h>

#include "protocol/record/compression.h"
#include "protocol/wire/messages/get_telemetry_subscriptions_request.h"
#include "protocol/wire/messages/get_telemetry_subscriptions_response.h"
#include "protocol/wire/messages/push_telemetry_request.h"

namespace castellan::client_metrics {
namespace client_metrics_test {

using enum ErrorCode;
using Names = std::vector<std::string>;

class ClientMetricsTest : public testing::Test {
 protected:
  void SetUp() override { subscribe("a", "producer.", "1000"); }
  Names subscribe(const char* name, const char* metrics, const char* interval, const char* match = "") {
    settings[name] = {{"metrics", metrics}, {"interval.ms", interval}, {"match", match}};
    return clients.subscribe(settings);
  }
  ErrorCode ask(Uuid id = {}) {
    const auto response = clients.get_subscriptions({.client_instance_id = id}, sender, now, random);
    if (response.error_code == 0) told = response;
    return static_cast<ErrorCode>(response.error_code);
  }
  ErrorCode ask_again() { return ask(told.client_instance_id); }
  ErrorCode push(wire::PushTelemetryRequest request = {.metrics = Bytes(10)}) {
    request.client_instance_id = told.client_instance_id;
    request.subscription_id = told.subscription_id;
    return clients.push(request, sender, now);
  }
  void wait(int ms) { now = now + std::chrono::milliseconds(ms); }
  bool shows(const std::string& line) const { return registry.text().find(line + "\n") != std::string::npos; }

  metrics::Registry registry;
  ClientMetrics clients{registry, 100};
  SubscriptionSettings settings;
  Sender sender{.connection = 7, .client_id = "shop-1", .address = "127.0.0.1", .port = 4000};
  MonotonicTime now{1};
  Prng random{1};
  wire::GetTelemetrySubscriptionsResponse told;
};

TEST_F(ClientMetricsTest, subscriptions_whose_patterns_all_match_in_whole_are_taken_together) {
  clients.on_software(7, "librdkafka", "2.6");
  subscribe("b", "consumer., producer.", "500", "client_id = shop-.*, client_software_name=librdkafka");
  subscribe("c", "part.", "100", "client_id=shop");
  subscribe("d", "one.", "100", "client_id=shop-1,client_source_port=1");
  ASSERT_EQ(ask(), NONE);
  EXPECT_EQ(told.requested_metrics, (Names{"consumer.", "producer."}));
  EXPECT_EQ(told.push_interval_ms, 500);
  subscribe("e", "*", "900", "client_source_address=127.*,client_source_port=4000,client_software_version=2.6");
  ASSERT_EQ(ask_again(), NONE);
  EXPECT_EQ(told.requested_metrics, Names{"*"});
}

TEST_F(ClientMetricsTest, a_pattern_beyond_re2_matches_nobody_and_is_named_once) {
  EXPECT_EQ(subscribe("a", "*", "100", "client_id=(?!x).*").size(), 1u);
  EXPECT_EQ(clients.subscribe(settings), Names{});
  ASSERT_EQ(ask(), NONE);
  EXPECT_EQ(told.requested_metrics, Names{});
  EXPECT_EQ(told.push_interval_ms, 300'000);
}

TEST_F(ClientMetricsTest, a_client_is_held_to_its_interval_but_for_its_first_and_its_last_push) {
  ASSERT_EQ(ask(), NONE);
  EXPECT_EQ(ask_again(), THROTTLING_QUOTA_EXCEEDED);
  EXPECT_EQ(push(), NONE);
  wait(999);
  EXPECT_EQ(push(), THROTTLING_QUOTA_EXCEEDED);
  wait(1);
  EXPECT_EQ(push(), NONE);
  EXPECT_EQ(push({.terminating = true}), NONE);
  EXPECT_EQ(push({.terminating = true}), INVALID_REQUEST);
  EXPECT_TRUE(shows("throttle_total 2") && shows("export_total 2") && shows("bytes_total 20")) << registry.text();
}

TEST_F(ClientMetricsTest, a_changed_subscription_is_told_by_the_next_push_and_may_be_asked_for_at_once) {
  ASSERT_EQ(ask(), NONE);
  subscribe("of-others", "*", "100", "client_id=other");
  EXPECT_EQ(push(), NONE);
  subscribe("a", "consumer.", "1000");
  EXPECT_EQ(push(), UNKNOWN_SUBSCRIPTION_ID);
  EXPECT_EQ(ask_again(), NONE);
  EXPECT_EQ(ask_again(), THROTTLING_QUOTA_EXCEEDED);
  wait(1000);
  EXPECT_EQ(push(), NONE);
}

TEST_F(ClientMetricsTest, a_push_that_is_wrong_is_refused_with_its_code) {
  EXPECT_EQ(push(), INVALID_REQUEST) << "without an instance id";
  const auto first_push = [&](int8_t codec, Bytes bytes) {
    ask();
    return push({.compression_type = codec, .metrics = std::move(bytes)});
  };
  EXPECT_EQ(first_push(-1, {}), UNSUPPORTED_COMPRESSION_TYPE);
  EXPECT_EQ(first_push(5, {}), UNSUPPORTED_COMPRESSION_TYPE);
  EXPECT_EQ(ask_again(), NONE);
  EXPECT_EQ(first_push(0, Bytes(101)), TELEMETRY_TOO_LARGE);
  for (const int8_t codec : std::vector(told.accepted_compression_types)) {
    const auto compression = static_cast<record::Compression>(codec);
    EXPECT_EQ(first_push(codec, record::compress(compression, Bytes(100))), NONE);
    EXPECT_EQ(first_push(codec, record::compress(compression, Bytes(101))), TELEMETRY_TOO_LARGE);
    EXPECT_EQ(first_push(codec, Bytes(20, 0xff)), INVALID_RECORD);
  }
}

TEST_F(ClientMetricsTest, instances_are_forgotten_and_go_on_pushing_all_the_same) {
  ASSERT_EQ(ask(), NONE);
  clients.on_closed(7);
  EXPECT_TRUE(shows("instance_count 0"));
  EXPECT_EQ(push(), NONE);
  for (size_t i = 0; i < ClientMetrics::instances_max; ++i) ask();
  EXPECT_TRUE(shows("instance_count 16384"));
  wait(60'000);
  EXPECT_EQ(push(), NONE);
  EXPECT_TRUE(shows("instance_count 1"));
}

TEST_F(ClientMetricsTest, only_an_accepted_last_push_ends_an_instance) {
  ASSERT_EQ(ask(), NONE);
  subscribe("a", "consumer.", "1000");
  EXPECT_EQ(push({.terminating = true}), UNKNOWN_SUBSCRIPTION_ID);
  ASSERT_EQ(ask_again(), NONE);
  EXPECT_EQ(push({.terminating = true}), NONE);
  wait(1000);
  for (int i = 0; i < 2; ++i) EXPECT_EQ(push(), INVALID_REQUEST);
}

TEST_F(ClientMetricsTest, an_instance_id_that_could_never_push_gets_no_subscription) {
  EXPECT_EQ(ask(Uuid{0, 1}), INVALID_REQUEST);
}

TEST_F(ClientMetricsTest, a_pattern_may_have_an_equals_sign) {
  sender.client_id = "app=shop";
  subscribe("a", "consumer.", "1000", "client_id=app=.*");
  ASSERT_EQ(ask(), NONE);
  EXPECT_EQ(told.requested_metrics, Names{"consumer."});
}

}  // namespace client_metrics_test
}  // namespace castellan::client_metrics
