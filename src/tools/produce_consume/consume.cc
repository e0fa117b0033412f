// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// castellan consume: prints the records of topics.

#include <unistd.h>

#include <algorithm>
#include <ostream>

#include "common/base/parse_number.h"
#include "tools/produce_consume/arguments.h"
#include "tools/produce_consume/record_format.h"
#include "tools/produce_consume/record_json.h"
#include "tools/produce_consume/record_printer.h"
#include "tools/produce_consume/tools.h"
#include "tools/produce_consume/topic_lookup.h"
#include "tools/usage/point_in_time.h"

namespace castellan::cli::records {
namespace {

// The part of each partition that the options select.
struct Selection {
  int64_t start_time = earliest_offset;
  int64_t end_time = latest_offset;
  std::optional<int64_t> start_offset;
};

Result<int64_t> time_option(const Parsed& parsed, FlagName option, int64_t otherwise) {
  const auto text = parsed.find(option);
  if (!text) return otherwise;
  auto time = usage::parse_point_in_time(*text, wall_now());
  if (!time) return parsed.usage(fmt::format("argument --{}: {}", option, time.error().message));
  return time;
}

Result<Selection> read_selection(const Parsed& parsed) {
  const auto has_field = [](const std::string& word) { return word.contains('%'); };
  if (parsed.has("follow") && std::ranges::any_of(parsed.positionals, has_field))
    return parsed.usage("-f means --follow. Give a format with --format, where %v is the value");
  TRY_VOID(parsed.exclude("group", {"partition", "offset", "since", "until", "last"}));
  TRY_VOID(parsed.exclude("offset", {"since"}));
  TRY_VOID(parsed.exclude("follow", {"until"}));
  for (const FlagName option : FlagNames{"last", "max-records"}) {
    if (parsed.integer(option, 0) < 0) return parsed.usage(fmt::format("--{} must not be negative", option));
  }
  Selection selection;
  TRY(selection.start_time, time_option(parsed, "since", earliest_offset));
  TRY(selection.end_time, time_option(parsed, "until", latest_offset));
  const std::string offset = parsed.find("offset").value_or("earliest");
  if (offset == "latest" || offset == "end") {
    selection.start_time = latest_offset;
  } else if (offset != "earliest" && offset != "beginning") {
    selection.start_offset = parse_number<int64_t>(offset);
    if (selection.start_offset.value_or(-1) < 0) {
      return parsed.usage(
          fmt::format("--offset takes an offset, earliest or latest, not '{}'. --last N prints "
                      "the last N records",
                      offset));
    }
  }
  return selection;
}

Result<RecordPrinter::Format> read_format(const Parsed& parsed) {
  TRY_VOID(parsed.exclude("json", {"format", "key-separator"}));
  TRY_VOID(parsed.exclude("format", {"key-separator"}));
  if (parsed.has("json")) return RecordPrinter::Format(append_json);
  const auto separator = parsed.find("key-separator");
  auto format = separator ? RecordFormat::key_and_value(unescaped(*separator))
                          : RecordFormat::parse(parsed.find("format").value_or("%v\n"));
  if (!format) return parsed.usage(format.error().message);
  if (parsed.reporter->escapes_output()) format->escape();
  return RecordPrinter::Format(std::bind_front(&RecordFormat::append, *format));
}

Result<ConsumerSettings> consume_settings(const Parsed& parsed) {
  TRY(ConfigMap properties, client_properties(parsed,
                                              {{"client.id", "castellan-consume"},
                                               {"isolation.level", "read_committed"},
                                               {"auto.offset.reset", "earliest"},
                                               {"fetch.max.bytes", "16777216"},
                                               {"metadata.max.age.ms", "10000"}},
                                              {"enable.auto.commit", "auto.offset.reset", "isolation.level"}));
  // A client file is often that of an application, whose group must not be joined by accident.
  properties.erase("group.id");
  properties.erase("group.instance.id");
  if (const auto group = parsed.find("group")) properties["group.id"] = *group;
  if (const auto level = parsed.find("isolation-level")) properties["isolation.level"] = *level;
  if (const auto timeout = parsed.find("timeout")) properties["default.api.timeout.ms"] = *timeout;
  TRY(ConsumerSettings settings, read_consumer_settings(properties));
  settings.create_topics = settings.exclude_internal_topics = false;
  // If retention overtakes the reader, it continues with the oldest record that is left.
  if (!parsed.has("group")) settings.reset = OffsetReset::earliest;
  return settings;
}

Result<Partitions> chosen_partitions(const Parsed& parsed, TopicLookup& lookup) {
  Partitions partitions;
  for (const std::string& topic : parsed.positionals) {
    TRY(const int32_t count, lookup.partition_count(topic, parsed.has("create-topic")));
    for (int32_t index = 0; index < count && !parsed.has("partition"); ++index) partitions.insert({topic, index});
    for (const std::string& text : parsed.values("partition")) {
      const int32_t index = parse_number<int32_t>(text).value_or(-1);
      if (index < 0 || index >= count)
        return mistake("Topic {} has no partition {}. Its partitions are 0 to {}.", topic, text, count - 1);
      partitions.insert({topic, index});
    }
  }
  return partitions;
}

Result<OffsetRanges> find_ranges(const Partitions& partitions, const Selection& selection, TopicLookup& lookup) {
  TRY(const PartitionOffsets starts, lookup.offsets_at(partitions, selection.start_time));
  TRY(const PartitionOffsets ends, lookup.offsets_at(partitions, selection.end_time));
  OffsetRanges ranges;
  for (const auto& [partition, end] : ends)
    ranges[partition] = {std::min(std::max(starts.at(partition), selection.start_offset.value_or(0)), end), end};
  return ranges;
}

Result<void> check_start_offset(const Selection& selection, const OffsetRanges& ranges) {
  int64_t highest_end = 0;
  for (const auto& [partition, range] : ranges) highest_end = std::max(highest_end, range.end);
  if (selection.start_offset > highest_end && selection.end_time == latest_offset)
    return mistake("--offset {} is after the end, which is offset {}.", *selection.start_offset, highest_end);
  return {};
}

// An open transaction hides all later records, also those of other producers.
void warn_of_open_transactions(const OffsetRanges& ranges, int64_t end_time, ConsumerSettings settings,
                               Environment& environment) {
  if (!settings.read_committed) return;
  Partitions partitions;
  for (const auto& [partition, range] : ranges) partitions.insert(partition);
  // The high watermark also exceeds the end if records have arrived since. But then the stable offset has moved too.
  TopicLookup committed(settings, environment);
  settings.read_committed = false;
  const auto uncommitted_ends = TopicLookup(settings, environment).offsets_at(partitions, end_time);
  if (!uncommitted_ends) return;
  std::erase_if(partitions, [&](const TopicPartition& one) { return uncommitted_ends->at(one) <= ranges.at(one).end; });
  for (const auto& [partition, stable] : committed.offsets_at(partitions, latest_offset).value_or(PartitionOffsets())) {
    if (stable > ranges.at(partition).end) continue;
    environment.err << fmt::format(
        "{} has an open transaction at offset {}. --isolation-level read_uncommitted prints the later records.\n",
        partition.text(), stable);
  }
}

Result<void> consume_in_group(OffsetRanges ranges, const ConsumerSettings& settings, RecordPrinter& printer,
                              Environment& environment) {
  RangeReader reader(settings, environment);
  reader.subscribe(std::move(ranges));
  Result<void> done = printer.print(reader);
  // close() commits too, but it does not say whether that succeeded.
  if (done && settings.auto_commit && printer.count() > 0) done = reader.consumer().commit();
  reader.consumer().close(std::chrono::seconds(5));
  return done;
}

Result<void> consume_ranges(const Parsed& parsed, OffsetRanges ranges, const ConsumerSettings& settings,
                            RecordPrinter& printer, Environment& environment) {
  if (parsed.has("last")) {
    TRY(OffsetRanges last, ranges_of_last(parsed.integer("last", 0), ranges, settings, environment));
    RangeReader reader(settings, environment);
    reader.assign(std::move(last));
    TRY_VOID(printer.print_by_time(reader));
    for (auto& [partition, range] : ranges) range.start = range.end;
  }
  const bool follows = parsed.has("follow");
  for (auto& [partition, range] : ranges) range.end = follows ? OffsetRange::no_end : range.end;
  if (parsed.has("group")) return consume_in_group(std::move(ranges), settings, printer, environment);
  RangeReader reader(settings, environment);
  reader.assign(std::move(ranges), follows && !parsed.has("partition"));
  return printer.print(reader);
}

Result<void> consume_topics(const Parsed& parsed, Environment& environment) {
  TRY(const Selection selection, read_selection(parsed));
  TRY(RecordPrinter::Format format, read_format(parsed));
  TRY(const ConsumerSettings settings, consume_settings(parsed));
  TopicLookup lookup(settings, environment);
  TRY(const Partitions partitions, chosen_partitions(parsed, lookup));
  TRY(const OffsetRanges ranges, find_ranges(partitions, selection, lookup));
  if (auto checked = check_start_offset(selection, ranges); !checked) {
    warn_of_open_transactions(ranges, selection.end_time, settings, environment);
    return checked;
  }
  RecordPrinter printer(std::move(format), parsed.integer("max-records", INT64_MAX));
  TRY_VOID(consume_ranges(parsed, ranges, settings, printer, environment));
  if (!printer.wants_more() || interrupted()) return {};
  warn_of_open_transactions(ranges, selection.end_time, settings, environment);
  if (printer.count() == 0 && ::isatty(STDERR_FILENO) != 0) environment.err << "No records.\n";
  return {};
}

}  // namespace

int run_consume(Parsed& parsed, Environment& environment) {
  parsed.positionals.append_range(parsed.values("topic"));
  return run_tool(parsed, environment, consume_topics);
}

ToolSpec consume_spec() {
  return {
      .program = "castellan consume",
      .purpose =
          "Prints the records of topics from the beginning, and exits at the end. It joins no group and creates no "
          "topic "
          "unless an option says so.",
      .commands =
          {{.options = with_client_options({
                {.name = "--topic",
                 .value = "TOPIC",
                 .repeated = true,
                 .help = "The same as the argument TOPIC.",
                 .is_alias = true},
                {.name = "--follow",
                 .short_name = "-f",
                 .help = "Waits for new records, instead of exiting at the end."},
                {.name = "--last",
                 .value = "LAST",
                 .type = Option::Type::int64,
                 .help = "Prints only this many of the latest records of all partitions together, in order of time. "
                         "Records of the same millisecond in different partitions have no order."},
                {.name = "--offset",
                 .short_name = "-o",
                 .value = "OFFSET",
                 .help = "Starts at this offset in each partition: a number, earliest or latest."},
                {.name = "--since",
                 .value = "SINCE",
                 .help = "Starts at a time: an age such as 10m, a date such as 2026-01-31T12:00 (UTC unless a zone "
                         "follows), or milliseconds since 1970."},
                {.name = "--until", .value = "UNTIL", .help = "Stops before a time, which is written as for --since."},
                {.name = "--max-records",
                 .short_name = "-n",
                 .value = "MAX_RECORDS",
                 .type = Option::Type::int64,
                 .help = "Exits after this many records."},
                {.name = "--partition",
                 .short_name = "-p",
                 .value = "PARTITION",
                 .type = Option::Type::int32,
                 .repeated = true,
                 .help = "Reads only this partition. May be repeated."},
                {.name = "--group",
                 .short_name = "-g",
                 .value = "GROUP",
                 .help = "Joins this group, starts at its offsets, and commits what it has printed."},
                {.name = "--json", .help = "Prints one JSON object for each record, which produce --json reads."},
                {.name = "--key-separator",
                 .short_name = "-K",
                 .value = "KEY_SEPARATOR",
                 .help = "Prints the key and this text before each value."},
                {.name = "--format",
                 .value = "FORMAT",
                 .help = "Prints this text for each record. It may contain \\n, \\t, %t (topic), %p (partition), %o "
                         "(offset), %k (key), %v (value), %h (headers), %d (date), %T (timestamp), %K and %V (sizes)."},
                {.name = "--isolation-level",
                 .value = "ISOLATION_LEVEL",
                 .choices = "read_committed|read_uncommitted",
                 .help = "read_uncommitted also prints open and aborted transactions. Default: read_committed."},
                {.name = "--create-topic",
                 .help = "Lets the broker create a missing topic, as it does for a producer."},
            }),
            .positional = "TOPIC",
            .positional_help = "The name of a topic. Several may be given.",
            .instead_of_positional = "--topic"}},
      .native = {
          .changes_cluster = with("--group"),
          .examples = {{"Print all records of a topic", "castellan consume orders"},
                       {"Print the last ten records as JSON", "castellan consume orders --last 10 --json"},
                       {"Print the records of the last hour, with their times and keys",
                        "castellan consume orders --since 1h --format '%d %k %v\\n'"},
                       {"Print the last record, and then each new one until Ctrl-C",
                        "castellan consume orders --follow --last 1"},
                       {"Print the records that a group has not read yet", "castellan consume orders --group audit"}}}};
}

}  // namespace castellan::cli::records
