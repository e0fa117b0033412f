// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A streams group (KIP-1071) as its coordinator describes it, and kafka-streams-groups --describe.

#pragma once

#include "protocol/wire/messages/streams_group_describe_response.h"
#include "tools/groups/group_tool.h"

namespace castellan::cli::admin {

using StreamsGroup = wire::StreamsGroupDescribeResponse::DescribedGroup;

// GROUP_ID_NOT_FOUND.
Result<StreamsGroup> describe_streams_group(Invocation& run, const std::string& id);
std::span<const wire::StreamsGroupDescribeResponse::Subtopology> subtopologies_of(const StreamsGroup& group);
// Whether it is an input topic or a repartition topic of the topology.
bool reads_topic(const StreamsGroup& group, const std::string& topic);

Result<void> print_streams_group(Invocation& run, const std::string& id);

}  // namespace castellan::cli::admin
