// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "client/admin/groups.h"

#include <algorithm>

#include "common/base/upper_case.h"
#include "protocol/wire/messages/alter_share_group_offsets_request.h"
#include "protocol/wire/messages/alter_share_group_offsets_response.h"
#include "protocol/wire/messages/consumer_group_describe_request.h"
#include "protocol/wire/messages/consumer_group_describe_response.h"
#include "protocol/wire/messages/consumer_protocol_assignment.h"
#include "protocol/wire/messages/delete_groups_request.h"
#include "protocol/wire/messages/delete_groups_response.h"
#include "protocol/wire/messages/describe_groups_request.h"
#include "protocol/wire/messages/describe_groups_response.h"
#include "protocol/wire/messages/describe_share_group_offsets_request.h"
#include "protocol/wire/messages/describe_share_group_offsets_response.h"
#include "protocol/wire/messages/leave_group_request.h"
#include "protocol/wire/messages/leave_group_response.h"
#include "protocol/wire/messages/list_groups_request.h"
#include "protocol/wire/messages/list_groups_response.h"
#include "protocol/wire/messages/offset_commit_request.h"
#include "protocol/wire/messages/offset_commit_response.h"
#include "protocol/wire/messages/offset_delete_request.h"
#include "protocol/wire/messages/offset_delete_response.h"
#include "protocol/wire/messages/offset_fetch_request.h"
#include "protocol/wire/messages/offset_fetch_response.h"
#include "protocol/wire/messages/share_group_describe_request.h"
#include "protocol/wire/messages/share_group_describe_response.h"

