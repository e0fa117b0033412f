// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "log/recovery/plan.h"

#include <gtest/gtest.h>

namespace castellan::log {
namespace plan_test {

// Segments 0 and 10 are sealed and recorded, 20 is sealed and not recorded, and 30 is active.
Findings four_segments() {
  return {.segments = {{0, 100}, {10, 100}, {20, 100}, {30, 50}},
          .manifest = ManifestContent{.synced_end = 20, .segments = {{0, {0, 10, 100}}, {10, {10, 20, 100}}}}};
}
const LogConfig partition{.is_partition = true};

TEST(RecoveryPlan, the_later_of_the_checkpoint_and_the_manifest_is_the_recovery_point) {
  EXPECT_EQ(decide(four_segments(), {.recovery_point = 5}, partition).recovery_point, 20);
  EXPECT_EQ(decide(four_segments(), {.recovery_point = 5}, partition).scan_from, 20);
  EXPECT_EQ(decide(four_segments(), {.recovery_point = 35}, partition).recovery_point, 35);
  EXPECT_EQ(decide(four_segments(), {.recovery_point = 30}, partition).scan_from, 29);
  EXPECT_EQ(decide(four_segments(), {.compacted_end = 30}, partition).synced_end, 30);
}

TEST(RecoveryPlan, a_clean_shutdown_needs_no_scan_unless_a_sync_has_failed) {
  Findings findings = four_segments();
  EXPECT_EQ(decide(findings, {.clean_shutdown = true}, partition).scan_from, std::nullopt);
  findings.has_failed_sync = true;
  const Plan plan = decide(findings, {.clean_shutdown = true}, partition);
  EXPECT_EQ(plan.scan_from, 20);
  EXPECT_EQ(plan.survived, Survived::synced_bytes);
}

TEST(RecoveryPlan, a_recorded_segment_without_a_file_is_lost_unless_it_lies_before_the_log_start) {
  Findings findings = four_segments();
  findings.segments.erase(0);
  EXPECT_EQ(decide(findings, {}, partition).lost.size(), 1U);
  EXPECT_TRUE(decide(findings, {.log_start_offset = 10}, partition).lost.empty());
  findings.manifest.reset();
  EXPECT_TRUE(decide(findings, {}, partition).lost.empty());
}

TEST(RecoveryPlan, a_transaction_index_that_differs_from_the_manifest_is_rebuilt) {
  Findings findings = four_segments();
  findings.manifest->segments[10].transaction_index_checksum = 7;
  EXPECT_EQ(decide(findings, {.clean_shutdown = true}, partition).rebuild_from, 10);
  findings.transaction_indexes[10] = 7;
  EXPECT_EQ(decide(findings, {.clean_shutdown = true}, partition).rebuild_from, std::nullopt);
}

TEST(RecoveryPlan, what_survived_follows_from_the_stop_whatever_the_flush_setting) {
  const auto survived = [](const OpenOptions& options, const LogConfig& config) {
    return decide(four_segments(), options, config).survived;
  };
  EXPECT_EQ(survived({}, partition), Survived::synced_bytes);
  EXPECT_EQ(survived({}, {.flush_messages = 2, .is_partition = true}), Survived::synced_bytes);
  EXPECT_EQ(survived({}, {.flush_messages = 1, .is_partition = true}), Survived::synced_bytes);
  EXPECT_EQ(survived({}, {}), Survived::every_append);
  EXPECT_EQ(survived({.is_reopened = true}, partition), Survived::everything);
  EXPECT_EQ(survived({.is_reopened = true, .rewrite_unsynced = true}, partition), Survived::synced_bytes);
}

TEST(RecoveryPlan, without_a_manifest_an_unsynced_gap_stays_only_if_it_is_the_cleaners_or_no_replica_can_fill_it) {
  Findings findings = four_segments();
  EXPECT_FALSE(decide(findings, {.only_replica = true}, {.cleanup_compact = true, .is_partition = true}).keeps_gaps);
  findings.manifest.reset();
  EXPECT_FALSE(decide(findings, {}, partition).keeps_gaps);
  LogConfig compacted{.cleanup_compact = true, .is_partition = true};
  const Plan plan = decide(findings, {.compacted_end = 10}, compacted);
  EXPECT_EQ(decide({.kind = Flaw::Kind::missing_offsets, .offset = 9}, plan), Verdict::keep);
  EXPECT_EQ(decide({.kind = Flaw::Kind::missing_offsets, .offset = 10}, plan), Verdict::truncate);
  compacted.flush_messages = 1;
  EXPECT_FALSE(decide(findings, {}, compacted).keeps_gaps);
  EXPECT_TRUE(decide(findings, {.only_replica = true}, partition).keeps_gaps);
  EXPECT_TRUE(decide(findings, {}, {}).keeps_gaps);
}

TEST(RecoveryPlan, each_flaw_has_its_verdict) {
  using enum Flaw::Kind;
  using enum Survived;
  using enum Verdict;
  struct Row {
    Flaw flaw;
    Survived survived;
    bool has_manifest;
    Verdict verdict;
  };
  const Row rows[] = {
      {{missing_offsets, 9, false, true}, synced_bytes, true, keep},
      {{missing_offsets, 10, false, true}, synced_bytes, true, truncate},
      {{missing_offsets, 10, false, true}, every_append, true, truncate},
      {{missing_offsets, 10, false, true}, synced_bytes, false, keep},
      {{missing_offsets, 10, false, true}, everything, true, keep},
      {{invalid_bytes, 9, false, false}, synced_bytes, true, damage},
      {{invalid_bytes, 10, true, true}, synced_bytes, true, truncate},
      {{invalid_bytes, 10, true, true}, synced_bytes, false, truncate},
      {{invalid_bytes, 10, true, false}, every_append, true, damage},
      {{invalid_bytes, 10, false, true}, every_append, true, truncate},
      {{invalid_bytes, 10, false, true}, every_append, false, damage},
      {{invalid_bytes, 10, false, false}, every_append, false, truncate},
      {{invalid_bytes, 10, false, true}, everything, true, damage},
      {{invalid_bytes, 10, true, false}, everything, true, damage},
      {{invalid_bytes, 10, false, false}, everything, true, truncate},
  };
  for (const Row& row : rows) {
    const Plan plan{
        .survived = row.survived, .has_manifest = row.has_manifest, .keeps_gaps = !row.has_manifest, .synced_end = 10};
    EXPECT_EQ(decide(row.flaw, plan), row.verdict) << "row " << &row - rows;
  }
}

}  // namespace plan_test
}  // namespace castellan::log
