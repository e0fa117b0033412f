// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Conversions of a group that is not at rest. modern/protocols_test.cc has those of a stable one.

#include "coordinator/group/modern/records.h"
#include "coordinator/group/modern/test_members.h"
#include "protocol/wire/messages/consumer_protocol_assignment.h"
#include "protocol/wire/messages/consumer_protocol_subscription.h"

namespace castellan::group {
namespace migration_test {

using enum ErrorCode;
using testing::Harness;

// A cooperative consumer of the classic protocol.
struct ClassicConsumer {
  Harness& h;
  std::optional<std::string> instance;
  std::vector<std::string> protocols{"sticky"};
  std::string id;
  Token joining = 0;

  void join(const Partitions& owned = {}) {
    using Subscription = wire::ConsumerProtocolSubscription;
    const Subscription subscription{.topics = {"t"}, .owned_partitions = {{"t", owned}}};
    auto request = h.join_request("g", id, instance);
    request.protocols.clear();
    for (const std::string& name : protocols)
      request.protocols.push_back({name, runtime::encode_behind(1, Subscription::info(), &subscription, 1)});
    if (id.empty() && !instance)
      id = request.member_id = h.reply<wire::JoinGroupResponse>(h.send(request, 9)).member_id;
    joining = h.send(request, 9);
  }

  const wire::JoinGroupResponse& joined() const { return h.reply<wire::JoinGroupResponse>(joining); }

  Token send_sync(const std::map<std::string, Partitions>& assignments = {}) {
    id = joined().member_id;
    wire::SyncGroupRequest request{"g", joined().generation_id, id, instance, "consumer", joined().protocol_name};
    for (const auto& [member, partitions] : assignments)
      request.assignments.push_back({member, value_of(wire::ConsumerProtocolAssignment{{{"t", partitions}}})});
    return h.send(request, 5);
  }

  ErrorCode sync(const std::map<std::string, Partitions>& assignments = {}) {
    return Harness::error(h.reply<wire::SyncGroupResponse>(send_sync(assignments)).error_code);
  }

  ErrorCode beat() const { return h.heartbeat("g", id, joined().generation_id, instance); }
};

// The leader owns all four partitions in generation 1.
struct Conversion : ::testing::Test {
  Conversion() {
    h.topics.set("t", 4);
    leader.protocols = {"range", "sticky"};
    leader.join();
    leader.sync({{leader.id, {0, 1, 2, 3}}});
  }

  // Leaves both with the responses to their JoinGroup.
  void add_follower() {
    follower.join();
    leader.join({0, 1, 2, 3});
    follower.id = follower.joined().member_id;
  }

  static Partitions held_by(const Harness& in, const std::string& id) {
    Partitions partitions;
    for (const Unit& unit : group_in(in)->member(id)->progress.assigned) partitions.push_back(unit.partition);
    return partitions;
  }

  // Lets the leader do what the coordinator asks for, and returns its partitions and those of the new member.
  Partitions all_after_reconciling() {
    for (int round = 0; round < 3; ++round) {
      EXPECT_EQ(modern.beat(), NONE);
      if (leader.beat() != REBALANCE_IN_PROGRESS) continue;
      leader.join(held_by(h, leader.id));
      EXPECT_EQ(leader.sync(), NONE);
    }
    Partitions all = held_by(h, leader.id);
    all.append_range(modern.partitions());
    std::ranges::sort(all);
    return all;
  }

