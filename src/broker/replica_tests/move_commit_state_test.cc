// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A move between log directories takes the stored high watermark and the .maybe-committed file along.

#include "broker/testing/test_moves.h"
#include "replica/manager/moves/directory_moves.h"

namespace castellan::broker {
namespace move_commit_state_test {

using Operation = io::MemoryFileSystem::Operation;

class MovesOfCommittedRecords : public move_tests::MoveFixture {};

TEST_F(MovesOfCommittedRecords, keep_the_high_watermark_through_a_power_failure_before_the_next_checkpoint) {
  settings_["replica.high.watermark.checkpoint.interval.ms"] = "1000000000";
  begin();
  ASSERT_EQ(move("t", to_), ErrorCode::NONE);
  ASSERT_EQ(partition().directory(), to_);
  // An only replica that leads would commit its records again.
  const TopicId topic = partition().id().topic;
  test_->apply(wire::PartitionChangeRecord{.partition_id = 0, .topic_id = topic.value, .leader = -1}, 0);
  test_->publish();
  disk_->crash();
  restart_after_kill();
  EXPECT_EQ(test_->broker->partitions().hosted({topic, 0})->high_watermark(), 2);
}

TEST_F(MovesOfCommittedRecords, leave_no_high_watermark_in_the_target_if_they_fail) {
  begin();
  // The copy is renamed after the checkpoints are stored.
  disk_->fail_when([](Operation operation, const std::string& path) {
    return operation == Operation::rename && path.ends_with("-future") ? std::optional(ENOSPC) : std::nullopt;
  });
  ASSERT_EQ(move("t", to_), ErrorCode::NONE);
  ASSERT_TRUE(test_->broker->moves().all().empty());
  ASSERT_EQ(partition().directory(), from_);
  const std::string checkpoint = io::join(to_, log::high_watermark_name);
  ASSERT_TRUE(disk_->exists(checkpoint));
  EXPECT_TRUE(log::read_checkpoint(*disk_, checkpoint).value().empty());
}

// The replica has no leader, and its high watermark is lost.
class MovesOfMaybeCommittedRecords : public move_tests::MoveFixture {
 protected:
  void SetUp() override {
    begin();
    const TopicId topic = partition().id().topic;
    test_->apply(wire::PartitionChangeRecord{.partition_id = 0, .topic_id = topic.value, .leader = -1}, 0);
    test_->publish();
    ASSERT_TRUE(disk_->replace_file(from_ + file_, {}).has_value());
    restart_after_kill();
    replica_ = test_->broker->partitions().hosted({topic, 0});
    ASSERT_EQ(replica_->high_watermark(), 0);
  }
  void finish_move() {
    ASSERT_EQ(move("t", to_), ErrorCode::NONE);
    for (int i = 0; i < 100 && replica_->directory() == from_; ++i) test_->pass(std::chrono::seconds(10));
    ASSERT_EQ(replica_->directory(), to_);
  }

  const std::string file_ = "/t-0/castellan.records-lost";
  const store::Partition* replica_ = nullptr;
};

TEST_F(MovesOfMaybeCommittedRecords, give_the_copy_the_state_of_the_original) {
  finish_move();
  test_->pass(std::chrono::seconds(1));
  EXPECT_EQ(replica_->log()->maybe_committed_end(), 2);
  disk_->crash();
  EXPECT_TRUE(disk_->exists(to_ + file_));
  EXPECT_FALSE(disk_->exists(to_ + "/t-0/castellan.incomplete-copy"));
}

TEST_F(MovesOfMaybeCommittedRecords, keep_that_state_through_a_power_failure_after_the_original_is_gone) {
  bool is_original_gone = false;
  disk_->fail_when([&](Operation operation, const std::string& path) {
    is_original_gone |= operation == Operation::rename && path == from_ + "/t-0";
    const bool is_too_late = is_original_gone && operation == Operation::sync_directory && path == to_ + "/t-0";
    return is_too_late ? std::optional(ENOSPC) : std::nullopt;
  });
  finish_move();
  disk_->fail_when(nullptr);
  disk_->crash();
  ASSERT_FALSE(disk_->exists(from_ + "/t-0"));
  const TopicIdPartition id = replica_->id();
  restart_after_kill();
  EXPECT_EQ(test_->broker->partitions().hosted(id)->log()->maybe_committed_end(), 2);
  EXPECT_TRUE(disk_->exists(to_ + file_));
}

}  // namespace move_commit_state_test
}  // namespace castellan::broker
