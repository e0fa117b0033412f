// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A follower's checkpoint files keep up with its log.

#include <gtest/gtest.h>

#include "broker/test_cluster.h"

namespace castellan::broker {
namespace follower_checkpoints_test {

struct TwoReplicas : TestCluster {
  TwoReplicas() : TestCluster(2) {
    create_topic("t", {1, 2}, {{"flush.messages", "1"}});
    for (const auto* value : {"a", "b"}) EXPECT_EQ(produce(1, "t", value), ErrorCode::NONE);
  }
  void run_for_seconds(int seconds) {
    for (int i = 0; i < 10 * seconds; ++i) pass(std::chrono::milliseconds(100));
  }
  bool has_stored(int32_t broker, const std::string& file, int64_t offset) {
    const Bytes bytes = disk(broker).read_file("/data/" + file).value_or(Bytes{});
    return as_text(bytes).contains(fmt::format("\nt 0 {}\n", offset));
  }
};

TEST(FollowerCheckpoints, a_log_start_offset_that_could_not_be_stored_is_stored_later) {
  TwoReplicas cluster;
  cluster.disk(2).fail_when([](auto /*operation*/, const std::string& path) {
    return path.contains("log-start-offset-checkpoint") ? std::optional(EMFILE) : std::nullopt;
  });
  ASSERT_TRUE(cluster.partition(1, "t").log()->advance_log_start(1));
  cluster.produce(1, "t", "c");
  cluster.run_for_seconds(2);
  ASSERT_EQ(cluster.partition(2, "t").log()->log_start_offset(), 1);
  cluster.disk(2).fail_when(nullptr);
  EXPECT_FALSE(cluster.has_stored(2, "log-start-offset-checkpoint", 1));
  cluster.run_for_seconds(5);  // the periodic write comes once a minute
  EXPECT_TRUE(cluster.has_stored(2, "log-start-offset-checkpoint", 1));
}

TEST(FollowerCheckpoints, a_truncation_lowers_the_stored_recovery_point_at_once) {
  TwoReplicas cluster;
  cluster.cut_off(2);
  cluster.produce(1, "t", "diverged", 1);
  cluster.run_for_seconds(61);
  ASSERT_TRUE(cluster.has_stored(1, "recovery-point-offset-checkpoint", 3));
  cluster.elect("t", 2, {2});
  cluster.reconnect(2);
  cluster.run_for_seconds(2);
  ASSERT_EQ(cluster.partition(1, "t").log()->log_end_offset(), 2);
  EXPECT_TRUE(cluster.has_stored(1, "recovery-point-offset-checkpoint", 2));
}

}  // namespace follower_checkpoints_test
}  // namespace castellan::broker
