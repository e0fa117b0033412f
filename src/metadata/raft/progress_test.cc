// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/raft/progress.h"

#include <gtest/gtest.h>

namespace castellan::raft {
namespace progress_test {

using std::chrono::seconds;

ReplicaKey key(int32_t id) { return {NodeId{id}, DirectoryId{Uuid{7, static_cast<uint64_t>(id)}}}; }
Now at(int64_t ms) { return {{ms * 1'000'000}, {1'000'000 + ms}}; }

VoterSet set_of(const std::vector<int32_t>& ids, bool with_directories = true) {
  std::vector<Voter> voters;
  for (const int32_t id : ids) voters.push_back({.key = {NodeId{id}, with_directories ? key(id).directory : DirectoryId{}}, .endpoints = {}, .kraft_version = {}});
  return VoterSet(voters);
}

// Node 1 leads, with that much of its own log on disk.
Progress led_by_1(const VoterSet& voters, int64_t own_end) {
  Progress progress(key(1), voters, at(0), seconds(3));
  progress.set_own_end(Offset{own_end});
  return progress;
}

TEST(Progress, a_majority_has_what_the_middle_log_has) {
  EXPECT_EQ(led_by_1(set_of({1}), 9).majority_end(), Offset{9});

  Progress two = led_by_1(set_of({1, 2}), 9);
  EXPECT_EQ(two.majority_end(), std::nullopt);
  two.on_fetch(key(2), Offset{7}, Offset{9}, at(1));
  EXPECT_EQ(two.majority_end(), Offset{7});

  Progress three = led_by_1(set_of({1, 2, 3}), 9);
  EXPECT_TRUE(three.on_fetch(key(2), Offset{5}, Offset{9}, at(1)));
  EXPECT_EQ(three.majority_end(), Offset{5});
  three.on_fetch(key(3), Offset{8}, Offset{9}, at(1));
  EXPECT_EQ(three.majority_end(), Offset{8});
  EXPECT_FALSE(three.on_fetch(key(4), Offset{9}, Offset{9}, at(1))) << "an observer";
  EXPECT_EQ(three.majority_end(), Offset{8});
}

TEST(Progress, who_joins_or_leaves_takes_what_is_known_of_it_along) {
  Progress progress = led_by_1(set_of({1, 2}, false), 20);
  progress.on_fetch(key(2), Offset{15}, Offset{20}, at(1));
  progress.on_fetch(key(3), Offset{18}, Offset{20}, at(1));
  EXPECT_EQ(progress.majority_end(), Offset{15});
  progress.set_voters(set_of({1, 2, 3}), at(2));  // with directories from now on
  EXPECT_EQ(progress.majority_end(), Offset{18}) << "one that is ahead";
  progress.set_voters(set_of({2, 3}), at(3));
  EXPECT_EQ(progress.majority_end(), Offset{15}) << "without the leader";
  progress.set_voters(set_of({1, 2, 3, 4}), at(4));
  EXPECT_EQ(progress.majority_end(), Offset{15}) << "one that is not there yet";
}

TEST(Progress, check_quorum_wants_a_majority_with_the_leader_or_without_it) {
  Progress five = led_by_1(set_of({1, 2, 3, 4, 5}), 9);
  EXPECT_EQ(five.check_quorum_deadline(), at(3000).monotonic);
  five.heard_from(key(2), at(1000).monotonic);
  five.heard_from(key(2), at(1500).monotonic);
  five.heard_from(key(6), at(1500).monotonic);                                    // an observer
  five.heard_from({NodeId{3}, key(9).directory}, at(1500).monotonic);  // another disk under a voter's id
  EXPECT_EQ(five.check_quorum_deadline(), at(3000).monotonic);
  five.heard_from(key(3), at(2000).monotonic);
  EXPECT_EQ(five.check_quorum_deadline(), at(5000).monotonic);

  five.set_voters(set_of({2, 3, 4, 5}), at(2000));  // the leader is removed: three of the four others
  five.heard_from(key(2), at(3000).monotonic);
  five.heard_from(key(3), at(3000).monotonic);
  EXPECT_EQ(five.check_quorum_deadline(), at(5000).monotonic);
  five.heard_from(key(4), at(4000).monotonic);
  EXPECT_EQ(five.check_quorum_deadline(), at(7000).monotonic);

  EXPECT_EQ(led_by_1(set_of({1}), 9).check_quorum_deadline(), MonotonicTime::never());
}

TEST(Progress, a_static_voter_with_another_directory_counts_and_starts_again) {
  Progress progress = led_by_1(set_of({1, 2, 3}, false), 9);
  progress.on_fetch(key(2), Offset{9}, Offset{9}, at(1));
  const ReplicaKey replaced{NodeId{2}, key(9).directory};
  EXPECT_TRUE(progress.changes_directory(replaced));
  progress.heard_from(replaced, at(2000).monotonic);  // it downloads a snapshot
  EXPECT_EQ(progress.check_quorum_deadline(), at(5000).monotonic);
  EXPECT_EQ(progress.majority_end(), std::nullopt);
  EXPECT_TRUE(progress.on_fetch(replaced, Offset{4}, Offset{9}, at(2001)));
  EXPECT_EQ(progress.majority_end(), Offset{4});
  EXPECT_EQ(progress.observer_count(), 0u);
  EXPECT_FALSE(progress.on_fetch({NodeId{1}, key(9).directory}, Offset{9}, Offset{9}, at(2002))) << "the leader's own id";
}

TEST(Progress, the_longest_log_should_lead_next) {
  Progress progress = led_by_1(set_of({1, 2, 3, 4}), 9);
  progress.on_fetch(key(3), Offset{5}, Offset{9}, at(1));
  progress.on_fetch(key(4), Offset{8}, Offset{9}, at(1));
  EXPECT_EQ(progress.successors(), (std::vector{key(4), key(3), key(2)}));
}

// Caught up is who had at its last fetch, or has now, all that the leader had then (KIP-642).
TEST(Progress, describes_when_each_fetched_and_was_last_caught_up) {
  Progress progress = led_by_1(set_of({1, 2, 3}), 10);
  progress.on_fetch(key(2), Offset{4}, Offset{10}, at(100));
  EXPECT_EQ(progress.describe_voters(Offset{10}, at(150)),
            (std::vector<ReplicaDescription>{{key(1), 10, 1'000'150, 1'000'150}, {key(2), 4, 1'000'100, -1}, {key(3), -1, -1, -1}}));
  progress.on_fetch(key(2), Offset{10}, Offset{12}, at(200));
  EXPECT_EQ(progress.describe_voters(Offset{12}, at(250)).at(1), (ReplicaDescription{key(2), 10, 1'000'200, 1'000'100}));
  progress.on_fetch(key(2), Offset{12}, Offset{12}, at(300));
  EXPECT_EQ(progress.describe_voters(Offset{12}, at(350)).at(1), (ReplicaDescription{key(2), 12, 1'000'300, 1'000'300}));

  Progress fixed = led_by_1(set_of({1, 2}, false), 10);
  fixed.on_fetch(key(2), Offset{4}, Offset{10}, at(100));
  for (const ReplicaDescription& voter : fixed.describe_voters(Offset{10}, at(150))) EXPECT_FALSE(voter.key.has_directory());
}

}  // namespace progress_test
}  // namespace castellan::raft
