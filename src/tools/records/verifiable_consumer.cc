// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// kafka-verifiable-consumer: reads in a group, and says what it is given, reads and commits.

#include "client/records/consumer.h"
#include "common/base/upper_case.h"
#include "tools/records/events.h"
#include "tools/records/options.h"
#include "tools/records/output.h"
#include "tools/records/tools.h"

namespace castellan::cli::records {

namespace {

Result<ConsumerSettings> verifiable_consumer_settings(const Parsed& parsed, Environment& environment) {
  TRY(ConfigMap properties, properties_of_file(parsed, "consumer.config", environment));
  const auto take = [&](FlagName option, const char* key, const char* otherwise = "") {
    if (parsed.has(option) || *otherwise != 0) properties[key] = parsed.find(option).value_or(otherwise);
  };
  take("bootstrap-server", "bootstrap.servers");
  take("group-id", "group.id");
  take("group-instance-id", "group.instance.id");
  take("session-timeout", "session.timeout.ms");
  take("reset-policy", "auto.offset.reset", "earliest");
  take("group-protocol", "group.protocol", "classic");
  if (upper_case(properties["group.protocol"]) == "CONSUMER") {
    take("group-remote-assignor", "group.remote.assignor");
  } else {
    take("assignment-strategy", "partition.assignment.strategy", "org.apache.kafka.clients.consumer.RangeAssignor");
  }
  properties["enable.auto.commit"] = parsed.has("enable-autocommit") ? "true" : "false";
  return read_consumer_settings(properties);
}

Json partition_json(const TopicPartition& partition) {
  return Json::object().set("topic", partition.topic).set("partition", partition.index);
}

class VerifiableConsumer {
 public:
  VerifiableConsumer(ConsumerSettings settings, const Parsed& parsed, Environment& environment)
      : environment_(environment),
        consumer_(std::move(settings), surroundings_of(environment)),
        output_(consumer_, environment.reporter->escapes_output()),
        left_(parsed.integer("max-messages", -1)),
        verbose_(parsed.has("verbose")) {
    consumer_.listen({[this](const Partitions& partitions) { announce("partitions_assigned", partitions); },
                      [this](const Partitions& partitions) { announce("partitions_revoked", partitions); }});
    consumer_.subscribe(parsed.find("topic").value_or(""));
  }

  void run(Milliseconds close_timeout) {
    say(environment_, event("startup_complete").text());
    Result<void> going;
    while (going && left_ != 0 && !must_stop(environment_)) going = read_some();
    if (!going) {
      environment_.reporter->note_failure();
      log_line(environment_, "ERROR",
               "Error during processing, terminating consumer process: \n" + describe(going.error(), environment_));
    }
    // Kafka's tool prints this as the JVM begins to end, which without a signal is after all else.
    const bool signalled = interrupted();
    if (signalled) say(environment_, event("shutdown_requested").text());
    consumer_.close(close_timeout);
    say(environment_, event("shutdown_complete").text());
    if (!signalled) say(environment_, event("shutdown_requested").text());
  }

 private:
  struct Summary {
    int64_t count = 0;
    int64_t first = 0;
    int64_t last = 0;
  };

  void announce(std::string_view name, const Partitions& partitions) {
    Json list = Json::array();
    for (const TopicPartition& partition : partitions) list.add(partition_json(partition));
    say(environment_, event(name).set("partitions", list).text());
  }

  void note(const Json& line) { output_.text().append(line.text()).append("\n"); }

  Result<void> read_some() {
    TRY_VOID(consumer_.poll(MonotonicTime::never()));
    std::map<TopicPartition, Summary> summaries;
    int32_t count = 0;
    for (ConsumedRecord record; left_ != 0 && count < consumer_.settings().poll_records_max; ++count, --left_) {
      TRY(const bool more, consumer_.next(record));
      if (!more) break;
      Summary& summary = summaries[*record.partition];
      if (summary.count++ == 0) summary.first = record.offset;
      summary.last = record.offset;
      if (verbose_)
        note(record_event("record_data", record.key, record.value, record.partition->topic)
                 .set("partition", record.partition->index)
                 .set("offset", record.offset));
    }
    Json read = Json::array();
    for (const auto& [partition, summary] : summaries) {
      read.add(partition_json(partition)
                   .set("count", summary.count)
                   .set("minOffset", summary.first)
                   .set("maxOffset", summary.last));
    }
    if (count > 0) note(event("records_consumed").set("count", count).set("partitions", read));
    if (!output_.flush()) return mistake("Unable to write to standard out, closing consumer.");
    consumer_.mark_processed();
    if (count > 0 && !consumer_.settings().auto_commit) commit(summaries);
    return {};
  }

