// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// kafka-console-share-consumer: records of a share group's queues to standard output.

#include "client/records/share_consumer.h"
#include "tools/records/printing.h"
#include "tools/records/tools.h"

namespace castellan::cli::records {

namespace {

Result<void> share_to_console(const Parsed& given, Environment& environment) {
  if (!given.has("topic")) return given.usage("--topic is a required argument");
  if (given.count({"reject", "release"}) > 1)
    return given.usage("At most one of --reject and --release may be specified.");
  TRY(ConfigMap properties, console_properties(given, "consumer-config", environment));
  for (const char* key : {"group.id", "client.id"})
    properties[key] = text_of(properties, key, "console-share-consumer");
  TRY(Printing printing, read_printing(given, environment));
  TRY(ConsumerSettings settings, read_consumer_settings(properties, true));
  using enum Acknowledgement;
  ShareConsumer consumer(std::move(settings), surroundings_of(environment),
                         given.has("reject")    ? reject
                         : given.has("release") ? release
                                                : accept);
  if (given.has("reject-message-on-error")) {
    printing.pass_over = [&](const Error& error) {
      log_line(environment, "ERROR",
               "Error processing message, rejecting this message: \n" + describe(error, environment));
      consumer.acknowledge_last(reject);
    };
  }
  TRY_VOID(subscribe(consumer, given));
  return print_records(consumer, printing, environment);
}

}  // namespace

int run_console_share_consumer(Parsed& parsed, Environment& environment) {
  return run_tool(parsed, environment, share_to_console);
}

ToolSpec console_share_consumer_spec() {
  return {
      .program = "kafka-console-share-consumer",
      .purpose = "Reads records as a member of a share group, prints them and accepts them.",
      .dialect = Dialect::joptsimple,
      .commands = {{.options = with_printing_flags({
                        {.name = "--release", .help = "Releases each record, so that it is delivered again."},
                        {.name = "--reject", .help = "Rejects each record, so that it is not delivered again."},
                        {.name = "--reject-message-on-error",
                         .help = "Rejects a record that cannot be formatted, instead of stopping."},
                        {.name = "--consumer-config", .value = "file", .help = "Deprecated: use --command-config."},
                    })}},
      .native = {.plain_argument = {"TOPIC", "--topic"},
                 .examples = {{"Wait for the next record, and read it in a share group",
                               "castellan console-share-consumer --topic orders --group workers --max-messages 1"}}}};
}

}  // namespace castellan::cli::records
