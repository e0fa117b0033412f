// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/quorum/voter_standing.h"

#include <gtest/gtest.h>

namespace castellan::quorum {
namespace voter_standing_test {

const DirectoryId here{Uuid{1, 1}}, elsewhere{Uuid{1, 2}};

raft::VoterSet voters(NodeId id, DirectoryId directory) { return raft::VoterSet({{.key = {id, directory}, .endpoints = {}, .kraft_version = {}}}); }

TEST(VoterStanding, follows_from_id_and_directory) {
  const raft::ReplicaKey self{NodeId{3}, here};
  EXPECT_EQ(standing_in({}, self), VoterStanding::unknown);
  EXPECT_EQ(standing_in(voters(NodeId{3}, here), self), VoterStanding::voter);
  EXPECT_EQ(standing_in(voters(NodeId{3}, {}), self), VoterStanding::voter);
  EXPECT_EQ(standing_in(voters(NodeId{3}, elsewhere), self), VoterStanding::other_directory);
  EXPECT_EQ(standing_in(voters(NodeId{4}, here), self), VoterStanding::none);
}

TEST(VoterStanding, what_is_wrong_is_told_with_the_way_out) {
  const raft::ReplicaKey self{NodeId{3}, here};
  EXPECT_EQ(standing_text(VoterStanding::unknown, VoterStanding::voter, voters(NodeId{3}, here), self, true), "");
  const std::string removed = standing_text(VoterStanding::voter, VoterStanding::none, voters(NodeId{4}, here), self, true);
  EXPECT_NE(removed.find("node 3 is no voter any more"), std::string::npos) << removed;
  EXPECT_NE(removed.find("add-controller"), std::string::npos) << removed;
  const std::string replaced = standing_text(VoterStanding::voter, VoterStanding::other_directory, voters(NodeId{3}, elsewhere), self, true);
  EXPECT_NE(replaced.find("castellan quorum replace 3"), std::string::npos) << replaced;
}

TEST(VoterStanding, a_replica_that_no_leader_can_add_is_told_to_recover) {
  const raft::ReplicaKey self{NodeId{3}, here};
  const raft::VoterSet alone({raft::Voter{.key = {NodeId{3}, elsewhere}}});
  EXPECT_TRUE(standing_text(VoterStanding::unknown, VoterStanding::other_directory, alone, self, false).contains("castellan quorum recover"));
  EXPECT_TRUE(standing_text(VoterStanding::unknown, VoterStanding::other_directory, alone, self, true).contains("quorum replace"));
}

}  // namespace voter_standing_test
}  // namespace castellan::quorum