  void commit(const std::map<TopicPartition, Summary>& summaries) {
    Json offsets = Json::array();
    for (const auto& [partition, summary] : summaries)
      offsets.add(partition_json(partition).set("offset", consumer_.position(partition)));
    const Result<void> committed = consumer_.commit();
    Json line = event("offsets_committed").set("offsets", offsets);
    if (!committed) line.set("error", message_of(committed.error()));
    note(line.set("success", committed.has_value()));
    if (!output_.flush()) left_ = 0;
  }

  Environment& environment_;
  Consumer consumer_;
  Output output_;
  int64_t left_;  // below zero: no end
  bool verbose_;
};

Result<void> consume_verifiably(const Parsed& parsed, Environment& environment) {
  TRY(ConsumerSettings settings, verifiable_consumer_settings(parsed, environment));
  VerifiableConsumer(std::move(settings), parsed, environment)
      .run(Milliseconds(parsed.integer("close-timeout", 30'000)));
  return {};
}

}  // namespace

int run_verifiable_consumer(Parsed& parsed, Environment& environment) {
  return run_tool(parsed, environment, consume_verifiably);
}

ToolSpec verifiable_consumer_spec() {
  static constexpr Option options[] = {
      {.name = "--bootstrap-server",
       .value = "BOOTSTRAP_SERVER",
       .required = true,
       .help = "The addresses of one or more brokers."},
      {.name = "--topic", .value = "TOPIC", .required = true, .help = "The topic to read."},
      {.name = "--group-protocol",
       .value = "GROUP_PROTOCOL",
       .help = "The group protocol: classic or consumer. Default: classic."},
      {.name = "--group-remote-assignor",
       .value = "GROUP_REMOTE_ASSIGNOR",
       .help = "The server-side assignor, for the consumer protocol."},
      {.name = "--group-id", .value = "GROUP_ID", .required = true, .help = "The id of the group to join."},
      {.name = "--group-instance-id",
       .value = "GROUP_INSTANCE_ID",
       .help = "Joins as a static member with this instance id."},
      {.name = "--max-messages",
       .value = "MAX_MESSAGES",
       .type = Option::Type::int32,
       .help = "Exits after this many records. Default: -1, no limit."},
      {.name = "--session-timeout",
       .value = "SESSION_TIMEOUT",
       .type = Option::Type::int32,
       .help = "The session.timeout.ms, for the classic protocol."},
      {.name = "--verbose", .help = "Also prints each record."},
      {.name = "--enable-autocommit", .help = "Commits offsets periodically, instead of after each set of records."},
      {.name = "--close-timeout",
       .value = "CLOSE_TIMEOUT",
       .type = Option::Type::int32,
       .help = "The time limit for committing and leaving the group, in milliseconds. Default: 30000."},
      {.name = "--reset-policy",
       .value = "RESET_POLICY",
       .help = "The start position without a committed offset: earliest, latest or none. Default: earliest."},
      {.name = "--assignment-strategy",
       .value = "ASSIGNMENT_STRATEGY",
       .help = "An assignor class of Apache Kafka, for the classic protocol. Default: RangeAssignor."},
      {.name = "--consumer.config", .value = "CONSUMER.CONFIG", .help = "Deprecated: use --command-config."},
      {.name = "--command-config", .value = "COMMAND_CONFIG", .help = "A file with Java consumer properties."},
  };
  return {
      .program = "kafka-verifiable-consumer",
      .purpose = "Reads a topic in a group, and prints assignments, records and commits as JSON.",
      .commands = {{.options = {std::begin(options), std::end(options)}}},
      .script = {.shows_help_without_arguments = true},
      .native = {.examples = {{"Read ten records in a group",
                               "castellan verifiable-consumer --topic orders --group-id check --max-messages 10"}}}};
}

}  // namespace castellan::cli::records
