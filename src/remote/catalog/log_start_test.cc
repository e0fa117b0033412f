// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "remote/catalog/log_start.h"

#include <gtest/gtest.h>

#include "remote/catalog/test_segments.h"

namespace castellan::catalog {
namespace log_start_test {

using enum SegmentState;

class RecordedStart : public testing::Test {
 protected:
  History history(int64_t log_start = 0) const { return {epochs_, log_start, 1000}; }
  void collect(const RemoteSegment& segment, LogStart start) {
    catalog_.add(segment);
    catalog_.apply(segment, delete_started, {start, DeletionCause::garbage});
  }
  static Headers headers_in(record::BatchBuilder& builder) {
    const Bytes bytes = builder.finish();
    record::RecordReader reader{record::BatchView(bytes)};
    record::Record record;
    EXPECT_TRUE(reader.next(record).value());
    return decode_headers(record);
  }

  log::LeaderEpochCache epochs_ = epochs_from({{0, 0}});
  TestCatalog catalog_;
};

TEST_F(RecordedStart, passes_an_expired_segment_that_has_outlived_a_later_one) {
  catalog_.add(test_segment(1, 0, 100));
  collect(test_segment(2, 100, 200), {250, 0});
  EXPECT_EQ(recorded_start(*catalog_, history()), 250);
}

TEST_F(RecordedStart, does_not_move_for_an_attempt_that_finished_just_before_its_deletion) {
  collect(test_segment(1, 0, 100), {0, 1});
  EXPECT_EQ(recorded_start(*catalog_, history()), -1);
  EXPECT_EQ(start_after_deletions(*catalog_, history(), 400), 0);
}

TEST_F(RecordedStart, passes_no_record_of_a_later_epoch_even_after_the_loss_of_the_epochs) {
  collect(test_segment(1, 0, 100), {100, 0});
  catalog_.add(test_segment(2, 40, 200, {{0, 40}, {1, 50}}));
  for (const auto& known : {epochs_from({{0, 0}, {1, 50}}), epochs_from({{1, 200}}), epochs_from({})})
    EXPECT_EQ(recorded_start(*catalog_, {known, 0, 300}), 50);
}

TEST_F(RecordedStart, of_an_abandoned_history_passes_only_the_records_that_both_had) {
  epochs_.assign(2, 18);
  collect(test_segment(1, 0, 21, {{0, 0}, {1, 6}}), {21, 1});
  EXPECT_EQ(recorded_start(*catalog_, history()), 6);
  collect(test_segment(2, 6, 15), {21, 1});
  EXPECT_EQ(recorded_start(*catalog_, history(), 6), 6) << "The local copies of deleted segments stay.";
}

TEST_F(RecordedStart, is_not_lowered_by_a_late_record_or_by_a_leader_that_has_missed_it) {
  collect(test_segment(1, 0, 10), {100, 0});
  collect(test_segment(2, 0, 10), {20, 0});
  collect(test_segment(3, 0, 10), {30, 1});
  EXPECT_EQ(recorded_start(*catalog_, history()), 100);
  collect(test_segment(4, 0, 10), {100, 2});
  EXPECT_EQ(catalog_->log_starts().size(), 1U);
}

TEST_F(RecordedStart, a_deletion_without_headers_passes_no_readable_offset) {
  epochs_.assign(2, 150);
  catalog_.add(test_segment(1, 0, 100), delete_finished);
  catalog_.add(test_segment(2, 100, 400));
  catalog_.add(test_segment(3, 150, 300, {{2, 150}}), delete_finished);
  EXPECT_EQ(start_after_deletions(*catalog_, history(), 400), 100);
  EXPECT_EQ(start_after_deletions(*catalog_, history(), 60), 60);
}

TEST_F(RecordedStart, a_compacted_replica_that_dates_an_epoch_late_passes_the_whole_deleted_segment) {
  epochs_.assign(2, 95);
  catalog_.add(test_segment(1, 70, 90, {{0, 70}, {2, 81}}), delete_finished);
  EXPECT_EQ(start_after_deletions(*catalog_, history(70), 100), 90);
}

TEST_F(RecordedStart, headers_are_read_as_written_and_malformed_ones_are_ignored) {
  for (const Headers& headers : {Headers{}, Headers{LogStart{int64_t{1} << 40, 7}, DeletionCause::topic_deleted}}) {
    record::BatchBuilder builder({});
    append_record(builder, 0, as_bytes("value"), headers);
    EXPECT_EQ(headers_in(builder), headers);
  }
  const Bytes negative(12, 0xff);
  const std::vector<record::Header> malformed{{"castellan.log.start", as_bytes("short")},
                                              {"castellan.log.start", BytesView(negative)},
                                              {"castellan.deletion", std::nullopt},
                                              {"castellan.deletion", as_bytes("9")}};
  record::BatchBuilder builder({});
  builder.append(0, std::nullopt, as_bytes("value"), malformed);
  EXPECT_EQ(headers_in(builder), Headers{});
}

}  // namespace log_start_test
}  // namespace castellan::catalog
