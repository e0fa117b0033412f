// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// kafka-console-consumer: records to standard output.

#include <ostream>

#include "client/records/consumer.h"
#include "common/base/upper_case.h"
#include "tools/records/printing.h"
#include "tools/records/tools.h"

namespace castellan::cli::records {

namespace {

// An offset, earliest_offset or latest_offset.
Result<int64_t> read_start(const Parsed& given) {
  TRY_VOID(given.exactly_one({"topic", "include"}));
  if (given.has("partition") && !given.has("topic"))
    return given.usage("The topic is required when partition is specified.");
  if (!given.has("offset")) return given.has("from-beginning") ? earliest_offset : latest_offset;
  if (!given.has("partition")) return given.usage("The partition is required when offset is specified.");
  if (given.has("from-beginning"))
    return given.usage("Options from-beginning and offset cannot be specified together.");
  const std::string text = given.value("offset");
  if (upper_case(text) == "EARLIEST") return earliest_offset;
  if (upper_case(text) == "LATEST") return latest_offset;
  if (const int64_t offset = given.long_number("offset", -1).value_or(-1); offset >= 0) return offset;
  return given.usage(fmt::format(
      "The provided offset value '{}' is incorrect. Valid values are 'earliest', 'latest', or a non-negative long.",
      text));
}

Result<ConfigMap> console_consumer_properties(const Parsed& given, Environment& environment) {
  TRY(ConfigMap properties, console_properties(given, "consumer.config", environment));
  if (!properties.contains("group.id")) {
    // Nobody will come back to this group.
    properties["group.id"] = fmt::format("console-consumer-{}", environment.entropy.next() % 100'000);
    properties["enable.auto.commit"] = text_of(properties, "enable.auto.commit", "false");
  } else if (given.has("partition")) {
    return given.usage("Options group and partition cannot be specified together.");
  }
  if (given.has("from-beginning")) {
    const std::string reset = text_of(properties, "auto.offset.reset", "earliest");
    if (reset != "earliest")
      return mistake(
          "Can't simultaneously specify --from-beginning and 'auto.offset.reset={}', please remove one option", reset);
    properties["auto.offset.reset"] = reset;
  }
  if (given.has("isolation-level")) properties["isolation.level"] = given.value("isolation-level");
  properties["client.id"] = text_of(properties, "client.id", "console-consumer");
  return properties;
}

Result<void> consume_to_console(const Parsed& given, Environment& environment) {
  TRY(const int64_t start, read_start(given));
  TRY(const int32_t partition, given.number("partition", 0));
  TRY(const ConfigMap properties, console_consumer_properties(given, environment));
  TRY(Printing printing, read_printing(given, environment));
  if (given.has("skip-message-on-error")) {
    printing.pass_over = [&](const Error& error) {
      log_line(environment, "ERROR",
               "Error processing message, skipping this message: \n" + describe(error, environment));
    };
  }
  TRY(ConsumerSettings settings, read_consumer_settings(properties));
  Consumer consumer(std::move(settings), surroundings_of(environment));
  if (!given.has("partition")) {
    if (consumer.settings().protocol == GroupProtocol::classic && !environment.reporter->is_native()) {
      environment.err << "The consumer rebalance protocol (KIP-848) is production-ready! Set group.protocol=consumer "
                         "to try it out. See https://kafka.apache.org/documentation/#consumer_rebalance_protocol\n";
    }
    TRY_VOID(subscribe(consumer, given));
  } else if (start < 0) {
    consumer.assign_at_time({given.value("topic"), partition}, start);
  } else {
    consumer.assign_at_offset({given.value("topic"), partition}, start);
  }
  return print_records(consumer, printing, environment);
}

}  // namespace

int run_console_consumer(Parsed& parsed, Environment& environment) {
  return run_tool(parsed, environment, consume_to_console);
}

ToolSpec console_consumer_spec() {
  return {
      .program = "kafka-console-consumer",
      .purpose = "Prints the records of topics.",
      .dialect = Dialect::joptsimple,
      .commands =
          {{.options = with_printing_flags({
                {.name = "--include",
                 .value = "pattern",
                 .help = "Reads all topics that match this regular expression, instead of --topic."},
                {.name = "--from-beginning",
                 .help =
                     "Starts at the earliest offset if the group has no committed offset. Default: the latest offset."},
                {.name = "--partition",
                 .value = "number",
                 .help = "Reads only this partition, without joining a group."},
                {.name = "--offset",
                 .value = "offset",
                 .help = "The start offset in --partition: a number, earliest or latest. Default: latest."},
                {.name = "--isolation-level",
                 .value = "read_uncommitted|read_committed",
                 .help =
                     "read_committed omits the records of open and aborted transactions. Default: read_uncommitted."},
                {.name = "--skip-message-on-error",
                 .help = "Skips a record that cannot be formatted, instead of stopping."},
                {.name = "--consumer.config", .value = "file", .help = "Deprecated: use --command-config."},
            })}},
      // A consumer also commits offsets without --group, if a property sets group.id.
      .native = {.plain_argument = {"TOPIC", "--topic", PlainArgument::single, without("--include")},
                 .examples = {
                     {"Print the first record of a topic",
                      "castellan console-consumer --topic orders --from-beginning --max-messages 1"},
                     {"Read in a group, which remembers its position",
                      "castellan console-consumer --topic orders --group billing --from-beginning --max-messages 1"}}}};
}

}  // namespace castellan::cli::records
