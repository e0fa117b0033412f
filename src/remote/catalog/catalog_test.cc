// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "remote/catalog/catalog.h"

#include <gtest/gtest.h>

#include "remote/catalog/test_segments.h"

namespace castellan::catalog {
namespace catalog_test {

using enum SegmentState;
using Ids = std::vector<uint64_t>;

TEST(Catalog, only_apache_kafkas_transitions_and_repeats_are_applied) {
  const std::set<std::pair<int, int>> allowed{{-1, 0}, {0, 0}, {0, 1}, {0, 2}, {1, 1}, {1, 2}, {2, 2}, {2, 3}};
  const RemoteSegment segment = test_segment(1, 0, 10);
  for (int from = -1; from <= 3; ++from) {
    for (int to = 0; to <= 3; ++to) {
      SCOPED_TRACE(fmt::format("from {} to {}", from, to));
      TestCatalog catalog;
      catalog.add(segment, static_cast<SegmentState>(from));
      const bool is_allowed = allowed.contains({from, to});
      EXPECT_EQ(catalog.apply(segment, static_cast<SegmentState>(to)), is_allowed);
      const int state = is_allowed ? to : from;
      const SegmentPtr found = catalog->find(segment.id);
      EXPECT_EQ(found ? static_cast<int>(found->state) : -1, state == 3 ? -1 : state);
      EXPECT_EQ(catalog->finished().size() + catalog->unfinished().size(), found ? 1U : 0U);
    }
  }
}

TEST(Catalog, a_record_of_the_wrong_type_for_its_state_is_dropped) {
  PartitionCatalog catalog;
  const RemoteSegment segment = test_segment(1, 0, 10);
  EXPECT_FALSE(catalog.add(in_state(segment, copy_finished)));
  EXPECT_TRUE(catalog.add(segment));
  EXPECT_FALSE(catalog.update({.id = segment.id, .state = copy_started}));
}

TEST(Catalog, an_update_replaces_the_segment_and_leaves_the_earlier_value_unchanged) {
  TestCatalog catalog;
  RemoteSegment segment = test_segment(1, 0, 10);
  catalog.add(segment, copy_started);
  const SegmentPtr before = catalog->find(segment.id);
  segment.broker = NodeId{9};
  segment.event_timestamp = 1234;
  segment.custom_metadata = Bytes{1, 2};
  catalog.apply(segment, copy_finished);
  EXPECT_EQ(*catalog->find(segment.id), in_state(segment, copy_finished));
  EXPECT_EQ(*before, test_segment(1, 0, 10));
}

TEST(Catalog, a_segment_is_read_up_to_where_the_histories_part) {
  TestCatalog catalog;
  catalog.add(test_segment(1, 0, 100));
  const auto epochs = epochs_from({{0, 0}, {1, 60}});
  const History history{epochs, 0, 200};
  EXPECT_EQ(catalog->holding(history, 59).value().end_offset, 60);
  EXPECT_FALSE(catalog->holding(history, 60));
  EXPECT_TRUE(catalog->covering(history, 0, 50).empty());
  EXPECT_EQ(catalog->uploaded_end(history), -1);
}

TEST(Catalog, offsets_that_cannot_be_compared_agree_only_if_the_next_one_does) {
  const RemoteSegment segment = test_segment(1, 0, 100, {{3, 20}});
  EXPECT_EQ(agreed_end(segment, {epochs_from({{1, 0}, {3, 10}}), 0, 100}), 100);
  EXPECT_EQ(agreed_end(segment, {epochs_from({{1, 0}, {4, 10}}), 0, 100}), 0);
  EXPECT_EQ(agreed_end(segment, {epochs_from({{1, 0}, {3, 90}}), 0, 100}), 100);  // after a compaction
  EXPECT_EQ(agreed_end(segment, {epochs_from({{1, 0}, {3, 110}}), 0, 200}), 100);
  EXPECT_EQ(agreed_end(segment, {epochs_from({{3, 99}}), 99, 100}), 100);
  EXPECT_EQ(agreed_end(segment, {epochs_from({{3, 100}}), 0, 200}), 0);
  EXPECT_EQ(agreed_end(segment, {epochs_from({}), 0, 200}), 0);
}

TEST(Catalog, a_later_upload_of_the_same_offsets_is_preferred_and_both_are_kept) {
  TestCatalog catalog;
  catalog.add(test_segment(1, 0, 100));
  catalog.add(test_segment(2, 0, 100));
  const auto epochs = epochs_from({{0, 0}});
  const History history{epochs, 0, 200};
  EXPECT_EQ(ids_of(catalog->covering(history, 0, 100)), Ids{2});
  catalog.apply(test_segment(2, 0, 100), delete_started);
  EXPECT_EQ(ids_of(catalog->covering(history, 0, 100)), Ids{1});
}

TEST(Catalog, a_covering_has_no_more_segments_than_asked_for) {
  TestCatalog catalog;
  for (int id = 1; id <= 3; ++id) catalog.add(test_segment(id, (id - 1) * 100, id * 100));
  const auto epochs = epochs_from({{0, 0}});
  EXPECT_EQ(ids_of(catalog->covering({epochs, 0, 300}, 0, 300, 2)), (Ids{1, 2}));
}

TEST(Catalog, a_segment_that_never_finished_is_no_evidence_of_retention) {
  TestCatalog catalog;
  for (const SegmentState state : {copy_started, delete_started}) catalog.apply(test_segment(1, 0, 100), state);
  const auto epochs = epochs_from({{0, 0}});
  EXPECT_EQ(catalog->deleted_end({epochs, 0, 400}), -1);
}

TEST(Catalog, a_summary_counts_the_segments_and_keeps_only_the_newest) {
  TestCatalog catalog;
  catalog.add(test_segment(1, 0, 100));
  catalog.whole.summarize(test_partition);
  for (int repeat = 0; repeat < 2; ++repeat) catalog.add(test_segment(2, 100, 200));
  EXPECT_TRUE(catalog->empty());
  EXPECT_EQ(catalog->count(), 2U);
  EXPECT_EQ(*catalog->newest_finished(), in_state(test_segment(2, 100, 200), copy_finished));
  for (const uint64_t id : {1, 2}) catalog.add(test_segment(id, 0, 100), delete_finished);
  catalog.apply(test_segment(2, 100, 200), copy_started);
  EXPECT_EQ(catalog->count(), 0U);
  EXPECT_EQ(catalog->newest_finished(), nullptr);
}

// A search that passed over the earlier segments would take 50,000 * 50,000 steps.
TEST(Catalog, one_long_segment_does_not_slow_down_lookups_among_many_short_ones) {
  constexpr int64_t count = 50'000, first = int64_t{1} << 40;
  PartitionCatalog catalog;
  const auto add = [&](const RemoteSegment& segment) {
    ASSERT_TRUE(catalog.add(segment) && catalog.update({.id = segment.id, .state = copy_finished}));
  };
  add(test_segment(0, 0, first));
  for (int64_t i = 0; i < count; ++i) add(test_segment(static_cast<uint64_t>(i) + 1, first + i, first + i + 1));
  const auto epochs = epochs_from({{0, 0}});
  const History history{epochs, 0, first + count};
  for (int64_t offset = first; offset < first + count; ++offset) {
    ASSERT_EQ(catalog.holding(history, offset).value().end_offset, offset + 1);
    ASSERT_EQ(catalog.uploaded_end(history), first + count);
  }
}

}  // namespace catalog_test
}  // namespace castellan::catalog