namespace castellan::client::admin {
namespace {

constexpr std::string_view describing_groups = "describeConsumerGroups(api=FIND_COORDINATOR)";
constexpr auto first_group_code = [](const auto& response) { return first_code(response.groups); };

template <class Assignment>
std::set<Partition> partitions_in(const Assignment& assignment) {
  std::set<Partition> partitions;
  for (const auto& topic : assignment.topic_partitions) {
    for (const int32_t index : topic.partitions) partitions.insert({topic.topic_name, index});
  }
  return partitions;
}

Result<Group> describe_modern_group(Admin& admin, const std::string& id) {
  TRY(const auto response,
      admin.ask<wire::ConsumerGroupDescribeResponse>(describing_groups, Route::group(id),
                                                     wire::ConsumerGroupDescribeRequest{{id}}, first_group_code));
  TRY_VOID(first_outcome(response.groups));
  const auto& found = response.groups.front();
  Group group{id, found.group_state, found.assignor_name, admin.responder(), found.group_epoch, found.assignment_epoch};
  for (const auto& one : found.members) {
    group.members.push_back({one.member_id, one.instance_id, one.client_id, one.client_host,
                             partitions_in(one.assignment), partitions_in(one.target_assignment), one.member_epoch});
    if (one.member_type >= 0) group.members.back().upgraded = one.member_type == 1;
  }
  return group;
}

Result<Group> describe_classic_group(Admin& admin, const std::string& id) {
  TRY(const auto response,
      admin.ask<wire::DescribeGroupsResponse>(describing_groups, Route::group(id), wire::DescribeGroupsRequest{{id}},
                                              first_group_code));
  TRY_VOID(first_outcome(response.groups));
  const auto& found = response.groups.front();
  if (!found.protocol_type.empty() && found.protocol_type != "consumer") {
    return fail(ErrorCode::NONE, "java.lang.IllegalArgumentException: GroupId {} is not a consumer group ({}).", id,
                found.protocol_type);
  }
  Group group{id, found.group_state, found.protocol_data, admin.responder()};
  group.has_only_offsets = found.protocol_type.empty();
  for (const auto& one : found.members) {
    group.members.push_back({one.member_id, one.group_instance_id, one.client_id, one.client_host});
    if (one.member_assignment.size() < sizeof(int16_t)) continue;
    wire::Reader reader(BytesView(one.member_assignment).subspan(sizeof(int16_t)));  // all versions begin alike
    TRY(const auto assignment, wire::decode_as<wire::ConsumerProtocolAssignment>(0, reader));
    for (const auto& topic : assignment.assigned_partitions) {
      for (const int32_t index : topic.partitions) group.members.back().assigned.insert({topic.topic, index});
    }
  }
  return group;
}

}  // namespace

Result<std::vector<GroupListing>> list_groups(Admin& admin, const Names& states, const Names& types) {
  TRY(const Ids brokers, admin.node_ids());
  std::vector<GroupListing> groups;
  std::set<std::string> seen;  // a group that moves may be named by two
  for (const int32_t broker : brokers) {
    const auto ask = [&](const Names& wanted) {
      return admin.ask<wire::ListGroupsResponse>("listGroups",
                                                 admin.options().controllers ? Route::broker() : Route::node(broker),
                                                 wire::ListGroupsRequest{states, wanted}, top_code);
    };
    auto response = ask(types);
    // A server that knows no types has classic groups alone.
    if (!response && response.error().code == ErrorCode::UNSUPPORTED_VERSION && std::ranges::contains(types, "Classic"))
      response = ask({});
    if (!response) return unexpected(response.error());
    TRY_VOID(outcome(response->error_code));
    for (auto& one : response->groups) {
      one.group_type.replace(0, 1, upper_case(one.group_type.substr(0, 1)));
      if (seen.insert(one.group_id).second)
        groups.push_back({one.group_id, one.protocol_type, one.group_state, one.group_type});
    }
  }
  return groups;
}

Result<Group> describe_consumer_group(Admin& admin, const std::string& id) {
  auto modern = describe_modern_group(admin, id);
  const ErrorCode code = modern ? ErrorCode::NONE : modern.error().code;
  if (code != ErrorCode::GROUP_ID_NOT_FOUND && code != ErrorCode::UNSUPPORTED_VERSION) return modern;
  auto classic = describe_classic_group(admin, id);
  return !classic && classic.error().code == code ? modern : classic;
}

Result<GroupOffsets> committed_offsets(Admin& admin, const std::string& id) {
  const wire::OffsetFetchRequest request{.group_id = id, .topics = std::nullopt};
  TRY(const auto response, admin.ask<wire::OffsetFetchResponse>("offsetFetch", Route::group(id), request, top_code));
  TRY_VOID(outcome(response.error_code));
  GroupOffsets offsets;
  for (const auto& topic : response.topics) {
    for (const auto& one : topic.partitions) {
      if (one.error_code == 0)
        offsets[{topic.name, one.partition_index}] = {if_known(one.committed_offset),
                                                      if_known(one.committed_leader_epoch)};
    }
  }
  return offsets;
}

Result<void> commit_offsets(Admin& admin, const std::string& id, const Offsets& offsets) {
  if (offsets.empty()) return {};
  wire::OffsetCommitRequest request{.group_id = id};
  for (const auto& [partition, offset] : offsets)
    entry_for(request.topics, partition.topic).partitions.push_back({partition.index, offset});
  const auto code_of = [](const wire::OffsetCommitResponse& response) -> int16_t {
    for (const auto& topic : response.topics) {
      for (const auto& one : topic.partitions) {
        if (one.error_code != 0) return one.error_code;
      }
    }
    return 0;
  };
  TRY(const auto response, admin.ask<wire::OffsetCommitResponse>("offsetCommit", Route::group(id), request, code_of));
  return outcome(code_of(response));
}

Result<std::map<Partition, Error>> delete_offsets(Admin& admin, const std::string& id,
                                                  const std::set<Partition>& partitions) {
  wire::OffsetDeleteRequest request{.group_id = id};
  for (const Partition& partition : partitions)
    entry_for(request.topics, partition.topic).partitions.push_back({partition.index});
  TRY(const auto response, admin.ask<wire::OffsetDeleteResponse>("offsetDelete", Route::group(id), request, top_code));
  TRY_VOID(outcome(response.error_code));
  std::map<Partition, Error> errors;
  for (const auto& topic : response.topics) {
    for (const auto& one : topic.partitions) {
      if (const auto done = outcome(one.error_code); !done) errors[{topic.name, one.partition_index}] = done.error();
    }
  }
  return errors;
}

Result<void> remove_members(Admin& admin, const Group& group) {
  wire::LeaveGroupRequest request{.group_id = group.id};
  for (const GroupMember& one : group.members)
    request.members.push_back({one.instance_id ? "" : one.id, one.instance_id, "member was removed by an admin"});
  TRY(const auto response,
      admin.ask<wire::LeaveGroupResponse>("leaveGroup", Route::group(group.id), request, top_code));
  for (const auto& one : response.members) {
    if (one.error_code != static_cast<int16_t>(ErrorCode::UNKNOWN_MEMBER_ID)) TRY_VOID(outcome(one.error_code));
  }
  return outcome(response.error_code);
}

Result<Group> describe_share_group(Admin& admin, const std::string& id) {
  TRY(const auto response,
      admin.ask<wire::ShareGroupDescribeResponse>("describeShareGroups", Route::group(id),
                                                  wire::ShareGroupDescribeRequest{{id}}, first_group_code));
  TRY_VOID(first_outcome(response.groups));
  const auto& found = response.groups.front();
  Group group{id, found.group_state, found.assignor_name, admin.responder(), found.group_epoch, found.assignment_epoch};
  for (const auto& one : found.members) {
    group.members.push_back(
        {one.member_id, {}, one.client_id, one.client_host, partitions_in(one.assignment), {}, one.member_epoch});
  }
  return group;
}

Result<GroupOffsets> share_offsets(Admin& admin, const std::string& id) {
  wire::DescribeShareGroupOffsetsRequest request;
  request.groups.push_back({id, std::nullopt});
  TRY(const auto response, admin.ask<wire::DescribeShareGroupOffsetsResponse>(
                               "describeShareGroupOffsets", Route::group(id), request, first_group_code));
  TRY_VOID(first_outcome(response.groups));
  GroupOffsets offsets;
  for (const auto& topic : response.groups.front().topics) {
    for (const auto& one : topic.partitions) {
      if (one.error_code != 0) continue;
      GroupOffset& offset = offsets[{topic.topic_name, one.partition_index}];
      if (one.start_offset >= 0) offset = {one.start_offset, if_known(one.leader_epoch), if_known(one.lag)};
    }
  }
  return offsets;
}

Result<void> alter_share_offsets(Admin& admin, const std::string& id, const Offsets& offsets) {
  using Entry = wire::AlterShareGroupOffsetsRequest::AlterShareGroupOffsetsRequestTopic;
  wire::AlterShareGroupOffsetsRequest request{.group_id = id};
  for (const auto& [partition, offset] : offsets)
    entry_for(request.topics, partition.topic, &Entry::topic_name).partitions.push_back({partition.index, offset});
  TRY(const auto response,
      admin.ask<wire::AlterShareGroupOffsetsResponse>("alterShareGroupOffsets", Route::group(id), request, top_code));
  TRY_VOID(outcome(response.error_code, response.error_message));
  for (const auto& topic : response.responses) TRY_VOID(each_outcome(topic.partitions));
  return {};
}

Result<void> delete_group(Admin& admin, const std::string& id) {
  TRY(const auto response,
      admin.ask<wire::DeleteGroupsResponse>("deleteGroups", Route::group(id), wire::DeleteGroupsRequest{{id}},
                                            [](const auto& response) { return first_code(response.results); }));
  return first_outcome(response.results);
}

}  // namespace castellan::client::admin
