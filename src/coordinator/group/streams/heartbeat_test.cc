// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "coordinator/group/modern/test_members.h"

namespace castellan::group {
namespace streams_heartbeat_test {

using enum ErrorCode;

struct StreamsHeartbeat : ::testing::Test {
  StreamsHeartbeat() {
    h.topics.set("t", 6);
    h.topics.set("log", 6);
  }

  testing::Harness h{without_waiting()};
  TestMember a{h, GroupType::STREAMS, "a"};
  TestMember b{h, GroupType::STREAMS, "b"};
};

TEST_F(StreamsHeartbeat, ALostChangeOfTasksWithinAnEpochIsSentAgain) {
  a.beat();
  b.beat();
  a.send();
  a.beat();
  EXPECT_EQ(a.owned.size(), 3u) << "the revocation";
  a.beat();
  b.send();
  b.beat();
  EXPECT_EQ(b.owned.size(), 3u) << "the grant";
}

TEST_F(StreamsHeartbeat, AStaticMemberMayRepeatItsJoin) {
  a.instance = "i";
  a.send();
  EXPECT_EQ(a.beat(), NONE);
  EXPECT_EQ(a.owned.size(), 6u);
}

TEST_F(StreamsHeartbeat, AStaticMemberKeepsItsRackUntilItJoinsWithoutOne) {
  a.instance = b.instance = "i";
  a.streams.rack_id = "east";
  a.beat();
  a.streams.rack_id.reset();
  a.beat();
  EXPECT_EQ(group_in(h)->member("a")->profile.rack_id, "east");
  a.leave(away_epoch);
  b.beat();
  EXPECT_EQ(group_in(h)->member("b")->profile.rack_id, std::nullopt);
}

TEST_F(StreamsHeartbeat, CopartitionGroupsMayComeInAnyOrder) {
  for (const char* topic : {"u", "v", "w"}) h.topics.set(topic, 6);
  const auto join_with = [&](TestMember member, std::vector<int16_t> first, std::vector<int16_t> second) {
    auto& subtopology = member.streams.topology->subtopologies[0];
    subtopology.source_topics = {"t", "u", "v", "w"};
    subtopology.copartition_groups = {{std::move(first)}, {std::move(second)}};
    return member.beat();
  };
  EXPECT_EQ(join_with(a, {1, 0}, {2, 3}), NONE);
  EXPECT_EQ(join_with(b, {3, 2}, {0, 1}), NONE);
  EXPECT_EQ(join_with(b, {0, 2}, {1, 3}), INVALID_REQUEST);
}

TEST_F(StreamsHeartbeat, JoinedRepartitionTopicsDoNotGetTheSizeOfAnUnrelatedOne) {
  auto& subtopologies = a.streams.topology->subtopologies;
  subtopologies[0].repartition_sink_topics = {"fixed", "left", "right"};
  subtopologies.push_back({.subtopology_id = "1", .repartition_source_topics = {{"fixed", 1}}});
  subtopologies.push_back({.subtopology_id = "2",
                           .repartition_source_topics = {{"left"}, {"right"}},
                           .copartition_groups = {{{}, {}, {0, 1}}}});
  a.beat();
  std::map<std::string, int32_t> sizes;
  for (const auto& topic : a.streams_response.missing_topics) sizes[topic.name] = topic.partitions;
  EXPECT_EQ(sizes, (std::map<std::string, int32_t>{{"fixed", 1}, {"left", 6}, {"right", 6}}));
}

}  // namespace streams_heartbeat_test
}  // namespace castellan::group
