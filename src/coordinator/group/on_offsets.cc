// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// OffsetCommit, OffsetFetch and OffsetDelete. Whether a topic exists has been checked before (coordinator/group/coordinator.h).
#include <algorithm>

#include "common/base/saturating.h"
#include "coordinator/group/modern/offset_rules.h"
#include "coordinator/group/shard.h"
#include "coordinator/runtime/partitioner.h"

namespace castellan::group {

namespace {

constexpr int16_t version_knows_member_epochs = 9;
constexpr int16_t transactional_version_knows_member_epochs = 6;

using FetchedGroup = wire::OffsetFetchResponse::OffsetFetchResponseGroup;
using FetchedPartition = wire::OffsetFetchResponse::OffsetFetchResponsePartitions;

FetchedPartition fetched(int32_t partition, const OffsetAndMetadata* value, ErrorCode error = ErrorCode::NONE) {
  FetchedPartition result;
  result.partition_index = partition;
  result.committed_offset = value ? value->offset : -1;
  result.committed_leader_epoch = value ? value->leader_epoch : -1;
  result.metadata.emplace(value ? std::string_view(value->metadata) : "");
  result.error_code = static_cast<int16_t>(error);
  return result;
}

// A topic that was deleted and made again has the name but not the offsets.
bool is_of_topic(const OffsetAndMetadata& value, const Uuid& topic_id) {
  return value.topic_id.is_zero() || topic_id.is_zero() || value.topic_id == topic_id;
}

}  // namespace

ErrorCode Shard::validate_commit(const Request& request, const wire::OffsetCommitRequest& commit, bool is_transactional) {
  const bool knows_epochs = request.version >= (is_transactional ? transactional_version_knows_member_epochs : version_knows_member_epochs);
  const bool names_nobody = commit.generation_id_or_member_epoch < 0 && commit.member_id.empty() && !commit.group_instance_id;
  const GroupPointer group = state_.find(commit.group_id);
  const int32_t generation = commit.generation_id_or_member_epoch;
  if (!group) {
    if (generation < 0) return ErrorCode::NONE;  // a consumer that assigns its partitions itself
    return knows_epochs ? ErrorCode::GROUP_ID_NOT_FOUND : ErrorCode::ILLEGAL_GENERATION;
  }
  if (const ModernGroup* modern = as_modern(group)) {
    if (modern->type == GroupType::SHARE) return ErrorCode::GROUP_ID_NOT_FOUND;
    if (generation < 0 && modern->members.empty()) return ErrorCode::NONE;
    if (is_transactional && names_nobody) return ErrorCode::NONE;
    const ErrorCode error = check_committer(*modern, commit);
    if (error == ErrorCode::UNKNOWN_MEMBER_ID) return error;
    if (is_transactional) return error == ErrorCode::NONE || knows_epochs ? error : ErrorCode::ILLEGAL_GENERATION;
    if (request.version < version_knows_member_epochs && !modern->member(commit.member_id)->profile.classic)
      return ErrorCode::UNSUPPORTED_VERSION;
    return error;
  }
  ClassicGroup& classic = *as_classic(group);
  if (generation < 0 && classic.is(ClassicState::EMPTY)) return ErrorCode::NONE;
  // A producer need not know whose offsets it sends (before KIP-447 it could not say).
  if (names_nobody) return is_transactional ? ErrorCode::NONE : ErrorCode::UNKNOWN_MEMBER_ID;
  if (const ErrorCode error = classic.validate_member(commit.member_id, commit.group_instance_id); error != ErrorCode::NONE) return error;
  if (generation != classic.generation()) return ErrorCode::ILLEGAL_GENERATION;
  if (!is_transactional && classic.is(ClassicState::COMPLETING_REBALANCE)) return ErrorCode::REBALANCE_IN_PROGRESS;
  return ErrorCode::NONE;
}

void Shard::on_offset_commit(const Request& request, const wire::OffsetCommitRequest& commit, const std::optional<runtime::Transactional>& transaction) {
  if (const ErrorCode error = validate_commit(request, commit, transaction.has_value()); error != ErrorCode::NONE)
    return answer(request.token, error_response(commit, request.version, error));

  if (commit.generation_id_or_member_epoch < 0 && !transaction) note_offset_resets(request, commit);
  GroupPointer group = state_.find(commit.group_id);
  Operation operation;
  operation.transactional = transaction;
  if (!group) state_.set_group(commit.group_id, std::make_shared<Group>(ClassicGroup(commit.group_id, wall_ms())), operation.journal);
  if (ClassicGroup* classic = as_classic(group); classic && !transaction) {
    // A commit is a sign of life.
    if (const ClassicMember* member = classic->member(commit.member_id)) schedule_heartbeat(*classic, *member);
  }
  wire::OffsetCommitResponse response;
  for (const auto& topic : commit.topics) {
    auto& answer = response.topics.emplace_back();
    answer.name = topic.name;
    answer.topic_id = topic.topic_id;
    for (const auto& partition : topic.partitions) {
      auto& result = answer.partitions.emplace_back();
      result.partition_index = partition.partition_index;
      const std::string metadata = partition.committed_metadata.value_or("");
      if (runtime::java_string_length(metadata) > static_cast<size_t>(configuration_.metadata_size_max)) {
        result.error_code = static_cast<int16_t>(ErrorCode::OFFSET_METADATA_TOO_LARGE);
        continue;
      }
      OffsetAndMetadata value;
      value.offset = partition.committed_offset;
      value.leader_epoch = partition.committed_leader_epoch;
      value.metadata = metadata;
      value.commit_timestamp = wall_ms();
      if (commit.retention_time_ms != -1) value.expire_timestamp = saturating_add(wall_ms(), commit.retention_time_ms);
      value.topic_id = topic.topic_id;
      const OffsetKey key{commit.group_id, topic.name, partition.partition_index};
      operation.records.push_back(offset_commit_record(key, value));
      ++activity_.offset_commits;
      state_.commit_offset(transaction ? transaction->producer_id : -1, key, std::move(value), operation.journal);
    }
  }
  write(std::move(operation), SendReply{request.token, request.version, std::move(response)});
}

void Shard::on_end_transaction(const Request& request, const runtime::Transactional& transaction) {
  CHECK(transaction.marker.has_value());
  Operation operation;
  operation.transactional = transaction;
  state_.end_transaction(transaction.producer_id, transaction.marker->commit, operation.journal);
  write(std::move(operation), SendReply{request.token, request.version, TransactionEnded{}});
}

void Shard::on_offset_fetch(const Request& request, const OffsetFetch& fetch) {
  const auto& asked = fetch.group;
  // Stable offsets are read from the latest state and answered once that is committed; others from what is committed now.
  const bool stable = fetch.require_stable;
  static const Uncommitted no_changes;
  const CommittedView view = stable ? CommittedView(state_, no_changes) : committed();
  const GroupPointer group = view.find(asked.group_id);
  bool is_known = group != nullptr;
  if (const ModernGroup* modern = as_modern(group)) {
    if (modern->type == GroupType::SHARE) {
      is_known = false;
    } else if (asked.member_id || asked.member_epoch >= 0) {
      const ErrorCode error = check_member_epoch(*modern, asked.member_id.value_or(""), asked.member_epoch);
      if (error != ErrorCode::NONE) return answer(request.token, error_response(fetch, request.version, error));
    }
  }
  auto response = metered(request.memory, [&] {
    FetchedGroup result;
    result.group_id = asked.group_id;
    const auto result_of = [&](const OffsetKey& key, const OffsetAndMetadata* value) {
      if (stable && is_known && state_.offsets().has_pending(key)) return fetched(key.partition, nullptr, ErrorCode::UNSTABLE_OFFSET_COMMIT);
      return fetched(key.partition, value && is_about_to_be_removed(key, *value) ? nullptr : value);
    };
    if (asked.topics) {
      for (const auto& topic : *asked.topics) {
        auto& answer = result.topics.emplace_back();
        answer.name = topic.name;
        answer.topic_id = topic.topic_id;
        answer.partitions.reserve(topic.partition_indexes.size());
        OffsetKey key{asked.group_id, topic.name, 0};
        for (const int32_t partition : topic.partition_indexes) {
          key.partition = partition;
          const auto value = is_known ? view.offset(key) : std::nullopt;
          answer.partitions.push_back(result_of(key, value && is_of_topic(*value, topic.topic_id) ? &*value : nullptr));
        }
      }
    } else if (is_known) {
      TopicOffsets copy;
      for (const auto& [topic, partitions] : view.offsets_of(asked.group_id, copy)) {
        auto& answer = result.topics.emplace_back();
        answer.name = topic;
        answer.partitions.reserve(partitions.size());
        OffsetKey key{asked.group_id, topic, 0};
        for (const auto& [partition, value] : partitions) {
          key.partition = partition;
          answer.partitions.push_back(result_of(key, &value));
        }
      }
    }
    return result;
  });
  if (!response) return answer(request.token, error_response(fetch, request.version, response.error().code));
  if (stable) answer_in_order(request.token, request.version, std::move(*response));
  else answer(request.token, std::move(*response));
}

void Shard::on_offset_delete(const Request& request, const wire::OffsetDeleteRequest& remove) {
  const GroupPointer group = state_.find(remove.group_id);
  const ClassicGroup* classic = as_classic(group);
  const ModernGroup* modern = as_modern(group);
  ErrorCode error = ErrorCode::NONE;
  if (!group || (modern && modern->type == GroupType::SHARE)) error = ErrorCode::GROUP_ID_NOT_FOUND;
  else if (classic && !classic->is(ClassicState::EMPTY) && !classic->uses_consumer_protocol()) error = ErrorCode::NON_EMPTY_GROUP;
  if (error != ErrorCode::NONE) return answer(request.token, error_response(remove, request.version, error));

  Operation operation;
  wire::OffsetDeleteResponse response;
  std::vector<std::string> deleted;
  for (const auto& topic : remove.topics) {
    auto& answer = response.topics.emplace_back();
    answer.name = topic.name;
    const bool subscribed = classic ? classic->is_subscribed_to(topic.name) : modern->is_subscribed_to(topic.name);
    for (const auto& partition : topic.partitions) {
      auto& result = answer.partitions.emplace_back();
      result.partition_index = partition.partition_index;
      if (subscribed) {
        result.error_code = static_cast<int16_t>(ErrorCode::GROUP_SUBSCRIBED_TO_TOPIC);
        continue;
      }
      const OffsetKey key{remove.group_id, topic.name, partition.partition_index};
      if (!state_.offsets().find(key) && !state_.offsets().has_pending(key)) continue;
      operation.records.push_back(offset_tombstone(key));
      ++activity_.offset_deletions;
      deleted.push_back(fmt::format("{}-{}", key.topic, key.partition));
      state_.remove_offset(key, operation.journal);
    }
  }
  if (!deleted.empty()) note_change(request, remove.group_id, fmt::format("deletes the offsets of {}", first_of(deleted, 20)));
  write(std::move(operation), SendReply{request.token, request.version, std::move(response)});
}

}  // namespace castellan::group