  Harness h{without_waiting()};
  ClassicConsumer leader{h};
  ClassicConsumer follower{h, "i"};
  TestMember modern{h, GroupType::CONSUMER, "modern"};
};

TEST_F(Conversion, AnInterruptedRebalanceLeavesPartitionsWithTheirOwner) {
  add_follower();
  h.leave("g", follower.id, "i");
  EXPECT_TRUE(h.describe("g").members.at(0).member_assignment.empty()) << "only a stable group shows assignments";
  modern.beat();
  EXPECT_EQ(modern.partitions(), Partitions{});
  EXPECT_EQ(held_by(h, leader.id), (Partitions{0, 1, 2, 3}));
  EXPECT_EQ(all_after_reconciling(), (Partitions{0, 1, 2, 3}));
}

TEST_F(Conversion, APartitionThatMovesIsGivenOnlyAfterItsOwnerHasRevokedIt) {
  add_follower();
  leader.sync({{leader.id, {0, 1}}, {follower.id, {}}});
  modern.instance = "i";
  modern.beat();
  EXPECT_EQ(modern.partitions(), Partitions{});
  EXPECT_EQ(all_after_reconciling(), (Partitions{0, 1, 2, 3}));
}

TEST_F(Conversion, APartitionThatWasAssignedTwiceKeepsOneOwner) {
  add_follower();
  leader.sync({{leader.id, {0, 1, 2}}, {follower.id, {2, 3}}});
  modern.instance = "i";
  modern.beat();
  EXPECT_EQ(leader.beat(), REBALANCE_IN_PROGRESS);
  EXPECT_EQ(all_after_reconciling(), (Partitions{0, 1, 2, 3}));
}

TEST_F(Conversion, APartitionThatTheLeaderHasNotSeenIsAssigned) {
  add_follower();
  leader.sync({{leader.id, {0, 1, 2, 3}}, {follower.id, {}}});
  h.topics.set("t", 5);
  modern.instance = "i";
  EXPECT_EQ(all_after_reconciling(), (Partitions{0, 1, 2, 3, 4}));
}

TEST_F(Conversion, APartitionThatNoLongerExistsIsTakenAway) {
  add_follower();
  leader.sync({{leader.id, {0, 1, 2, 3}}, {follower.id, {}}});
  h.topics.set("t", 2);
  modern.instance = "i";
  EXPECT_EQ(all_after_reconciling(), (Partitions{0, 1}));
}

TEST_F(Conversion, ASoundAssignmentIsKeptAndItsMembersMaySyncWithTheSelectedProtocol) {
  add_follower();
  ASSERT_EQ(leader.joined().protocol_name, "sticky");
  leader.sync({{leader.id, {0, 1, 2, 3}}, {follower.id, {}}});
  modern.instance = "i";
  modern.beat();
  EXPECT_EQ(leader.sync(), NONE);
  EXPECT_EQ(leader.beat(), NONE);
}

TEST_F(Conversion, ASyncGroupThatAConversionOvertakesIsToldToJoinAgain) {
  add_follower();
  modern.beat();
  EXPECT_EQ(leader.sync(), REBALANCE_IN_PROGRESS);
  leader.join();
  ASSERT_EQ(leader.joined().protocol_name, "range");
  modern.leave();
  EXPECT_EQ(leader.sync(), REBALANCE_IN_PROGRESS);
}

TEST_F(Conversion, TheRebalanceAfterTheLastConsumerMemberOutlivesTheCoordinator) {
  all_after_reconciling();
  modern.leave();
  Harness next;
  h.reload_into(next);
  EXPECT_EQ(next.heartbeat("g", leader.id, leader.joined().generation_id), REBALANCE_IN_PROGRESS);
}

TEST_F(Conversion, AMemberWhoseTimeoutHasMadeTheGroupClassicJoinsAgain) {
  modern.beat();
  for (int i = 0; i < 5; ++i) {
    leader.join();
    leader.sync();
    h.advance(10'000);
  }
  ASSERT_EQ(group_in(h), nullptr);
  EXPECT_EQ(modern.beat(), UNKNOWN_MEMBER_ID);
  EXPECT_EQ(modern.beat(), NONE);
}

TEST_F(Conversion, ALeadersRepeatedSyncGroupDoesNotReplaceTheStoredAssignment) {
  add_follower();
  h.commits_at_once = false;
  leader.send_sync({{leader.id, {0, 1, 2, 3}}, {follower.id, {}}});
  leader.send_sync({{leader.id, {0, 1}}, {follower.id, {}}});
  h.commit();
  Harness next;
  h.reload_into(next);
  EXPECT_EQ(next.describe("g").members, h.describe("g").members);
}

}  // namespace migration_test
}  // namespace castellan::group
