// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The messages that a line of a dialogue stands for. Node N is at hostN:9093.

#pragma once

#include <gtest/gtest.h>

#include "metadata/raft/control_records.h"
#include "metadata/raft/dialogue_command.h"
#include "metadata/raft/input.h"
#include "protocol/record/builder.h"

namespace castellan::raft {

inline DirectoryId directory_of(int id) { return DirectoryId{Uuid{7, static_cast<uint64_t>(1000 + id)}}; }

inline Voter voter_of(int id, bool with_directory) {
  return {.key = {NodeId{id}, with_directory ? directory_of(id) : DirectoryId{}},
          .endpoints = {{"CONTROLLER", {fmt::format("host{}", id), 9093}}},
          .kraft_version = with_directory ? kraft_versions : VersionRange{}};
}

inline Bytes batch_of(Offset base, Epoch epoch, int64_t records) {
  record::BatchBuilder builder({.base_offset = base.value, .leader_epoch = epoch.value});
  for (int64_t i = 0; i < records; ++i) builder.append(0, std::nullopt, as_bytes("value"));
  return builder.finish();
}

inline ReplicaKey key_of(const Command& command, const std::string& name) {
  if (!command.has(name)) return {};
  const auto id = static_cast<int32_t>(command.number(name, -1));
  return {NodeId{id}, command.says("no-directory") ? DirectoryId{} : directory_of(command.says("other-directory") ? id + 100 : id)};
}

// What another node or a client asks. `now` is the epoch that it is in unless it says otherwise.
inline Request request_of(const Command& command, uint64_t token, Epoch now) {
  Request request{.token = token, .listener = command.says("on-second-listener") ? "SECOND" : "CONTROLLER", .body = DescribeQuorumRequest{}};
  RequestHead head;
  if (command.has("cluster")) head.cluster_id = command.text("cluster");
  if (command.says("malformed")) head.target = Target::malformed;
  if (command.says("other-partition")) head.target = Target::other;
  const Epoch epoch{static_cast<int32_t>(command.number("epoch", now.value))};
  if (command.name == "vote" || command.name == "pre-vote") {
    request.body = VoteRequest{head, epoch, key_of(command, "from"), key_of(command, "to"), command.position("last"), command.name == "pre-vote"};
  } else if (command.name == "begin") {
    const NodeId leader{static_cast<int32_t>(command.number("leader", -1))};
    Endpoints endpoints = voter_of(leader.value, true).endpoints;
    if (command.says("another-listener")) endpoints["SECOND"] = {"elsewhere", 9094};
    request.body = BeginQuorumEpochRequest{head, epoch, leader, key_of(command, "to"), endpoints};
  } else if (command.name == "end") {
    EndQuorumEpochRequest body{.head = head, .epoch = epoch, .leader = NodeId{static_cast<int32_t>(command.number("leader", -1))}};
    for (const auto& item : command.list("successors")) body.preferred_candidates.push_back({NodeId{std::stoi(item)}, {}});
    request.body = body;
  } else if (command.name == "fetch") {
    request.body = FetchRequest{head, epoch, key_of(command, "from"), command.position("at"), command.number("committed", -1),
                                static_cast<int32_t>(command.number("wait", 0)), 1 << 20};
  } else if (command.name == "fetch-snapshot") {
    request.body = FetchSnapshotRequest{head, epoch, key_of(command, "from"), command.position("id"), command.number("position", 0), 1 << 20};
  } else if (command.name == "describe") {
    request.body = DescribeQuorumRequest{head.target};
  } else if (command.name == "add-voter") {
    Voter voter = voter_of(static_cast<int>(command.number("voter", 0)), true);
    voter.key = key_of(command, "voter");
    if (command.says("no-endpoint")) voter.endpoints.clear();
    request.body = AddVoterRequest{head, voter, !command.says("no-wait"), command.says("leads")};
  } else if (command.name == "remove-voter") {
    request.body = RemoveVoterRequest{head, key_of(command, "voter")};
  } else if (command.name == "update-voter") {
    Voter voter = voter_of(static_cast<int>(command.number("voter", 0)), true);
    voter.key = key_of(command, "voter");
    voter.endpoints["CONTROLLER"].port = 9999;
    if (command.says("no-endpoint")) voter.endpoints.clear();
    if (command.says("only-0")) voter.kraft_version = {0, 0};
    request.body = UpdateVoterRequest{head, epoch, voter};
  } else {
    ADD_FAILURE() << "unknown command " << command.name;
  }
  return request;
}

// Records in it begin at `end`.
inline FetchResponse fetched(const Command& command, const ResponseHead& head, Epoch now, Offset end) {
  FetchResponse body{.head = head, .high_watermark = command.number("committed", -1)};
  if (command.has("diverging")) body.diverging = command.position("diverging");
  if (command.has("snapshot")) body.snapshot = command.position("snapshot");
  Offset base = end;
  for (const auto& item : command.list("batches")) {  // epoch:records
    const int64_t records = std::stoll(item.substr(item.find(':') + 1));
    const Bytes batch = batch_of(base, Epoch{std::stoi(item)}, records);
    body.records.insert(body.records.end(), batch.begin(), batch.end());
    base = base + records;
  }
  if (command.has("voters")) {
    std::vector<Voter> voters;
    for (const auto& item : command.list("voters")) voters.push_back(voter_of(std::stoi(item), true));
    const Bytes batch = encode_control_batch(base, now, WallTime{}, {.kraft_version = 1, .voters = VoterSet(voters)});
    body.records.insert(body.records.end(), batch.begin(), batch.end());
  }
  if (command.says("damaged")) body.records.back() ^= 1;
  if (command.says("torn")) body.records.pop_back();
  return body;
}

// What a peer answers to a replica in the epoch `now`, whose log goes to `end`.
inline ResponseBody answer_of(const Command& command, Epoch now, Offset end) {
  ResponseHead head{.error = ErrorCode::NONE,
                    .epoch = Epoch{static_cast<int32_t>(command.number("epoch", now.value))},
                    .leader = NodeId{static_cast<int32_t>(command.number("leader", -1))}};
  if (command.has("error")) head.error = static_cast<ErrorCode>(command.number("error", 0));
  if (command.has("top")) head.error_top = static_cast<ErrorCode>(command.number("top", 0));
  if (command.says("with-endpoint")) head.leader_endpoint = LeaderEndpoint{head.leader, {fmt::format("host{}", head.leader), 9093}};
  if (command.has("moved-to")) head.leader_endpoint = LeaderEndpoint{head.leader, {command.text("moved-to"), 9093}};
  const std::string kind = command.words.at(0);
  if (kind == "vote") return VoteResponse{head, command.says("granted")};
  if (kind == "begin") return BeginQuorumEpochResponse{head};
  if (kind == "end") return EndQuorumEpochResponse{head};
  if (kind == "fetch") return fetched(command, head, now, end);
  if (kind == "snapshot") {
    FetchSnapshotResponse body{.head = head, .snapshot = command.position("id"), .size = command.number("size", 0), .position = command.number("position", 0)};
    body.bytes.resize(static_cast<size_t>(command.number("bytes", 0)));
    return body;
  }
  if (kind == "api-versions") return ApiVersionsResponse{ErrorCode::NONE, command.says("only-0") ? VersionRange{0, 0} : kraft_versions};
  if (kind == "describe") {
    constexpr int64_t leader_time = 500'000;
    const int64_t last_fetch = command.has("silent") ? leader_time - command.number("silent", 0) : -1;
    return DescribeQuorumResponse{.head = head,
                                  .voters = {{.key = key_of(command, "leader"), .last_fetch_ms = leader_time}, {.key = key_of(command, "voter"), .last_fetch_ms = last_fetch}}};
  }
  if (kind == "change") return VoterChangeResponse{head, ""};
  if (kind == "none") {
    return NoResponse{command.says("unsupported") ? ErrorCode::UNSUPPORTED_VERSION
                      : command.says("refused")   ? ErrorCode::BROKER_NOT_AVAILABLE
                                                  : ErrorCode::NETWORK_EXCEPTION};
  }
  ADD_FAILURE() << "unknown answer " << kind;
  return NoResponse{};
}

}  // namespace castellan::raft
