// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Topics whose partitions have different numbers of replicas, and the largest topics.

#include <gtest/gtest.h>

#include "metadata/controller/test_cluster.h"
#include "protocol/wire/messages/alter_partition_reassignments_request.h"
#include "protocol/wire/messages/alter_partition_reassignments_response.h"
#include "protocol/wire/messages/create_partitions_request.h"
#include "protocol/wire/messages/create_partitions_response.h"

namespace castellan::controller {
namespace uneven_topics_test {

class UnevenTopic : public testing::Test {
 protected:
  UnevenTopic() {
    for (const int32_t id : {1, 2, 3}) cluster_.add_broker(id);
  }

  void reassign(int32_t partition, const Ids& replicas) {
    wire::AlterPartitionReassignmentsRequest request;
    request.topics.push_back({.name = "t", .partitions = {{.partition_index = partition, .replicas = replicas}}});
    const auto response = cluster_.call<wire::AlterPartitionReassignmentsResponse>(request);
    ASSERT_EQ(response.responses.at(0).partitions.at(0).error_code, 0);
  }

  ErrorCode grow(const std::string& topic, int32_t count) {
    const wire::CreatePartitionsRequest request{
        .topics = {{.name = topic, .count = count, .assignments = std::nullopt}}, .timeout_ms = 1000};
    return ErrorCode{cluster_.call<wire::CreatePartitionsResponse>(request).results.at(0).error_code};
  }

  TestCluster cluster_{{{"metadata.version", 33}, {"eligible.leader.replicas.version", 1}}};
};

TEST_F(UnevenTopic, a_small_first_partition_does_not_empty_the_elr_of_another) {
  cluster_.create_assigned("t", {{1, 2, 3}, {1, 2, 3}}, {{"min.insync.replicas", "2"}});
  reassign(0, {1});
  for (const int32_t id : {2, 3}) cluster_.fence(id);
  EXPECT_EQ(ids(cluster_.partition("t", 1).elr()), Ids{3});
  cluster_.fence(1);
  cluster_.unfence(3);
  EXPECT_EQ(cluster_.partition("t", 1).leader(), NodeId{3});
}

TEST_F(UnevenTopic, a_partition_with_fewer_replicas_than_the_minimum_has_an_elr_below_its_own_number) {
  cluster_.create_assigned("t", {{1, 2, 3}, {1, 2, 3}}, {{"min.insync.replicas", "3"}});
  reassign(1, {1, 2});
  EXPECT_EQ(ids(cluster_.partition("t", 1).elr()), Ids{});
  cluster_.fence(2);
  EXPECT_EQ(ids(cluster_.partition("t", 1).elr()), Ids{2});
}

TEST_F(UnevenTopic, a_new_partition_does_not_count_the_replicas_that_are_being_removed) {
  cluster_.create_assigned("t", {{1, 2}});
  reassign(0, {1, 3});
  ASSERT_EQ(cluster_.partition("t", 0).replicas().size(), 3U);
  ASSERT_EQ(grow("t", 2), ErrorCode::NONE);
  EXPECT_EQ(cluster_.partition("t", 1).replicas().size(), 2U);
}

TEST_F(UnevenTopic, a_new_partition_gets_the_most_common_number_of_replicas_and_the_larger_one_in_a_tie) {
  cluster_.create_assigned("t", {{1, 2, 3}, {1, 2, 3}});
  reassign(0, {1});
  ASSERT_EQ(grow("t", 3), ErrorCode::NONE);
  EXPECT_EQ(cluster_.partition("t", 2).replicas().size(), 3U);
  reassign(1, {1});
  ASSERT_EQ(grow("t", 4), ErrorCode::NONE);
  EXPECT_EQ(cluster_.partition("t", 3).replicas().size(), 1U);
}

TEST_F(UnevenTopic, a_partition_whose_folder_name_would_be_too_long_is_refused) {
  const std::string name(249, 'n');
  cluster_.create_topic(name, 5000, 1);
  for (int32_t count = 10'000; count <= 100'000; count += 5000) ASSERT_EQ(grow(name, count), ErrorCode::NONE);
  EXPECT_EQ(grow(name, 100'001), ErrorCode::INVALID_PARTITIONS);
  EXPECT_TRUE(cluster_.last.records.empty());
}

}  // namespace uneven_topics_test
}  // namespace castellan::controller
