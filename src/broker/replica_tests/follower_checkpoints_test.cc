// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A follower's checkpoint files keep up with its log.

#include <gtest/gtest.h>

#include "broker/testing/test_cluster.h"

namespace castellan::broker {
namespace follower_checkpoints_test {

struct TwoReplicas : TestCluster {
  explicit TwoReplicas(const config::ConfigMap& settings = {{"flush.messages", "1"}}) : TestCluster(2) {
    enable_directory_assignment();
    create_topic("t", {1, 2}, settings);
    put("a", 0);
    put("b", 10);
  }
  void put(std::string_view key, int64_t delay_ms) {
    record::BatchBuilder builder({});
    builder.append(1'700'000'000'000 + delay_ms, as_bytes(key), as_bytes("value"));
    const Bytes batch = builder.finish();
    EXPECT_EQ(error_of(call<wire::ProduceResponse>(1, broker::produce("t", 0, batch), 9)), ErrorCode::NONE);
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

TEST(FollowerCheckpoints, a_truncation_that_fails_at_first_lowers_the_stored_recovery_point) {
  TwoReplicas cluster;
  cluster.cut_off(2);
  cluster.produce(1, "t", "diverged", 1);
  cluster.run_for_seconds(61);
  ASSERT_TRUE(cluster.has_stored(1, "recovery-point-offset-checkpoint", 3));
  const auto has_failed = std::make_shared<bool>(false);
  cluster.disk(1).fail_when([has_failed](auto operation, const std::string& path) {
    const bool is_truncation = operation == io::MemoryFileSystem::Operation::truncate && path.ends_with(".log");
    return is_truncation && !std::exchange(*has_failed, true) ? std::optional(ENOSPC) : std::nullopt;
  });
  cluster.elect("t", 2, {2});
  cluster.reconnect(2);
  cluster.run_for_seconds(5);
  ASSERT_TRUE(*has_failed);
  ASSERT_EQ(cluster.partition(1, "t").log()->log_end_offset(), 2);
  EXPECT_TRUE(cluster.has_stored(1, "recovery-point-offset-checkpoint", 2));
}

TEST(FollowerCheckpoints, a_new_leader_that_cannot_store_its_lowered_recovery_point_resigns) {
  TwoReplicas cluster;
  cluster.cut_off(2);
  cluster.produce(1, "t", "diverged", 1);
  cluster.run_for_seconds(61);
  cluster.disk(1).fail_when([](auto /*operation*/, const std::string& path) {
    return path.contains("recovery-point-offset-checkpoint") ? std::optional(ENOSPC) : std::nullopt;
  });
  cluster.elect("t", 2, {1, 2});
  cluster.reconnect(2);
  cluster.run_for_seconds(2);
  ASSERT_EQ(cluster.partition(1, "t").log()->log_end_offset(), 2);
  cluster.elect("t", 1, {1, 2});
  cluster.run_for_seconds(1);
  EXPECT_EQ(cluster.produce(1, "t", "c"), ErrorCode::KAFKA_STORAGE_ERROR);
  cluster.run_for_seconds(1);
  EXPECT_EQ(cluster.leader("t"), 2);
  EXPECT_EQ(cluster.produce(2, "t", "c"), ErrorCode::NONE);
  cluster.disk(1).fail_when(nullptr);
  cluster.run_for_seconds(10);
  EXPECT_TRUE(cluster.has_stored(1, "recovery-point-offset-checkpoint", cluster.partition(1, "t").flushed_end()));
  EXPECT_FALSE(cluster.partition(1, "t").replica().awaits_recovery_point());
  EXPECT_EQ(cluster.isr("t").size(), 2U);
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

TEST(FollowerCheckpoints, a_repaired_segment_is_installed_after_the_cleaner_checkpoint_is_lowered) {
  TwoReplicas cluster({{"cleanup.policy", "compact"}, {"segment.ms", "1"}, {"min.cleanable.dirty.ratio", "0"}});
  cluster.run_for_seconds(70);
  ASSERT_TRUE(cluster.has_stored(2, "cleaner-offset-checkpoint", 1));
  cluster.disk(2).fail_when([](auto /*operation*/, const std::string& path) {
    return path.contains("cleaner-offset-checkpoint") ? std::optional(EMFILE) : std::nullopt;
  });
  const auto file = *cluster.disk(2).open("/data/t-0/00000000000000000000.log", io::OpenMode::read_write);
  ASSERT_TRUE(file->write_at(record::header::crc, Bytes(4)));
  cluster.at(2).partitions().suspect_damage(cluster.partition(2, "t"));
  cluster.run_for_seconds(10);
  const auto& repaired = cluster.at(2).context().metrics.segments_repaired;
  EXPECT_EQ(cluster.partition(2, "t").damage().size(), 1U);
  EXPECT_EQ(repaired.value(), 0U);
  cluster.disk(2).fail_when(nullptr);
  for (int i = 0; i < 3000 && repaired.value() == 0; ++i) cluster.pass(std::chrono::milliseconds(10));
  EXPECT_EQ(repaired.value(), 1U);
  EXPECT_TRUE(cluster.has_stored(2, "cleaner-offset-checkpoint", 0));
}

}  // namespace follower_checkpoints_test
}  // namespace castellan::broker
