// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Answers that came, into the flat ones.

#include "metadata/raft/rpc.h"
#include "protocol/wire/api_key.h"
#include "protocol/wire/codec.h"
#include "protocol/wire/messages/add_raft_voter_response.h"
#include "protocol/wire/messages/api_versions_response.h"
#include "protocol/wire/messages/begin_quorum_epoch_response.h"
#include "protocol/wire/messages/describe_quorum_response.h"
#include "protocol/wire/messages/end_quorum_epoch_response.h"
#include "protocol/wire/messages/fetch_response.h"
#include "protocol/wire/messages/fetch_snapshot_response.h"
#include "protocol/wire/messages/remove_raft_voter_response.h"
#include "protocol/wire/messages/update_raft_voter_response.h"
#include "protocol/wire/messages/vote_response.h"

namespace castellan::raft {
namespace {

using wire::ApiKey;

template <class Endpoints>
void take_leader_endpoint(ResponseHead& head, const Endpoints& endpoints) {
  for (const auto& endpoint : endpoints) {
    if (endpoint.node_id == head.leader.value && endpoint.port >= 0 && endpoint.port <= 65535) {
      head.leader_endpoint = LeaderEndpoint{head.leader, {endpoint.host, static_cast<uint16_t>(endpoint.port)}};
    }
  }
}

// A response without exactly one topic and partition is a failed one.
constexpr ErrorCode malformed = ErrorCode::UNKNOWN_SERVER_ERROR;

template <class Message>
const auto* read_head(const Message& in, ResponseHead& head) {
  head.error_top = static_cast<ErrorCode>(in.error_code);
  const bool one = in.topics.size() == 1 && in.topics[0].partitions.size() == 1;
  const auto* partition = one ? &in.topics[0].partitions[0] : nullptr;
  if (!one) {
    if (head.error_top == ErrorCode::NONE) head.error_top = malformed;
    return partition;
  }
  head.error = static_cast<ErrorCode>(partition->error_code);
  head.leader = NodeId{partition->leader_id};
  head.epoch = Epoch{partition->leader_epoch};
  take_leader_endpoint(head, in.node_endpoints);
  return partition;
}

template <class Flat, class Message>
Result<ResponseBody> from_simple(int16_t version, BytesView body) {
  wire::Reader reader(body);
  TRY(const auto in, wire::decode_as<Message>(version, reader));
  Flat out;
  read_head(in, out.head);
  return out;
}

Result<ResponseBody> from_vote(int16_t version, BytesView body) {
  wire::Reader reader(body);
  TRY(const auto in, wire::decode_as<wire::VoteResponse>(version, reader));
  VoteResponse out;
  if (const auto* partition = read_head(in, out.head)) out.granted = partition->vote_granted;
  return out;
}

Result<ResponseBody> from_fetch(int16_t version, BytesView body) {
  wire::Reader reader(body);
  TRY(const auto in, wire::decode_as<wire::FetchResponse>(version, reader));
  FetchResponse out;
  out.head.error_top = static_cast<ErrorCode>(in.error_code);
  if (in.responses.size() != 1 || in.responses[0].partitions.size() != 1) {
    if (out.head.error_top == ErrorCode::NONE) out.head.error_top = malformed;
    return out;
  }
  const auto& partition = in.responses[0].partitions[0];
  out.head.error = static_cast<ErrorCode>(partition.error_code);
  out.head.leader = NodeId{partition.current_leader.leader_id};
  out.head.epoch = Epoch{partition.current_leader.leader_epoch};
  take_leader_endpoint(out.head, in.node_endpoints);
  out.high_watermark = partition.high_watermark;
  out.log_start = Offset{partition.log_start_offset};
  const auto& diverging = partition.diverging_epoch;
  if (diverging.epoch >= 0 || diverging.end_offset >= 0) out.diverging = LogPosition{Offset{diverging.end_offset}, Epoch{diverging.epoch}};
  const auto& snapshot = partition.snapshot_id;
  if (snapshot.epoch >= 0 || snapshot.end_offset >= 0) out.snapshot = SnapshotId{Offset{snapshot.end_offset}, Epoch{snapshot.epoch}};
  if (!partition.records.is_null) out.records = to_bytes(partition.records.view);
  return out;
}

Result<ResponseBody> from_fetch_snapshot(int16_t version, BytesView body) {
  wire::Reader reader(body);
  TRY(const auto in, wire::decode_as<wire::FetchSnapshotResponse>(version, reader));
  FetchSnapshotResponse out;
  out.head.error_top = static_cast<ErrorCode>(in.error_code);
  if (in.topics.size() != 1 || in.topics[0].partitions.size() != 1) {
    if (out.head.error_top == ErrorCode::NONE) out.head.error_top = malformed;
    return out;
  }
  const auto& partition = in.topics[0].partitions[0];
  out.head.error = static_cast<ErrorCode>(partition.error_code);
  out.head.leader = NodeId{partition.current_leader.leader_id};
  out.head.epoch = Epoch{partition.current_leader.leader_epoch};
  take_leader_endpoint(out.head, in.node_endpoints);
  out.snapshot = {Offset{partition.snapshot_id.end_offset}, Epoch{partition.snapshot_id.epoch}};
  out.size = partition.size;
  out.position = partition.position;
  if (!partition.unaligned_records.is_null) out.bytes = to_bytes(partition.unaligned_records.view);
  return out;
}

template <class Message>
Result<ResponseBody> from_change(int16_t version, BytesView body) {
  wire::Reader reader(body);
  TRY(const auto in, wire::decode_as<Message>(version, reader));
  VoterChangeResponse out;
  out.head.error_top = static_cast<ErrorCode>(in.error_code);
  out.message = in.error_message.value_or("");
  return out;
}

Result<ResponseBody> from_update(int16_t version, BytesView body) {
  wire::Reader reader(body);
  TRY(const auto in, wire::decode_as<wire::UpdateRaftVoterResponse>(version, reader));
  VoterChangeResponse out;
  out.head.error_top = static_cast<ErrorCode>(in.error_code);
  out.head.leader = NodeId{in.current_leader.leader_id};
  out.head.epoch = Epoch{in.current_leader.leader_epoch};
  const auto port = in.current_leader.port;
  if (in.current_leader.leader_id >= 0 && port > 0 && port <= 65535) {
    out.head.leader_endpoint = LeaderEndpoint{out.head.leader, {in.current_leader.host, static_cast<uint16_t>(port)}};
  }
  return out;
}

// A replica needs only the voters.
Result<ResponseBody> from_describe(int16_t version, BytesView body) {
  wire::Reader reader(body);
  TRY(const auto in, wire::decode_as<wire::DescribeQuorumResponse>(version, reader));
  DescribeQuorumResponse out;
  out.head.error_top = static_cast<ErrorCode>(in.error_code);
  if (in.topics.size() != 1 || in.topics[0].partitions.size() != 1) return out;
  const auto& partition = in.topics[0].partitions[0];
  out.head.error = static_cast<ErrorCode>(partition.error_code);
  out.head.leader = NodeId{partition.leader_id};
  out.head.epoch = Epoch{partition.leader_epoch};
  for (const auto& voter : partition.current_voters) {
    out.voters.push_back({{NodeId{voter.replica_id}, DirectoryId{voter.replica_directory_id}}, voter.log_end_offset, voter.last_fetch_timestamp, voter.last_caught_up_timestamp});
  }
  return out;
}

Result<ResponseBody> from_api_versions(int16_t version, BytesView body) {
  wire::Reader reader(body);
  TRY(const auto in, wire::decode_as<wire::ApiVersionsResponse>(version, reader));
  ApiVersionsResponse out{.error = static_cast<ErrorCode>(in.error_code), .kraft_version = {}};
  for (const auto& feature : in.supported_features) {
    if (feature.name == "kraft.version") out.kraft_version = VersionRange{feature.min_version, feature.max_version};
  }
  return out;
}

}  // namespace

Result<ResponseBody> decode_response(int16_t api_key, int16_t version, BytesView body) {
  switch (static_cast<ApiKey>(api_key)) {
    case ApiKey::VOTE: return from_vote(version, body);
    case ApiKey::BEGIN_QUORUM_EPOCH: return from_simple<BeginQuorumEpochResponse, wire::BeginQuorumEpochResponse>(version, body);
    case ApiKey::END_QUORUM_EPOCH: return from_simple<EndQuorumEpochResponse, wire::EndQuorumEpochResponse>(version, body);
    case ApiKey::FETCH: return from_fetch(version, body);
    case ApiKey::FETCH_SNAPSHOT: return from_fetch_snapshot(version, body);
    case ApiKey::DESCRIBE_QUORUM: return from_describe(version, body);
    case ApiKey::ADD_RAFT_VOTER: return from_change<wire::AddRaftVoterResponse>(version, body);
    case ApiKey::REMOVE_RAFT_VOTER: return from_change<wire::RemoveRaftVoterResponse>(version, body);
    case ApiKey::UPDATE_RAFT_VOTER: return from_update(version, body);
    case ApiKey::API_VERSIONS: return from_api_versions(version, body);
    default: return fail(ErrorCode::INVALID_REQUEST, "API key {} is not the quorum's", api_key);
  }
}

}  // namespace castellan::raft
