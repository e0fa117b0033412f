// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The number of steps of a walk. model_test.cc checks the results.

#include <gtest/gtest.h>

#include "remote/catalog/retention.h"
#include "remote/catalog/test_segments.h"

namespace castellan::catalog {
namespace runs_test {

int count_steps(const TestCatalog& catalog, const History& history) {
  int steps = 0;
  catalog->visit_runs(history, [&steps](const RemoteSegment&, const RunPart&) { ++steps; });
  return steps;
}

RemoteSegment numbered(int64_t number) { return test_segment(number + 1, 10 * number, 10 * number + 10); }

TEST(Runs, uploads_expiry_and_repeated_records_leave_one_step) {
  const auto epochs = epochs_from({{0, 0}});
  TestCatalog catalog;
  for (int64_t number = 0; number < 100; ++number) catalog.add(numbered(number));
  for (int64_t number = 0; number < 200; ++number) {
    catalog.add(numbered(number + 100));
    catalog.apply(numbered(number + 50), SegmentState::copy_finished);
    catalog.add(numbered(number), SegmentState::delete_finished);
    const History history{epochs, 10 * number + 25, 5000};
    ASSERT_EQ(count_steps(catalog, history), 1);
    ASSERT_EQ(remote_size(*catalog, history), (RemoteSize{9900, 99}));
  }
}

TEST(Runs, an_adoption_from_the_newest_segment_down_leaves_one_step) {
  TestCatalog catalog;
  for (int64_t number = 99; number >= 0; --number) catalog.add(numbered(number));
  EXPECT_EQ(count_steps(catalog, {epochs_from({{0, 0}}), 0, 1000}), 1);
}

TEST(Runs, a_leader_change_with_an_overlap_adds_three_steps) {
  TestCatalog catalog;
  for (int64_t number = 0; number < 100; ++number) catalog.add(numbered(number));
  catalog.add(test_segment(995, 995, 1005, {{0, 995}, {1, 1002}}));
  for (int64_t start = 1005; start < 2000; start += 10)
    catalog.add(test_segment(start, start, start + 10, {{1, start}}));
  EXPECT_EQ(count_steps(catalog, {epochs_from({{0, 0}, {1, 1002}}), 0, 3000}), 4);
}

}  // namespace runs_test
}  // namespace castellan::catalog
