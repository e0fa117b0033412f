// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/quorum/voter_plan.h"

#include <gtest/gtest.h>

namespace castellan::cli::voter_plan_test {

using enum VoterIntent;
using Kind = VoterStep::Kind;

QuorumMember member(int32_t id, bool is_running = true, uint64_t disk = 1) {
  return {id, Uuid{static_cast<uint64_t>(id), disk}, is_running, is_running};
}

// Each voter but the leader runs or not, and node 9 is an observer. The last voter may have a new disk.
TEST(VoterPlan, no_sequence_of_steps_loses_the_majority_and_each_ends) {
  for (int32_t size = 1; size <= 5; ++size) {
    for (int running = 1; running < 1 << size; running += 2) {
      QuorumMembers start{.leader = 1, .observers = {member(9), member(size, true, 2)}};
      for (int32_t id = 1; id <= size; ++id) start.voters.push_back(member(id, (running >> (id - 1) & 1) != 0));
      if (std::popcount(static_cast<unsigned>(running)) <= size / 2) continue;
      for (const VoterIntent intent : {add, remove, replace, transfer_leadership}) {
        for (const int32_t id : {1, size, 9}) {
          QuorumMembers quorum = start;
          for (int steps = 0;; ++steps) {
            const VoterStep step = next_voter_step(quorum, intent, id);
            if (!step.text.empty()) break;
            ASSERT_LT(steps, 2);
            apply_voter_step(quorum, step);
            EXPECT_GT(std::ranges::count_if(quorum.voters, &QuorumMember::is_running), std::ssize(quorum.voters) / 2);
          }
        }
      }
    }
  }
}

TEST(VoterPlan, an_old_voter_stays_until_its_successor_has_caught_up) {
  QuorumMembers quorum{1, {member(1), member(2), member(3, false)}, {}};
  EXPECT_EQ(next_voter_step(quorum, replace, 3).kind, Kind::wait);
  quorum.observers = {{3, Uuid{3, 2}, true, false}};
  EXPECT_EQ(next_voter_step(quorum, replace, 3).kind, Kind::wait);
  quorum.observers = {member(3, true, 2)};
  EXPECT_TRUE(next_voter_step(quorum, add, 3).text.contains("castellan quorum replace 3"));
  EXPECT_EQ(next_voter_step(quorum, replace, 3).kind, Kind::remove);
  EXPECT_EQ(quorum.tolerance_text(),
            "The quorum has 3 voters (1, 2, 3), and tolerates no further failure. Not running: 3.");
}

TEST(VoterPlan, doubtful_changes_are_refused) {
  const QuorumMembers twice{1, {member(1), member(2), member(3)}, {member(3, true, 2)}};
  EXPECT_TRUE(next_voter_step(twice, replace, 3).text.contains("Several nodes run with node.id=3"));
  EXPECT_TRUE(next_voter_step({1, {member(1)}}, remove, 1).text.contains("only voter"));
  EXPECT_TRUE(next_voter_step({1, {{1, Uuid{}, true, true}}}, add, 2).text.contains("kraft.version=1"));
  EXPECT_EQ(next_voter_step(twice, transfer_leadership, 4).kind, Kind::refuse);
}

}  // namespace castellan::cli::voter_plan_test
