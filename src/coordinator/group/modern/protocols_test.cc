// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "coordinator/group/modern/records.h"
#include "coordinator/group/modern/test_members.h"
#include "protocol/wire/messages/consumer_protocol_assignment.h"

namespace castellan::group {

namespace modern_protocols_test {

using enum ErrorCode;
using testing::Harness;

template <GroupType Type>
struct TwoMembers : ::testing::Test {
  Harness h{without_waiting()};
  TestMember a{h, Type, "a"};
  TestMember b{h, Type, "b"};

  TwoMembers() {
    h.topics.set("t", 4, {1, 2});
    h.topics.set("log", 4);
  }
  void settle() {
    for (int i = 0; i < 4; ++i) {
      EXPECT_EQ(a.beat(), NONE);
      EXPECT_EQ(b.beat(), NONE);
    }
  }
  void set_for_group(const config::ConfigMap& settings) {
    constexpr int8_t of_group = 32;
    h.topics.image.configs.resources.set({of_group, "g"}, {std::make_shared<config::ConfigMap>(settings)});
    h.topics.metadata.set_image(h.topics.published());
  }
};
using ConsumerGroup = TwoMembers<GroupType::CONSUMER>;
using ShareGroup = TwoMembers<GroupType::SHARE>;
using StreamsGroup = TwoMembers<GroupType::STREAMS>;

TEST_F(ConsumerGroup, APartitionIsGivenOnlyWhenItsOwnerHasLetGo) {
  a.beat();
  b.beat();
  EXPECT_EQ(b.interval_ms, 100);
  a.beat();
  EXPECT_EQ(a.partitions(), (Partitions{0, 1}));
  EXPECT_EQ(a.epoch, 2);
  b.beat();
  EXPECT_TRUE(b.owned.empty());
  settle();
  EXPECT_EQ(b.partitions(), (Partitions{2, 3}));
  EXPECT_EQ(b.interval_ms, 5'000);
  const size_t written = h.log.size();
  settle();
  EXPECT_EQ(h.log.size(), written);
}

TEST_F(ConsumerGroup, WhoDoesNotLetGoIsRemoved) {
  a.beat();
  b.beat();
  a.send();
  h.advance(19'999);
  a.send();
  h.advance(1);
  EXPECT_EQ(a.beat(), UNKNOWN_MEMBER_ID);
  b.beat();
  EXPECT_EQ(b.owned.size(), 4u);
}

TEST_F(ConsumerGroup, AnOlderEpochDoesOnlyForWhatTheMemberStillHas) {
  settle();
  EXPECT_EQ(h.commit_offset("g", "a", 2, 1), NONE);
  EXPECT_EQ(h.commit_offset("g", "a", 1, 1), STALE_MEMBER_EPOCH);
  EXPECT_EQ(h.commit_offset("g", "b", 2, 1), STALE_MEMBER_EPOCH);
  a.epoch = 2;
  EXPECT_EQ(a.beat(), NONE);
  a.epoch = 2;
  a.owned = b.owned;
  EXPECT_EQ(a.beat(), FENCED_MEMBER_EPOCH);
}

TEST_F(ConsumerGroup, AStaticMemberComesBackToWhatItHad) {
  a.instance = "i";
  settle();
  TestMember again{h, a.type, "again", "i"};
  EXPECT_EQ(again.beat(), UNRELEASED_INSTANCE_ID);
  a.leave(away_epoch);
  EXPECT_EQ((TestMember{h, a.type, "b", "i"}.beat()), INVALID_REQUEST);
  again.beat();
  EXPECT_EQ(again.partitions(), (Partitions{0, 1}));
  EXPECT_EQ(again.epoch, b.epoch);
  EXPECT_EQ(a.leave(), FENCED_INSTANCE_ID);
}

TEST_F(ConsumerGroup, AStaticMemberMayRepeatItsJoinButNotChangeItsInstance) {
  a.instance = "i";
  a.send();
  EXPECT_EQ(a.beat(), NONE);
  EXPECT_EQ(a.owned.size(), 4u);
  EXPECT_EQ((TestMember{h, a.type, "a", "other"}.beat()), INVALID_REQUEST);
}

TEST_F(ConsumerGroup, AnExpressionFollowsTheTopics) {
  a.topics.clear();
  a.expression = "(";
  EXPECT_EQ(a.beat(), INVALID_REGULAR_EXPRESSION);
  EXPECT_TRUE(h.log.empty());
  a.expression = "(?i)u.";
  settle();
  for (const char* name : {"u1", "U2", "u33", "xu1"}) h.topics.set(name, 1);
  h.advance(1'000);
  settle();
  EXPECT_EQ(a.owned.size(), 2u);
  a.leave();
  EXPECT_FALSE(group_in(h)->is_subscribed_to("u1"));
}

TEST_F(ConsumerGroup, HasItsOwnSettingsWithinTheLimits) {
  Configuration limited = without_waiting();
  limited.consumer.size_max = 1;
  limited.consumer.heartbeat_interval_ms.most = 6'000;
  h.shard.set_configuration(limited);
  set_for_group({{"consumer.heartbeat.interval.ms", "7000"}, {"consumer.session.timeout.ms", "9000"}});
  a.beat();
  EXPECT_EQ(a.interval_ms, 6'000);
  EXPECT_EQ(b.beat(), GROUP_MAX_SIZE_REACHED);
  h.advance(9'000);
  EXPECT_EQ(b.beat(), NONE);
}

TEST_F(ConsumerGroup, KeepsItsOffsetsWhenAClassicMemberOfOldIsTurnedAway) {
  a.beat();
  EXPECT_EQ(h.commit_offset("g", "a", a.epoch, 7), NONE);
  a.leave();
  const Token refused = h.send(h.join_request("g", "of-old"), 9);
  EXPECT_EQ(h.error(h.reply<wire::JoinGroupResponse>(refused).error_code), UNKNOWN_MEMBER_ID);
  EXPECT_EQ(h.fetch_offset("g"), 7);
}

TEST_F(ConsumerGroup, KeepsItsOffsetsWhereverTheLogEndsInAChangeOfProtocol) {
  h.commit_offset("g", "", -1, 7);
  for (a.beat(); !h.log.empty(); h.log.pop_back()) {
    Harness next;
    h.reload_into(next);
    EXPECT_EQ(next.fetch_offset("g"), 7) << h.log.size();
  }
}

TEST_F(ConsumerGroup, ThatAStaticMemberMakesOfARebalancingClassicOneAssignsAll) {
  auto join = h.join_request("g", "", "i");
  join.protocols[0].metadata = Harness::subscription({"t"});
  h.send(join, 9);
  EXPECT_EQ(h.describe("g").group_state, "CompletingRebalance");
  a.instance = "i";
  EXPECT_EQ(a.beat(), NONE);
  EXPECT_EQ(a.owned.size(), 4u);
}

struct Migration : ConsumerGroup {
  wire::JoinGroupRequest join = h.join_request("g");

  Migration() {
    join.protocols[0].metadata = Harness::subscription({"t"});
    join.member_id = h.begin_join("g", "old", join).member;
  }
  void assign(std::optional<Bytes> user_data = {}) {
    const Bytes bytes = value_of(wire::ConsumerProtocolAssignment{{{"t", {0, 1, 2, 3}}}, std::move(user_data)});
    h.sync("g", join.member_id, 1, {{join.member_id, std::string(as_text(bytes))}});
  }
  ErrorCode old_beat(int32_t generation) { return h.heartbeat("g", join.member_id, generation); }
  wire::JoinGroupResponse rejoin() { return h.reply<wire::JoinGroupResponse>(h.send(join, 9)); }
};

TEST_F(Migration, GoesThereAndBackWhileAClassicMemberStays) {
  assign();
  a.beat();
  EXPECT_TRUE(a.owned.empty());
  EXPECT_EQ(old_beat(1), REBALANCE_IN_PROGRESS);
  EXPECT_EQ(rejoin().generation_id, 2);
  const Bytes given = h.reply<wire::SyncGroupResponse>(h.sync("g", join.member_id, 2)).assignment;
  EXPECT_EQ(runtime::decode_value<wire::ConsumerProtocolAssignment>(given)->assigned_partitions.at(0).partitions,
            (Partitions{0, 1}));
  a.beat();
  EXPECT_EQ(a.partitions(), (Partitions{2, 3}));
  EXPECT_EQ(old_beat(1), ILLEGAL_GENERATION);
  EXPECT_EQ(old_beat(2), NONE);
  a.leave();
  EXPECT_EQ(old_beat(2), REBALANCE_IN_PROGRESS);
  EXPECT_EQ(rejoin().leader, join.member_id);
  Harness next;
  h.reload_into(next);
  EXPECT_EQ(next.describe("g").members.size(), 1u);
}

TEST_F(Migration, AClassicMemberThatDoesNotJoinAgainIsRemoved) {
  assign();
  a.beat();
  old_beat(1);
  h.advance(20'000);
  EXPECT_EQ(old_beat(1), UNKNOWN_MEMBER_ID);
}

TEST_F(Migration, IsRefusedWhereAnAssignorWouldLoseItsData) {
  assign(Bytes{1});
  EXPECT_EQ(a.beat(), GROUP_ID_NOT_FOUND);
  EXPECT_EQ(old_beat(1), NONE);
}

TEST_F(Migration, ThatCannotBeWrittenLeavesAClassicGroupWithItsTimers) {
  assign();
  h.appends_at_once = false;
  a.send();
  h.fail_next(NOT_ENOUGH_REPLICAS);
  h.appends_at_once = true;
  EXPECT_EQ(h.describe("g").group_state, "Stable");
  h.advance(30'000);
  EXPECT_EQ(h.describe("g").group_state, "Empty");
}

TEST_F(Migration, EndsWhenAClassicMemberTakesTheLastInstance) {
  assign();
  a.instance = "i";
  a.beat();
  h.leave("g", join.member_id);
  a.beat();
  join.member_id = "";
  join.group_instance_id = "i";
  EXPECT_EQ(rejoin().generation_id, a.epoch);
  EXPECT_EQ(h.describe("g").group_state, "Stable");
}

TEST_F(ShareGroup, PartitionsAreAssignedOnceTheyHaveState) {
  settle();
  respond_to_share_changes(h, Error{COORDINATOR_NOT_AVAILABLE});
  settle();
  EXPECT_TRUE(a.owned.empty());
  ASSERT_EQ(h.share_changes.size(), 1u);
  EXPECT_EQ(h.share_changes[0].topics.at({1, 2}).at(0).start_offset, -1);
  respond_to_share_changes(h);
  h.topics.set("t", 5, {1, 2});
  settle();
  EXPECT_EQ(united(a.owned, b.owned).size(), 4u);
  EXPECT_EQ(h.share_changes.at(0).topics.at({1, 2}).at(4).start_offset, 0);
  h.shard.step(h.now, TopicsDeleted{{{"t", {1, 2}}}});
  respond_to_share_changes(h);
  EXPECT_TRUE(group_in(h)->shared_topics.empty());
}

TEST_F(ShareGroup, IsDeletedOnlyAfterItsState) {
  const auto result = [&](Token token) {
    return Harness::error(h.reply<wire::DeleteGroupsResponse>(token).results.at(0).error_code);
  };
  a.beat();
  a.leave();
  const Token first = h.send(DeleteGroup{"g"}, 2);
  const Token second = h.send(DeleteGroup{"g"}, 2);
  respond_to_share_changes(h);  // the initialization
  respond_to_share_changes(h, Error{COORDINATOR_NOT_AVAILABLE});
  EXPECT_EQ(result(first), COORDINATOR_NOT_AVAILABLE);
  ASSERT_NE(group_in(h), nullptr);
  respond_to_share_changes(h);
  EXPECT_EQ(result(second), NONE);
  EXPECT_EQ(group_in(h), nullptr);
}

TEST_F(ShareGroup, AnAlterationGetsAResponseWhateverItsOutcome) {
  const wire::AlterShareGroupOffsetsRequest request{"g", {{"t", {{0, 7}, {-1, 7}}}}};
  Token token = h.send(request, 0);
  respond_to_share_changes(h, Error{FENCED_STATE_EPOCH});
  const auto partitions = h.reply<wire::AlterShareGroupOffsetsResponse>(token).responses.at(0).partitions;
  EXPECT_EQ(Harness::error(partitions.at(0).error_code), FENCED_STATE_EPOCH);
  EXPECT_EQ(Harness::error(partitions.at(1).error_code), UNKNOWN_TOPIC_OR_PARTITION);
  token = h.send(request, 0);
  h.shard.resign();
  h.perform();
  EXPECT_EQ(Harness::error(h.reply<wire::AlterShareGroupOffsetsResponse>(token).error_code), NOT_COORDINATOR);
}

using enum streams::StatusCode;

void expect_status(TestMember& member, streams::StatusCode code) {
  EXPECT_EQ(member.beat(), NONE);
  EXPECT_EQ(member.streams_response.status->at(0).status_code, static_cast<int8_t>(code));
}

TEST_F(StreamsGroup, TellsWhatItsTopicsLack) {
  auto& subtopologies = a.streams.topology->subtopologies;
  subtopologies[0].repartition_sink_topics = {"moved"};
  subtopologies.push_back({.subtopology_id = "1",
                           .source_topics = {"u"},
                           .repartition_source_topics = {{"moved"}},
                           .copartition_groups = {{{0}, {}, {0}}}});
  expect_status(a, MISSING_SOURCE_TOPICS);
  h.topics.set("u", 2);
  expect_status(a, MISSING_INTERNAL_TOPICS);
  EXPECT_EQ(a.streams_response.missing_topics.at(0).partitions, 2);
  h.topics.set("moved", 3);
  expect_status(a, INCORRECTLY_PARTITIONED_TOPICS);
  EXPECT_EQ(group_in(h)->state(), "NotReady");
  h.topics.set("moved", 2);
  a.beat();
  EXPECT_EQ(a.owned.size(), 6u);
  EXPECT_EQ(b.beat(), INVALID_REQUEST) << "it has another topology";
}

TEST_F(StreamsGroup, ATopologyThatCannotRunLeavesNothing) {
  const std::vector<wire::StreamsGroupHeartbeatRequest::Subtopology> additions = {
      {.subtopology_id = "0", .source_topics = {"t"}},
      {.subtopology_id = "reads nothing"},
      {.subtopology_id = "loop", .repartition_sink_topics = {"r"}, .repartition_source_topics = {{"r"}}},
      {.subtopology_id = "no writer", .source_topics = {"t"}, .repartition_source_topics = {{"r"}}},
      {.subtopology_id = "negative", .repartition_source_topics = {{"r", -1}}},
      {.subtopology_id = "huge", .repartition_source_topics = {{"r", INT32_MAX}}},
      {.subtopology_id = "beyond", .source_topics = {"t"}, .copartition_groups = {{{1}}}},
  };
  for (const auto& subtopology : additions) {
    a.streams.topology.emplace(counting_topology()).subtopologies.push_back(subtopology);
    EXPECT_EQ(a.beat(), STREAMS_INVALID_TOPOLOGY) << subtopology.subtopology_id;
  }
  EXPECT_TRUE(h.log.empty());
}

TEST_F(StreamsGroup, StandbysAreInAnotherProcessAndTakeOver) {
  set_for_group({{"streams.num.standby.replicas", "2"}});
  a.streams.user_endpoint = {"host", 80};
  settle();
  EXPECT_EQ(a.partitions(), (Partitions{0, 1}));
  EXPECT_EQ(b.partitions(Role::STANDBY), a.partitions());
  EXPECT_EQ(b.streams_response.partitions_by_user_endpoint->at(0).standby_partitions.at(0).partitions, b.partitions());
  EXPECT_EQ(h.commit_offset("g", "a", 2, 1), NONE);
  EXPECT_EQ(h.commit_offset("g", "b", 2, 1), STALE_MEMBER_EPOCH);
  a.leave();
  b.beat();
  EXPECT_EQ(b.partitions(), (Partitions{0, 1, 2, 3}));
  EXPECT_EQ(b.owned.size(), 4u);
}

TEST_F(StreamsGroup, TheFirstAssignmentWaitsAndPutsTasksWhereTheirStateIs) {
  set_for_group({{"streams.initial.rebalance.delay.ms", "3000"}});
  b.streams.task_offsets.emplace() = {{"0", 0, 9}, {"0", 3, 9}};
  expect_status(a, ASSIGNMENT_DELAYED);
  b.beat();
  h.advance(3'000);
  settle();
  EXPECT_EQ(b.partitions(), (Partitions{0, 3}));
}

TEST_F(StreamsGroup, AMemberThatLostAResponseGetsItsTasksAgain) {
  settle();
  b.leave();
  a.send();
  a.beat();
  EXPECT_EQ(a.owned.size(), 4u);
}

TEST_F(StreamsGroup, AShutdownLastsUntilAllHaveLeft) {
  a.streams.topology->epoch = 1;
  settle();
  expect_status(b, STALE_TOPOLOGY);
  b.streams.shutdown_application = true;
  b.leave();
  expect_status(a, SHUTDOWN_APPLICATION);
  a.leave();
  set_for_group({{"streams.rack.aware.assignment.tags", "zone"}});
  expect_status(a, MISSING_CLIENT_TAGS);
}

}  // namespace modern_protocols_test

}  // namespace castellan::group
