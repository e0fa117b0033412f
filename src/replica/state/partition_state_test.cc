// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "replica/state/partition_state.h"

#include <gtest/gtest.h>

#include "replica/state/offset_waiters.h"

namespace castellan::partition {
namespace partition_state_test {

constexpr NodeId self{1}, second{2}, third{3};
constexpr Duration lag_max = std::chrono::seconds(30);

PartitionMetadata metadata(NodeId leader, int32_t leader_epoch, int32_t partition_epoch, std::vector<NodeId> isr = {self, second, third}) {
  PartitionMetadata result;
  result.leader = leader;
  result.leader_epoch = leader_epoch;
  result.partition_epoch = partition_epoch;
  for (const NodeId id : {self, second, third}) result.replicas.push_back({id, 100 + id.value, true});
  result.isr = std::move(isr);
  return result;
}

// Broker 1 leads three replicas in epoch 5.
struct Leader {
  PartitionState state{self, lag_max};
  MonotonicTime now{1'000'000'000'000};

  explicit Leader(std::vector<NodeId> isr = {self, second, third}, int64_t log_end = 10, int64_t high_watermark = 10) {
    state.open(log_end, high_watermark);
    EXPECT_TRUE(state.apply(now, metadata(self, 5, 8, std::move(isr))).became_leader);
  }

