// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// kafka-get-offsets.

#include <algorithm>

#include "client/admin/offsets.h"
#include "client/admin/topics.h"
#include "common/base/parse_number.h"
#include "tools/admin/invocation.h"
#include "tools/admin/topic_filter.h"

namespace castellan::cli::admin {
namespace {

struct PartitionRule {
  TopicFilter topics;
  int64_t start = 0;
  int64_t end = INT64_MAX;
  Ids only = {};

  bool matches(const Partition& partition) const {
    return start <= partition.index && partition.index < end && (only.empty() || contains(only, partition.index)) &&
           topics.matches(partition.topic);
  }
};

// "PATTERN", "PATTERN:3", "PATTERN:1-4"; each part may be empty.
Result<PartitionRule> partition_rule(const std::string& text) {
  const size_t colon = text.find(':');
  const std::string pattern = text.substr(0, colon), range = colon == std::string::npos ? "" : text.substr(colon + 1);
  if (range.find_first_not_of("0123456789-") != std::string::npos || std::ranges::count(range, '-') > 1)
    return mistake("Invalid rule specification: {}", text);
  PartitionRule rule;
  TRY(rule.topics, TopicFilter::parse(pattern.empty() ? ".*" : pattern));
  if (range.empty()) return rule;
  const size_t dash = range.find('-');
  TRY(rule.start, dash == 0 ? 0 : integer(range.substr(0, dash)));
  if (dash == std::string::npos) {
    rule.end = rule.start + 1;
  } else if (!range.ends_with('-')) {
    TRY(rule.end, integer(range.substr(dash + 1)));
  }
  return rule;
}

Result<std::vector<PartitionRule>> partition_rules(const Invocation& run) {
  std::vector<PartitionRule> rules;
  if (run.has("topic-partitions")) {
    if (run.given.count({"topic", "partitions"}) > 0)
      return mistake("--topic-partitions cannot be used with --topic or --partitions");
    for (const std::string& text : split(run.value("topic-partitions"), ',')) {
      TRY(rules.emplace_back(), partition_rule(text));
    }
    return rules;
  }
  TRY(rules.emplace_back().topics, TopicFilter::parse(run.has("topic") ? run.value("topic") : ".*"));
  const auto only = integers(run.list("partitions"));
  if (!only)
    return mistake("--partitions expects a comma separated list of numeric partition ids, but received: {}",
                   run.value("partitions"));
  rules.back().only = *only;
  return rules;
}

Result<int64_t> offset_time(const std::string& text) {
  int64_t time = 0;  // these are -1, -2, ...
  for (const auto* word :
       {"latest", "earliest", "max-timestamp", "earliest-local", "latest-tiered", "earliest-pending-upload"}) {
    --time;
    if (text == word) return time;
  }
  if (const auto number = parse_number<int64_t>(text)) return *number;
  return mistake(
      "Malformed time argument {}. Please use -1 or latest / -2 or earliest / -3 or max-timestamp / -4 or "
      "earliest-local / -5 or latest-tiered / -6 or earliest-pending-upload, or a specified long format timestamp",
      text);
}

Result<void> get_offsets(Invocation& run) {
  TRY(const auto rules, partition_rules(run));
  TRY(const int64_t time, offset_time(run.has("time") ? run.value("time") : "latest"));
  TRY(const Topics topics, all_topics(run.admin()));
  Partitions partitions;
  std::map<std::string, Partition> by_text;  // so 10 comes before 2
  for (const auto& [name, topic] : topics.by_name) {
    if (topic.internal && run.has("exclude-internal-topics")) continue;
    for (const Partition& partition : topics.partitions_of(name)) {
      if (std::ranges::none_of(rules, [&](const PartitionRule& rule) { return rule.matches(partition); })) continue;
      partitions.push_back(partition);
      by_text[partition.text()] = partition;
    }
  }
  if (partitions.empty()) return mistake("Could not match any topic-partitions with the specified filters");
  const OffsetResults results = list_offsets(run.admin(), partitions, time);
  for (const auto& [text, partition] : by_text) {
    const auto& offset = results.at(partition);
    if (!offset) {
      run.warn("Skip getting offsets for topic-partition {} due to error: {}\n", text, run.explained(offset.error()));
      run.note_failure();
    }
    if (!offset || *offset < 0) continue;
    run.print("{}:{}:{}\n", partition.topic, partition.index, *offset);
    run.row(json_of(partition).set("offset", *offset));
  }
  return {};
}

int report_offsets(Invocation& run, const Error& error) {
  run.warn("Error occurred: {}\n", run.explained(error));
  return 1;
}

}  // namespace

AdminTool get_offsets_tool() {
  static constexpr Option flags[] = {
      {.name = "--topic", .value = "pattern", .help = "A regular expression that selects topics. Default: all topics."},
      {.name = "--partitions", .value = "index,...", .help = "Shows only these partitions."},
      {.name = "--topic-partitions",
       .value = "rule,...",
       .help = "Selects topics and partitions together: PATTERN, PATTERN:3, or PATTERN:1-4 for partitions 1 to 3. Each "
               "part is optional."},
      {.name = "--time",
       .value = "time",
       .help = "A timestamp in milliseconds since 1970, or latest (-1), earliest (-2), max-timestamp (-3), "
               "earliest-local (-4), latest-tiered (-5) or earliest-pending-upload (-6). Default: latest."},
      {.name = "--exclude-internal-topics", .help = "Omits internal topics, such as __consumer_offsets."},
  };
  return {.program = "kafka-get-offsets",
          .purpose =
              "Prints the latest offset, the earliest offset or the offset at a timestamp, as TOPIC:PARTITION:OFFSET.",
          .flags = flags,
          .looking = {every_run},
          .check = [](Invocation& run) { return run.given.require({"bootstrap-server"}); },
          .act = get_offsets,
          .report = report_offsets,
          .native = {.changes_cluster = never,
                     .plain_argument = {"TOPIC", "--topic", PlainArgument::quoted, without("--topic-partitions")},
                     .examples = {{"Show the latest offset of each partition", "castellan get-offsets orders"},
                                  {"Show the earliest offsets", "castellan get-offsets orders --time earliest"}}}};
}

}  // namespace castellan::cli::admin
