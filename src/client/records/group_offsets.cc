// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "client/records/group_offsets.h"
#include "protocol/wire/messages/offset_commit_request.h"
#include "protocol/wire/messages/offset_commit_response.h"
#include "protocol/wire/messages/offset_fetch_request.h"
#include "protocol/wire/messages/offset_fetch_response.h"

namespace castellan::client::records {

void GroupOffsets::step(const Membership* membership) {
  fetch_missing();
  if (wanted_ && !asking_ && context_.network.due(not_before_)) commit(membership);
}

void GroupOffsets::fetch_missing() {
  using Topic = wire::OffsetFetchRequest::OffsetFetchRequestTopic;
  std::vector<Topic> topics;
  const int64_t number = positions_.next_request();
  Link* link = nullptr;
  for (auto& [name, cursor] : positions_.cursors()) {
    if (cursor.fetched.known() || cursor.seek_time || cursor.request != 0 || !context_.network.due(cursor.not_before))
      continue;
    if (link == nullptr) link = context_.coordinator.link();
    if (link == nullptr) return;
    cursor.request = number;
    entry_of(topics, &Topic::name, name.topic).partition_indexes.push_back(name.index);
  }
  if (link == nullptr) return;
  const wire::OffsetFetchRequest request{
      .group_id = context_.settings.group_id, .topics = std::move(topics), .require_stable = true};
  link->ask(request, {.versions = {7, 7}}, [this, number](const Reply& reply) {
    take_committed(number, reply);
    positions_.finish(number);
  });
}

void GroupOffsets::take_committed(int64_t request, const Reply& reply) {
  if (const ErrorCode error = reply.code<wire::OffsetFetchResponse>(); error != ErrorCode::NONE) {
    if (!context_.coordinator.retries(error)) context_.coordinator.give_up(error);
    return;
  }
  for (const auto& topic : reply.as<wire::OffsetFetchResponse>()->topics) {
    for (const auto& result : topic.partitions) {
      const TopicPartition name{topic.name, result.partition_index};
      Cursor* cursor = positions_.waiting_for(request, name);
      if (cursor == nullptr) continue;
      if (result.error_code != 0) {
        positions_.retry_later(name, *cursor, static_cast<ErrorCode>(result.error_code));
      } else if (result.committed_offset >= 0) {
        cursor->move_to({result.committed_offset, result.committed_leader_epoch});
      } else {
        positions_.reset(*cursor, {ErrorCode::OFFSET_OUT_OF_RANGE,
                                   "Undefined offset with no reset policy for partitions: [" + name.text() + "]"});
      }
    }
  }
}

void GroupOffsets::commit(const Membership* membership) {
  using Request = wire::OffsetCommitRequest;
  Request request{.group_id = context_.settings.group_id};
  for (const auto& [name, cursor] : positions_.cursors()) {
    if (!cursor.processed.known()) continue;
    entry_of(request.topics, &Request::OffsetCommitRequestTopic::name, name.topic)
        .partitions.push_back({.partition_index = name.index,
                               .committed_offset = cursor.processed.offset,
                               .committed_leader_epoch = cursor.processed.epoch,
                               .committed_metadata = ""});
  }
  if (request.topics.empty() || (membership != nullptr && membership->fenced())) {
    wanted_ = false;
    context_.network.wake_at({});
    return take_outcome(request.topics.empty() ? ErrorCode::NONE : ErrorCode::UNKNOWN_MEMBER_ID);
  }
  if (membership != nullptr) {
    if (!membership->can_commit()) return;
    request.generation_id_or_member_epoch = membership->generation();
    request.member_id = membership->member_id();
    request.group_instance_id = context_.settings.instance_id;
  }
  Link* link = context_.coordinator.link();
  if (link == nullptr) return;
  wanted_ = false;
  asking_ = true;
  link->ask(request, {.versions = {7, 9}}, [this](const Reply& reply) {
    ErrorCode error = reply.error;
    if (const auto* response = reply.as<wire::OffsetCommitResponse>()) {
      for (const auto& topic : response->topics) {
        for (const auto& partition : topic.partitions) {
          if (partition.error_code != 0) error = static_cast<ErrorCode>(partition.error_code);
        }
      }
    }
    take_outcome(error);
  });
}

void GroupOffsets::take_outcome(ErrorCode error) {
  asking_ = false;
  outcome_ = {};
  if (error == ErrorCode::NONE) return;
  // A topic that has been deleted must not hold up a rebalance.
  if (error == ErrorCode::STALE_MEMBER_EPOCH ||
      (error != ErrorCode::UNKNOWN_TOPIC_OR_PARTITION && context_.coordinator.retries(error))) {
    wanted_ = true;
    not_before_ = context_.network.after_backoff();
    return;
  }
  outcome_ = fail(error, "Offset commit for group {} failed: {}", context_.settings.group_id, error_name(error));
  context_.network.warn(outcome_.error().message);
}

}  // namespace castellan::client::records
