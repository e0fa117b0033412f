// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A follower's log: epochs, and what the leader does not have.

#include <gtest/gtest.h>

#include "log/log_testing.h"

namespace castellan::log {
namespace log_truncate_test {

TEST_F(LogTest, followers_take_batches_as_they_are_up_to_their_epoch) {
  auto log = bench_.open();
  Bytes bytes = bench_.batch(3, {.base_offset = 7, .leader_epoch = 2});
  const size_t first = bytes.size();
  const Bytes second = bench_.batch(2, {.base_offset = 20, .leader_epoch = 5});
  bytes.insert(bytes.end(), second.begin(), second.end());
  EXPECT_EQ(log->append_as_follower(bytes, WallTime{1}, 5)->last_offset, 9);
  EXPECT_EQ(log->log_end_offset(), 10);
  EXPECT_EQ(log->append_as_follower(BytesView(bytes).subspan(first), WallTime{1})->last_offset, 21);
  EXPECT_EQ(log->leader_epochs().entries(), (std::vector<EpochEntry>{{2, 7}, {5, 20}}));
  EXPECT_EQ(log->append_as_follower(bytes, WallTime{1}).error().code, ErrorCode::OFFSET_OUT_OF_RANGE);
  bytes[first - 1] ^= 1;
  EXPECT_EQ(log->append_as_follower(bytes, WallTime{1}).error().code, ErrorCode::CORRUPT_MESSAGE);
  // Offsets in a gap are answered by what follows.
  EXPECT_EQ(bench_.offsets(*log->read(12, 1 << 20, 22, true)), (std::vector<int64_t>{20}));
}

TEST_F(LogTest, an_epoch_that_may_wait_is_in_its_file_with_the_flush_and_before_that_in_the_batches) {
  bench_.config.is_partition = true;
  const auto append = [&](Log& to, int32_t epoch) {
    Bytes bytes = bench_.batch(2);
    ASSERT_TRUE(to.append_as_leader(bytes, epoch, WallTime{1000}).has_value());
  };
  auto log = bench_.open();
  ASSERT_TRUE(log->epoch_file().assign(3, log->log_end_offset()).has_value());
  EXPECT_FALSE(bench_.files.exists(bench_.path("leader-epoch-checkpoint")));
  append(*log, 3);
  ASSERT_TRUE(log->flush().has_value());
  EXPECT_EQ(as_text(*bench_.files.read_file(bench_.path("leader-epoch-checkpoint"))), "0\n1\n3 0\n");
  append(*log, 5);
  log.reset();  // killed
  bench_.options = {.clean_shutdown = false, .recovery_point = 2, .high_watermark = 2, .now = WallTime{9000}};
  log = bench_.open();
  EXPECT_EQ(log->leader_epochs().latest()->epoch, 5);
  EXPECT_EQ(log->leader_epochs().latest()->start_offset, 2);
  ASSERT_TRUE(log->epoch_file().assign(6, log->log_end_offset()).has_value());
  ASSERT_TRUE(log->close().has_value());
  bench_.files.crash();
  bench_.options = {.clean_shutdown = true, .recovery_point = 4, .high_watermark = 4, .now = WallTime{9000}};
  EXPECT_EQ(bench_.open()->leader_epochs().entries().size(), 2u) << "an epoch without records does not come back";
}

TEST_F(LogTest, truncation_forgets_batches_epochs_and_producers) {
  bench_.config.segment_bytes = 500;
  auto log = bench_.open();
  for (int i = 0; i < 20; ++i) {
    Bytes bytes = bench_.batch(2, {.producer_id = 4, .producer_epoch = 0, .base_sequence = i * 2});
    ASSERT_TRUE(log->append_as_leader(bytes, i / 5, WallTime{1}).has_value());
  }
  log->set_high_watermark(40);
  ASSERT_TRUE(log->flush().has_value());
  EXPECT_FALSE(*log->truncate_to(40));
  EXPECT_TRUE(*log->truncate_to(24));
  EXPECT_EQ(log->log_end_offset(), 24);
  EXPECT_EQ(log->recovery_point(), 24);
  EXPECT_EQ(log->high_watermark(), 24);
  EXPECT_EQ(log->leader_epochs().entries(), (std::vector<EpochEntry>{{0, 0}, {1, 10}, {2, 20}}));
  EXPECT_EQ(log->producers().find(4)->last_sequence(), 23);
  EXPECT_EQ(bench_.read_all(*log).size(), 12u);
  EXPECT_EQ(bench_.append(*log, 2, {.producer_id = 4, .producer_epoch = 0, .base_sequence = 24}).first_offset, 24);
  ASSERT_TRUE(log->truncate_fully_and_start_at(100).has_value());
  EXPECT_EQ(log->log_start_offset(), 100);
  EXPECT_EQ(bench_.append(*log, 1).first_offset, 100);
  ASSERT_TRUE(log->flush().has_value());
  log.reset();
  bench_.files.crash();
  log = bench_.open();
  EXPECT_EQ(log->log_start_offset(), 100);
  EXPECT_EQ(log->log_end_offset(), 101);
}

TEST_F(LogTest, a_log_that_is_emptied_on_a_full_disk_has_no_epoch_after_a_restart) {
  auto log = bench_.open();
  bench_.append(*log, 2);
  ASSERT_TRUE(log->flush().has_value());
  bench_.files.fail_when([](auto operation, const std::string& path) {
    const bool fails = operation == io::MemoryFileSystem::Operation::write && path.contains(leader_epochs_name);
    return fails ? std::optional(ENOSPC) : std::nullopt;
  });
  ASSERT_TRUE(log->truncate_fully_and_start_at(100).has_value());
  log.reset();
  log = bench_.open();
  EXPECT_EQ(log->log_end_offset(), 100);
  EXPECT_TRUE(log->leader_epochs().entries().empty());
}

TEST_F(LogTest, a_batch_that_is_cut_in_its_middle_goes_whole_and_the_log_ends_where_it_began) {
  auto log = bench_.open();
  bench_.append(*log, 2);
  bench_.append(*log, 3);
  EXPECT_TRUE(*log->truncate_to(4));
  EXPECT_EQ(log->log_end_offset(), 2) << "offsets 2 and 3 would have no record";
  EXPECT_EQ(bench_.append(*log, 1).first_offset, 2);
  EXPECT_EQ(bench_.read_all(*log).size(), 2u);
}

TEST_F(LogTest, a_flush_that_began_before_a_truncation_proves_nothing) {
  auto log = bench_.open();
  bench_.append(*log, 10);
  bench_.append(*log, 10);
  FlushTask task = log->begin_flush();
  ASSERT_TRUE(task.run().has_value());
  ASSERT_TRUE(*log->truncate_to(10));
  bench_.append(*log, 10);
  log->finish_flush(task);
  EXPECT_EQ(log->recovery_point(), 0);
  ASSERT_TRUE(log->flush().has_value());
  EXPECT_EQ(log->recovery_point(), 20);
}

}  // namespace log_truncate_test
}  // namespace castellan::log
