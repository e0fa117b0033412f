// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Appends behind a gap between two segments that the manifest's file does not have yet.

#include "log/lost_files_testing.h"

namespace castellan::log {
namespace unrecorded_gap_test {

using Operation = io::MemoryFileSystem::Operation;

// An only replica has lost offset 5, and opens without space for an empty batch.
class UnrecordedGap : public LostFiles {
 protected:
  void SetUp() override {
    fill();
    const std::string active = bench_.path(segment_file_name(4, log_suffix));
    ASSERT_TRUE(bench_.files.open(active, io::OpenMode::read_write).value()->truncate(bench_.batch(1).size()));
    bench_.options.only_replica = true;
    bench_.options.known_end = 6;
    refuse(Operation::write, "/");
    log_ = bench_.open();
    bench_.files.fail_when(nullptr);
  }
  void refuse(Operation refused, std::string_view name) {
    bench_.files.fail_when([=](Operation operation, const std::string& path) {
      return operation == refused && path.contains(name) ? std::optional(ENOSPC) : std::nullopt;
    });
  }

  static constexpr WallTime now{1000};
  std::unique_ptr<Log> log_;
};

TEST_F(UnrecordedGap, an_append_needs_flushes_until_it_survives_a_power_failure) {
  EXPECT_TRUE(log_->integrity().manifest().has_file());
  EXPECT_FALSE(log_->flush_due(now));
  bench_.append(*log_, 1);
  for (int flushes = 0; flushes < 3 && log_->flush_due(now); ++flushes) ASSERT_TRUE(log_->flush());
  bench_.append(*log_, 1);
  EXPECT_FALSE(log_->flush_due(now));
  log_.reset();
  bench_.files.crash();
  EXPECT_EQ(bench_.open()->log_end_offset(), 7);
}

TEST_F(UnrecordedGap, an_append_is_not_flushed_while_the_manifest_cannot_be_stored) {
  bench_.append(*log_, 1);
  for (const Operation operation : {Operation::write, Operation::rename}) {
    refuse(operation, "manifest");
    EXPECT_FALSE(log_->flush() && log_->flush());
    EXPECT_LT(log_->recovery_point(), 6);
    bench_.options = log_->recovery_options(now);
    log_ = bench_.open();
    EXPECT_TRUE(log_->flush_due(now));
  }
}

}  // namespace unrecorded_gap_test
}  // namespace castellan::log
