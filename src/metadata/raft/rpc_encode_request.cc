// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Requests of this replica, into Kafka's messages.

#include "metadata/raft/rpc.h"
#include "protocol/wire/api_key.h"
#include "protocol/wire/codec.h"
#include "protocol/wire/messages/add_raft_voter_request.h"
#include "protocol/wire/messages/api_versions_request.h"
#include "protocol/wire/messages/begin_quorum_epoch_request.h"
#include "protocol/wire/messages/describe_quorum_request.h"
#include "protocol/wire/messages/end_quorum_epoch_request.h"
#include "protocol/wire/messages/fetch_request.h"
#include "protocol/wire/messages/fetch_snapshot_request.h"
#include "protocol/wire/messages/remove_raft_voter_request.h"
#include "protocol/wire/messages/update_raft_voter_request.h"
#include "protocol/wire/messages/vote_request.h"

namespace castellan::raft {
namespace {

using wire::ApiKey;

template <class Listener>
std::vector<Listener> to_listeners(const Endpoints& endpoints) {
  std::vector<Listener> listeners;
  for (const auto& [name, endpoint] : endpoints) {
    Listener listener;
    listener.name = name;
    listener.host = endpoint.host;
    listener.port = endpoint.port;
    listeners.push_back(std::move(listener));
  }
  return listeners;
}

wire::VoteRequest to_wire(const VoteRequest& in) {
  wire::VoteRequest out;
  out.cluster_id = in.head.cluster_id;
  out.voter_id = in.voter.id.value;
  auto& topic = out.topics.emplace_back();
  topic.topic_name = metadata_topic_name;
  auto& partition = topic.partitions.emplace_back();
  partition.replica_epoch = in.epoch.value;
  partition.replica_id = in.replica.id.value;
  partition.replica_directory_id = in.replica.directory.value;
  partition.voter_directory_id = in.voter.directory.value;
  partition.last_offset_epoch = in.last.epoch.value;
  partition.last_offset = in.last.offset.value;
  partition.pre_vote = in.pre_vote;
  return out;
}

wire::BeginQuorumEpochRequest to_wire(const BeginQuorumEpochRequest& in) {
  wire::BeginQuorumEpochRequest out;
  out.cluster_id = in.head.cluster_id;
  out.voter_id = in.voter.id.value;
  auto& topic = out.topics.emplace_back();
  topic.topic_name = metadata_topic_name;
  auto& partition = topic.partitions.emplace_back();
  partition.voter_directory_id = in.voter.directory.value;
  partition.leader_id = in.leader.value;
  partition.leader_epoch = in.epoch.value;
  out.leader_endpoints = to_listeners<wire::BeginQuorumEpochRequest::LeaderEndpoint>(in.leader_endpoints);
  return out;
}

wire::EndQuorumEpochRequest to_wire(const EndQuorumEpochRequest& in) {
  wire::EndQuorumEpochRequest out;
  out.cluster_id = in.head.cluster_id;
  auto& topic = out.topics.emplace_back();
  topic.topic_name = metadata_topic_name;
  auto& partition = topic.partitions.emplace_back();
  partition.leader_id = in.leader.value;
  partition.leader_epoch = in.epoch.value;
  for (const ReplicaKey& key : in.preferred_candidates) {
    partition.preferred_successors.push_back(key.id.value);
    auto& candidate = partition.preferred_candidates.emplace_back();
    candidate.candidate_id = key.id.value;
    candidate.candidate_directory_id = key.directory.value;
  }
  return out;
}

wire::FetchRequest to_wire(const FetchRequest& in, int16_t version) {
  wire::FetchRequest out;
  out.cluster_id = in.head.cluster_id;
  if (version < 15) out.replica_id = in.replica.id.value;
  else out.replica_state.replica_id = in.replica.id.value;
  out.max_wait_ms = in.max_wait_ms;
  out.max_bytes = in.max_bytes;
  auto& topic = out.topics.emplace_back();
  topic.topic = metadata_topic_name;
  topic.topic_id = metadata_topic_id.value;
  auto& partition = topic.partitions.emplace_back();
  partition.current_leader_epoch = in.epoch.value;
  partition.fetch_offset = in.at.offset.value;
  partition.last_fetched_epoch = in.at.epoch.value;
  partition.replica_directory_id = in.replica.directory.value;
  partition.high_watermark = in.high_watermark;
  return out;
}

wire::FetchSnapshotRequest to_wire(const FetchSnapshotRequest& in) {
  wire::FetchSnapshotRequest out;
  out.cluster_id = in.head.cluster_id;
  out.replica_id = in.replica.id.value;
  out.max_bytes = in.max_bytes;
  auto& topic = out.topics.emplace_back();
  topic.name = metadata_topic_name;
  auto& partition = topic.partitions.emplace_back();
  partition.current_leader_epoch = in.epoch.value;
  partition.snapshot_id.end_offset = in.snapshot.offset.value;
  partition.snapshot_id.epoch = in.snapshot.epoch.value;
  partition.position = in.position;
  partition.replica_directory_id = in.replica.directory.value;
  return out;
}

wire::AddRaftVoterRequest to_wire(const AddVoterRequest& in) {
  wire::AddRaftVoterRequest out;
  out.cluster_id = in.head.cluster_id;
  out.timeout_ms = 2000;
  out.voter_id = in.voter.key.id.value;
  out.voter_directory_id = in.voter.key.directory.value;
  out.listeners = to_listeners<wire::AddRaftVoterRequest::Listener>(in.voter.endpoints);
  out.ack_when_committed = in.ack_when_committed;
  return out;
}

wire::RemoveRaftVoterRequest to_wire(const RemoveVoterRequest& in) {
  wire::RemoveRaftVoterRequest out;
  out.cluster_id = in.head.cluster_id;
  out.voter_id = in.voter.id.value;
  out.voter_directory_id = in.voter.directory.value;
  return out;
}

wire::UpdateRaftVoterRequest to_wire(const UpdateVoterRequest& in) {
  wire::UpdateRaftVoterRequest out;
  out.cluster_id = in.head.cluster_id;
  out.current_leader_epoch = in.epoch.value;
  out.voter_id = in.voter.key.id.value;
  out.voter_directory_id = in.voter.key.directory.value;
  out.listeners = to_listeners<wire::UpdateRaftVoterRequest::Listener>(in.voter.endpoints);
  out.kraft_version_feature.min_supported_version = in.voter.kraft_version.min;
  out.kraft_version_feature.max_supported_version = in.voter.kraft_version.max;
  return out;
}

}  // namespace

int16_t api_key_of(const RequestBody& request) {
  // In the order of the variant.
  constexpr std::array keys{ApiKey::VOTE,           ApiKey::BEGIN_QUORUM_EPOCH, ApiKey::END_QUORUM_EPOCH,  ApiKey::FETCH,
                            ApiKey::FETCH_SNAPSHOT, ApiKey::DESCRIBE_QUORUM,    ApiKey::ADD_RAFT_VOTER,    ApiKey::REMOVE_RAFT_VOTER,
                            ApiKey::UPDATE_RAFT_VOTER, ApiKey::API_VERSIONS};
  static_assert(keys.size() == std::variant_size_v<RequestBody>);
  return static_cast<int16_t>(keys[request.index()]);
}

Result<Bytes> encode_request(const RequestBody& request, int16_t version) {
  struct Visitor {
    int16_t version;
    Result<Bytes> operator()(const VoteRequest& in) { return wire::encode_to_bytes(to_wire(in), version); }
    Result<Bytes> operator()(const BeginQuorumEpochRequest& in) { return wire::encode_to_bytes(to_wire(in), version); }
    Result<Bytes> operator()(const EndQuorumEpochRequest& in) { return wire::encode_to_bytes(to_wire(in), version); }
    Result<Bytes> operator()(const FetchRequest& in) { return wire::encode_to_bytes(to_wire(in, version), version); }
    Result<Bytes> operator()(const FetchSnapshotRequest& in) { return wire::encode_to_bytes(to_wire(in), version); }
    Result<Bytes> operator()(const DescribeQuorumRequest&) {
      wire::DescribeQuorumRequest out;
      auto& topic = out.topics.emplace_back();
      topic.topic_name = metadata_topic_name;
      topic.partitions.emplace_back();
      return wire::encode_to_bytes(out, version);
    }
    Result<Bytes> operator()(const AddVoterRequest& in) { return wire::encode_to_bytes(to_wire(in), version); }
    Result<Bytes> operator()(const RemoveVoterRequest& in) { return wire::encode_to_bytes(to_wire(in), version); }
    Result<Bytes> operator()(const UpdateVoterRequest& in) { return wire::encode_to_bytes(to_wire(in), version); }
    Result<Bytes> operator()(const ApiVersionsRequest&) {
      wire::ApiVersionsRequest out;
      out.client_software_name = "castellan";
      out.client_software_version = "4.4";
      return wire::encode_to_bytes(out, version);
    }
  };
  return std::visit(Visitor{version}, request);
}

}  // namespace castellan::raft
