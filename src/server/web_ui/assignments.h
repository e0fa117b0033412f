// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The partitions that a member owns, from the description of each kind of group. Partitions that the metadata lacks are
// left out, because the leader of a classic group may write anything into an assignment. Pure.

#pragma once

#include <set>

#include "metadata/image/image.h"
#include "protocol/wire/messages/describe_groups_response.h"
#include "protocol/wire/messages/streams_group_describe_response.h"

namespace castellan::web_ui {

// By topic name. The names are views of those in the image.
using Assignment = std::map<std::string_view, std::set<int32_t>>;

void assign(Assignment& to, const image::Image& image, const std::string& topic, std::span<const int32_t> partitions);

// Empty unless the protocol type is "consumer".
Assignment assignment_of(const image::Image& image, const wire::DescribeGroupsResponse::DescribedGroup& group,
                         const wire::DescribeGroupsResponse::DescribedGroupMember& member);
// The input partitions of its active tasks.
Assignment assignment_of(const image::Image& image, const wire::StreamsGroupDescribeResponse::DescribedGroup& group,
                         const wire::StreamsGroupDescribeResponse::Member& member);
// Returns the assignment of a member of a consumer group or a share group.
template <class Described, class Member>
Assignment assignment_of(const image::Image& image, const Described& /*group*/, const Member& member) {
  Assignment assignment;
  for (const auto& one : member.assignment.topic_partitions) assign(assignment, image, one.topic_name, one.partitions);
  return assignment;
}

}  // namespace castellan::web_ui
