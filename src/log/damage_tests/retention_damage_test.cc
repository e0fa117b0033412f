// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Retention and recovery after a failure that has left the files of a log in disagreement.

#include <gtest/gtest.h>

#include "log/lost_files_testing.h"

namespace castellan::log {
namespace retention_damage_test {

class RetentionAfterFailure : public LostFiles {
 protected:
  static void delete_before(Log& log, int64_t offset) {
    log.set_high_watermark(log.log_end_offset());
    ASSERT_TRUE(log.advance_log_start(offset));
  }
  void raise_max_timestamp(int64_t base, size_t batch) {
    const auto file = *bench_.files.open(bench_.path(segment_file_name(base, log_suffix)), io::OpenMode::read_write);
    ASSERT_TRUE(file->write_at(batch * bench_.batch(1).size() + record::header::max_timestamp + 2, Bytes{1}));
  }
};

TEST_F(RetentionAfterFailure, segments_deleted_without_file_descriptors_are_not_missing_after_a_crash) {
  fill();
  {
    const auto log = bench_.open();
    bench_.files.fail_when([](auto operation, const std::string& /*path*/) {
      return operation == io::MemoryFileSystem::Operation::open ? std::optional(EMFILE) : std::nullopt;
    });
    delete_before(*log, 2);
    ASSERT_EQ(log->delete_old_segments(WallTime{1000}), 1);
    log->folder().remove_deleted_files(WallTime{1'000'000});
  }
  bench_.files.fail_when(nullptr);
  const auto log = bench_.open();
  EXPECT_EQ(errors_of(*log), "");
  EXPECT_EQ(log->log_start_offset(), 2);
}

TEST_F(RetentionAfterFailure, nor_are_they_if_the_disk_was_also_full_until_they_were_removed) {
  using Operation = io::MemoryFileSystem::Operation;
  fill();
  {
    const auto log = bench_.open();
    bool is_full = true;
    bench_.files.fail_when([&is_full](Operation operation, const std::string& path) -> std::optional<int> {
      if (operation == Operation::open) return EMFILE;
      return is_full && path.ends_with(manifest_suffix) && operation == Operation::rename ? std::optional(ENOSPC)
                                                                                          : std::nullopt;
    });
    delete_before(*log, 2);
    ASSERT_EQ(log->delete_old_segments(WallTime{1000}), 1);
    log->folder().remove_deleted_files(WallTime{1'000'000});
    is_full = false;
    ASSERT_FALSE(log->flush());
    bench_.files.fail_when(nullptr);
  }
  EXPECT_EQ(errors_of(*bench_.open()), "");
}

TEST_F(RetentionAfterFailure, records_keep_their_epoch_if_the_new_log_start_offset_was_not_stored) {
  fill();
  {
    const auto log = bench_.open();
    delete_before(*log, 6);
    ASSERT_TRUE(log->flush());
  }
  const auto log = bench_.open();
  ASSERT_EQ(log->log_start_offset(), 0);
  EXPECT_EQ(log->leader_epochs().epoch_for_offset(5), 0);
}

TEST_F(RetentionAfterFailure, a_damaged_timestamp_does_not_postpone_retention) {
  bench_.config.retention_ms = 1000;
  fill();
  ASSERT_TRUE(bench_.open()->close());
  raise_max_timestamp(0, 1);
  remove(0, {time_index_suffix});  // it is rebuilt from the headers
  raise_max_timestamp(4, 0);       // the active segment's largest timestamp is always read from the headers
  bench_.options = {.clean_shutdown = true, .recovery_point = 6, .high_watermark = 6, .now = WallTime{1000}};
  const auto log = bench_.open();
  EXPECT_EQ(log->delete_old_segments(WallTime{3000}), 3);
}

TEST_F(RetentionAfterFailure, a_truncation_does_not_believe_a_damaged_timestamp) {
  bench_.config.retention_ms = 1000;
  const auto log = bench_.open();
  for (int i = 0; i < 2; ++i) bench_.append(*log, 1);
  raise_max_timestamp(0, 0);
  ASSERT_TRUE(log->truncate_to(1) && log->flush());
  log->set_high_watermark(1);
  EXPECT_EQ(log->delete_old_segments(WallTime{1'000'000'000}), 1);
}

TEST_F(RetentionAfterFailure, an_open_that_fails_does_not_make_deleted_segments_look_lost) {
  fill();
  {
    const auto log = bench_.open();
    delete_before(*log, 2);
    // As a kill between the renames and the leader epoch checkpoint leaves it.
    bench_.files.fail_when([](auto /*operation*/, const std::string& path) {
      return path.contains("leader-epoch") ? std::optional(EIO) : std::nullopt;
    });
    ASSERT_GT(log->delete_old_segments(WallTime{1000}).value_or(0), 0);
  }
  ASSERT_FALSE(Log::open(bench_.files, bench_.directory, bench_.config, bench_.options));
  bench_.files.fail_when(nullptr);
  EXPECT_EQ(errors_of(*bench_.open()), "");
}

}  // namespace retention_damage_test
}  // namespace castellan::log
