// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include <gtest/gtest.h>

#include "metadata/controller/test_cluster.h"
#include "protocol/wire/messages/alter_partition_reassignments_request.h"
#include "protocol/wire/messages/alter_partition_reassignments_response.h"
#include "protocol/wire/messages/create_partitions_request.h"
#include "protocol/wire/messages/create_partitions_response.h"
#include "protocol/wire/messages/delete_topics_request.h"
#include "protocol/wire/messages/delete_topics_response.h"
#include "protocol/wire/messages/incremental_alter_configs_request.h"
#include "protocol/wire/messages/incremental_alter_configs_response.h"

namespace castellan::controller::topic_policy_test {

// Returns an empty text, or the message of a POLICY_VIOLATION.
std::string refusal_in(const auto& result) {
  if (result.error_code == 0) return {};
  EXPECT_EQ(result.error_code, number(ErrorCode::POLICY_VIOLATION));
  return result.error_message.value_or("?");
}

struct TopicPolicies : testing::Test {
  void SetUp() override {
    for (const int32_t id : {1, 2, 3}) cluster.add_broker(id);
    cluster.create_assigned("old", {{1}, {2}, {3}}, {{"retention.ms", "10"}});
  }
  std::string set(int8_t type, const std::string& name, const std::string& key, const std::string& value) {
    wire::IncrementalAlterConfigsRequest request;
    request.resources.push_back({type, name, {{.name = key, .value = value}}});
    return refusal_in(cluster.call<wire::IncrementalAlterConfigsResponse>(request).responses.at(0));
  }
  void rule(const std::string& name, const std::string& value) {
    ASSERT_EQ(set(4, "", "castellan.policy." + name, value), "");
  }
  std::string remove(const std::string& topic) {
    const wire::DeleteTopicsRequest request{.topics = {{.topic_id = cluster.image.topics.by_name(topic)->id.value}},
                                            .timeout_ms = 1000};
    return refusal_in(cluster.call<wire::DeleteTopicsResponse>(request).responses.at(0));
  }
  std::string reassign(const std::vector<int32_t>& replicas) {
    const wire::AlterPartitionReassignmentsRequest request{.topics = {{"old", {{0, replicas}}}}};
    return refusal_in(
        cluster.call<wire::AlterPartitionReassignmentsResponse>(request).responses.at(0).partitions.at(0));
  }

  TestCluster cluster;
};

TEST_F(TopicPolicies, a_protected_topic_is_not_deleted_until_the_rule_changes) {
  cluster.create_topic("older", 1, 1);
  rule("protected.topics", "pay.*|old");
  rule("exempt.topics", ".*");
  EXPECT_TRUE(remove("old").contains("castellan.policy.protected.topics=pay.*|old"));
  EXPECT_EQ(remove("older"), "");
  rule("protected.topics", "pay, ol{1,2}d");
  EXPECT_NE(remove("old"), "") << "a list";
  rule("protected.topics", "");
  EXPECT_EQ(remove("old"), "");
}

TEST_F(TopicPolicies, a_rule_for_one_broker_or_one_topic_is_refused) {
  for (const auto& [type, name] : {std::pair<int8_t, std::string>{4, "1"}, {2, "old"}}) {
    wire::IncrementalAlterConfigsRequest request;
    request.resources.push_back({type, name, {{.name = "castellan.policy.protected.topics", .value = "old"}}});
    const auto result = cluster.call<wire::IncrementalAlterConfigsResponse>(request).responses.at(0);
    EXPECT_TRUE(result.error_message.value_or("").contains("--broker-defaults")) << name;
  }
}

TEST_F(TopicPolicies, a_new_topic_is_within_each_bound) {
  rule("replication.factor.min", "2");
  rule("partitions.max", "4");
  rule("retention.ms.max", "1000");
  rule("exempt.topics", "scratch.*");
  const config::ConfigMap brief{{"retention.ms", "1000"}};
  EXPECT_TRUE(refusal_in(cluster.create_topic("a", 5, 2, {}, brief)).contains("partitions.max allows at most 4"));
  EXPECT_TRUE(refusal_in(cluster.create_assigned("a", {{1}}, brief)).contains("factor.min allows at least 2"));
  EXPECT_TRUE(refusal_in(cluster.create_topic("a", 4, 2)).contains("would be 604800000")) << "the default counts";
  EXPECT_TRUE(refusal_in(cluster.create_topic("a", 4, 2, {}, {{"retention.ms", "-1"}})).contains("unlimited"));
  const config::ConfigMap never_cleaned{{"retention.ms", "1000"}, {"cleanup.policy", ""}};
  EXPECT_TRUE(refusal_in(cluster.create_topic("a", 4, 2, {}, never_cleaned)).contains("unlimited"));
  EXPECT_FALSE(cluster.image.topics.by_name("a"));
  EXPECT_EQ(refusal_in(cluster.create_topic("a", 4, 2, {}, brief)), "");
  EXPECT_EQ(refusal_in(cluster.create_topic("table", 4, 2, {}, {{"cleanup.policy", "compact"}})), "");
  EXPECT_TRUE(set(2, "table", "cleanup.policy", "delete").contains("retention.ms.max"));
  for (const char* name : {"scratch-1", "__consumer_offsets"})
    EXPECT_EQ(refusal_in(cluster.create_topic(name, 50, 1)), "");
}

TEST_F(TopicPolicies, an_older_topic_may_come_nearer_and_not_go_farther) {
  rule("retention.ms.min", "1000");
  rule("retention.bytes.min", "1000");
  rule("partitions.max", "2");
  rule("replication.factor.max", "2");
  EXPECT_EQ(set(2, "old", "segment.ms", "100000"), "");
  EXPECT_EQ(set(2, "old", "retention.ms", "20"), "");
  EXPECT_TRUE(set(2, "old", "retention.ms", "19").contains("retention.ms.min"));
  EXPECT_TRUE(set(2, "old", "retention.bytes", "999").contains("retention.bytes.min"));
  const wire::CreatePartitionsRequest more{.topics = {{"old", 4, std::nullopt}}, .timeout_ms = 1000};
  EXPECT_TRUE(refusal_in(cluster.call<wire::CreatePartitionsResponse>(more).results.at(0)).contains("partitions.max"));
  EXPECT_TRUE(reassign({1, 2, 3}).contains("replication.factor.max"));
  EXPECT_EQ(reassign({1, 2}), "");
}

TEST(TopicPolicy, a_rule_of_the_controllers_file_applies) {
  TestCluster cluster{{{"metadata.version", 33}}, {{"castellan.policy.partitions.min", "2"}}};
  cluster.add_broker(1);
  EXPECT_TRUE(refusal_in(cluster.create_topic("a", 1, 1)).contains("partitions.min"));
}

}  // namespace castellan::controller::topic_policy_test
