// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Broker 1 is the coordinator of "my-group". An earlier release kept that group in the partition of broker 2.

#include <gtest/gtest.h>

#include "broker/testing/test_broker.h"
#include "coordinator/service/groups.h"
#include "protocol/wire/messages/api_versions_response.h"
#include "protocol/wire/messages/partition_change_record.h"
#include "protocol/wire/messages/register_broker_record.h"

namespace castellan::broker {
namespace former_coordinators_test {

using enum ErrorCode;

class FormerCoordinator : public testing::Test {
 protected:
  void SetUp() override {
    test_.start();
    wire::RegisterBrokerRecord other{.broker_id = 2, .incarnation_id = Uuid{2, 2}, .broker_epoch = 20};
    other.end_points.push_back({.name = "PLAINTEXT", .host = "127.0.0.1", .port = 9094});
    other.fenced = false;
    test_.apply(other, 3);
    const TopicId topic = test_.create_topic("__consumer_offsets", 3);
    wire::PartitionChangeRecord moved{.partition_id = (hash & INT32_MAX) % 3, .topic_id = topic.value};
    moved.leader = 2;
    moved.replicas = moved.isr = std::vector<int32_t>{2};
    moved.directories = {Uuid{3, 3}};
    test_.apply(moved, 1);
    test_.publish();
  }

  template <class Response>
  void respond(const Response& response) {
    const auto sent = std::move(test_.brokers.sent.at(0));
    test_.brokers.sent.pop_front();
    ASSERT_EQ(sent.api_key, Response::info().key);
    sent.done(wire::encode_to_bytes(response, sent.version));
    test_.loop.run();
  }

  // The error of an OffsetFetch. Without `error` broker 2 is silent.
  ErrorCode fetch_when_described(std::optional<ErrorCode> error, const std::string& state = "") {
    const auto request = test_.send(wire::OffsetFetchRequest{.group_id = "my-group"}, 7);
    EXPECT_FALSE(request->answered());
    wire::ApiVersionsResponse versions;
    versions.api_keys = {{versions.info().key, 0, 3}, {wire::DescribeGroupsRequest::info().key, 0, 5}};
    if (test_.brokers.sent.at(0).api_key == versions.info().key) respond(versions);
    if (error) {
      respond(wire::DescribeGroupsResponse{
          .groups = {{.error_code = static_cast<int16_t>(*error), .group_id = "my-group", .group_state = state}}});
    } else {
      test_.pass(std::chrono::seconds(1));
    }
    return ErrorCode{TestBroker::read<wire::OffsetFetchResponse>(*request).error_code};
  }

  static constexpr int32_t hash = -1906497762;
  TestBroker test_;
};

TEST_F(FormerCoordinator, holds_a_group_back_only_when_it_says_so) {
  EXPECT_EQ(fetch_when_described(COORDINATOR_LOAD_IN_PROGRESS), COORDINATOR_LOAD_IN_PROGRESS);
  EXPECT_EQ(fetch_when_described(NOT_COORDINATOR), NONE);
  EXPECT_EQ(fetch_when_described(std::nullopt), NONE);
}

}  // namespace former_coordinators_test
}  // namespace castellan::broker
