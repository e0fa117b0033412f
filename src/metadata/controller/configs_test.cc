// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/controller/configs.h"

#include <gtest/gtest.h>

#include "metadata/controller/test_cluster.h"
#include "protocol/wire/messages/alter_configs_request.h"
#include "protocol/wire/messages/alter_configs_response.h"
#include "protocol/wire/messages/incremental_alter_configs_request.h"
#include "protocol/wire/messages/incremental_alter_configs_response.h"

namespace castellan::controller {
namespace configs_test {

struct Configs : TestCluster {
  explicit Configs(image::FeatureLevels levels = {{"metadata.version", 33}}) : TestCluster(std::move(levels)) {
    add_broker(1);
    create_topic("t", 1, 1);
  }

  // The error code of one change.
  int16_t alter(int8_t type, const std::string& name, const std::string& key, std::optional<std::string> value, int8_t operation = 0) {
    wire::IncrementalAlterConfigsRequest request;
    auto& resource = request.resources.emplace_back();
    resource.resource_type = type;
    resource.resource_name = name;
    auto& config = resource.configs.emplace_back();
    config.name = key;
    config.config_operation = operation;
    config.value = std::move(value);
    return call<wire::IncrementalAlterConfigsResponse>(std::move(request)).responses.at(0).error_code;
  }
};

constexpr int8_t topic = 2, broker = 4, broker_logger = 8, client_metrics = 16, group = 32;
constexpr int8_t delete_it = 1, append = 2, subtract = 3;

TEST(IncrementalAlterConfigs, SetsDeletesAppendsAndSubtracts) {
  Configs cluster;
  EXPECT_EQ(cluster.alter(topic, "t", "cleanup.policy", "compact"), 0);
  EXPECT_EQ(cluster.alter(topic, "t", "cleanup.policy", "delete", append), 0);
  EXPECT_EQ(cluster.image.configs.of_topic("t").at("cleanup.policy"), "compact,delete");
  EXPECT_EQ(cluster.alter(topic, "t", "cleanup.policy", "compact", subtract), 0);
  EXPECT_EQ(cluster.image.configs.of_topic("t").at("cleanup.policy"), "delete");
  EXPECT_EQ(cluster.alter(topic, "t", "cleanup.policy", "delete"), 0);
  EXPECT_TRUE(cluster.last.records.empty()) << "as it is already";
  EXPECT_EQ(cluster.alter(topic, "t", "cleanup.policy", std::nullopt, delete_it), 0);
  EXPECT_TRUE(cluster.image.configs.of_topic("t").empty());
}

TEST(IncrementalAlterConfigs, RefusalsHaveTheirCodes) {
  Configs cluster;
  EXPECT_EQ(cluster.alter(topic, "t", "retention.ms", "soon"), number(ErrorCode::INVALID_CONFIG));
  EXPECT_EQ(cluster.alter(topic, "t", "no.such", "1"), number(ErrorCode::INVALID_CONFIG));
  EXPECT_EQ(cluster.alter(topic, "t", "retention.ms", "1", append), number(ErrorCode::INVALID_CONFIG));
  EXPECT_EQ(cluster.alter(topic, "t", "retention.ms", "1", 9), number(ErrorCode::INVALID_REQUEST));
  EXPECT_EQ(cluster.alter(topic, "t", "retention.ms", std::nullopt), number(ErrorCode::INVALID_REQUEST));
  EXPECT_EQ(cluster.alter(topic, "missing", "retention.ms", "1"), number(ErrorCode::UNKNOWN_TOPIC_OR_PARTITION));
  EXPECT_EQ(cluster.alter(topic, "a b", "retention.ms", "1"), number(ErrorCode::INVALID_TOPIC_EXCEPTION));
  EXPECT_EQ(cluster.alter(topic, "", "retention.ms", "1"), number(ErrorCode::INVALID_REQUEST));
  EXPECT_EQ(cluster.alter(broker, "9", "log.cleaner.threads", "2"), number(ErrorCode::BROKER_ID_NOT_REGISTERED));
  EXPECT_EQ(cluster.alter(broker, "x", "log.cleaner.threads", "2"), number(ErrorCode::INVALID_REQUEST));
  EXPECT_EQ(cluster.alter(broker_logger, "1", "root", "INFO"), number(ErrorCode::INVALID_REQUEST));
  EXPECT_EQ(cluster.alter(77, "1", "a", "b"), number(ErrorCode::UNSUPPORTED_VERSION));
  EXPECT_TRUE(cluster.last.records.empty());
}

TEST(IncrementalAlterConfigs, ABrokersKeyIsWrittenEvenUnchanged) {
  Configs cluster;
  for (const char* name : {"", "1", "100"}) {
    EXPECT_EQ(cluster.alter(broker, name, "log.cleaner.threads", "2"), 0) << name << ": all, a broker, a voter";
    EXPECT_EQ(cluster.alter(broker, name, "log.cleaner.threads", "2"), 0);
    EXPECT_EQ(names(cluster.last.records), (Names{"ConfigRecord"})) << "it reads its key stores again (KAFKA-14136)";
  }
}

TEST(IncrementalAlterConfigs, AResourceThatComesTwiceIsNotChanged) {
  Configs cluster;
  wire::IncrementalAlterConfigsRequest request;
  for (int i = 0; i < 2; ++i) {
    auto& resource = request.resources.emplace_back();
    resource.resource_type = topic;
    resource.resource_name = "t";
    auto& config = resource.configs.emplace_back();
    config.name = "retention.ms";
    config.value = "1";
  }
  for (const bool forwarded : {false, true}) {
    cluster.forwarded = forwarded;
    const auto response = cluster.call<wire::IncrementalAlterConfigsResponse>(request);
    ASSERT_EQ(response.responses.size(), forwarded ? 2u : 1u);
    EXPECT_EQ(response.responses.back().error_code, number(ErrorCode::INVALID_REQUEST));
    EXPECT_TRUE(cluster.last.records.empty());
  }
}

TEST(IncrementalAlterConfigs, AnswersAreByResource) {
  Configs cluster;
  wire::IncrementalAlterConfigsRequest request;
  for (const char* name : {"missing", "t"}) {
    auto& resource = request.resources.emplace_back();
    resource.resource_type = topic;
    resource.resource_name = name;
    auto& config = resource.configs.emplace_back();
    config.name = "retention.ms";
    config.value = "1";
  }
  auto dry = request;
  dry.validate_only = true;
  EXPECT_EQ(cluster.call<wire::IncrementalAlterConfigsResponse>(dry).responses[1].error_code, 0);
  EXPECT_TRUE(cluster.last.records.empty());
  const auto response = cluster.call<wire::IncrementalAlterConfigsResponse>(request);
  EXPECT_EQ(response.responses[0].error_code, number(ErrorCode::UNKNOWN_TOPIC_OR_PARTITION));
  EXPECT_EQ(response.responses[1].error_code, 0);
  EXPECT_FALSE(response.responses[1].error_message.has_value());
  EXPECT_EQ(cluster.last.records.size(), 1u);
}

TEST(IncrementalAlterConfigs, WhoMayNotIsToldSo) {
  Configs cluster;
  cluster.access = [](auto, auto, auto) { return false; };
  EXPECT_EQ(cluster.alter(topic, "t", "retention.ms", "1"), number(ErrorCode::TOPIC_AUTHORIZATION_FAILED));
  EXPECT_EQ(cluster.alter(broker, "1", "log.cleaner.threads", "1"), number(ErrorCode::CLUSTER_AUTHORIZATION_FAILED));
  EXPECT_EQ(cluster.alter(group, "g", "consumer.session.timeout.ms", "50000"), number(ErrorCode::GROUP_AUTHORIZATION_FAILED));
  EXPECT_EQ(cluster.alter(client_metrics, "m", "interval.ms", "1000"), number(ErrorCode::CLUSTER_AUTHORIZATION_FAILED));
}

TEST(IncrementalAlterConfigs, MoreThanABatchTakesIsRefusedAsAWhole) {
  Configs cluster;
  wire::IncrementalAlterConfigsRequest request;
  for (int i = 0; i < 300; ++i) {
    auto& resource = request.resources.emplace_back();
    resource.resource_type = client_metrics;
    resource.resource_name = fmt::format("subscription-{}", i);
    auto& config = resource.configs.emplace_back();
    config.name = "metrics";
    config.value.emplace(32'000, 'm');
  }
  const auto response = cluster.call<wire::IncrementalAlterConfigsResponse>(request);
  ASSERT_EQ(response.responses.size(), 300u);
  EXPECT_EQ(response.responses[0].error_code, number(ErrorCode::INVALID_REQUEST));
  EXPECT_TRUE(cluster.last.records.empty());
}

TEST(IncrementalAlterConfigs, MoreRecordsThanARequestMayMakeAreRefusedAsAWhole) {
  Configs cluster;
  wire::IncrementalAlterConfigsRequest request;
  const auto ask_for = [&](int count, bool validate_only) {
    request.resources.clear();
    request.validate_only = validate_only;
    for (int i = 0; i < count; ++i) {
      auto& resource = request.resources.emplace_back();
      resource.resource_type = client_metrics;
      resource.resource_name = fmt::format("subscription-{}", i);
      auto& config = resource.configs.emplace_back();
      config.name = "interval.ms";
      config.value = "1000";
    }
    const auto response = cluster.call<wire::IncrementalAlterConfigsResponse>(request);
    EXPECT_EQ(response.responses.size(), static_cast<size_t>(count));
    EXPECT_EQ(response.responses.front().error_code, response.responses.back().error_code);
    return response.responses.front().error_code;
  };
  for (const bool validate_only : {true, false}) {
    EXPECT_EQ(ask_for(10'001, validate_only), number(ErrorCode::POLICY_VIOLATION));
    EXPECT_TRUE(cluster.last.records.empty());
  }
  EXPECT_EQ(ask_for(10'000, true), 0);
  EXPECT_TRUE(cluster.last.records.empty());
  EXPECT_EQ(ask_for(10'000, false), 0);
  EXPECT_EQ(cluster.last.records.size(), 10'000u);
}

TEST(AlterConfigs, WhatIsNotNamedIsDeleted) {
  Configs cluster;
  cluster.alter(topic, "t", "retention.ms", "1000");
  wire::AlterConfigsRequest request;
  auto& resource = request.resources.emplace_back();
  resource.resource_type = topic;
  resource.resource_name = "t";
  auto& config = resource.configs.emplace_back();
  config.name = "segment.bytes";
  config.value = "2000000";
  EXPECT_EQ(cluster.call<wire::AlterConfigsResponse>(request).responses.at(0).error_code, 0);
  EXPECT_EQ(cluster.image.configs.of_topic("t"), (config::ConfigMap{{"segment.bytes", "2000000"}}));
}

TEST(MinInsyncReplicas, IsHeldByElr) {
  Configs cluster({{"metadata.version", 33}, {"eligible.leader.replicas.version", 1}});
  EXPECT_EQ(cluster.alter(broker, "1", "min.insync.replicas", "2"), number(ErrorCode::INVALID_CONFIG));
  EXPECT_EQ(cluster.alter(broker, "1", "min.insync.replicas", std::nullopt, delete_it), number(ErrorCode::INVALID_CONFIG));
  EXPECT_EQ(cluster.alter(broker, "", "min.insync.replicas", "2"), 0);
  ASSERT_EQ(names(cluster.last.records), (Names{"ConfigRecord", "ClearElrRecord"}));
  EXPECT_EQ(std::get<wire::ClearElrRecord>(cluster.last.records[1].message).topic_name, "");
  EXPECT_EQ(cluster.alter(broker, "", "min.insync.replicas", std::nullopt, delete_it), number(ErrorCode::INVALID_CONFIG));
  EXPECT_EQ(cluster.alter(topic, "t", "min.insync.replicas", "3"), 0);
  EXPECT_EQ(std::get<wire::ClearElrRecord>(cluster.last.records[1].message).topic_name, "t");
}

TEST(CordonedDirectories, NeedTheBrokersWordAndTheVersion) {
  Configs cluster;
  EXPECT_EQ(cluster.alter(broker, "1", "cordoned.log.dirs", "/a,/b"), 0);
  cluster.forwarded = false;
  EXPECT_EQ(cluster.alter(broker, "1", "cordoned.log.dirs", "/a"), 0) << "fewer";
  EXPECT_EQ(cluster.alter(broker, "1", "cordoned.log.dirs", "/c"), number(ErrorCode::INVALID_CONFIG));
  EXPECT_EQ(cluster.alter(broker, "1", "cordoned.log.dirs", ""), 0);
  Configs old({{"metadata.version", 29}});
  EXPECT_EQ(old.alter(broker, "1", "cordoned.log.dirs", "/a"), number(ErrorCode::INVALID_CONFIG));
  EXPECT_EQ(old.alter(broker, "1", "cordoned.log.dirs", std::nullopt, delete_it), number(ErrorCode::INVALID_CONFIG)) << "the record would be written all the same";
}

TEST(IncrementalAlterConfigs, AListThatOutgrowsItsRecordIsRefused) {
  Configs cluster;
  const auto entries = [](int first) {
    std::string list;
    for (int i = first; i < first + 2500; ++i) list += fmt::format("{}{}:1", list.empty() ? "" : ",", 10000 + i);
    return list;
  };
  EXPECT_EQ(cluster.alter(topic, "t", "leader.replication.throttled.replicas", entries(0), append), 0);
  EXPECT_EQ(cluster.alter(topic, "t", "leader.replication.throttled.replicas", entries(2500), append), number(ErrorCode::INVALID_CONFIG));
}

}  // namespace configs_test
}  // namespace castellan::controller
