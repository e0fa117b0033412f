// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What kafka-consumer-groups, kafka-share-groups and kafka-streams-groups have in common.

#pragma once

#include <set>

#include "client/admin/groups.h"
#include "tools/admin/table.h"

namespace castellan::cli::admin {

struct GroupKind {
  std::string_view noun;    // "consumer"
  std::string_view types;   // group types, separated by commas
  std::string_view states;  // that they can be in, with commas
};

// Those of all three, and `own`.
std::vector<Option> group_flags(std::initializer_list<Option> own);
inline constexpr Option shift_by_flag{.name = "--shift-by",
                                      .value = "count",
                                      .help = "Moves the offsets by this number. A negative number moves them back."};
inline constexpr Option by_duration_flag{.name = "--by-duration",
                                         .value = "PnDTnHnMnS",
                                         .help = "Resets to the offsets of this long ago, such as PT1H for one hour."};
inline constexpr const char* groups_stay = "Completed changes to groups are not undone; --describe shows them.";

// Takes --timeout too. `needs_mode`: a reset must say --dry-run or --execute.
Result<void> check_group_options(Invocation& run, bool needs_mode);

// On standard output, and with exit code 0, as of Kafka's tools; with --json or under the tool's own name
// on standard error, and with 1.
void print_error(Invocation& run, std::string_view text);
void report_group_error(Invocation& run, const GroupKind& kind, const Error& error);

// In Kafka's order; with --list, as --state and --type say.
Result<std::vector<GroupListing>> groups_of(Invocation& run, const GroupKind& kind);
Json json_of(const GroupListing& group);
Result<void> print_group_list(Invocation& run, const GroupKind& kind);
// --group or --all-groups.
Result<Names> chosen_groups(Invocation& run, const GroupKind& kind);
// By their ids.
Result<std::vector<Group>> describe_chosen(Invocation& run, const GroupKind& kind,
                                           Result<Group> (*describe)(Admin&, const std::string&));

// `delete_one` may refuse. Prints how it went, and returns those that are gone.
Result<Names> delete_chosen(Invocation& run, const GroupKind& kind,
                            const std::function<Result<void>(const std::string&)>& delete_one);

Cell assignment_cell(const std::set<Partition>& partitions, std::string_view if_none);  // "a:0,1;b:0"
Cell coordinator_cell(const Node& node, std::string_view gap = "  ");

// Whether Kafka Streams would give a topic of that application such a name.
bool is_streams_internal(const std::string& topic, const std::string& application);

}  // namespace castellan::cli::admin
