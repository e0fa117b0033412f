// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The checker "a copy in one tier" accepts a segment without its .indexes for these records. The tests bound that case.

#include "sim/tiered/abandoned_records.h"

#include <gtest/gtest.h>

#include "protocol/record/builder.h"
#include "sim/tiered/remote_records.h"

namespace castellan::sim::cluster {
namespace abandoned_records_test {

using LocalLog = AbandonedRecords::LocalLog;

LocalLog log_of(int64_t start, int64_t end, const std::vector<log::EpochEntry>& epochs) {
  return {start, end, log::LeaderEpochCache::of(epochs, INT64_MAX)};
}

class Abandonment : public testing::Test {
 protected:
  void SetUp() override { records.update({{1, truncated}, {2, whole}}, 2); }

  std::vector<int64_t> abandoned(int32_t epoch = 1) const {
    std::vector<int64_t> offsets;
    for (int64_t offset = 0; offset < 10; ++offset) {
      if (records.contains(offset, epoch)) offsets.push_back(offset);
    }
    return offsets;
  }

  const LocalLog whole = log_of(0, 5, {{1, 0}});
  const LocalLog truncated = log_of(0, 3, {{1, 0}});
  const LocalLog diverged = log_of(0, 7, {{1, 0}, {2, 3}});
  const std::vector<int64_t> replaced{3, 4};
  const std::vector<int64_t> none;
  AbandonedRecords records;
};

TEST_F(Abandonment, a_follower_truncates_what_a_later_epoch_has_replaced) {
  records.update({{1, diverged}, {2, whole}}, 1);
  EXPECT_EQ(abandoned(), none);
  records.update({{1, diverged}, {2, truncated}}, 1);
  EXPECT_EQ(abandoned(), replaced);
  EXPECT_EQ(abandoned(2), none);
}

TEST_F(Abandonment, the_follower_may_have_copied_the_later_epoch_and_the_leader_may_be_gone) {
  records.update({{1, diverged}, {2, whole}}, 1);
  records.update({{1, std::nullopt}, {2, diverged}}, -1);
  EXPECT_EQ(abandoned(), replaced);
}

TEST_F(Abandonment, an_emptied_follower_abandons_nothing_of_the_leaders_history) {
  records.update({{1, log_of(5, 6, {{1, 0}, {2, 5}})}, {2, LocalLog{}}}, 1);
  EXPECT_EQ(abandoned(), none);
}

TEST_F(Abandonment, only_a_written_record_of_a_later_epoch_explains_a_truncation) {
  const auto truncate_under = [this](const LocalLog& leader) {
    records.update({{1, leader}, {2, whole}}, 1);
    records.update({{1, leader}, {2, truncated}}, 1);
    return abandoned();
  };
  EXPECT_EQ(truncate_under(log_of(0, 0, {{2, 0}})), none);
  EXPECT_EQ(truncate_under(log_of(0, 3, {{1, 0}, {2, 3}})), none);
  EXPECT_EQ(truncate_under(log_of(0, 7, {{0, 0}})), none);
  EXPECT_EQ(truncate_under(log_of(0, 4, {{1, 0}, {2, 3}})), replaced);
}

TEST_F(Abandonment, only_local_records_count) {
  records.update({{1, diverged}, {2, log_of(4, 5, {{1, 0}})}}, 1);
  records.update({{1, diverged}, {2, LocalLog{}}}, 1);
  EXPECT_EQ(abandoned(), std::vector<int64_t>{4});
}

TEST_F(Abandonment, it_lasts_when_a_later_leader_continues_behind_the_records) {
  records.update({{1, diverged}, {2, truncated}}, 1);
  records.update({{1, diverged}, {2, log_of(5, 6, {{1, 0}, {3, 5}})}}, 2);
  EXPECT_EQ(abandoned(), replaced);
}

TEST_F(Abandonment, a_leader_cannot_abandon_its_own_records) {
  records.update({{1, diverged}, {2, diverged}}, 2);
  EXPECT_EQ(abandoned(), none);
}

TEST_F(Abandonment, local_retention_abandons_nothing_even_beside_a_truncation) {
  records.update({{1, diverged}, {2, whole}, {3, whole}}, 1);
  records.update({{1, diverged}, {2, truncated}, {3, log_of(4, 5, {{1, 0}})}}, 1);
  EXPECT_EQ(abandoned(), none);
}

TEST_F(Abandonment, a_stopped_replica_keeps_its_copy_while_it_is_assigned) {
  for (const bool is_assigned : {true, false}) {
    records.update({{1, diverged}, {2, whole}, {3, whole}}, 1);
    AbandonedRecords::Replicas replicas{{1, diverged}, {2, truncated}};
    if (is_assigned) replicas[3] = std::nullopt;
    records.update(replicas, 1);
    EXPECT_EQ(abandoned(), is_assigned ? none : replaced);
  }
}

TEST_F(Abandonment, it_ends_when_a_replica_has_the_records_again) {
  records.update({{1, diverged}, {2, truncated}}, 1);
  ASSERT_EQ(abandoned(), replaced);
  records.update({{1, diverged}, {2, whole}}, 2);
  EXPECT_EQ(abandoned(), none);
}

TEST(RemoteRecords, a_copy_without_indexes_needs_a_recorded_loss_and_both_other_objects) {
  record::BatchBuilder builder({.base_offset = 3, .leader_epoch = 1});
  builder.append(0, std::nullopt, as_bytes("v"));
  Environment environment{1, Plan{}, nullptr};
  Bucket& bucket = environment.bucket;
  const std::map<std::string, Bytes> objects{{"t/3-id.log", builder.finish()}, {"t/3-id.rsm-manifest", {}}};
  bucket.contents.objects = objects;
  const RemoteRecords remote(environment, "t/", nullptr);
  EXPECT_FALSE(remote.has_copy_without_indexes(3, 1));

  bucket.vanished.insert("t/3-id.indexes");
  EXPECT_TRUE(remote.has_copy_without_indexes(3, 1));
  EXPECT_FALSE(remote.has_copy_without_indexes(2, 1));
  EXPECT_FALSE(remote.has_copy_without_indexes(4, 1));
  EXPECT_FALSE(remote.has_copy_without_indexes(3, 2));
  EXPECT_FALSE(RemoteRecords(environment, "u/", nullptr).has_copy_without_indexes(3, 1));

  for (const auto& [key, bytes] : objects) {
    bucket.contents.objects = {{key, bytes}};
    EXPECT_FALSE(remote.has_copy_without_indexes(3, 1)) << key;
  }
}

}  // namespace abandoned_records_test
}  // namespace castellan::sim::cluster
