// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The checker "a copy in one tier" accepts an inherited segment without its .indexes, unless a broker has discarded
// its records. These tests bound that case.

#include "sim/tiered/discarded_records.h"

#include <gtest/gtest.h>

#include "protocol/record/builder.h"
#include "sim/tiered/remote_records.h"

namespace castellan::sim::cluster {
namespace discarded_records_test {

using LocalLog = DiscardedRecords::LocalLog;

LocalLog log_of(int64_t start, int64_t end, const std::vector<log::EpochEntry>& epochs) {
  return {start, end, log::LeaderEpochCache::of(epochs, INT64_MAX)};
}

using Offsets = std::vector<int64_t>;

class Discarding : public testing::Test {
 protected:
  void SetUp() override { records.update({{1, truncated}, {2, whole}}, 2); }

  Offsets discarded() const {
    Offsets offsets;
    for (int64_t offset = 0; offset < whole.end_offset; ++offset) {
      if (records.may_contain(offset, 1)) offsets.push_back(offset);
    }
    return offsets;
  }

  const LocalLog whole = log_of(0, 5, {{1, 0}});
  const LocalLog truncated = log_of(0, 3, {{1, 0}});
  const LocalLog diverged = log_of(0, 7, {{1, 0}, {2, 3}});
  const Offsets tail{3, 4};
  const Offsets none;
  DiscardedRecords records;
};

TEST_F(Discarding, a_follower_may_truncate_only_what_a_later_epoch_has_replaced) {
  records.update({{1, diverged}, {2, log_of(0, 2, {{1, 0}})}}, 1);
  EXPECT_EQ(discarded(), Offsets{2});
  EXPECT_FALSE(records.may_contain(3, 2));
}

TEST_F(Discarding, the_follower_may_have_copied_the_later_epoch_and_the_leader_may_be_gone) {
  records.update({{1, diverged}, {2, whole}}, 1);
  records.update({{1, std::nullopt}, {2, diverged}}, -1);
  EXPECT_EQ(discarded(), none);
}

TEST_F(Discarding, only_a_written_record_of_a_later_epoch_explains_a_truncation) {
  const auto truncate_under = [this](const LocalLog& leader) {
    records = {};
    records.update({{1, leader}, {2, whole}}, 1);
    records.update({{1, leader}, {2, truncated}}, 1);
    return discarded();
  };
  EXPECT_EQ(truncate_under(log_of(0, 0, {{2, 0}})), tail);
  EXPECT_EQ(truncate_under(log_of(0, 3, {{1, 0}, {2, 3}})), tail);
  EXPECT_EQ(truncate_under(log_of(0, 7, {{0, 0}})), tail);
  EXPECT_EQ(truncate_under(log_of(0, 4, {{1, 0}, {2, 3}})), none);
}

TEST_F(Discarding, an_earlier_epoch_of_the_follower_or_an_unseen_leader_explains_nothing) {
  records.update({{1, diverged}, {2, log_of(0, 5, {{0, 0}})}}, 1);
  EXPECT_TRUE(records.may_contain(3, 1));
  records.update({{2, whole}}, 2);
  records.update({{2, truncated}, {3, std::nullopt}}, 3);
  EXPECT_EQ(discarded(), tail);
}

TEST_F(Discarding, a_restart_behind_the_remote_tier_counts) {
  const LocalLog restarted = log_of(5, 6, {{1, 0}, {2, 5}});
  records.update({{1, truncated}, {2, restarted}, {3, restarted}}, 3);
  EXPECT_EQ(discarded(), (Offsets{0, 1, 2, 3, 4}));
}

TEST_F(Discarding, a_record_that_was_never_seen_is_not_cleared) {
  records.update({{1, truncated}, {2, log_of(7, 8, {{1, 0}})}}, 2);
  EXPECT_TRUE(records.may_contain(6, 1));
  EXPECT_FALSE(records.may_contain(7, 1));
  EXPECT_TRUE(records.may_contain(7, 2));
}

TEST_F(Discarding, an_earlier_replacement_of_the_disk_explains_nothing) {
  for (LocalLog log : {whole, truncated}) {
    log.disk_replacements = 1;
    records.update({{2, log}}, 2);
  }
  EXPECT_EQ(discarded(), tail);
}

TEST_F(Discarding, a_leader_does_not_explain_its_own_truncation) {
  records.update({{1, diverged}, {2, diverged}}, 2);
  EXPECT_EQ(discarded(), tail);
}

TEST_F(Discarding, local_retention_counts_under_a_diverged_leader_too) {
  records.update({{1, diverged}, {2, log_of(4, 5, {{1, 0}})}}, 1);
  EXPECT_EQ(discarded(), (Offsets{0, 1, 2, 3}));
}

TEST_F(Discarding, a_loss_during_a_restart_counts_unless_the_disk_was_replaced) {
  records.update({{1, truncated}, {2, std::nullopt}}, 1);
  EXPECT_EQ(discarded(), none);
  DiscardedRecords with_new_disk = records;
  records.update({{1, truncated}, {2, truncated}}, 1);
  EXPECT_EQ(discarded(), tail);
  with_new_disk.update({{1, truncated}, {2, LocalLog{.disk_replacements = 1}}}, 1);
  EXPECT_FALSE(with_new_disk.may_contain(3, 1));
}

TEST_F(Discarding, a_reassignment_neither_counts_nor_clears_an_earlier_loss) {
  records.update({{1, truncated}, {2, log_of(0, 4, {{1, 0}})}}, 2);
  records.update({{1, truncated}}, 1);
  records.update({{1, truncated}, {2, LocalLog{}}}, 1);
  EXPECT_EQ(discarded(), Offsets{4});
}

TEST_F(Discarding, it_ends_only_when_the_same_broker_has_the_records_again) {
  records.update({{1, whole}, {2, truncated}}, 1);
  EXPECT_EQ(discarded(), tail);
  records.update({{1, whole}, {2, whole}}, 1);
  EXPECT_EQ(discarded(), none);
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

}  // namespace discarded_records_test
}  // namespace castellan::sim::cluster
