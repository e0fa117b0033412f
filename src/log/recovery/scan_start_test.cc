// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "log/log_testing.h"
#include "log/segment.h"
#include "protocol/record/control.h"

namespace castellan::log {
namespace scan_start_test {

// The log has 200 batches, an aborted and an open transaction before its scan start, and 3 batches behind it.
class ScanStartTest : public LogTest {
 protected:
  ScanStartTest() {
    bench_.config.is_partition = true;
    bench_.config.index_interval_bytes = 1;
    bench_.config.segment_bytes = 40'000;
    log_ = bench_.open();
    bench_.append(*log_, 1, {.producer_id = 1, .producer_epoch = 0, .base_sequence = 0, .transactional = true});
    Bytes marker = record::end_transaction_batch(1000, 1, 0, {false, 0});
    EXPECT_TRUE(log_->append_as_leader(marker, 0, {}, AppendOrigin::coordinator));
    bench_.append(*log_, 1, {.producer_id = 2, .producer_epoch = 0, .base_sequence = 0, .transactional = true});
    for (int i = 3; i < 200; ++i) bench_.append(*log_, 1, {}, i == 50 ? 9000 : 1000 + i);
    EXPECT_TRUE(log_->flush());
    for (int i = 0; i < 3; ++i) bench_.append(*log_, 1);
    EXPECT_TRUE(log_->flush());
  }

  // Returns whether the recovery has left the start of the segment unread.
  bool recover(int64_t expected_end = 203) {
    log_.reset();
    bench_.files.crash();
    log_ = Log::open(bench_.files, bench_.directory, bench_.config, bench_.options).value();
    const bool has_skipped = log_->segments().active().needs_verification();
    EXPECT_EQ(log_->log_end_offset(), expected_end);
    EXPECT_EQ(log_->producers().first_undecided_offset(), 2);
    EXPECT_EQ(log_->segments().active().aborted().value()->size(), 1U);
    EXPECT_EQ(offset_of_max_timestamp(*log_).value(), (TimestampOffset{9000, 50, 0}));
    EXPECT_EQ(std::ssize(bench_.records(*log_)), expected_end);
    return has_skipped;
  }

  std::unique_ptr<Log> log_;
};

TEST_F(ScanStartTest, a_recovery_reads_only_the_bytes_behind_it_and_finds_the_same_state) {
  EXPECT_TRUE(recover());
  EXPECT_TRUE(log_->segments().active().needs_verification());
  bench_.append(*log_, 1);
  ASSERT_TRUE(log_->flush());
  EXPECT_TRUE(recover(204));
}

TEST_F(ScanStartTest, a_recovery_scans_the_whole_segment_if_a_file_disagrees) {
  const Bytes stored = bench_.files.read_file(bench_.path(scan_start_name)).value();
  for (const std::string& name : {std::string(scan_start_name), segment_file_name(0, index_suffix),
                                  segment_file_name(0, time_index_suffix), segment_file_name(0, ".txnindex")}) {
    SCOPED_TRACE(name);
    ASSERT_TRUE(log_->close());
    ASSERT_TRUE(bench_.files.replace_file(bench_.path(scan_start_name), stored));
    const Bytes bytes = bench_.files.read_file(bench_.path(name)).value();
    ASSERT_TRUE(bench_.files.replace_file(bench_.path(name), BytesView(bytes).first(bytes.size() / 96 * 24)));
    EXPECT_FALSE(recover());
    EXPECT_FALSE(bench_.files.exists(bench_.path(scan_start_name)));
  }
}

TEST_F(ScanStartTest, a_truncation_below_it_removes_it_from_the_disk) {
  EXPECT_EQ(log_->truncation_cost(200), TruncationCost::low);
  EXPECT_EQ(log_->truncation_cost(199), TruncationCost::sync);
  ASSERT_TRUE(log_->truncate_to(199));
  EXPECT_FALSE(recover());
}

TEST_F(ScanStartTest, it_does_not_fit_a_segment_that_another_program_has_rewritten) {
  const Bytes stored = bench_.files.read_file(bench_.path(scan_start_name)).value();
  ASSERT_TRUE(log_->truncate_to(199));
  Bytes other = bench_.batch(1, {}, 1199);
  ASSERT_TRUE(log_->append_as_leader(other, 1, {}));
  ASSERT_TRUE(log_->close());
  EXPECT_FALSE(bench_.files.exists(bench_.path(scan_start_name)));
  ASSERT_TRUE(bench_.files.replace_file(bench_.path(scan_start_name), stored));
  EXPECT_FALSE(recover(200));
}

}  // namespace scan_start_test
}  // namespace castellan::log
