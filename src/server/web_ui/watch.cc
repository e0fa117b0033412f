// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "server/web_ui/watch.h"

#include "protocol/wire/messages/describe_quorum_request.h"
#include "protocol/wire/messages/describe_quorum_response.h"

namespace castellan::web_ui {
namespace {

// A fetch of the metadata waits for half a second at most.
constexpr int64_t fetch_overdue_ms = 1200;
constexpr std::chrono::seconds pause_after_refusal{10};
// Metadata that changes all the time is counted again with a small part of one processor.
constexpr std::chrono::microseconds pause_per_partition{5};
constexpr std::chrono::microseconds diagnosis_pause_per_partition{40};

Result<QuorumProgress> progress_in(const Result<const wire::DescribeQuorumResponse*>& response) {
  TRY(const auto* described, response);
  const bool is_empty = described->topics.empty() || described->topics[0].partitions.empty();
  const auto* log = is_empty ? nullptr : described->topics[0].partitions.data();
  const auto code = static_cast<ErrorCode>(log ? log->error_code : described->error_code);
  if (code == ErrorCode::CLUSTER_AUTHORIZATION_FAILED)
    return fail(code, "this node's principal needs Describe on the cluster");
  if (!log || code != ErrorCode::NONE) return fail(code, "{}", error_name(code));

  auto replicas = log->observers;
  // A node with a new disk appears twice. The last counts: the voter, or the observer that has fetched last.
  std::ranges::sort(replicas, {}, [](const auto& one) { return one.last_fetch_timestamp; });
  replicas.insert(replicas.end(), log->current_voters.begin(), log->current_voters.end());
  // The leader's own row has its end, and the time by its clock.
  int64_t end = 0;
  int64_t time = 0;
  for (const auto& one : replicas) {
    end = std::max(end, one.log_end_offset);
    time = std::max(time, one.last_fetch_timestamp);
  }
  QuorumProgress progress;
  for (const auto& one : log->current_voters) progress.voters.emplace(one.replica_id);
  for (const auto& one : replicas) {
    progress.replicas[NodeId{one.replica_id}] = {
        .end = one.log_end_offset,
        .lag = one.log_end_offset < 0 ? -1 : end - one.log_end_offset,
        .fetched_ms_ago = one.last_fetch_timestamp < 0 ? -1 : time - one.last_fetch_timestamp};
  }
  return progress;
}

}  // namespace

void Watch::tick(Facts facts, MonotonicTime now) {
  // The voters of a static quorum are not in its log, and need not be in a broker's file.
  if (facts.voters.empty()) facts.voters = quorum_.voters.empty() ? facts_.voters : quorum_.voters;
  facts_ = std::move(facts);
  std::map<NodeId, io::Endpoint> brokers;
  for (const auto& [id, broker] : facts_.image->cluster.brokers) {
    if (const auto address = facts_.way_to_broker(id)) brokers[id] = *address;
  }
  records_.tick(now);
  brokers_.tick(brokers, now);
  controllers_.tick(facts_.controllers, now);
  if (facts_.leader == no_node) quorum_ = {};
  else if (now >= next_description_) ask_quorum(now);
  if (facts_.config->is_broker) {
    log_survey_.tick(facts_, now);
    survey_.tick(facts_, now);
  }
  if (now >= next_count_ && !topics_.holds_for(*facts_.image)) {
    topics_ = TopicHealth::of(facts_);
    next_count_ = now + pause_per_partition * facts_.image->topics.partition_count;
  }
  if (now >= next_diagnosis_ && problems_.update(facts_, topics_, logs(), [this](NodeId id) { return standing(id); }))
    next_diagnosis_ = now + diagnosis_pause_per_partition * facts_.image->topics.partition_count;
}

void Watch::ask_quorum(MonotonicTime now) {
  next_description_ = MonotonicTime::never();
  wire::DescribeQuorumRequest request;
  request.topics.push_back({.topic_name = std::string(metadata_topic_name)});
  request.topics[0].partitions.emplace_back();
  controllers_.ask<wire::DescribeQuorumResponse>(facts_.leader, request, {1}, [this, now](const auto& response) {
    const auto progress = progress_in(response);
    const bool denied = !progress && progress.error().code == ErrorCode::CLUSTER_AUTHORIZATION_FAILED;
    next_description_ = denied ? now + pause_after_refusal : now;
    if (progress) quorum_ = *progress;
    else quorum_ = {.note = fmt::format("The leader did not describe the quorum: {}.", progress.error().message)};
  });
}

Standing Watch::standing(NodeId node) const {
  const Standing* broker = brokers_.standing(node);
  const Standing* controller = controllers_.standing(node);
  if (broker && (!controller || broker->reach >= controller->reach)) return *broker;
  if (controller) return *controller;
  const auto replica = quorum_.replicas.find(node);
  if (replica == quorum_.replicas.end() || replica->second.fetched_ms_ago < 0) return {};
  if (replica->second.fetched_ms_ago > fetch_overdue_ms) return {Reach::silent, "it does not fetch the metadata"};
  return {Reach::responds};
}

}  // namespace castellan::web_ui
