// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The repair of a segment with a wrong digest, which does not show the batch that has changed.

#include "log/damage_testing.h"
#include "log/replica_testing.h"

namespace castellan::log {
namespace digest_repair_test {

class DigestRepair : public testing::Test {
 protected:
  // The first segment has a batch of two records at each of `base_offsets`.
  explicit DigestRepair(std::initializer_list<int64_t> base_offsets = {0, 2, 4}) {
    for (Replica* replica : {&leader_, &follower_}) {
      for (const int64_t base_offset : base_offsets) {
        record::BatchBuilder builder({});
        for (const char* value : {"a", "b"}) builder.append(replica->now.milliseconds, as_bytes("k"), as_bytes(value));
        Bytes batch = builder.finish();
        record::set_base_offset(batch, base_offset);
        record::set_leader_epoch(batch, 0);
        EXPECT_TRUE(replica->log->append_as_follower(batch, replica->now));
      }
      replica->roll();
      replica->data("k", "c");
    }
  }

  static FetchData batch_at(Replica& replica, int64_t offset) {
    return *replica.log->read(offset, 1, replica.log->log_end_offset(), true);
  }
  static void change_epoch(Replica& replica, int64_t offset) {
    flip_bits(replica.files, replica.path(segment_file_name(0, log_suffix)),
              batch_at(replica, offset).position + record::header::magic - 1, 1);
  }
  void delete_before(int64_t offset) {
    for (Replica* replica : {&leader_, &follower_}) {
      ASSERT_TRUE(replica->log->advance_log_start(offset));
      replica->options.log_start_offset = offset;
    }
  }
  bool copy_is_accepted() {
    follower_.stop();
    follower_.start();
    return follower_.copy_from(leader_)->improved();
  }

  Replica leader_{false};
  Replica follower_{false};
};

TEST_F(DigestRepair, a_change_before_the_log_start_does_not_fail_it) {
  change_epoch(follower_, 0);
  delete_before(2);
  follower_.repair_from(leader_);
  EXPECT_TRUE(follower_.log->integrity().damaged_ranges().empty());
  EXPECT_EQ(*batch_at(follower_, 2).load(), *batch_at(leader_, 2).load());
}

TEST_F(DigestRepair, the_batch_that_holds_the_log_start_is_fetched) {
  change_epoch(follower_, 2);
  delete_before(3);
  follower_.repair_from(leader_);
  EXPECT_TRUE(follower_.log->integrity().damaged_ranges().empty());
  EXPECT_EQ(*batch_at(follower_, 3).load(), *batch_at(leader_, 3).load());
}

TEST_F(DigestRepair, an_old_batch_replaces_one_that_the_leader_cannot_send) {
  change_epoch(follower_, 4);
  leader_.damage({2});
  delete_before(3);
  EXPECT_TRUE(copy_is_accepted());
}

TEST_F(DigestRepair, an_old_batch_is_also_kept_after_a_change_before_the_log_start) {
  change_epoch(follower_, 0);
  leader_.damage({4});
  for (const int64_t log_start : {2, 4}) {
    delete_before(log_start);
    EXPECT_TRUE(copy_is_accepted()) << log_start;
  }
}

TEST_F(DigestRepair, it_fails_if_the_leader_cannot_send_the_changed_batch) {
  change_epoch(follower_, 2);
  leader_.damage({2});
  delete_before(3);
  EXPECT_FALSE(copy_is_accepted());
}

TEST_F(DigestRepair, it_fails_if_the_leader_has_lost_a_batch) {
  change_epoch(follower_, 0);
  leader_.damage({2});
  delete_before(2);
  leader_.stop();
  leader_.give_up();
  EXPECT_FALSE(copy_is_accepted());
}

TEST_F(DigestRepair, a_copy_of_all_batches_must_have_the_recorded_digest) {
  change_epoch(follower_, 0);
  change_epoch(leader_, 4);
  EXPECT_FALSE(copy_is_accepted());
}

// A leader of Apache Kafka sends a changed epoch as it is.
TEST_F(DigestRepair, a_changed_epoch_of_the_leader_is_not_copied_behind_the_log_start) {
  change_epoch(follower_, 2);
  change_epoch(leader_, 4);
  delete_before(2);
  EXPECT_FALSE(copy_is_accepted());
}

TEST_F(DigestRepair, a_changed_epoch_that_a_scan_has_put_in_the_checkpoint_is_not_kept) {
  change_epoch(follower_, 4);
  leader_.damage({4});
  delete_before(2);
  ASSERT_TRUE(follower_.files.open(follower_.path(segment_file_name(0, rescan_suffix)), io::OpenMode::create));
  EXPECT_FALSE(copy_is_accepted());
}

class DigestRepairWithGap : public DigestRepair {
 protected:
  DigestRepairWithGap() : DigestRepair({0, 2, 6}) {}
};

// The batch moves from offset 6 to 4. Its checksum, its epoch and the size of the segment are still right.
TEST_F(DigestRepairWithGap, an_old_batch_that_has_moved_into_the_gap_is_not_kept) {
  flip_bits(follower_.files, follower_.path(segment_file_name(0, log_suffix)),
            batch_at(follower_, 6).position + record::header::length - 1, 6 ^ 4);
  leader_.damage({6});
  for (const int64_t log_start : {2, 6}) {
    delete_before(log_start);
    EXPECT_FALSE(copy_is_accepted()) << log_start;
    EXPECT_EQ(follower_.log->integrity().damaged_ranges().at(0).kind, DamagedRange::Kind::headers);
  }
}

}  // namespace digest_repair_test
}  // namespace castellan::log
