// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Answers of this replica, into Kafka's messages.

#include "metadata/raft/control_records.h"
#include "metadata/raft/rpc.h"
#include "protocol/wire/api_key.h"
#include "protocol/wire/codec.h"
#include "protocol/wire/messages/add_raft_voter_response.h"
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

int16_t number(ErrorCode error) { return static_cast<int16_t>(error); }

template <class NodeEndpoint>
void add_leader_endpoint(std::vector<NodeEndpoint>& to, const ResponseHead& head) {
  if (!head.leader_endpoint) return;
  auto& endpoint = to.emplace_back();
  endpoint.node_id = head.leader_endpoint->id.value;
  endpoint.host = head.leader_endpoint->endpoint.host;
  endpoint.port = head.leader_endpoint->endpoint.port;
}

// One partition of one topic, unless the whole request was refused. Answers the partition to fill in.
template <class Message>
auto* begin_response(Message& out, const ResponseHead& head, int16_t version) {
  out.error_code = number(head.error_top);
  using Partition = typename Message::PartitionData;
  Partition* partition = nullptr;
  if (head.error_top != ErrorCode::NONE) return partition;
  auto& topic = out.topics.emplace_back();
  topic.topic_name = metadata_topic_name;
  partition = &topic.partitions.emplace_back();
  partition->error_code = number(head.error);
  partition->leader_id = head.leader.value;
  partition->leader_epoch = head.epoch.value;
  if (version >= 1) add_leader_endpoint(out.node_endpoints, head);
  return partition;
}

Result<Bytes> to_wire(const VoteResponse& in, int16_t version) {
  wire::VoteResponse out;
  if (auto* partition = begin_response(out, in.head, version)) partition->vote_granted = in.granted;
  return wire::encode_to_bytes(out, version);
}

Result<Bytes> to_wire(const BeginQuorumEpochResponse& in, int16_t version) {
  wire::BeginQuorumEpochResponse out;
  begin_response(out, in.head, version);
  return wire::encode_to_bytes(out, version);
}

Result<Bytes> to_wire(const EndQuorumEpochResponse& in, int16_t version) {
  wire::EndQuorumEpochResponse out;
  begin_response(out, in.head, version);
  return wire::encode_to_bytes(out, version);
}

Result<Bytes> to_wire(const FetchResponse& in, int16_t version) {
  wire::FetchResponse out;
  out.error_code = number(in.head.error_top);
  if (in.head.error_top != ErrorCode::NONE) return wire::encode_to_bytes(out, version);
  auto& topic = out.responses.emplace_back();
  topic.topic = metadata_topic_name;
  topic.topic_id = metadata_topic_id.value;
  auto& partition = topic.partitions.emplace_back();
  partition.error_code = number(in.head.error);
  partition.high_watermark = in.high_watermark;
  partition.log_start_offset = in.log_start.value;
  partition.current_leader.leader_id = in.head.leader.value;
  partition.current_leader.leader_epoch = in.head.epoch.value;
  if (in.diverging) {
    partition.diverging_epoch.epoch = in.diverging->epoch.value;
    partition.diverging_epoch.end_offset = in.diverging->offset.value;
  }
  if (in.snapshot) {
    partition.snapshot_id.epoch = in.snapshot->epoch.value;
    partition.snapshot_id.end_offset = in.snapshot->offset.value;
  }
  partition.records = wire::Records::of(in.records);
  if (version >= 17) add_leader_endpoint(out.node_endpoints, in.head);
  return wire::encode_to_bytes(out, version);
}

Result<Bytes> to_wire(const FetchSnapshotResponse& in, int16_t version) {
  wire::FetchSnapshotResponse out;
  out.error_code = number(in.head.error_top);
  if (in.head.error_top != ErrorCode::NONE) return wire::encode_to_bytes(out, version);
  auto& topic = out.topics.emplace_back();
  topic.name = in.topic;
  auto& partition = topic.partitions.emplace_back();
  partition.index = in.partition;
  partition.error_code = number(in.head.error);
  partition.snapshot_id.end_offset = in.snapshot.offset.value;
  partition.snapshot_id.epoch = in.snapshot.epoch.value;
  if (in.head.error != ErrorCode::UNKNOWN_TOPIC_OR_PARTITION) {
    partition.current_leader.leader_id = in.head.leader.value;
    partition.current_leader.leader_epoch = in.head.epoch.value;
  }
  partition.size = in.size;
  partition.position = in.position;
  partition.unaligned_records = wire::Records::of(in.bytes);
  if (version >= 1) add_leader_endpoint(out.node_endpoints, in.head);
  return wire::encode_to_bytes(out, version);
}

// What Kafka says with the code in this one response; the top level has the empty string.
std::string describe_error_message(ErrorCode error) {
  switch (error) {
    case ErrorCode::NOT_LEADER_OR_FOLLOWER:
      return "For requests intended only for the leader, this error indicates that the broker is not the current leader. "
             "For requests intended for any replica, this error indicates that the broker is not a replica of the topic partition.";
    case ErrorCode::UNKNOWN_TOPIC_OR_PARTITION:
      return "This server does not host this topic-partition.";
    default:
      return "";
  }
}

