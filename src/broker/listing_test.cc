// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "broker/listing.h"

#include <gtest/gtest.h>

#include "broker/testing/test_broker.h"
#include "coordinator/group/messages.h"
#include "protocol/wire/messages/describe_topic_partitions_request.h"
#include "protocol/wire/messages/describe_topic_partitions_response.h"
#include "protocol/wire/messages/init_producer_id_request.h"
#include "protocol/wire/messages/init_producer_id_response.h"
#include "protocol/wire/messages/list_transactions_request.h"
#include "protocol/wire/messages/list_transactions_response.h"
#include "protocol/wire/messages/metadata_request.h"
#include "protocol/wire/messages/metadata_response.h"
#include "replica/manager/topic_names.h"

namespace castellan::broker::listing_test {

struct Node : TestBroker {
  Node() { start(); }

  // The first turn only. Each step takes a whole turn.
  template <class Body>
  std::shared_ptr<TestRequest> begin(const Body& body, int16_t version) {
    auto request = std::make_shared<TestRequest>(Body::info(), &body, version);
    clock.each_look = Listing::slice;
    broker->handle(request);
    clock.each_look = {};
    return request;
  }
  // The response must be the same as in one turn.
  template <class Body>
  void expect_same_in_turns(const Body& body, int16_t version) {
    const auto whole = send(body, version);
    const auto sliced = begin(body, version);
    EXPECT_FALSE(sliced->answered()) << "version " << version;
    clock.each_look = Listing::slice;
    loop.run();
    clock.each_look = {};
    ASSERT_TRUE(whole->answer);
    EXPECT_EQ(sliced->answer, whole->answer) << "version " << version;
  }
};

wire::MetadataRequest all_topics(int16_t version) {
  wire::MetadataRequest request;
  if (version == 0) request.topics.emplace();
  else request.topics.reset();
  return request;
}

TEST(Listing, metadata_is_the_same_in_turns_in_every_version) {
  Node node;
  for (const char* name : {"a", "b"}) node.create_topic(name, 2);
  node.create_topic("large enough to be borrowed", 200);
  wire::MetadataRequest named;
  named.topics.emplace();
  for (const char* name : {"b", "no/such", "a", "b"}) named.topics->push_back({.name = name});
  for (int16_t version = 0; version <= wire::MetadataRequest::info().valid.last; ++version) {
    node.expect_same_in_turns(all_topics(version), version);
    node.expect_same_in_turns(named, version);
  }
}

TEST(Listing, metadata_is_of_one_image) {
  Node node;
  node.create_topic("a", 1);
  const TopicId deleted = node.create_topic("b", 1);
  const auto request = node.begin(all_topics(12), 12);
  auto rest = std::exchange(node.loop.tasks, {});
  node.delete_topic(deleted);
  node.create_topic("c", 1);
  node.loop.tasks = std::move(rest);
  node.loop.run();
  const auto topics = node.read<wire::MetadataResponse>(*request).topics;
  ASSERT_EQ(topics.size(), 2U);
  EXPECT_EQ(topics[1].name, "b");
}

TEST(Listing, groups_are_the_same_in_turns) {
  Node node;
  node.create_topic("t", 1);
  node.create_topic(std::string(store::offsets_topic), 3);
  for (int i = 0; i < 10; ++i) {
    wire::OffsetCommitRequest commit{.group_id = fmt::format("g{}", i)};
    commit.topics.push_back({.name = "t", .partitions = {{.partition_index = 0}}});
    node.send(commit, 8);
  }
  EXPECT_EQ(node.call<wire::ListGroupsResponse>(wire::ListGroupsRequest{}, 5).groups.size(), 10U);
  for (int16_t version = 0; version <= 5; ++version) node.expect_same_in_turns(wire::ListGroupsRequest{}, version);
}

TEST(Listing, transactions_are_the_same_in_turns) {
  Node node;
  node.create_topic("__transaction_state", 2);
  for (int i = 0; i < 350; ++i) node.send(wire::InitProducerIdRequest{fmt::format("id{}", i), 60'000}, 5);
  const wire::ListTransactionsRequest request{.state_filters = {"Empty", "Nonsense"}};
  const auto response = node.call<wire::ListTransactionsResponse>(request, 2);
  EXPECT_EQ(response.transaction_states.size(), 350U);
  EXPECT_EQ(response.unknown_state_filters.size(), 1U);
  node.expect_same_in_turns(request, 2);
}

TEST(Listing, pages_of_all_topics_have_each_partition_once) {
  Node node;
  for (const int32_t count : {1, 2, 3, 4}) node.create_topic(fmt::format("t{}", count), count);
  for (int32_t limit = 1; limit <= 11; ++limit) {
    wire::DescribeTopicPartitionsRequest request{.response_partition_limit = limit};
    std::string listed;
    for (bool has_more = true; has_more;) {
      const auto page = node.call<wire::DescribeTopicPartitionsResponse>(request, 0);
      for (const auto& topic : page.topics) {
        for (const auto& partition : topic.partitions) listed += std::to_string(partition.partition_index);
      }
      has_more = page.next_cursor.has_value();
      if (has_more) request.cursor = {{page.next_cursor->topic_name, page.next_cursor->partition_index}};
    }
    EXPECT_EQ(listed, "0010120123") << "limit " << limit;
  }
}

}  // namespace castellan::broker::listing_test
