// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "remote/catalog/retention.h"

#include <gtest/gtest.h>

#include "remote/catalog/test_segments.h"

namespace castellan::catalog {
namespace retention_test {

using enum SegmentState;
using Ids = std::vector<uint64_t>;

class Retention : public testing::Test {
 protected:
  History history(int64_t log_start = 0) const { return {epochs_, log_start, 1000}; }
  int64_t start(const RetentionInput& input) const { return retained_start(*catalog_, history(), input); }
  // The records with timestamps below `limit` are too old.
  static RetentionInput older_than(int64_t limit) { return {.retention_ms = 5000, .now = {5000 + limit}}; }

  log::LeaderEpochCache epochs_ = epochs_from({{0, 0}});
  TestCatalog catalog_;
};

TEST_F(Retention, a_segment_expires_when_its_newest_record_is_too_old) {
  catalog_.add(test_segment(1, 0, 100));
  catalog_.add(test_segment(2, 100, 200));
  EXPECT_EQ(start(older_than(99)), 0);
  EXPECT_EQ(start(older_than(100)), 100);
  EXPECT_EQ(start({.retention_ms = INT64_MAX, .now = {5000}}), 0);
  EXPECT_EQ(start({.now = {INT64_MAX}}), 0);
}

TEST_F(Retention, a_segment_that_must_stay_protects_older_records_behind_it) {
  RemoteSegment recent = test_segment(1, 0, 100);
  recent.max_timestamp = 900;
  catalog_.add(recent);
  catalog_.add(test_segment(2, 100, 200));
  EXPECT_EQ(start(older_than(500)), 0);
}

TEST_F(Retention, a_segment_without_timestamps_has_the_age_of_its_upload) {
  RemoteSegment segment = test_segment(700, 0, 100);
  segment.max_timestamp = -1;
  catalog_.add(segment);
  EXPECT_EQ(start(older_than(700)), 0);
  EXPECT_EQ(start(older_than(701)), 100);
}

TEST_F(Retention, duplicates_overlaps_and_other_histories_do_not_count_for_the_size) {
  catalog_.add(test_segment(1, 0, 100));
  catalog_.add(test_segment(2, 50, 200));
  catalog_.add(test_segment(3, 100, 200));
  catalog_.add(test_segment(4, 200, 300, {{7, 200}}));
  catalog_.add(test_segment(5, 200, 300), copy_started);
  EXPECT_EQ(remote_size(*catalog_, history()), (RemoteSize{2000, 2}));
  EXPECT_EQ(start({.retention_bytes = 1301, .local_bytes_not_uploaded = 300}), 0);
  EXPECT_EQ(start({.retention_bytes = 1300, .local_bytes_not_uploaded = 300}), 100);
  EXPECT_EQ(start({.retention_bytes = 0}), 200);
}

TEST_F(Retention, a_gap_is_passed_only_if_its_offsets_are_not_local) {
  catalog_.add(test_segment(1, 0, 100));
  catalog_.add(test_segment(2, 200, 300));
  EXPECT_EQ(start({.retention_bytes = 0, .local_start = 200}), 300);
  EXPECT_EQ(start({.retention_bytes = 0, .local_start = 199}), 100);
}

TEST_F(Retention, a_recent_segment_that_agrees_in_part_is_not_passed) {
  epochs_ = epochs_from({{0, 0}, {1, 100}});
  catalog_.add(test_segment(1, 0, 600));
  catalog_.add(test_segment(2, 100, 200, {{1, 100}}));
  EXPECT_EQ(start(older_than(500)), 0);
  EXPECT_EQ(start(older_than(600)), 200);
}

TEST_F(Retention, a_recent_segment_that_is_excluded_is_not_passed) {
  catalog_.add(test_segment(1, 0, 600));
  catalog_.add(test_segment(2, 100, 200));
  const std::set<Uuid> excluded{{1, 1}};
  const History without{epochs_, 0, 1000, &excluded};
  EXPECT_EQ(retained_start(*catalog_, without, older_than(500)), 0);
  EXPECT_EQ(retained_start(*catalog_, without, older_than(600)), 200);
}

TEST_F(Retention, an_unfinished_upload_is_garbage_once_valid_segments_cover_it) {
  catalog_.add(test_segment(1, 0, 100), copy_started);
  catalog_.add(test_segment(2, 20, 60));
  EXPECT_EQ(ids_of(garbage(*catalog_, history(20), {})), Ids{});
  catalog_.add(test_segment(3, 60, 120));
  EXPECT_EQ(ids_of(garbage(*catalog_, history(19), {})), Ids{});
  EXPECT_EQ(ids_of(garbage(*catalog_, history(20), {})), Ids{1});
  EXPECT_EQ(ids_of(garbage(*catalog_, history(60), Uuid{1, 1})), Ids{2});
}

TEST_F(Retention, an_excluded_segment_counts_as_absent_and_stays_until_the_log_start_passes_it) {
  catalog_.add(test_segment(1, 0, 100));
  const std::set<Uuid> excluded{{1, 1}, {1, 9}};
  const History without{epochs_, 0, 1000, &excluded};
  EXPECT_FALSE(catalog_->next_from(without, 0));
  EXPECT_EQ(catalog_->uploaded_end(without), -1);
  EXPECT_EQ(retained_start(*catalog_, without, {.retention_bytes = 0}), 0);
  catalog_.add(test_segment(2, 0, 99));
  EXPECT_EQ(ids_of(catalog_->covering(without, 0, 100)), Ids{2});
  EXPECT_EQ(ids_of(garbage(*catalog_, without, {})), Ids{});
  catalog_.add(test_segment(3, 99, 120));
  EXPECT_EQ(ids_of(garbage(*catalog_, without, {})), Ids{});
  EXPECT_EQ(ids_of(garbage(*catalog_, {epochs_, 100, 1000, &excluded}, {})), (Ids{1, 2}));
}

TEST_F(Retention, a_former_leader_leaves_the_segments_of_later_epochs_alone) {
  catalog_.add(test_segment(1, 0, 100));
  catalog_.add(test_segment(2, 0, 100, {{0, 0}, {1, 50}}), copy_started);
  catalog_.add(test_segment(3, 0, 80, {{0, 0}, {1, 50}}));
  EXPECT_EQ(ids_of(garbage(*catalog_, history(90), {})), Ids{});
  epochs_.assign(2, 500);
  EXPECT_EQ(ids_of(garbage(*catalog_, history(90), {})), (Ids{2, 3}));
}

}  // namespace retention_test
}  // namespace castellan::catalog
