// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "replica/fetcher/isr_changes.h"

#include "common/base/backoff.h"
#include "common/logging/logger.h"
#include "protocol/wire/messages/alter_partition_request.h"
#include "protocol/wire/messages/alter_partition_response.h"
#include "replica/fetcher/metrics.h"
#include "replica/manager/context.h"
#include "replica/manager/replica_manager.h"

namespace castellan::fetcher {

namespace {

// With the epoch of each member's broker: one that started again since it was in sync is refused (KIP-903).
constexpr int16_t alter_partition_version = 3;
constexpr std::chrono::milliseconds refusal_pause_first{10};
constexpr std::chrono::milliseconds max_refusal_pause{1000};
constexpr size_t partitions_at_once = 10'000;

wire::AlterPartitionRequest request_of(const std::map<TopicIdPartition, partition::AlterPartition>& sent) {
  wire::AlterPartitionRequest request;
  for (const auto& [id, wanted] : sent) {
    if (request.topics.empty() || request.topics.back().topic_id != id.topic.value)
      request.topics.emplace_back().topic_id = id.topic.value;
    auto& to = request.topics.back().partitions.emplace_back();
    to.partition_index = id.index;
    to.leader_epoch = wanted.leader_epoch;
    to.partition_epoch = wanted.partition_epoch;
    to.leader_recovery_state = 0;  // a leader that asks has recovered
    for (const auto& member : wanted.isr)
      to.new_isr_with_epochs.push_back({.broker_id = member.id.value, .broker_epoch = member.broker_epoch});
  }
  return request;
}

}  // namespace

void IsrChanges::ask(const TopicIdPartition& id, partition::AlterPartition wanted) {
  waiting_[id] = std::move(wanted);
  send_soon();
}

void IsrChanges::send_soon() {
  if (std::exchange(busy_, true)) return;
  context_.loop.post([this] { send(); });
}

void IsrChanges::send_in(Duration delay) {
  busy_ = true;
  context_.deadlines.add(context_.now().monotonic + delay, [this] { send(); });
}

void IsrChanges::send() {
  busy_ = false;
  if (waiting_.empty()) return;
  Sent sent;
  while (!waiting_.empty() && sent.size() < partitions_at_once) sent.insert(waiting_.extract(waiting_.begin()));
  auto request = request_of(sent);
  request.broker_id = context_.node_id.value;
  request.broker_epoch = context_.broker_epoch;
  busy_ = true;
  context_.controller.ask<wire::AlterPartitionResponse>(
      request, alter_partition_version,
      [this, sent = std::move(sent)](const auto& response) { on_response(sent, response); });
}

void IsrChanges::on_response(const Sent& sent, const Result<wire::AlterPartitionResponse>& response) {
  if (!response || response->error_code != 0) {
    // No controller, or one that does not know this broker's epoch yet: what is asked for stays the same.
    for (const auto& [id, wanted] : sent) waiting_.try_emplace(id, wanted);
    backoff_ = next_backoff(backoff_, refusal_pause_first, max_refusal_pause);
    return send_in(backoff_);
  }
  std::map<TopicIdPartition, partition::AlterPartitionResult> results;
  for (const auto& topic : response->topics) {
    for (const auto& one : topic.partitions) {
      auto& result = results[{TopicId{topic.topic_id}, one.partition_index}];
      result = {.error = static_cast<ErrorCode>(one.error_code),
                .leader_epoch = one.leader_epoch,
                .partition_epoch = one.partition_epoch};
      for (const int32_t member : one.isr) result.isr.push_back(NodeId{member});
    }
  }
  bool refused = false;
  for (const auto& [id, wanted] : sent) {  // what follows from it is asked for below
    const auto found = results.find(id);
    refused |= found == results.end() || found->second.error != ErrorCode::NONE;
    on_result(id, wanted,
              found == results.end() ? partition::AlterPartitionResult{.error = ErrorCode::UNKNOWN_SERVER_ERROR}
                                     : found->second);
  }
  // A refusal may come again at once: the controller knows of a change that has not come here yet.
  backoff_ = refused ? next_backoff(backoff_, refusal_pause_first, max_refusal_pause) : Duration{};
  if (refused) return send_in(backoff_);
  busy_ = false;
  if (!waiting_.empty()) send_soon();
}

void IsrChanges::on_result(const TopicIdPartition& id, const partition::AlterPartition& asked,
                           const partition::AlterPartitionResult& result) {
  auto* partition = partitions_.hosted(id);
  if (!partition) return;
  if (result.error != ErrorCode::NONE) metrics_.failed_isr_updates.add();
  if (result.error == ErrorCode::FENCED_LEADER_EPOCH && partition->state().is_pending(asked)) on_fenced_leader_epoch();
  partitions_.act(*partition, partition->state().on_altered(context_.now().monotonic, asked, result));
}

void IsrChanges::on_changed(const store::Partition& partition, int growth) {
  if (growth < 0) metrics_.isr_shrinks.add();
  if (growth > 0) metrics_.isr_expands.add();
  std::string members;
  for (const NodeId member : partition.state().isr())
    members += fmt::format("{}{}", members.empty() ? "" : ", ", member);
  logging::server.info("{}: the ISR is now {}", partition.name(), members);
}

}  // namespace castellan::fetcher
