// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "log/truncated_files.h"

#include "log/replica_testing.h"

namespace castellan::log {
namespace truncated_files_test {

// Three synced segments of two batches. The first four batches are committed.
struct Follower : Replica {
  Follower() : Replica(false) {
    set_segment_bytes(150);
    for (const auto* key : {"a", "b", "c", "d", "e", "f"}) data(key, "1");
    batches = read_all(*log);
    EXPECT_TRUE(log->flush());
    log->set_high_watermark(4);
  }
  Bytes content(std::string_view suffix = truncated_suffix) const {
    Bytes all;
    for (const auto names = files.list(directory).value(); const auto& entry : names) {
      if (entry.name.ends_with(suffix)) std::ranges::copy(*files.read_file(path(entry.name)), std::back_inserter(all));
    }
    return all;
  }
  Bytes written_from(int64_t offset) const {
    Bytes all;
    for (const Bytes& batch : std::span(batches).subspan(offset)) all.insert(all.end(), batch.begin(), batch.end());
    return all;
  }
  void expire_files() { log->folder().remove_deleted_files(WallTime{INT64_MAX}); }
  void lose_high_watermark() {
    log.reset();
    start();
    log->trust_stored_high_watermark(false);
  }
  void reopen() {
    const OpenOptions reopened = log->recovery_options(now);
    log.reset();
    log = Log::open(files, directory, config, reopened).value();
  }

  std::vector<Bytes> batches;
};

TEST(TruncatedFiles, committed_records_never_expire_and_uncommitted_ones_are_not_kept) {
  for (const int64_t offset : {0, 1, 4}) {
    Follower follower;
    ASSERT_TRUE(follower.log->truncate_to(offset, follower.now));
    const Bytes expected = follower.written_from(offset < 4 ? offset : 6);
    EXPECT_EQ(follower.content(), expected) << offset;
    follower.expire_files();
    follower.stop();
    follower.start();
    follower.expire_files();
    EXPECT_EQ(follower.log->log_end_offset(), offset);
    EXPECT_EQ(follower.content(), expected) << offset;
    EXPECT_EQ(follower.log->folder().take_kept_files().size(), offset < 4 ? 3U : 0U);
  }
}

TEST(TruncatedFiles, a_full_disk_keeps_whole_segments_by_a_rename) {
  for (const int64_t offset : {0, 1, 2, 3}) {
    Follower follower;
    follower.files.set_capacity(1);
    ASSERT_TRUE(follower.log->truncate_to(offset, follower.now));
    const int64_t base = offset / 2 * 2;
    ASSERT_EQ(follower.log->log_end_offset(), base);
    follower.files.set_capacity(1 << 20);
    ASSERT_TRUE(follower.log->append_as_follower(follower.written_from(base), follower.now));
    EXPECT_EQ(follower.read_all(*follower.log), follower.batches);
    EXPECT_EQ(follower.content(), follower.written_from(base));
  }
}

TEST(TruncatedFiles, records_above_an_old_checkpoint_are_kept_for_some_days) {
  Follower follower;
  follower.log.reset();
  follower.start();
  ASSERT_TRUE(follower.log->truncate_to(3, follower.now));
  EXPECT_EQ(follower.content(), follower.written_from(3));
  follower.expire_files();
  EXPECT_TRUE(follower.content().empty());
}

TEST(TruncatedFiles, a_reopened_log_still_keeps_records_above_an_old_checkpoint) {
  Follower follower;
  follower.log.reset();
  follower.start();
  follower.reopen();
  ASSERT_TRUE(follower.log->truncate_to(3, follower.now));
  EXPECT_EQ(follower.content(), follower.written_from(3));
}

TEST(TruncatedFiles, maybe_committed_records_never_expire_also_in_a_reopened_log) {
  Follower follower;
  follower.lose_high_watermark();
  follower.reopen();
  ASSERT_TRUE(follower.log->truncate_to(3, follower.now));
  follower.expire_files();
  EXPECT_EQ(follower.content(), follower.written_from(3));
  EXPECT_FALSE(follower.log->folder().take_kept_files().empty());
}

TEST(TruncatedFiles, records_that_replace_maybe_committed_ones_are_not_kept) {
  Follower follower;
  follower.lose_high_watermark();
  ASSERT_TRUE(follower.log->truncate_to(5, follower.now));
  EXPECT_EQ(follower.log->maybe_committed_end(), 5);
  follower.data("g", "1");
  follower.log->set_high_watermark(4);
  ASSERT_TRUE(follower.log->truncate_to(5, follower.now));
  EXPECT_EQ(follower.content(), follower.written_from(5));
  ASSERT_TRUE(follower.log->truncate_fully_and_start_at(2));
  EXPECT_EQ(follower.log->maybe_committed_end(), 0);
}

TEST(TruncatedFiles, a_copy_keeps_the_records_above_an_old_checkpoint_of_its_original) {
  Follower original;
  original.log.reset();
  original.start();
  Follower copy;
  copy.log->take_commit_state(*original.log);
  ASSERT_TRUE(copy.log->truncate_to(5, copy.now));
  EXPECT_EQ(copy.content(), copy.written_from(5));
}

TEST(TruncatedFiles, a_second_truncation_at_the_same_time_replaces_no_file) {
  Follower follower;
  ASSERT_TRUE(follower.log->truncate_to(0, follower.now));
  follower.data("g", "1");
  ASSERT_TRUE(follower.log->truncate_to(0, follower.now));
  EXPECT_EQ(follower.content().size(), 7 * follower.batches[0].size());
}

TEST(TruncatedFiles, batches_that_are_fetched_and_truncated_again_are_kept_once) {
  for (const int64_t offset : {4, 5}) {
    Follower follower;
    for (int round = 0; round < 3; ++round) {
      follower.log->set_high_watermark(6);
      ASSERT_TRUE(follower.log->truncate_to(offset, follower.now));
      EXPECT_EQ(follower.content(log_suffix).size(), offset * follower.batches[0].size());
      ASSERT_TRUE(follower.log->append_as_follower(follower.written_from(offset), follower.now));
    }
    EXPECT_EQ(follower.content(), follower.written_from(offset));
  }
}

TEST(TruncatedFiles, no_error_and_no_power_failure_destroys_a_committed_record) {
  for (const int error : {EIO, ENOSPC, EMFILE}) {
    for (int failing = 0, operations = 1; failing < operations; ++failing) {
      Follower follower;
      operations = 0;
      follower.files.fail_when([&](auto /*operation*/, const std::string& /*path*/) {
        return operations++ == failing ? std::optional(error) : std::nullopt;
      });
      std::ignore = follower.log->truncate_to(1, follower.now);
      follower.files.fail_when(nullptr);
      follower.log.reset();
      Prng random(failing);
      follower.files.crash(&random);
      follower.start();
      follower.expire_files();
      const Bytes all = follower.content("");
      for (const Bytes& batch : follower.batches) EXPECT_FALSE(std::ranges::search(all, batch).empty()) << failing;
    }
  }
}

}  // namespace truncated_files_test
}  // namespace castellan::log
