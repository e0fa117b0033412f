// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/raft/rpc.h"

#include <gtest/gtest.h>

#include "metadata/raft/control_records.h"
#include "protocol/record/builder.h"
#include "protocol/wire/codec.h"
#include "protocol/wire/messages/add_raft_voter_response.h"
#include "protocol/wire/messages/begin_quorum_epoch_request.h"
#include "protocol/wire/messages/end_quorum_epoch_request.h"
#include "protocol/wire/messages/fetch_snapshot_request.h"
#include "protocol/wire/messages/vote_request.h"

namespace castellan::raft {
namespace rpc_test {

const DirectoryId directory_1{Uuid{1, 1}}, directory_2{Uuid{1, 2}};

template <class T>
T round_trip(const T& request, int16_t version) {
  const auto bytes = encode_request(request, version);
  EXPECT_TRUE(bytes) << bytes.error().message;
  const auto decoded = decode_request(api_key_of(request), version, *bytes);
  EXPECT_TRUE(decoded) << decoded.error().message;
  return std::get<T>(*decoded);
}

template <class T>
T answer_round_trip(const T& response, int16_t key, int16_t version) {
  const auto bytes = encode_response(key, version, response);
  EXPECT_TRUE(bytes) << bytes.error().message;
  const auto decoded = decode_response(key, version, *bytes);
  EXPECT_TRUE(decoded) << decoded.error().message;
  return std::get<T>(*decoded);
}

TEST(Rpc, a_vote_says_the_same_on_both_sides) {
  const VoteRequest vote{.head = {.cluster_id = "c"}, .epoch = Epoch{5}, .replica = {NodeId{1}, directory_1}, .voter = {NodeId{2}, directory_2},
                         .last = {Offset{9}, Epoch{4}}, .pre_vote = true};
  const VoteRequest got = round_trip(vote, 2);
  EXPECT_EQ(got.head.cluster_id, "c");
  EXPECT_EQ(got.head.target, Target::metadata_partition);
  EXPECT_EQ(got.epoch, vote.epoch);
  EXPECT_EQ(got.replica, vote.replica);
  EXPECT_EQ(got.voter, vote.voter);
  EXPECT_EQ(got.last, vote.last);
  EXPECT_TRUE(got.pre_vote);
  // A version without pre-votes cannot say it, and must not say a vote instead.
  EXPECT_FALSE(encode_request(vote, 1));
}

TEST(Rpc, a_fetch_carries_its_replica_in_either_place) {
  const FetchRequest fetch{.head = {.cluster_id = "c"}, .epoch = Epoch{5}, .replica = {NodeId{7}, directory_1}, .at = {Offset{9}, Epoch{4}}, .high_watermark = 8,
                           .max_wait_ms = 500, .max_bytes = 100};
  const FetchRequest got = round_trip(fetch, 18);
  EXPECT_EQ(got.replica, fetch.replica);
  EXPECT_EQ(got.at, fetch.at);
  EXPECT_EQ(got.high_watermark, 8);
  const FetchRequest old = round_trip(fetch, 14);
  EXPECT_EQ(old.replica.id, NodeId{7});
  EXPECT_FALSE(old.replica.has_directory());
  EXPECT_EQ(old.high_watermark, high_watermark_untold);
  // Before topic ids nobody can name the metadata partition.
  EXPECT_EQ(round_trip(fetch, 12).head.target, Target::malformed);
}

TEST(Rpc, end_quorum_epoch_of_version_0_names_successors_by_id) {
  EndQuorumEpochRequest end{.head = {}, .epoch = Epoch{5}, .leader = NodeId{1}, .preferred_candidates = {{NodeId{2}, directory_2}}, .leader_endpoints = {}};
  EXPECT_EQ(round_trip(end, 1).preferred_candidates.at(0), (ReplicaKey{NodeId{2}, directory_2}));
  EXPECT_EQ(round_trip(end, 0).preferred_candidates.at(0), (ReplicaKey{NodeId{2}, {}}));
}

TEST(Rpc, a_response_brings_the_leader_and_its_endpoint) {
  const ResponseHead head{.error = ErrorCode::NOT_LEADER_OR_FOLLOWER, .epoch = Epoch{5}, .leader = NodeId{3},
                          .leader_endpoint = LeaderEndpoint{NodeId{3}, {"host3", 9093}}};
  const auto vote = answer_round_trip(VoteResponse{head, false}, 52, 2);
  EXPECT_EQ(vote.head.leader_endpoint, head.leader_endpoint);
  EXPECT_EQ(vote.head.epoch, Epoch{5});
  EXPECT_EQ(answer_round_trip(VoteResponse{head, false}, 52, 0).head.leader_endpoint, std::nullopt);
  EXPECT_EQ(answer_round_trip(FetchResponse{.head = head}, 1, 17).head.leader_endpoint, head.leader_endpoint);
  EXPECT_EQ(answer_round_trip(FetchResponse{.head = head}, 1, 16).head.leader_endpoint, std::nullopt);
}

TEST(Rpc, a_fetch_response_brings_records_or_where_to_go) {
  FetchResponse response{.head = {.epoch = Epoch{5}, .leader = NodeId{3}}, .high_watermark = 4, .log_start = Offset{0}};
  record::BatchBuilder builder({.base_offset = 3, .leader_epoch = 5});
  builder.append(0, std::nullopt, as_bytes("x"));
  response.records = builder.finish();
  EXPECT_EQ(answer_round_trip(response, 1, 18).records, response.records);
  response.records.clear();
  response.diverging = LogPosition{Offset{2}, Epoch{1}};
  EXPECT_EQ(answer_round_trip(response, 1, 18).diverging, response.diverging);
  response.diverging.reset();
  response.snapshot = SnapshotId{Offset{2}, Epoch{1}};
  EXPECT_EQ(answer_round_trip(response, 1, 18).snapshot, response.snapshot);
}

TEST(Rpc, a_refusal_of_the_whole_request_has_no_partition) {
  const auto vote = answer_round_trip(VoteResponse{{.error_top = ErrorCode::INCONSISTENT_CLUSTER_ID}, false}, 52, 2);
  EXPECT_EQ(vote.head.error_top, ErrorCode::INCONSISTENT_CLUSTER_ID);
}

TEST(Rpc, voter_changes_and_quorum_epochs_say_the_same_on_both_sides) {
  const RequestHead head{.cluster_id = "c"};
  const Endpoints listeners{{"CONTROLLER", {"host1", 9093}}, {"SECOND", {"::1", 65535}}};
  const Voter voter{.key = {NodeId{3}, directory_1}, .endpoints = listeners, .kraft_version = {0, 1}};
  const BeginQuorumEpochRequest begins{head, Epoch{5}, NodeId{1}, {NodeId{2}, directory_2}, listeners};
  const auto begin = round_trip(begins, 1);
  EXPECT_EQ(begin.epoch, Epoch{5});
  EXPECT_EQ(begin.leader, NodeId{1});
  EXPECT_EQ(begin.voter, (ReplicaKey{NodeId{2}, directory_2}));
  EXPECT_EQ(begin.leader_endpoints, listeners);
  EXPECT_TRUE(round_trip(begins, 0).leader_endpoints.empty());

  const FetchSnapshotRequest piece{.head = {}, .epoch = Epoch{5}, .replica = voter.key, .snapshot = {Offset{9}, Epoch{4}}, .position = 70, .max_bytes = 100};
  const auto fetch = round_trip(piece, 1);
  EXPECT_EQ(fetch.replica, voter.key);
  EXPECT_EQ(fetch.snapshot, piece.snapshot);
  EXPECT_EQ(fetch.position, 70);
  EXPECT_FALSE(round_trip(piece, 0).replica.has_directory());

  AddVoterRequest hasty;
  hasty.voter = voter;
  hasty.ack_when_committed = false;
  const auto add = round_trip(hasty, 1);
  EXPECT_EQ(add.voter.key, voter.key);
  EXPECT_EQ(add.voter.endpoints, listeners);
  EXPECT_FALSE(add.ack_when_committed);
  EXPECT_FALSE(encode_request(hasty, 0)) << "a version without it would wait for the commit";
  EXPECT_EQ(round_trip(RemoveVoterRequest{head, voter.key}, 0).voter, voter.key);
  const auto update = round_trip(UpdateVoterRequest{head, Epoch{5}, voter}, 0);
  EXPECT_EQ(update.epoch, Epoch{5});
  EXPECT_EQ(update.voter, voter);
}

TEST(Rpc, a_request_names_one_partition_of_one_topic) {
  const auto target_of = [](int16_t key, int16_t version, const auto& message) {
    const auto decoded = decode_request(key, version, *wire::encode_to_bytes(message, version));
    EXPECT_TRUE(decoded) << decoded.error().message;
    return std::visit([](const auto& request) {
      if constexpr (requires { request.head.target; }) return request.head.target;
      else return Target::metadata_partition;
    }, *decoded);
  };
  const auto check = [&]<class Message>(Message message, int16_t key, int16_t version, auto name) {
    EXPECT_EQ(target_of(key, version, message), Target::malformed) << key << ": no topic";
    auto& topic = message.topics.emplace_back();
    name(topic) = "__cluster_metadata";
    EXPECT_EQ(target_of(key, version, message), Target::malformed) << key << ": no partition";
    topic.partitions.emplace_back();
    EXPECT_EQ(target_of(key, version, message), Target::metadata_partition) << key;
    name(topic) = "other";
    EXPECT_EQ(target_of(key, version, message), Target::other) << key;
    name(topic) = "__cluster_metadata";
    topic.partitions.emplace_back();
    EXPECT_EQ(target_of(key, version, message), Target::malformed) << key << ": two partitions";
  };
  const auto topic_name = [](auto& topic) -> std::string& { return topic.topic_name; };
  check(wire::VoteRequest{}, 52, 2, topic_name);
  check(wire::BeginQuorumEpochRequest{}, 53, 1, topic_name);
  check(wire::EndQuorumEpochRequest{}, 54, 1, topic_name);
  check(wire::FetchSnapshotRequest{}, 59, 1, [](auto& topic) -> std::string& { return topic.name; });
}

TEST(Rpc, every_refusal_is_read_as_what_it_is) {
  const ResponseHead whole{.error_top = ErrorCode::CLUSTER_AUTHORIZATION_FAILED};
  EXPECT_EQ(answer_round_trip(BeginQuorumEpochResponse{whole}, 53, 1).head.error_top, whole.error_top);
  EXPECT_EQ(answer_round_trip(EndQuorumEpochResponse{whole}, 54, 1).head.error_top, whole.error_top);
  EXPECT_EQ(answer_round_trip(FetchResponse{.head = whole}, 1, 18).head.error_top, whole.error_top);
  EXPECT_EQ(answer_round_trip(FetchSnapshotResponse{.head = whole}, 59, 1).head.error_top, whole.error_top);
  for (const int16_t key : {80, 81}) {
    const VoterChangeResponse refused{{.error_top = ErrorCode::VOTER_NOT_FOUND}, "why"};
    EXPECT_EQ(answer_round_trip(refused, key, 0).head.error_top, ErrorCode::VOTER_NOT_FOUND);
    EXPECT_EQ(answer_round_trip(refused, key, 0).message, "why");
  }
  // Of a success there is nothing to say: null, not the empty string.
  const auto added = wire::decode_exactly<wire::AddRaftVoterResponse>(0, *encode_response(80, 0, VoterChangeResponse{}));
  ASSERT_TRUE(added);
  EXPECT_EQ(added->error_message, std::nullopt);
  const ResponseHead elsewhere{.error_top = ErrorCode::NOT_LEADER_OR_FOLLOWER, .epoch = Epoch{5}, .leader = NodeId{3}, .leader_endpoint = LeaderEndpoint{NodeId{3}, {"host3", 9093}}};
  const auto update = answer_round_trip(VoterChangeResponse{elsewhere, ""}, 82, 0);
  EXPECT_EQ(update.head.leader, NodeId{3});
  EXPECT_EQ(update.head.leader_endpoint, elsewhere.leader_endpoint);
}

TEST(Rpc, bytes_that_are_no_message_are_an_error) {
  for (const int16_t key : {1, 52, 53, 54, 55, 59, 80, 81, 82}) {
    EXPECT_FALSE(decode_request(key, 0, Bytes{0xff, 0x01})) << key;
  }
  EXPECT_FALSE(decode_request(3, 0, {}));
}

TEST(ControlRecords, are_read_back_as_they_were_written) {
  const VoterSet voters({{.key = {NodeId{1}, directory_1}, .endpoints = {{"CONTROLLER", {"host1", 9093}}}, .kraft_version = kraft_versions}});
  const ControlRecords records{.leader_change = LeaderChange{NodeId{1}, {NodeId{1}}, {NodeId{1}}}, .kraft_version = 1, .voters = voters};
  const Bytes bytes = encode_control_batch(Offset{10}, Epoch{3}, WallTime{1000}, records);
  int batches = 0;
  ASSERT_TRUE(scan_batches(bytes, [&](const BatchSummary& batch) {
    ++batches;
    EXPECT_EQ(batch.base, Offset{10});
    EXPECT_EQ(batch.end, Offset{13});
    EXPECT_EQ(batch.epoch, Epoch{3});
    EXPECT_EQ(batch.control->leader_change, records.leader_change);
    EXPECT_EQ(batch.control->kraft_version_offset, Offset{11});
    EXPECT_EQ(batch.control->voters, voters);
    EXPECT_EQ(batch.control->voters_offset, Offset{12});
    return true;
  }));
  EXPECT_EQ(batches, 1);
  Bytes damaged = bytes;
  damaged.back() ^= 1;
  EXPECT_FALSE(scan_batches(damaged, [](const BatchSummary&) { return true; }));
}

}  // namespace rpc_test
}  // namespace castellan::raft
