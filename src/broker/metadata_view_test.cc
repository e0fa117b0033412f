// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "broker/metadata_view.h"

#include <gtest/gtest.h>

#include "broker/testing/test_broker.h"
#include "protocol/wire/messages/describe_cluster_request.h"
#include "protocol/wire/messages/describe_cluster_response.h"
#include "protocol/wire/messages/fence_broker_record.h"
#include "protocol/wire/messages/metadata_request.h"
#include "protocol/wire/messages/metadata_response.h"

namespace castellan::broker {
namespace metadata_view_test {

using Ids = std::vector<int32_t>;

class ListedBrokers : public testing::Test {
 protected:
  ListedBrokers() { test_.start(); }

  void expect_listed(const Ids& expected) {
    test_.publish();
    const auto metadata = test_.call<wire::MetadataResponse>(wire::MetadataRequest{}, 12);
    const auto cluster = test_.call<wire::DescribeClusterResponse>(wire::DescribeClusterRequest{}, 1);
    Ids in_metadata, in_cluster;
    for (const auto& broker : metadata.brokers) in_metadata.push_back(broker.node_id);
    for (const auto& broker : cluster.brokers) in_cluster.push_back(broker.broker_id);
    EXPECT_EQ(in_metadata, expected);
    EXPECT_EQ(in_cluster, expected);
    EXPECT_EQ(metadata.controller_id, expected.front());
    EXPECT_EQ(cluster.controller_id, expected.front());
  }

  TestBroker test_;
};

TEST_F(ListedBrokers, a_fenced_broker_lists_itself_only_while_there_is_no_other) {
  test_.apply(wire::FenceBrokerRecord{.id = 1, .epoch = 10}, 0);
  expect_listed({1});
  wire::RegisterBrokerRecord other;
  other.broker_id = 2;
  other.broker_epoch = 11;
  other.end_points.push_back({.name = "PLAINTEXT", .host = "127.0.0.1", .port = 9192});
  other.fenced = false;
  test_.apply(other, 3);
  expect_listed({2});
}

TEST_F(ListedBrokers, an_unregistered_broker_that_knows_no_other_closes_the_connection) {
  test_.apply(wire::UnregisterBrokerRecord{.broker_id = 1, .broker_epoch = 10}, 0);
  test_.publish();
  EXPECT_TRUE(test_.send(wire::MetadataRequest{}, 12)->closed);
  EXPECT_TRUE(test_.send(wire::DescribeClusterRequest{}, 1)->closed);
}

}  // namespace metadata_view_test
}  // namespace castellan::broker
