// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// kafka-verifiable-producer: writes rising numbers, and says of each whether it was acknowledged and where it is.

#include <ostream>

#include "tools/records/events.h"
#include "tools/records/figures.h"
#include "tools/records/options.h"
#include "tools/records/pace.h"
#include "tools/records/tools.h"

namespace castellan::cli::records {

namespace {

struct SendEvents {
  void failed(std::optional<BytesView> key, std::optional<BytesView> value, const Error& error) const {
    environment.reporter->note_failure();
    say(environment, record_event("producer_send_error", key, value, topic)
                         .set("exception", "class " + exception_class_of(error))
                         .set("message", message_of(error))
                         .text());
  }

  void take(int32_t partition, const OutgoingBatch& batch) {
    record::RecordReader reader(batch.view());
    for (record::Record record; reader.next(record).value_or(false);) {
      if (batch.error.code != ErrorCode::NONE) {
        failed(record.key, record.value, batch.error);
        continue;
      }
      ++acknowledged;
      const int64_t offset = batch.base_offset < 0 ? -1 : saturating_add(batch.base_offset, record.offset_delta);
      environment.out << record_event("producer_send_success", record.key, record.value, topic)
                             .set("partition", partition)
                             .set("offset", offset)
                             .text()
                      << '\n';
    }
    environment.out.flush();
  }

  Environment& environment;
  std::string topic;
  int64_t acknowledged = 0;
};

// How many were handed over.
int64_t send_numbers(const Parsed& parsed, Producer& producer, SendEvents& events) {
  const int64_t count = parsed.integer("max-messages", -1);
  const bool keyed = parsed.has("repeating-keys");
  const int64_t keys = parsed.integer("repeating-keys", 0);
  const std::string prefix = parsed.has("value-prefix") ? fmt::format("{}.", parsed.integer("value-prefix", 0)) : "";
  int64_t create_time = parsed.integer("message-create-time", -1);
  const int64_t start = wall_now();
  const Pace pace(static_cast<double>(parsed.integer("throughput", -1)));
  int64_t number = 0;
  for (; number != count; ++number) {
    pace.wait_for(number, producer);
    if (must_stop(events.environment)) break;
    const std::string key = std::to_string(keys > 0 ? number % keys : number);
    const std::string value = prefix + std::to_string(number);
    OutgoingRecord record{.timestamp = wall_now(), .value = as_bytes(value)};
    if (keyed) record.key = as_bytes(key);
    if (create_time >= 0)
      record.timestamp = std::exchange(create_time, saturating_add(create_time, record.timestamp - start));
    if (const auto sent = producer.send(record); !sent) events.failed(record.key, record.value, sent.error());
    producer.retry_authentication();
    if (!producer.health() && count < 0) return number + 1;
  }
  return number;
}

Result<void> produce_verifiably(const Parsed& parsed, Environment& environment) {
  TRY(ConfigMap properties, properties_of_file(parsed, "producer.config", environment));
  properties["bootstrap.servers"] =
      text_of(properties, "bootstrap.servers", parsed.find("bootstrap-server").value_or(""));
  properties["acks"] = text_of(properties, "acks", parsed.find("acks").value_or("-1"));
  properties["retries"] = text_of(properties, "retries", "0");
  TRY_VOID(refuse_transactions(properties));
  TRY(ProducerSettings settings, read_producer_settings(properties));
  SendEvents events{environment, parsed.find("topic").value_or("")};
  Producer producer(std::move(settings), events.topic, surroundings_of(environment),
                    [&](int32_t partition, const OutgoingBatch& batch) { events.take(partition, batch); });
  const int64_t start = wall_now();
  say(environment, event("startup_complete").text());
  const int64_t sent = send_numbers(parsed, producer, events);
  producer.flush();
  say(environment, event("shutdown_complete").text());
  say(environment, event("tool_data")
                       .set("sent", sent)
                       .set("acked", events.acknowledged)
                       .set("target_throughput", parsed.integer("throughput", -1))
                       .set("avg_throughput", per_second(static_cast<double>(events.acknowledged), wall_now() - start))
                       .text());
  return {};
}

}  // namespace

int run_verifiable_producer(Parsed& parsed, Environment& environment) {
  return run_tool(parsed, environment, produce_verifiably);
}

ToolSpec verifiable_producer_spec() {
  static constexpr Option options[] = {
      {.name = "--topic", .value = "TOPIC", .required = true, .help = "The topic to write to."},
      {.name = "--bootstrap-server",
       .value = "BOOTSTRAP_SERVER",
       .required = true,
       .exclusive_group = 1,
       .help = "The addresses of one or more brokers."},
      {.name = "--max-messages",
       .value = "MAX_MESSAGES",
       .type = Option::Type::int32,
       .help = "Exits after this many records. Default: -1, no limit."},
      {.name = "--throughput",
       .value = "THROUGHPUT",
       .type = Option::Type::int32,
       .help = "The maximum records per second. Default: -1, no limit."},
      {.name = "--acks",
       .value = "ACKS",
       .type = Option::Type::int32,
       .choices = "0|1|-1",
       .help = "The required acknowledgements (acks). Default: -1, all in-sync replicas."},
      {.name = "--producer.config", .value = "PRODUCER.CONFIG", .help = "Deprecated: use --command-config."},
      {.name = "--message-create-time",
       .value = "MESSAGE_CREATE_TIME",
       .type = Option::Type::int64,
       .help = "The first record's timestamp, in milliseconds since 1970."},
      {.name = "--value-prefix",
       .value = "VALUE_PREFIX",
       .type = Option::Type::int32,
       .help = "A number that is put before each value, followed by a dot."},
      {.name = "--repeating-keys",
       .value = "REPEATING_KEYS",
       .type = Option::Type::int32,
       .help = "Cycles through this many keys, starting at 0."},
      {.name = "--command-config",
       .value = "COMMAND_CONFIG",
       .help = "A file with Java producer properties. Retries are off unless the file enables them."},
  };
  return {.program = "kafka-verifiable-producer",
          .purpose = "Writes increasing numbers to a topic, and prints the result of each write as JSON.",
          .commands = {{.options = {std::begin(options), std::end(options)}}},
          .script = {.shows_help_without_arguments = true},
          // An address in the client file overrides the option.
          .native = {
              .takes_address = without("--command-config --producer.config"),
              .takes_client_file = never,
              .examples = {{"Write ten numbers", "castellan verifiable-producer --topic orders --max-messages 10"}}}};
}

}  // namespace castellan::cli::records
