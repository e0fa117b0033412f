// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "coordinator/service/group_handover.h"

#include "coordinator/service/peers.h"
#include "protocol/wire/messages/offset_commit_request.h"
#include "protocol/wire/messages/offset_commit_response.h"
#include "protocol/wire/messages/offset_fetch_request.h"
#include "protocol/wire/messages/offset_fetch_response.h"
#include "replica/manager/topic_names.h"

namespace castellan::coordinator {

namespace {

// Topics have name and id throughout, since the version is the peer's choice.
wire::OffsetFetchRequest fetch_for(const group::Move& move) {
  wire::OffsetFetchRequest request;
  request.require_stable = true;
  auto& asked = request.groups.emplace_back();
  asked.group_id = move.stray->group.id();
  auto& topics = asked.topics.emplace();
  for (const auto& [name, partitions] : move.offsets) {
    auto& topic = topics.emplace_back();
    topic.name = name;
    topic.topic_id = partitions.begin()->second.topic_id;
    for (const auto& [index, value] : partitions) topic.partition_indexes.push_back(index);
  }
  return request;
}

template <class Topics>
ErrorCode first_error_in(const Topics& topics) {
  for (const auto& topic : topics)
    for (const auto& partition : topic.partitions)
      if (partition.error_code != 0) return static_cast<ErrorCode>(partition.error_code);
  return ErrorCode::NONE;
}

ErrorCode error_of_fetch(const Result<wire::OffsetFetchResponse>& fetched) {
  if (!fetched) return fetched.error().code;
  if (fetched->groups.size() != 1) return ErrorCode::UNKNOWN_SERVER_ERROR;
  const auto& result = fetched->groups.front();
  return result.error_code != 0 ? static_cast<ErrorCode>(result.error_code) : first_error_in(result.topics);
}

wire::OffsetCommitRequest commit_of_missing(const group::Move& move, const wire::OffsetFetchResponse& fetched) {
  wire::OffsetCommitRequest request;
  request.group_id = move.stray->group.id();
  for (auto [name, missing] : move.offsets) {
    const Uuid id = missing.begin()->second.topic_id;
    for (const auto& there : fetched.groups.front().topics) {
      if (there.name != name && there.topic_id != id) continue;
      for (const auto& partition : there.partitions)
        if (partition.committed_offset >= 0) missing.erase(partition.partition_index);
    }
    if (missing.empty()) continue;
    auto& topic = request.topics.emplace_back();
    topic.name = name;
    topic.topic_id = id;
    for (const auto& [index, value] : missing) {
      auto& partition = topic.partitions.emplace_back();
      partition.partition_index = index;
      partition.committed_offset = value.offset;
      partition.committed_leader_epoch = value.leader_epoch;
      partition.committed_metadata = value.metadata;
    }
  }
  return request;
}

}  // namespace

void hand_over(Peers& peers, const group::Move& move, const std::function<void(ErrorCode)>& done) {
  const NodeId leader = peers.leader_of(store::offsets_topic, move.stray->to);
  peers.ask<wire::OffsetFetchResponse>(leader, fetch_for(move), [&peers, leader, move, done](const auto& fetched) {
    if (const ErrorCode error = error_of_fetch(fetched); error != ErrorCode::NONE) return done(error);
    wire::OffsetCommitRequest commit = commit_of_missing(move, *fetched);
    if (commit.topics.empty()) return done(ErrorCode::NONE);
    // In no member's name, so a group that has members refuses it.
    peers.ask<wire::OffsetCommitResponse>(leader, std::move(commit), [done](const auto& committed) {
      done(committed ? first_error_in(committed->topics) : committed.error().code);
    });
  });
}

}  // namespace castellan::coordinator
