// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/groups/group_offsets.h"

#include <set>

#include "client/admin/topics.h"
#include "common/base/parse_number.h"
#include "common/base/saturating.h"
#include "tools/groups/reset_inputs.h"
#include "tools/usage/point_in_time.h"
#include "tools/usage/quantities.h"

namespace castellan::cli::admin {
namespace {

Result<Offsets> within_logs(Invocation& run, Offsets wanted) {
  TRY(const Offsets starts, offsets_at(run.admin(), keys_in(wanted), time_earliest));
  TRY(const Offsets ends, offsets_at(run.admin(), keys_in(wanted), time_latest));
  for (auto& [partition, offset] : wanted) {
    const int64_t possible = std::min(std::max(offset, starts.at(partition)), ends.at(partition));
    if (possible == offset) continue;
    run.warn("WARN New offset ({}) is {} offset for topic partition {}. Value will be set to {}.\n", offset,
             possible < offset ? "higher than latest" : "lower than earliest", partition.text(), possible);
    offset = possible;
  }
  return wanted;
}

Result<Offsets> offsets_by_time(Invocation& run, const Partitions& partitions) {
  TRY(const int64_t time, reset_time(run));
  // The ends first: a record that comes between the two questions is not skipped.
  TRY(const Offsets ends, offsets_at(run.admin(), partitions, time_latest));
  TRY(Offsets offsets, offsets_at(run.admin(), partitions, time));
  Partitions without = partitions;
  std::erase_if(without, [&](const Partition& partition) { return offsets[partition] >= 0; });
  for (const Partition& partition : hash_order(without)) {
    run.print("\nWarn: Partition {} from topic {} is empty. Falling back to latest known offset.\n", partition.index,
              partition.topic);
    offsets[partition] = ends.at(partition);
  }
  return offsets;
}

// A file has many lines: the error says which topic is meant.
Result<void> check_planned_topics(Admin& admin, const Partitions& partitions) {
  TRY(const Topics topics, some_topics(admin, topics_of(partitions)));
  for (const Partition& partition : partitions) {
    const auto found = topics.outcome_of(partition.topic);
    if (found || found.error().code != ErrorCode::UNKNOWN_TOPIC_OR_PARTITION) continue;
    return mistake(
        "java.util.concurrent.ExecutionException: {}: Failed to fetch metadata for partition {} because metadata for "
        "topic `{}` could not be found",
        client::exception_class(found.error().code), partition.text(), partition.topic);
  }
  return {};
}

Result<Offsets> offsets_by_file(Invocation& run, const std::string& group) {
  auto read = read_offsets_csv(run.value("from-file"),
                               run.given.values("group").size() == 1 ? std::optional(group) : std::nullopt);
  // This is the only error in the file for which Kafka's tool exits with 1.
  if (!read && read.error().code == ErrorCode::OFFSET_OUT_OF_RANGE) return run.usage(read.error().message);
  TRY(auto groups, std::move(read));
  if (!groups.contains(group)) print_error(run, fmt::format("No reset plan for group {} found.", group));
  TRY_VOID(check_planned_topics(run.admin(), keys_in(groups[group])));
  TRY_VOID(check_resettable(run, keys_in(groups[group])));
  return within_logs(run, groups[group]);
}

Result<Offsets> new_offsets(Invocation& run, const Partitions& partitions, const GroupOffsets& current) {
  if (run.given.count({"to-datetime", "by-duration"}) > 0) return offsets_by_time(run, partitions);
  if (run.has("to-earliest")) return offsets_at(run.admin(), partitions, time_earliest);
  TRY(Offsets offsets, offsets_at(run.admin(), partitions, time_latest));
  if (run.has("to-latest")) return offsets;
  if (run.given.count({"to-offset", "shift-by", "to-current"}) == 0) {
    return run.usage(
        "Option '[reset-offsets]' requires one of the following scenarios: [[to-offset], [shift-by], [to-datetime], "
        "[by-duration], [to-earliest], [to-latest], [to-current], [from-file]]");
  }
  TRY(const int64_t number,
      run.given.long_number(run.has("shift-by") ? FlagName("shift-by") : FlagName("to-offset"), 0));
  for (const Partition& partition : partitions) {
    const int64_t now = current.contains(partition) ? current.at(partition).offset.value_or(-1) : -1;
    if (run.has("to-offset")) offsets[partition] = number;
    else if (now >= 0) offsets[partition] = saturating_add(now, number);
    else if (run.has("shift-by"))
      return run.usage(fmt::format("Cannot shift offset for partition {} since there is no current committed offset",
                                   partition.text()));
  }
  return run.has("to-current") ? offsets : within_logs(run, offsets);
}

// Accepts PT1H, and under the tool's own name also 1h.
Result<int64_t> reset_duration(const Invocation& run, const std::string& text) {
  auto duration = parse_duration(text);
  if (duration || !run.is_native()) return duration;
  if (!parse_number<int64_t>(text)) duration = usage::parse_long_time(text, std::chrono::milliseconds(1));
  if (!duration) return mistake("--by-duration: '{}' is not a duration such as 30m, 1h, 7d or PT1H30M", text);
  return duration;
}

void print_deletion_verdict(Invocation& run, const std::string& group, ErrorCode code) {
  switch (code) {
    case ErrorCode::NONE: return run.print("Request succeeded for deleting offsets from group {}.\n", group);
    case ErrorCode::INVALID_GROUP_ID:
    case ErrorCode::GROUP_ID_NOT_FOUND:
    case ErrorCode::GROUP_AUTHORIZATION_FAILED:
    case ErrorCode::NON_EMPTY_GROUP: return print_error(run, client::usual_text(code));
    case ErrorCode::GROUP_SUBSCRIBED_TO_TOPIC:
    case ErrorCode::TOPIC_AUTHORIZATION_FAILED:
    case ErrorCode::UNKNOWN_TOPIC_OR_PARTITION:
      return print_error(run, "Encountered some partition-level error, see the follow-up details.");
    default: return print_error(run, fmt::format("Encountered some unknown error: {}", error_name(code)));
  }
}

}  // namespace

Result<Partitions> named_partitions(Invocation& run, const Names& topics) {
  Partitions partitions;
  Names whole;
  for (const std::string& text : topics) {
    if (!text.contains(':')) {
      whole.push_back(text);
      continue;
    }
    const Names parts = split(text, ':');
    if (parts.size() != 2)
      return run.usage(fmt::format("Invalid topic arg '{}', expected topic name and partitions", text));
    for (const std::string& word : split(parts[1], ',')) {
      const auto index = integer(word);
      if (!index) return run.usage(fmt::format("Invalid partition '{}' specified in topic arg '{}''", word, text));
      partitions.push_back({parts[0], *index});
    }
  }
  TRY(const Topics found, some_topics(run.admin(), whole));
  for (const std::string& name : whole) {
    const auto known = found.outcome_of(name);
    if (run.is_native() && !known && known.error().code == ErrorCode::UNKNOWN_TOPIC_OR_PARTITION)
      return fail(known.error(), "Topic '{}' does not exist.", name);
  }
  TRY_VOID(found.all_found());
  for (const std::string& name : described_order(whole)) {
    for (const Partition& partition : found.partitions_of(name)) partitions.push_back(partition);
  }
  return partitions;
}

Result<void> check_resettable(Invocation& run, const Partitions& partitions) {
  Admin& admin = run.admin();
  TRY(const Topics topics, some_topics(admin, topics_of(partitions)));
  if (const auto found = topics.all_found(); !found)
    return mistake("java.util.concurrent.ExecutionException: {}", run.text_of(found.error()));
  Partitions missing, leaderless;
  for (const Partition& partition : partitions) {
    const PartitionState* state = topics.find(partition);
    if (!state || state->leader < 0) (state ? leaderless : missing).push_back(partition);
  }
  if (!missing.empty()) return mistake("The partitions \"{}\" do not exist", joined(missing));
  if (!leaderless.empty()) return mistake("The partitions \"{}\" have no leader", joined(leaderless));
  return {};
}

Result<int64_t> reset_time(const Invocation& run) {
  const bool ago = run.has("by-duration");
  if (!ago && run.is_native() && !parse_datetime(run.value("to-datetime")))
    return usage::parse_point_in_time(run.value("to-datetime"), run.environment.clock.wall().milliseconds);
  TRY(const int64_t given,
      ago ? reset_duration(run, run.value("by-duration")) : parse_datetime(run.value("to-datetime")));
  return std::max<int64_t>(0, ago ? run.environment.clock.wall().milliseconds - given : given);
}

Result<Reset> plan_reset(Invocation& run, const std::string& group, const Partitions& partitions,
                         const GroupOffsets& current) {
  if (run.is_native() && partitions.empty() && run.has("all-topics") && !run.has("all-groups"))
    print_error(run,
                fmt::format("Group '{}' does not exist or has no offsets, so --all-topics selects nothing.", group));
  TRY_VOID(check_resettable(run, partitions));
  TRY(const Offsets offsets,
      run.has("from-file") ? offsets_by_file(run, group) : new_offsets(run, partitions, current));
  return Reset{group, offsets, hash_order(run.has("from-file") ? keys_in(offsets) : partitions)};
}

bool is_to_be_applied(const Invocation& run, const Reset& reset) {
  return run.has("execute") && !(run.is_native() && reset.offsets.empty());
}

void report_new_group(Invocation& run, const std::string& group) {
  if (run.is_native()) run.warn("Group '{}' did not exist. The reset has created it.\n", run.for_message(group));
}

bool refuse_active(Invocation& run, const std::string& group, const std::string& state) {
  if (state == "Empty" || state == "Dead") return false;
  print_error(run,
              fmt::format("Assignments can only be reset if the group '{}' is inactive, but the current state is {}.",
                          group, state));
  return true;
}

void print_resets(Invocation& run, const std::vector<Reset>& resets, Table& table) {
  std::string csv;
  for (const Reset& reset : resets) {
    for (const Partition& partition : reset.order) {
      table.add({reset.group, partition.topic, partition.index, reset.offsets.at(partition)});
      if (run.given.values("group").size() != 1) csv += csv_field(run.for_output(reset.group)) + ",";
      csv += fmt::format("{},{},{}\n", csv_field(partition.topic), partition.index, reset.offsets.at(partition));
    }
  }
  if (resets.empty() || (run.has("export") && !run.json())) run.print("{}\n", csv);
  else table.print(run);
}

void print_resets(Invocation& run, const std::vector<Reset>& resets) {
  size_t width = 15;
  for (const Reset& reset : resets) width = std::max(width, width_of(reset.group));
  Table table{{"GROUP", width}, {"TOPIC", 15}, {"PARTITION", 10}, {"NEW-OFFSET", 0, Column::fixed}};
  print_resets(run, resets, table);
}

Result<void> delete_group_offsets(Invocation& run, const std::string& group, const Names& topics) {
  std::set<Partition> partitions;
  std::map<Partition, std::string> statuses;
  for (const std::string& topic : topics) {
    const auto named = named_partitions(run, {topic});
    if (named) partitions.insert(named->begin(), named->end());
    else if (topic.contains(':') || named.error().code == ErrorCode::REQUEST_TIMED_OUT)
      return unexpected(named.error());
    else statuses[{topic, -1}] = "Error: " + run.text_of(named.error());
  }
  const auto errors = delete_offsets(run.admin(), group, partitions);
  print_deletion_verdict(run, group,
                         !errors           ? errors.error().code
                         : errors->empty() ? ErrorCode::NONE
                                           : errors->begin()->second.code);
  for (const Partition& one : partitions) {
    statuses[one] = errors && !errors->contains(one)
                        ? "Successful"
                        : "Error: " + run.text_of(errors ? errors->at(one) : errors.error());
  }
  std::multimap<std::string, Partition> by_text;
  for (const auto& [one, status] : statuses) {
    by_text.emplace(one.topic + std::to_string(one.index), one);
    if (status != "Successful") run.note_failure();
  }
  Table table{{"TOPIC", 15}, {"PARTITION", 10}, {"STATUS", 15, Column::fixed}};
  for (const auto& [text, one] : by_text) table.add({one.topic, if_known(one.index), statuses[one]});
  table.print(run);
  return {};
}

}  // namespace castellan::cli::admin
