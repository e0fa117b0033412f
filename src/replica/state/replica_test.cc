// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "replica/state/replica.h"

#include <gtest/gtest.h>

#include <array>

namespace castellan::partition {
namespace replica_test {

using Cause = Replica::Cause;
using Phase = Replica::Phase;
using Resign = ReplicaActions::Resign;
using std::chrono::seconds;

constexpr NodeId self{1}, second{2}, third{3};
constexpr std::array all{self, second, third};

// It leads, and all three replicas are in sync.
struct ReplicaTest : testing::Test {
  ReplicaTest() { replica.step(Replica::Opened{view.now}); }

  // It also reports, as the manager does.
  ReplicaActions review() {
    const ReplicaActions actions = replica.step(Replica::Review{view});
    if (actions.resign || actions.rejoin)
      replica.step(Replica::Reported{view.now, view.partition_epoch, actions.resign.has_value()});
    return actions;
  }
  void follow() {
    view.leader = second;
    view.isr = std::span(all).subspan(1);
  }
  void lose_records() {
    replica.step(Replica::Closed{Cause::failure});
    replica.step(Replica::RecordsLost{});
    replica.step(Replica::Opened{view.now});
  }

  ReplicaView view{.now = {1'000'000'000'000}, .self = self, .leader = self, .isr = all, .replicas = 3};
  Replica replica;
};

TEST_F(ReplicaTest, only_a_return_after_a_failure_counts_as_a_recovery) {
  replica.step(Replica::Closed{Cause::planned});
  EXPECT_FALSE(replica.step(Replica::Opened{view.now}).has_recovered);
  replica.step(Replica::Closed{Cause::planned});
  replica.step(Replica::OpenPostponed{Cause::broken});
  replica.step(Replica::OpenPostponed{});
  EXPECT_EQ(replica.reopening_cause(), Cause::broken);
  EXPECT_TRUE(replica.step(Replica::Opened{view.now}).has_recovered);
  EXPECT_TRUE(replica.has_just_recovered(view.now));
  EXPECT_FALSE(replica.has_just_recovered(view.now + seconds(1)));
}

TEST_F(ReplicaTest, a_move_ends_when_the_log_is_closed) {
  replica.step(Replica::MoveStarted{});
  replica.step(Replica::Closed{});
  EXPECT_FALSE(replica.is_moving());
}

TEST(Replica, a_missing_folder_is_remembered_until_the_new_one_is_in_sync) {
  Replica replica;
  replica.step(Replica::FolderFound{FolderState::lost});
  EXPECT_DEATH(replica.step(Replica::Opened{}), "without a folder");
  replica.step(FolderEvent::created_again);
  replica.step(Replica::Opened{});
  EXPECT_TRUE(replica.has_lost_records());
  replica.step(FolderEvent::in_sync);
  EXPECT_FALSE(replica.has_lost_records());
}

TEST_F(ReplicaTest, a_removed_replica_ignores_what_comes_late) {
  replica.step(Replica::Removed{});
  replica.step(Replica::Opened{view.now});
  replica.step(Replica::WriteRefused{});
  EXPECT_EQ(replica.phase(), Phase::removed);
  EXPECT_FALSE(review().resign);
}

TEST_F(ReplicaTest, an_event_that_its_phase_rules_out_stops_the_program) {
  EXPECT_DEATH(replica.step(Replica::OpenPostponed{}), "has a log");
  EXPECT_DEATH(Replica().step(Replica::Closed{}), "without a log is closed");
  EXPECT_DEATH(Replica().step(Replica::MoveStarted{}), "without a log is moved");
}

TEST_F(ReplicaTest, an_earlier_checkpoint_does_not_end_the_wait_for_a_later_one) {
  replica.step(Replica::CheckpointsLowered{.ticket = 1, .with_recovery_point = true});
  replica.step(Replica::CheckpointsLowered{.ticket = 2});
  replica.step(Replica::CheckpointsStored{1});
  EXPECT_FALSE(replica.awaits_recovery_point());
  EXPECT_TRUE(replica.awaits_checkpoints());
  replica.step(Replica::CheckpointsStored{2});
  EXPECT_FALSE(replica.awaits_checkpoints());
}

TEST(Resignation, follows_this_table) {
  enum class Fault : uint8_t { none, full, hang, damage, loss, failure, planned };
  struct Case {
    Fault fault;
    NodeId leader;
    size_t in_sync;  // the first ones of `all`
    size_t replicas;
    bool unclean_election;
    std::optional<Resign> expected;
  };
  const std::vector<Case> cases = {
      {Fault::none, self, 3, 3, false, {}},
      {Fault::full, self, 2, 3, false, Resign::until_writable},
      {Fault::full, self, 1, 3, false, {}},  // it is the last one in sync
      {Fault::full, self, 2, 3, true, {}},
      {Fault::full, self, 3, 3, true, Resign::until_writable},
      {Fault::full, second, 3, 3, false, Resign::until_writable},
      {Fault::full, no_node, 1, 3, false, {}},
      {Fault::hang, self, 3, 3, false, Resign::until_writable},
      {Fault::damage, self, 3, 3, false, Resign::until_repaired},  // only the third replica can repair it
      {Fault::damage, self, 2, 3, false, {}},
      {Fault::damage, third, 3, 3, false, Resign::until_repaired},
      {Fault::damage, second, 3, 3, false, {}},
      {Fault::loss, no_node, 1, 3, false, Resign::until_repaired},
      {Fault::loss, self, 1, 1, false, {}},
      {Fault::failure, self, 3, 3, false, Resign::until_writable},
      {Fault::planned, self, 3, 3, false, {}},
  };
  for (const Case& one : cases) {
    Replica replica;
    if (one.fault == Fault::loss) replica.step(Replica::RecordsLost{});
    replica.step(Replica::Opened{});
    if (one.fault == Fault::full) replica.step(Replica::WriteRefused{});
    if (one.fault == Fault::failure) replica.step(Replica::Closed{Cause::failure});
    if (one.fault == Fault::planned) replica.step(Replica::Closed{Cause::planned});
    const ReplicaView view{.self = self,
                           .leader = one.leader,
                           .isr = std::span(all).first(one.in_sync),
                           .replicas = one.replicas,
                           .unclean_election = one.unclean_election,
                           .disk_hangs = one.fault == Fault::hang,
                           .repair_sources = std::vector(one.fault == Fault::damage ? 1 : 0, third)};
    EXPECT_EQ(replica.step(Replica::Review{view}).resign, one.expected) << "row " << &one - cases.data();
  }
}

TEST_F(ReplicaTest, it_stays_out_longer_after_each_resignation_in_a_row) {
  follow();
  for (const int time : {1, 2, 4, 8, 8}) {
    replica.step(Replica::WriteRefused{});
    ASSERT_TRUE(review().resign);
    replica.step(Replica::CaughtUp{.can_write = true});
    ASSERT_EQ(review().review_at, view.now + seconds(time));
    view.now = view.now + seconds(time);
    ASSERT_TRUE(review().rejoin);
  }
}

TEST_F(ReplicaTest, it_offers_itself_at_once_when_nobody_leads_unless_it_has_no_log) {
  replica.step(Replica::Closed{Cause::failure});
  ASSERT_TRUE(review().resign);
  view.leader = no_node;
  EXPECT_FALSE(review().rejoin);
  replica.step(Replica::Opened{view.now});
  EXPECT_TRUE(review().rejoin);
}

TEST_F(ReplicaTest, it_resigns_again_only_when_it_was_taken_back_into_the_isr) {
  replica.step(Replica::WriteRefused{});
  ASSERT_TRUE(review().resign);
  EXPECT_FALSE(review().resign);
  view.leader = second;
  view.is_lost = true;
  ++view.partition_epoch;
  EXPECT_EQ(review().resign, Resign::again);
  EXPECT_FALSE(review().resign);
}

TEST_F(ReplicaTest, a_full_follower_has_one_timer_that_polls_its_disk) {
  replica.step(Replica::WriteRefused{});
  EXPECT_TRUE(replica.step(Replica::CaughtUp{}).poll_space);
  EXPECT_FALSE(replica.step(Replica::CaughtUp{}).poll_space);
  replica.step(Replica::SpacePollDue{});
  EXPECT_TRUE(replica.step(Replica::CaughtUp{}).poll_space);
  replica.step(Replica::SpacePollDue{});
  EXPECT_FALSE(replica.step(Replica::CaughtUp{.can_write = true}).poll_space);
  EXPECT_TRUE(replica.is_healthy());
}

TEST_F(ReplicaTest, one_that_has_lost_records_stays_out_until_the_loss_is_accepted) {
  lose_records();
  ASSERT_TRUE(review().resign);
  view.leader = no_node;
  view.all_are_lost = true;
  const ReplicaActions waiting = review();
  EXPECT_TRUE(waiting.all_are_lost);
  EXPECT_FALSE(waiting.rejoin);
  replica.step(Replica::LossAccepted{});
  EXPECT_TRUE(review().rejoin);
}

}  // namespace replica_test
}  // namespace castellan::partition
