// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// DescribeGroups, ListGroups and DeleteGroups: what tools ask.
#include <algorithm>
#include <set>

#include "common/base/trimmed.h"
#include "common/base/words.h"
#include "coordinator/group/modern/records.h"
#include "coordinator/group/shard.h"

namespace castellan::group {

namespace {

constexpr int16_t version_says_not_found = 6;

std::set<std::string> lower_case_set(const std::vector<std::string>& texts) {
  std::set<std::string> result;
  for (const auto& text : texts) result.insert(words::lower_case(trimmed(text, " \t\r\n")));
  return result;
}

wire::DescribeGroupsResponse describe_classic_groups(const CommittedView& view, const DescribeGroups& describe, int16_t version) {
  wire::DescribeGroupsResponse response;
  for (const std::string& id : describe.groups) {
    auto& answer = response.groups.emplace_back();
    answer.group_id = id;
    const GroupPointer group = view.find(id);
    const ClassicGroup* classic = as_classic(group);
    if (!classic) {
      answer.group_state = "Dead";
      if (version >= version_says_not_found) set_error(answer, check_type(group, id, GroupType::CLASSIC).error());
      continue;
    }
    const bool is_stable = classic->is(ClassicState::STABLE);
    answer.group_state = state_name(classic->state());
    answer.protocol_type = classic->protocol_type().value_or("");
    if (is_stable) answer.protocol_data = classic->protocol().value_or("");
    for (const auto& [member_id, member] : classic->members()) {
      auto& entry = answer.members.emplace_back();
      entry.member_id = member_id;
      entry.group_instance_id = member.instance_id;
      entry.client_id = member.client_id;
      entry.client_host = member.client_host;
      if (is_stable) entry.member_assignment = member.assignment;
      const Bytes* metadata = is_stable && classic->protocol() ? member.metadata(*classic->protocol()) : nullptr;
      if (metadata) entry.member_metadata = *metadata;
    }
  }
  return response;
}

}  // namespace

void Shard::on_describe(const Request& request, const DescribeGroups& describe) {
  auto response = metered(request.memory, [&] { return describe_classic_groups(committed(), describe, request.version); });
  if (!response) return answer(request.token, error_response(describe, request.version, response.error().code));
  answer(request.token, std::move(*response));
}

void Shard::on_list(const Request& request, const wire::ListGroupsRequest& list) {
  const auto states = lower_case_set(list.states_filter);
  const auto types = lower_case_set(list.types_filter);
  wire::ListGroupsResponse response;
  for (const Group* group : committed().groups()) {
    const auto* classic = std::get_if<ClassicGroup>(group);
    const std::string_view state = state_of(*group);
    const GroupType type = type_of(*group);
    // Apache Kafka's filter spells one state in a way of its own.
    if (!states.empty() && !states.contains(words::lower_case(state)) && !(state == "NotReady" && states.contains("not_ready"))) continue;
    if (!types.empty() && !types.contains(std::string(type_name(type)))) continue;
    auto& entry = response.groups.emplace_back();
    entry.group_id = id_of(*group);
    entry.protocol_type = classic ? classic->protocol_type().value_or("") : std::string(type_name(type));
    entry.group_state = state;
    entry.group_type = type_name(type);
  }
  answer(request.token, std::move(response));
}

void Shard::on_delete(const Request& request, const DeleteGroup& remove) {
  const std::string& id = remove.group;
  const GroupPointer group = state_.find(id);
  if (!group || !is_empty(*group))
    return answer_in_order(request.token, request.version, error_response(remove, request.version, group ? ErrorCode::NON_EMPTY_GROUP : ErrorCode::GROUP_ID_NOT_FOUND));
  std::set<OffsetKey> keys;
  if (const TopicOffsets* offsets = state_.offsets().find_group(id))
    for (const auto& [topic, partitions] : *offsets)
      for (const auto& [partition, value] : partitions) keys.insert({id, topic, partition});
  for (OffsetKey& key : state_.offsets().pending_keys(id)) keys.insert(std::move(key));
  Operation operation;
  for (const OffsetKey& key : keys) {
    operation.records.push_back(offset_tombstone(key));
    state_.remove_offset(key, operation.journal);
  }
  note_change(request, id, fmt::format("deletes the group and its {} offset(s)", keys.size()));
  remove_group(id, operation);
  write(std::move(operation), SendReply{request.token, request.version, error_response(remove, request.version, ErrorCode::NONE)});
}

void Shard::remove_group(const std::string& id, Operation& operation) {
  const GroupPointer group = state_.find(id);
  if (ClassicGroup* classic = as_classic(group)) {
    abandon(*classic, ErrorCode::REBALANCE_IN_PROGRESS);
    operation.records.push_back(group_metadata_tombstone(id));
  } else {
    add_tombstones(*as_modern(group), operation.records);
  }
  state_.set_group(id, nullptr, operation.journal);
}

}  // namespace castellan::group