void add_replicas(std::vector<wire::DescribeQuorumResponse::ReplicaState>& out, const std::vector<ReplicaDescription>& replicas, int16_t version) {
  for (const ReplicaDescription& replica : replicas) {
    auto& state = out.emplace_back();
    state.replica_id = replica.key.id.value;
    if (version >= 2) state.replica_directory_id = replica.key.directory.value;
    state.log_end_offset = replica.log_end;
    state.last_fetch_timestamp = replica.last_fetch_ms;
    state.last_caught_up_timestamp = replica.last_caught_up_ms;
  }
}

Result<Bytes> to_wire(const DescribeQuorumResponse& in, int16_t version) {
  wire::DescribeQuorumResponse out;
  if (in.head.error == ErrorCode::UNKNOWN_TOPIC_OR_PARTITION) {
    for (const AskedPartitions& asked : in.unknown) {
      auto& topic = out.topics.emplace_back();
      topic.topic_name = asked.topic;
      for (const int32_t index : asked.partitions) {
        auto& partition = topic.partitions.emplace_back();
        partition.partition_index = index;
        partition.error_code = number(in.head.error);
        partition.error_message = describe_error_message(in.head.error);
      }
    }
    return wire::encode_to_bytes(out, version);
  }
  auto& topic = out.topics.emplace_back();
  topic.topic_name = metadata_topic_name;
  auto& partition = topic.partitions.emplace_back();
  partition.error_code = number(in.head.error);
  if (in.head.error != ErrorCode::NONE) {
    partition.error_message = describe_error_message(in.head.error);
    return wire::encode_to_bytes(out, version);
  }
  // Clients do not look at the message of a success; our own describe does.
  if (!in.note.empty()) partition.error_message = in.note;
  partition.leader_id = in.head.leader.value;
  partition.leader_epoch = in.head.epoch.value;
  partition.high_watermark = in.high_watermark;
  add_replicas(partition.current_voters, in.voters, version);
  add_replicas(partition.observers, in.observers, version);
  for (const auto& [id, voter] : in.nodes) {
    if (version < 2) break;
    auto& node = out.nodes.emplace_back();
    node.node_id = id.value;
    for (const auto& [name, endpoint] : voter.endpoints) {
      auto& listener = node.listeners.emplace_back();
      listener.name = name;
      listener.host = endpoint.host;
      listener.port = endpoint.port;
    }
  }
  return wire::encode_to_bytes(out, version);
}

template <class Message>
Result<Bytes> change_to_wire(const VoterChangeResponse& in, int16_t version) {
  Message out;
  out.error_code = number(in.head.error_top);
  out.error_message = in.head.error_top == ErrorCode::NONE ? std::nullopt : std::optional(in.message);
  return wire::encode_to_bytes(out, version);
}

Result<Bytes> update_to_wire(const VoterChangeResponse& in, int16_t version) {
  wire::UpdateRaftVoterResponse out;
  out.error_code = number(in.head.error_top);
  out.current_leader.leader_id = in.head.leader.value;
  out.current_leader.leader_epoch = in.head.epoch.value;
  if (in.head.leader_endpoint) {
    out.current_leader.host = in.head.leader_endpoint->endpoint.host;
    out.current_leader.port = in.head.leader_endpoint->endpoint.port;
  }
  return wire::encode_to_bytes(out, version);
}

}  // namespace

Result<Bytes> encode_response(int16_t api_key, int16_t version, const ResponseBody& response) {
  struct Visitor {
    int16_t api_key;
    int16_t version;
    Result<Bytes> operator()(const VoteResponse& in) { return to_wire(in, version); }
    Result<Bytes> operator()(const BeginQuorumEpochResponse& in) { return to_wire(in, version); }
    Result<Bytes> operator()(const EndQuorumEpochResponse& in) { return to_wire(in, version); }
    Result<Bytes> operator()(const FetchResponse& in) { return to_wire(in, version); }
    Result<Bytes> operator()(const FetchSnapshotResponse& in) { return to_wire(in, version); }
    Result<Bytes> operator()(const DescribeQuorumResponse& in) { return to_wire(in, version); }
    Result<Bytes> operator()(const VoterChangeResponse& in) {
      switch (static_cast<ApiKey>(api_key)) {
        case ApiKey::ADD_RAFT_VOTER: return change_to_wire<wire::AddRaftVoterResponse>(in, version);
        case ApiKey::REMOVE_RAFT_VOTER: return change_to_wire<wire::RemoveRaftVoterResponse>(in, version);
        default: return update_to_wire(in, version);
      }
    }
    Result<Bytes> operator()(const ApiVersionsResponse&) { return fail(ErrorCode::UNSUPPORTED_VERSION, "the quorum does not answer ApiVersions"); }
    Result<Bytes> operator()(const NoResponse& in) { return fail(in.error, "no answer"); }
  };
  return std::visit(Visitor{api_key, version}, response);
}

}  // namespace castellan::raft
