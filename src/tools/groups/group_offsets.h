// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// --reset-offsets and --delete-offsets, for groups of any kind.

#pragma once

#include "tools/groups/group_tool.h"

namespace castellan::cli::admin {

// Parses values such as "topic" and "topic:0,1".
Result<Partitions> named_partitions(Invocation& run, const Names& topics);
// They exist, and have leaders.
Result<void> check_resettable(Invocation& run, const Partitions& partitions);

// The time that --to-datetime or --by-duration mean; not before 1970, as negative times mean other things.
Result<int64_t> reset_time(const Invocation& run);

struct Reset {
  std::string group;
  Offsets offsets = {};
  Partitions order = {};  // to print them in
};

// Where --to-earliest and its like lead, within what the partitions have. --from-file names its own partitions.
Result<Reset> plan_reset(Invocation& run, const std::string& group, const Partitions& partitions,
                         const GroupOffsets& current);
// Returns whether to send the reset. Under the tool's own name an empty one is not sent, because it can create a group.
bool is_to_be_applied(const Invocation& run, const Reset& reset);
// Says under the tool's own name that a reset has created the group, whose id may be mistyped.
void report_new_group(Invocation& run, const std::string& group);
// Says so, if the group has members.
bool refuse_active(Invocation& run, const std::string& group, const std::string& state);
// As CSV with --export. `table` has the columns group, topic, partition and offset.
void print_resets(Invocation& run, const std::vector<Reset>& resets, Table& table);
void print_resets(Invocation& run, const std::vector<Reset>& resets);

// `topics` as for named_partitions().
Result<void> delete_group_offsets(Invocation& run, const std::string& group, const Names& topics);

}  // namespace castellan::cli::admin