  Effects fetch(NodeId replica, int64_t offset) { return noted(state.on_follower_fetch(now, {replica, offset, 0, 100 + replica.value})); }
  Effects look() { return noted(state.on_time(now)); }
  // The controller's answer to what was asked for last.
  Effects altered(const AlterPartitionResult& result) { return noted(state.on_altered(now, asked, result)); }
  Effects noted(Effects effects) {
    if (effects.alter) asked = *effects.alter;
    return effects;
  }
  AlterPartition asked;
  void pass(Duration time) { now = now + time; }
};

std::vector<int32_t> ids(const std::optional<AlterPartition>& alter) {
  std::vector<int32_t> result;
  if (alter)
    for (const auto& replica : alter->isr) result.push_back(replica.id.value);
  return result;
}

TEST(PartitionState, a_replica_that_is_being_added_joins_only_near_the_log_end) {
  Leader leader({self});
  PartitionMetadata moving = metadata(self, 5, 9, {self});
  moving.min_insync_replicas = 2;
  moving.replicas[2].is_added = true;
  leader.state.apply(leader.now, moving);
  leader.state.on_log_end(leader.now, 100);
  EXPECT_FALSE(leader.fetch(third, 10).alter);
  EXPECT_FALSE(leader.fetch(third, 99).alter);
  leader.state.on_log_end(leader.now, 110);
  EXPECT_EQ(ids(leader.fetch(third, 100).alter), (std::vector{1, 3}));
}

TEST(PartitionState, below_the_minimum_isr_a_follower_joins_only_at_the_log_end) {
  Leader leader({self});
  PartitionMetadata strict = metadata(self, 5, 9, {self});
  strict.min_insync_replicas = 2;
  leader.state.apply(leader.now, strict);
  leader.state.on_log_end(leader.now, 100);
  EXPECT_FALSE(leader.fetch(second, 10).alter);
  EXPECT_FALSE(leader.fetch(second, 99).alter);
  EXPECT_EQ(ids(leader.fetch(second, 100).alter), (std::vector{1, 2}));
}

// The only replica gets two more, and min.insync.replicas is 2.
PartitionMetadata growing(int32_t partition_epoch, std::vector<NodeId> isr) {
  PartitionMetadata result = metadata(self, 5, partition_epoch, std::move(isr));
  result.min_insync_replicas = 2;
  result.replicas[1].is_added = result.replicas[2].is_added = true;
  return result;
}

TEST(PartitionState, a_replica_that_is_being_copied_does_not_raise_the_minimum_isr) {
  Leader leader({self});
  leader.state.apply(leader.now, growing(9, {self}));
  EXPECT_EQ(leader.state.check_append(), ErrorCode::NONE);
  leader.state.on_log_end(leader.now, 100);
  EXPECT_EQ(leader.state.check_replicated(100), ErrorCode::NONE);
  PartitionMetadata with_old_follower = growing(10, {self});
  with_old_follower.replicas[1].is_added = false;
  leader.state.apply(leader.now, with_old_follower);
  EXPECT_EQ(leader.state.check_append(), ErrorCode::NOT_ENOUGH_REPLICAS);
}

TEST(PartitionState, nothing_is_committed_without_a_new_replica_that_may_be_in_the_elr) {
  Leader leader({self, second});
  leader.state.apply(leader.now, growing(9, {self, second}));
  leader.state.on_log_end(leader.now, 100);
  leader.pass(2 * lag_max);
  ASSERT_EQ(ids(leader.look().alter), std::vector{1});
  leader.altered({ErrorCode::NONE, 5, 10, {self}});
  EXPECT_EQ(leader.state.high_watermark(), 10);
  PartitionMetadata with_elr = growing(10, {self});
  with_elr.replicas[1].may_be_in_elr = true;
  leader.state.apply(leader.now, with_elr);
  EXPECT_EQ(leader.state.high_watermark(), 10);
  leader.state.apply(leader.now, growing(11, {self}));
  EXPECT_EQ(leader.state.high_watermark(), 100);
}

TEST(PartitionState, SoleReplicaCommitsWhatItAppends) {
  PartitionState state(self, lag_max);
  PartitionMetadata alone = metadata(self, 0, 0, {self});
  alone.replicas.resize(1);
  state.open(0, 0);
  state.apply({}, alone);
  EXPECT_TRUE(state.on_log_end({}, 7).high_watermark_moved);
  EXPECT_EQ(state.high_watermark(), 7);
  EXPECT_EQ(state.check_replicated(7), ErrorCode::NONE);
  EXPECT_EQ(state.check_replicated(8), std::nullopt);
}

TEST(PartitionState, HighWatermarkIsWhatEveryInSyncReplicaHas) {
  Leader l;
  EXPECT_FALSE(l.state.on_log_end(l.now, 20).high_watermark_moved);
  l.fetch(second, 20);
  EXPECT_EQ(l.state.high_watermark(), 10);
  EXPECT_TRUE(l.fetch(third, 15).high_watermark_moved);
  EXPECT_EQ(l.state.high_watermark(), 15);
  l.fetch(third, 20);
  EXPECT_EQ(l.state.high_watermark(), 20);
}

TEST(PartitionState, AFetchFromBeforeTheFollowersRestartDoesNotCount) {
  Leader l({self, second});
  l.state.on_log_end(l.now, 20);
  EXPECT_FALSE(l.state.on_follower_fetch(l.now, {second, 20, 0, 101}).high_watermark_moved);
  EXPECT_TRUE(l.fetch(second, 20).high_watermark_moved);
}

TEST(PartitionState, HighWatermarkOfALeaderNeverGoesBack) {
  Leader l;
  l.fetch(second, 3);
  l.fetch(third, 3);
  EXPECT_EQ(l.state.high_watermark(), 10);
}

TEST(PartitionState, ReplicaOutsideTheIsrDoesNotHoldItBack) {
  Leader l({self, second});
  l.state.on_log_end(l.now, 20);
  EXPECT_TRUE(l.fetch(second, 20).high_watermark_moved);
}

TEST(PartitionState, ReplicaThatIsCaughtUpAndComingInIsWaitedFor) {
  Leader l({self, second});
  const Effects effects = l.fetch(third, 10);
  EXPECT_EQ(ids(effects.alter), (std::vector<int32_t>{1, 2, 3}));
  EXPECT_EQ(effects.alter->isr[2].broker_epoch, 103);
  EXPECT_EQ(effects.alter->partition_epoch, 8);
  l.state.on_log_end(l.now, 20);
  l.fetch(second, 20);
  EXPECT_EQ(l.state.high_watermark(), 10);  // the controller may have let it in already
  l.altered({ErrorCode::NONE, 5, 9, {self, second, third}});
  EXPECT_EQ(l.state.isr().size(), 3u);
  EXPECT_EQ(l.state.partition_epoch(), 9);
  l.fetch(third, 20);
  EXPECT_EQ(l.state.high_watermark(), 20);
}

TEST(PartitionState, NoSecondRequestWhileOneIsUnderWay) {
  Leader l({self});
  EXPECT_TRUE(l.fetch(second, 10).alter);
  EXPECT_FALSE(l.fetch(third, 10).alter);
  l.altered({ErrorCode::NONE, 5, 9, {self, second}});
  EXPECT_TRUE(l.fetch(third, 10).alter);
}

TEST(PartitionState, AnAnswerToAnEarlierRequestTellsNothing) {
  Leader l({self});
  const AlterPartition first = *l.fetch(second, 10).alter;
  l.state.apply(l.now, metadata(self, 5, 9, {self, second}));  // before the answer
  ASSERT_TRUE(l.fetch(third, 10).alter);
  l.state.on_altered(l.now, first, {ErrorCode::NONE, 5, 9, {self, second}});
  EXPECT_TRUE(l.state.is_altering());
  EXPECT_EQ(l.state.maximal_isr().size(), 3u) << "the controller may have let the third one in";
}

TEST(PartitionState, ALeaderThatGetsANewEpochHasLedAllTheTime) {
  Leader l;
  EXPECT_EQ(l.state.leads_since(), 5);
  l.state.apply(l.now, metadata(self, 6, 9));
  EXPECT_EQ(l.state.leads_since(), 5);
  l.state.apply(l.now, metadata(second, 7, 10));
  l.state.apply(l.now, metadata(self, 8, 11));
  EXPECT_EQ(l.state.leads_since(), 8);
}

TEST(PartitionState, FollowerMustReachTheHighWatermarkAndTheLeadersFirstOffset) {
  Leader behind_mark({self}, 20, 15);
  EXPECT_EQ(behind_mark.state.high_watermark(), 20);  // alone in the ISR
  EXPECT_FALSE(behind_mark.fetch(second, 19).alter);
  EXPECT_TRUE(behind_mark.fetch(second, 20).alter);

  Leader fresh({self, third}, 20, 15);
  EXPECT_EQ(fresh.state.high_watermark(), 15);
  EXPECT_FALSE(fresh.fetch(second, 17).alter);  // beyond the mark, but not at the start of this leader's epoch
  EXPECT_TRUE(fresh.fetch(second, 20).alter);
}

TEST(PartitionState, FencedBrokerOrOneThatStartedAnewIsNotTakenIn) {
  Leader l({self});
  EXPECT_FALSE(l.state.on_follower_fetch(l.now, {second, 10, 0, 55}).alter);
  EXPECT_TRUE(l.state.on_follower_fetch(l.now, {second, 10, 0, -1}).alter);
  auto changed = metadata(self, 5, 9, {self});
  changed.replicas[2].is_active = false;
  l.state.apply(l.now, changed);
  EXPECT_FALSE(l.fetch(third, 10).alter);
}

TEST(PartitionState, FollowerThatFallsBehindIsPutOut) {
  Leader l;
  l.state.on_log_end(l.now, 20);
  l.pass(lag_max);
  l.fetch(second, 20);
  EXPECT_FALSE(l.look().alter);
  l.pass(Duration(1));
  EXPECT_EQ(ids(l.look().alter), (std::vector<int32_t>{1, 2}));
  EXPECT_EQ(l.state.high_watermark(), 10);  // until it is confirmed the old ISR counts
  EXPECT_TRUE(l.altered({ErrorCode::NONE, 5, 9, {self, second}}).high_watermark_moved);
  EXPECT_EQ(l.state.high_watermark(), 20);
}

TEST(PartitionState, FollowerThatHasEverythingStaysHoweverLongNothingComes) {
  Leader l;
  l.fetch(second, 10);
  l.fetch(third, 10);
  l.pass(10 * lag_max);
  EXPECT_FALSE(l.look().alter);
}

TEST(PartitionState, FollowerOfABusyLeaderIsCaughtUpAsOfItsLastFetch) {
  Leader l;
  for (int i = 0; i < 10; ++i) {
    l.pass(std::chrono::seconds(10));
    l.state.on_log_end(l.now, 20 + 10 * i);
    l.fetch(second, 10 + 10 * i);  // always one batch behind
    l.fetch(third, 20 + 10 * i);
  }
  EXPECT_FALSE(l.look().alter);
}

TEST(PartitionState, AnswersOfTheControllerAreFollowed) {
  const ErrorCode wait[] = {ErrorCode::FENCED_LEADER_EPOCH, ErrorCode::INVALID_UPDATE_VERSION, ErrorCode::UNKNOWN_TOPIC_ID,
                            ErrorCode::UNKNOWN_TOPIC_OR_PARTITION, ErrorCode::INVALID_REQUEST, ErrorCode::NEW_LEADER_ELECTED};
  for (const ErrorCode error : wait) {
    Leader l({self});
    ASSERT_TRUE(l.fetch(second, 10).alter);
    EXPECT_FALSE(l.altered({error}).alter);
    EXPECT_TRUE(l.state.is_altering());
    l.state.apply(l.now, metadata(self, 5, 9, {self}));
    EXPECT_FALSE(l.state.is_altering());
  }
  for (const ErrorCode error : {ErrorCode::OPERATION_NOT_ATTEMPTED, ErrorCode::INELIGIBLE_REPLICA}) {
    Leader l({self});
    l.fetch(second, 10);
    l.altered({error});
    EXPECT_FALSE(l.state.is_altering());
    EXPECT_EQ(l.state.isr(), std::vector<NodeId>{self});
  }
  Leader l({self});
  const auto first = l.fetch(second, 10).alter;
  EXPECT_EQ(l.altered({ErrorCode::NOT_CONTROLLER}).alter, first);  // again
}

TEST(PartitionState, BelowTheMinimumNothingIsCommitted) {
  PartitionState state(self, lag_max);
  state.open(0, 0);
  auto strict = metadata(self, 0, 0, {self});
  strict.min_insync_replicas = 2;
  state.apply({}, strict);
  EXPECT_EQ(state.check_append(), ErrorCode::NOT_ENOUGH_REPLICAS);
  EXPECT_FALSE(state.on_log_end({}, 5).high_watermark_moved);
  strict.isr = {self, second};
  strict.partition_epoch = 1;
  state.apply({}, strict);
  EXPECT_EQ(state.check_append(), ErrorCode::NONE);
  state.on_follower_fetch({}, {second, 5, 0, -1});
  EXPECT_EQ(state.check_replicated(5), ErrorCode::NONE);
  strict.isr = {self};
  strict.partition_epoch = 2;
  state.apply({}, strict);
  EXPECT_EQ(state.check_replicated(5), ErrorCode::NOT_ENOUGH_REPLICAS_AFTER_APPEND);
}

TEST(PartitionState, MinimumIsNeverAboveTheNumberOfReplicas) {
  PartitionState state(self, lag_max);
  auto alone = metadata(self, 0, 0, {self});
  alone.replicas.resize(1);
  alone.min_insync_replicas = 2;
  state.open(0, 0);
  state.apply({}, alone);
  EXPECT_EQ(state.check_append(), ErrorCode::NONE);
}

TEST(PartitionState, OlderMetadataIsIgnored) {
  Leader l;
  const Effects effects = l.state.apply(l.now, metadata(second, 4, 7));
  EXPECT_FALSE(effects.became_follower);
  EXPECT_TRUE(l.state.is_leader());
}

TEST(PartitionState, NewTermForgetsWhatFollowersHad) {
  Leader l;
  l.state.on_log_end(l.now, 20);
  l.fetch(second, 20);
  EXPECT_TRUE(l.state.apply(l.now, metadata(self, 6, 9)).became_leader);
  l.fetch(third, 20);
  EXPECT_EQ(l.state.high_watermark(), 10);  // the second must say it again
  EXPECT_TRUE(l.fetch(second, 20).high_watermark_moved);
}

TEST(PartitionState, SameTermWithAnotherIsrKeepsIt) {
  Leader l;
  l.state.on_log_end(l.now, 20);
  l.fetch(second, 20);
  auto without_third = metadata(self, 5, 9, {self, second});
  without_third.replicas[2].is_active = false;  // fenced: else it would be waited for until the lag time is over
  const Effects effects = l.state.apply(l.now, without_third);
  EXPECT_FALSE(effects.became_leader);
  EXPECT_TRUE(effects.isr_changed && effects.high_watermark_moved);
  EXPECT_EQ(l.state.high_watermark(), 20);
}

TEST(PartitionState, FollowerTakesTheLeadersMarkAsFarAsItsOwnLog) {
  PartitionState state(self, lag_max);
  state.open(10, 4);
  EXPECT_TRUE(state.apply({}, metadata(second, 3, 3)).became_follower);
  EXPECT_TRUE(state.on_leader_high_watermark(15).high_watermark_moved);
  EXPECT_EQ(state.high_watermark(), 10);
  EXPECT_FALSE(state.on_leader_high_watermark(9).high_watermark_moved);
  EXPECT_TRUE(state.on_log_end({}, 8).high_watermark_moved);  // truncated
  EXPECT_EQ(state.high_watermark(), 8);
}

TEST(PartitionState, EpochsOfClientsAreChecked) {
  Leader l;
  EXPECT_EQ(l.state.check_epoch(-1), ErrorCode::NONE);
  EXPECT_EQ(l.state.check_epoch(5), ErrorCode::NONE);
  EXPECT_EQ(l.state.check_epoch(4), ErrorCode::FENCED_LEADER_EPOCH);
  EXPECT_EQ(l.state.check_epoch(6), ErrorCode::UNKNOWN_LEADER_EPOCH);
  EXPECT_EQ(l.state.check_replica(second, 5), ErrorCode::NONE);
  EXPECT_EQ(l.state.check_replica(NodeId{9}, 5), ErrorCode::UNKNOWN_LEADER_EPOCH);
  EXPECT_EQ(l.state.check_replica(NodeId{9}, -1), ErrorCode::NOT_LEADER_OR_FOLLOWER);
}

TEST(PartitionState, LeaderElectedUncleanlySaysThatItHasRecovered) {
  PartitionState state(self, lag_max);
  state.open(10, 4);
  auto recovering = metadata(self, 3, 3, {self});
  recovering.is_recovering = true;
  const Effects effects = state.apply({}, recovering);
  EXPECT_EQ(ids(effects.alter), std::vector<int32_t>{1});
}

TEST(PartitionState, OpenTransactionBoundsTheStableOffset) {
  Leader l({self}, 20, 20);
  EXPECT_EQ(l.state.last_stable_offset(std::nullopt), 20);
  EXPECT_EQ(l.state.last_stable_offset(12), 12);
  EXPECT_EQ(l.state.last_stable_offset(25), 20);
}

TEST(PartitionState, LowWatermarkIsTheLowestStartOfTheLiving) {
  Leader l;
  l.state.on_follower_fetch(l.now, {second, 10, 4, -1});
  l.state.on_follower_fetch(l.now, {third, 10, 6, -1});
  EXPECT_EQ(l.state.low_watermark(5), 4);
  auto changed = metadata(self, 5, 9);
  changed.replicas[1].is_active = false;
  std::erase(changed.isr, second);
  changed.replicas[1].may_be_in_elr = true;
  l.state.apply(l.now, changed);
  EXPECT_EQ(l.state.low_watermark(5), 4) << "it can be elected";
  changed.replicas[1].may_be_in_elr = false;
  l.state.apply(l.now, changed);
  EXPECT_EQ(l.state.low_watermark(5), 5);
}

TEST(PartitionState, NeedsTwoCopiesOfThreeUnlessAnOperatorHasChosen) {
  Leader l({self});
  auto unset = metadata(self, 5, 9, {self});
  unset.min_insync_replicas.reset();
  l.state.apply(l.now, unset);
  EXPECT_EQ(l.state.check_append(), ErrorCode::NOT_ENOUGH_REPLICAS);
  unset.replicas[2].is_added = true;
  l.state.apply(l.now, unset);
  EXPECT_EQ(l.state.check_append(), ErrorCode::NONE) << "two replicas, one of which is being moved";
  l.state.apply(l.now, metadata(self, 5, 10, {self}));
  EXPECT_EQ(l.state.check_append(), ErrorCode::NONE);
}

TEST(PartitionState, KnowsWhatItsIsrHasAlsoBelowTheMinimum) {
  Leader l({self, second});
  auto strict = metadata(self, 5, 9, {self, second});
  strict.min_insync_replicas = 3;
  l.state.apply(l.now, strict);
  l.state.on_log_end(l.now, 12);
  l.fetch(second, 11);
  EXPECT_TRUE(l.state.is_in_whole_isr(11));
  EXPECT_FALSE(l.state.is_in_whole_isr(12));
}

TEST(PartitionState, ReportsItsChangeOfTheIsrOnceIfTheMetadataOvertakesTheResponse) {
  Leader l({self, second});
  ASSERT_TRUE(l.fetch(third, 10).alter);
  EXPECT_EQ(l.state.apply(l.now, metadata(self, 5, 9)).isr_growth, 1);
  EXPECT_FALSE(l.altered({.leader_epoch = 5, .partition_epoch = 9, .isr = {self, second, third}}).isr_growth);
}

TEST(OffsetWaiters, AreReleasedInOrderWhenTheMarkReachesThem) {
  OffsetWaiters waiters;
  waiters.add(1, 10);
  waiters.add(2, 5);
  waiters.add(3, 10);
  waiters.add(4, 20);
  EXPECT_TRUE(waiters.release(4).empty());
  EXPECT_TRUE(waiters.remove(3));
  EXPECT_FALSE(waiters.remove(3));
  EXPECT_EQ(waiters.release(10), (std::vector<uint64_t>{2, 1}));
  EXPECT_EQ(waiters.release_all(), std::vector<uint64_t>{4});
  EXPECT_TRUE(waiters.empty());
}

}  // namespace partition_state_test
}  // namespace castellan::partition
