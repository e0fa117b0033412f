// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/quorum/quorum_state.h"

#include <map>
#include <thread>

#include "protocol/wire/messages/describe_quorum_request.h"
#include "tools/exceptions.h"

namespace castellan::cli {

namespace {

using QuorumPartition = wire::DescribeQuorumResponse::PartitionData;

Result<QuorumPartition> only_partition_of(const wire::DescribeQuorumResponse& response) {
  if (response.topics.size() == 1 && response.topics[0].partitions.size() == 1) return response.topics[0].partitions[0];
  return fail(ErrorCode::UNKNOWN_SERVER_ERROR, "the description of the quorum has no partition");
}

// The leader's own entry has the time of its clock.
int64_t latest_fetch_of(const QuorumPartition& quorum) {
  int64_t latest = -1;
  for (const auto& voter : quorum.current_voters) latest = std::max(latest, voter.last_fetch_timestamp);
  return latest;
}

// The first fetch of each replica that was seen during a watch.
using FirstFetches = std::map<std::pair<int32_t, Uuid>, int64_t>;

// Apache Kafka notes a waiting fetch again when it completes, also if its sender has died. So two fetches count.
QuorumMembers members_since(const QuorumPartition& first, const QuorumPartition& now, FirstFetches& seen) {
  const auto has_fetched_twice = [&](const wire::DescribeQuorumResponse::ReplicaState& replica) {
    const int64_t last = replica.last_fetch_timestamp;
    if (last <= latest_fetch_of(first)) return false;
    return last > seen.try_emplace({replica.replica_id, replica.replica_directory_id}, last).first->second;
  };
  const auto member_of = [&](const wire::DescribeQuorumResponse::ReplicaState& replica) {
    const bool leads = replica.replica_id == now.leader_id && std::ranges::contains(now.current_voters, replica);
    return QuorumMember{replica.replica_id, replica.replica_directory_id, leads || has_fetched_twice(replica),
                        replica.log_end_offset >= first.high_watermark};
  };
  QuorumMembers members{.leader = now.leader_id};
  for (const auto& voter : now.current_voters) members.voters.push_back(member_of(voter));
  for (const auto& observer : now.observers) members.observers.push_back(member_of(observer));
  return members;
}

}  // namespace

Result<wire::DescribeQuorumResponse> describe_quorum(client::Cluster& cluster) {
  wire::DescribeQuorumRequest request;
  auto& topic = request.topics.emplace_back();
  topic.topic_name = metadata_topic_name;
  topic.partitions.emplace_back();
  const auto error_of = [](const wire::DescribeQuorumResponse& response) {
    if (response.error_code != 0) return top_error(response);
    if (response.topics.size() != 1 || response.topics[0].partitions.size() != 1) return ErrorCode::NONE;
    return static_cast<ErrorCode>(response.topics[0].partitions[0].error_code);
  };
  TRY(auto response, cluster.ask<wire::DescribeQuorumResponse>(request, 0, error_of));
  if (const auto error = error_of(response); error != ErrorCode::NONE)
    return fail(error, "the quorum cannot be described: {}", error_name(error));
  return response;
}

Result<WatchedQuorum> watch_quorum(client::Cluster& cluster, std::optional<int32_t> observer) {
  constexpr std::chrono::seconds longest_silence{3};
  constexpr std::chrono::milliseconds pause{50};
  const auto is_known = [observer](const QuorumMember& one) {
    return one.is_running || (observer && one.id != *observer);
  };
  std::optional<QuorumPartition> first;
  FirstFetches seen;
  for (client::Deadline deadline = client::Deadline::in(longest_silence);; std::this_thread::sleep_for(pause)) {
    TRY(auto response, describe_quorum(cluster));
    TRY(const QuorumPartition now, only_partition_of(response));
    // Each leader has its own clock, and a new one does not know the high watermark at once.
    if (!first || first->leader_epoch != now.leader_epoch || (first->high_watermark < 0 && now.high_watermark >= 0)) {
      first = now;
      seen.clear();
      deadline = client::Deadline::in(longest_silence);
    }
    QuorumMembers members = members_since(*first, now, seen);
    const bool knows_all = std::ranges::all_of(members.voters, &QuorumMember::is_running) &&
                           std::ranges::all_of(members.observers, is_known);
    if (knows_all || deadline.over()) return WatchedQuorum{std::move(members), std::move(response.nodes)};
  }
}

Result<client::ClusterOptions> options_for_controllers(const AdminConnection& connection) {
  client::ClusterOptions options = connection.options;
  if (options.controllers) return options;
  client::Cluster cluster(options);
  TRY(const auto quorum, describe_quorum(cluster));
  options.controllers = true;
  options.bootstrap.clear();
  for (const auto& node : quorum.nodes) {
    for (const auto& listener : node.listeners) options.bootstrap.push_back({listener.host, listener.port});
  }
  if (options.bootstrap.empty())
    return mistake("The cluster does not name its controllers. Give --bootstrap-controller.");
  // They may be out of reach from here, and the user should learn that soon.
  options.timeout = std::min<Duration>(options.timeout, std::chrono::seconds(10));
  return options;
}

}  // namespace castellan::cli
