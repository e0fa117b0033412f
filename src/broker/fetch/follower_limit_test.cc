// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A follower of Apache Kafka stops copying a partition if one response has more than its segment.bytes.

#include <gtest/gtest.h>

#include "broker/testing/test_cluster.h"

namespace castellan::broker::follower_limit_test {

TEST(FollowerLimit, a_follower_gets_at_most_segment_bytes_or_one_batch) {
  TestCluster cluster(2);
  cluster.create_topic("t", {1, 2});
  for (int i = 0; i < 4; ++i) ASSERT_EQ(cluster.produce(1, "t", std::string(2000, 'x')), ErrorCode::NONE);
  const size_t all = cluster.partition(1, "t").log()->segments().bytes();
  const auto fetched_bytes = [&](int32_t replica, const std::string& segment_bytes) {
    cluster.set_config("t", "internal.segment.bytes", segment_bytes);
    wire::FetchRequest request = fetch("t", 0, 0);
    request.replica_id = replica;
    return cluster.call<wire::FetchResponse>(1, request, 12).responses.at(0).partitions.at(0).records.view.size();
  };
  EXPECT_EQ(fetched_bytes(2, "5000"), 5000U);
  EXPECT_EQ(fetched_bytes(2, "1024"), all / 4);
  EXPECT_EQ(fetched_bytes(-1, "1024"), all);
}

}  // namespace castellan::broker::follower_limit_test
