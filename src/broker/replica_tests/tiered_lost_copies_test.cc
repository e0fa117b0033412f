// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Copies that a follower's local retention needs before that of the leader does.

#include "broker/testing/test_tiered_cluster.h"

namespace castellan::broker {
namespace tiered_lost_copies_test {

using namespace std::chrono_literals;

class TieredLostCopies : public TieredTest {
 protected:
  // The leader's first segment has two batches, and that of the follower has one. Each log has three batches.
  void SetUp() override {
    begin({1, 2}, {{"local.retention.bytes", "-1"}});
    append("a");
    roll(2);
    append("b");
    roll(1);
    append("-");
    ASSERT_TRUE(eventually([&] { return list_offset(1, -6) == 2; }));
  }
  void retain_two_batches() { cluster_->set_config("t", "local.retention.bytes", "100"); }
};

TEST_F(TieredLostCopies, the_leader_replaces_the_copy_of_a_segment_that_only_the_follower_may_delete) {
  cluster_->bucket.objects.clear();
  retain_two_batches();
  ASSERT_TRUE(eventually([&] { return log(2).local().start_offset() == 1; }));
  EXPECT_EQ(log(1).local().start_offset(), 0);
  EXPECT_EQ(keys(".log").size(), 1U);
  EXPECT_EQ(values_of(fetch_at(2, 0)).at(0), "a");
}

TEST_F(TieredLostCopies, the_leader_verifies_that_copy_again_after_a_store_error) {
  cluster_->bucket.objects.clear();
  fail_store(StoreFault::error);
  retain_two_batches();
  cluster_->run_for(30s);
  EXPECT_EQ(log(2).local().start_offset(), 0);
  heal_store();
  EXPECT_TRUE(eventually([&] { return log(2).local().start_offset() == 1; }));
}

TEST_F(TieredLostCopies, the_leader_verifies_ever_more_rarely_and_only_above_the_size_limit) {
  int verifications = 0;
  cluster_->store_faults = [&](StoreOperation operation, const std::string& key) {
    verifications += operation == StoreOperation::head && key.ends_with(".log");
    return StoreFault::none;
  };
  cluster_->set_config("t", "local.retention.bytes", "1000");
  cluster_->run_for(30s);
  EXPECT_EQ(verifications, 0);
  retain_two_batches();
  cluster_->run_for(30s);
  verifications = 0;
  cluster_->run_for(200s);
  EXPECT_EQ(verifications, 3);
  heal_store();
}

}  // namespace tiered_lost_copies_test
}  // namespace castellan::broker
