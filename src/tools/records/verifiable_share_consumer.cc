// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// kafka-verifiable-share-consumer: reads in a share group, and says what it reads and what is acknowledged.

#include "client/records/share_consumer.h"
#include "common/base/trimmed.h"
#include "common/base/upper_case.h"
#include "common/base/words.h"
#include "protocol/wire/messages/incremental_alter_configs_request.h"
#include "protocol/wire/messages/incremental_alter_configs_response.h"
#include "tools/admin_connection.h"
#include "tools/records/events.h"
#include "tools/records/options.h"
#include "tools/records/tools.h"

namespace castellan::cli::records {

namespace {

constexpr std::string_view acknowledgement_names[] = {"GAP", "ACCEPT", "RELEASE", "REJECT", "RENEW"};

Result<std::vector<Acknowledgement>> acknowledgement_pattern(const Parsed& parsed, bool commits) {
  const std::string text = parsed.value("ack-pattern");
  std::vector<Acknowledgement> pattern;
  if (text.empty()) return pattern;
  const auto refuse = [&parsed](std::string_view why) { return parsed.usage(why); };
  for (const std::string_view item : words::split(text, ',')) {
    const auto* found =
        std::find(acknowledgement_names + 1, std::end(acknowledgement_names), upper_case(trimmed(item)));
    if (found == std::end(acknowledgement_names))
      return refuse(fmt::format("--ack-pattern: '{}' is none of accept, release, reject and renew", item));
    pattern.push_back(static_cast<Acknowledgement>(found - acknowledgement_names));
  }
  if (!commits) return refuse("--ack-pattern requires --acknowledgement-mode sync or async");
  if (std::ranges::count(pattern, Acknowledgement::renew) == std::ssize(pattern))
    return refuse("--ack-pattern needs an item other than renew, or no record is ever finished");
  return pattern;
}

Result<void> set_share_offset_reset(const ConfigMap& properties, const std::string& strategy) {
  constexpr int8_t group_resource = 32;
  using Response = wire::IncrementalAlterConfigsResponse;
  TRY(auto options,
      cluster_options("--bootstrap-server", properties.at("bootstrap.servers"), properties, "castellan", false));
  wire::IncrementalAlterConfigsRequest request;
  request.resources.push_back({.resource_type = group_resource,
                               .resource_name = properties.at("group.id"),
                               .configs = {{.name = "share.auto.offset.reset", .value = strategy}}});
  const auto error_of = [](const Response& response) {
    return static_cast<ErrorCode>(response.responses.empty() ? 0 : response.responses.front().error_code);
  };
  TRY(const Response response, client::Cluster(std::move(options)).ask<Response>(request, 0, error_of));
  for (const auto& result : response.responses) TRY_VOID(client::outcome(result.error_code, result.error_message));
  return {};
}

class VerifiableShareConsumer {
 public:
  VerifiableShareConsumer(ConsumerSettings settings, std::vector<Acknowledgement> pattern, bool commits,
                          const Parsed& parsed, Environment& environment)
      : environment_(environment),
        consumer_(std::move(settings), surroundings_of(environment), Acknowledgement::accept),
        pattern_(std::move(pattern)),
        commits_(commits),
        verbose_(parsed.has("verbose")) {
    consumer_.listen_to_acknowledgements([this](const auto& ranges, ErrorCode error) { report(ranges, error); });
  }

  Result<void> read(const std::string& topic, int64_t wanted) {
    consumer_.subscribe(topic);
    while ((wanted < 0 || acknowledged_ < wanted) && !must_stop(environment_)) {
      TRY(Deliveries deliveries, renewed_.empty() ? fetch() : deliver_renewed());
      if (deliveries.empty()) continue;
      report(deliveries);
      consumer_.mark_processed();
      if (!commits_) continue;
      unconfirmed_ = std::move(deliveries);
      consumer_.commit();
    }
    return {};
  }

  void close() { consumer_.close(std::chrono::seconds(30)); }

 private:
  struct Delivery {
    size_t step = 0;  // in the pattern
    std::optional<std::string> key, value;
  };
  using Deliveries = std::map<TopicPartition, std::map<int64_t, Delivery>>;

  Result<Deliveries> fetch() {
    TRY_VOID(consumer_.poll(monotonic_now() + Milliseconds(100)));
    const auto copy = [](BytesView bytes) { return std::string(as_text(bytes)); };
    Deliveries deliveries;
    for (ConsumedRecord record;;) {
      TRY(const bool more, consumer_.next(record));
      if (!more) return deliveries;
      Delivery& delivery = deliveries[*record.partition][record.offset];
      if (verbose_) delivery = {.key = record.key.transform(copy), .value = record.value.transform(copy)};
      if (pattern_.empty()) continue;
      delivery.step = static_cast<size_t>(record.offset) % pattern_.size();
      consumer_.acknowledge_last(pattern_[delivery.step]);
    }
  }

  // The Java client hands a renewed record to the application again, without a fetch.
  Result<Deliveries> deliver_renewed() {
    for (auto& [partition, records] : renewed_) {
      for (auto& [offset, delivery] : records) {
        delivery.step = (delivery.step + 1) % pattern_.size();
        consumer_.acknowledge_renewed(partition, offset, pattern_[delivery.step]);
      }
    }
    return std::exchange(renewed_, {});
  }

  static Json offsets_json(const TopicPartition& partition, const Json& offsets, int64_t count) {
    return Json::object()
        .set("topic", partition.topic)
        .set("partition", partition.index)
        .set("count", count)
        .set("offsets", offsets);
  }

  void report(const Deliveries& deliveries) {
    Json partitions = Json::array();
    int64_t count = 0;
    for (const auto& [partition, records] : deliveries) {
      Json offsets = Json::array();
      for (const auto& [offset, delivery] : records) {
        offsets.add(offset);
        if (!verbose_) continue;
        say(environment_, event("record_data")
                              .set("key", delivery.key)
                              .set("value", delivery.value)
                              .set("topic", partition.topic)
                              .set("partition", partition.index)
                              .set("offset", offset)
                              .text());
      }
      partitions.add(offsets_json(partition, offsets, std::ssize(records)));
      count += std::ssize(records);
    }
    say(environment_, event("records_consumed").set("count", count).set("partitions", partitions).text());
  }

  void report(const std::vector<AcknowledgedRange>& ranges, ErrorCode error) {
    const bool success = error == ErrorCode::NONE;
    Json offsets = Json::array();
    int64_t count = 0;
    std::map<std::string_view, int64_t> counts;
    for (const auto& [partition, first, last, how] : ranges) {
      for (int64_t offset = first; offset <= last; ++offset, ++count) {
        offsets.add(offset);
        ++counts[acknowledgement_names[static_cast<size_t>(how)]];
        if (success && how == Acknowledgement::renew) renewed_[partition][offset] = unconfirmed_[partition][offset];
      }
    }
    Json line = event("offsets_acknowledged");
    line.set("count", count)
        .set("partitions", Json::array().add(offsets_json(ranges.front().partition, offsets, count)));
    line.set("success", success);
    if (!success) line.set("error", message_of({error, ""}));
    if (success && !pattern_.empty()) {
      Json by_type = Json::object();
      for (const auto& [name, number] : counts) by_type.set(name, number);
      line.set("ackTypeCounts", by_type);
    }
    say(environment_, line.text());
    if (success) acknowledged_ += count;
  }

  Environment& environment_;
  ShareConsumer consumer_;
  const std::vector<Acknowledgement> pattern_;
  const bool commits_, verbose_;
  Deliveries unconfirmed_;  // from the last commit
  Deliveries renewed_;
  int64_t acknowledged_ = 0;
};

Result<void> share_verifiably(const Parsed& parsed, Environment& environment) {
  const std::string mode = words::lower_case(parsed.find("acknowledgement-mode").value_or("auto"));
  if (mode != "auto" && mode != "sync" && mode != "async")
    return parsed.usage("--acknowledgement-mode is auto, sync or async");
  TRY(auto pattern, acknowledgement_pattern(parsed, mode != "auto"));
  const auto file = parsed.find("command-config");
  TRY(ConfigMap properties, file ? read_properties_file(*file) : ConfigMap());
  properties["bootstrap.servers"] = parsed.find("bootstrap-server").value_or("");
  properties["group.id"] = parsed.find("group-id").value_or("");
  TRY(ConsumerSettings settings, read_consumer_settings(properties, true));
  VerifiableShareConsumer consumer(std::move(settings), std::move(pattern), mode != "auto", parsed, environment);

  say(environment, event("startup_complete").text());
  Result<void> done;
  if (const auto strategy = words::lower_case(parsed.find("offset-reset-strategy").value_or("")); !strategy.empty()) {
    done = set_share_offset_reset(properties, strategy);
    if (done) say(environment, event("offset_reset_strategy_set").set("offsetResetStrategy", strategy).text());
  }
  if (done) done = consumer.read(parsed.find("topic").value_or(""), parsed.integer("max-messages", -1));
  if (!done) {
    environment.reporter->note_failure();
    log_line(environment, "ERROR",
             "Error during processing, terminating share consumer process: \n" + describe(done.error(), environment));
  }
  // Kafka's tool prints this as the JVM begins to end, which without a signal is after all else.
  const bool signalled = interrupted();
  if (signalled) say(environment, event("shutdown_requested").text());
  consumer.close();
  say(environment, event("shutdown_complete").text());
  if (!signalled) say(environment, event("shutdown_requested").text());
  return {};
}

}  // namespace

int run_verifiable_share_consumer(Parsed& parsed, Environment& environment) {
  return run_tool(parsed, environment, share_verifiably);
}

ToolSpec verifiable_share_consumer_spec() {
  static constexpr Option options[] = {
      {.name = "--bootstrap-server",
       .value = "BOOTSTRAP_SERVER",
       .required = true,
       .help = "The addresses of one or more brokers."},
      {.name = "--topic", .value = "TOPIC", .required = true, .help = "The topic to read."},
      {.name = "--group-id", .value = "GROUP_ID", .required = true, .help = "The id of the share group to join."},
      {.name = "--max-messages",
       .value = "MAX_MESSAGES",
       .type = Option::Type::int32,
       .help = "Exits after this many acknowledgements. Default: -1, no limit."},
      {.name = "--verbose", .help = "Also prints each record."},
      {.name = "--acknowledgement-mode",
       .value = "ACKNOWLEDGEMENT_MODE",
       .help = "auto acknowledges with the next fetch. sync and async send a separate request. Default: auto."},
      {.name = "--ack-pattern",
       .value = "ACK_PATTERN",
       .help = "A comma-separated list of accept, release, reject and renew. A record's offset modulo the list's "
               "length selects its entry. A renewed record gets the next entry."},
      {.name = "--offset-reset-strategy",
       .value = "OFFSET_RESET_STRATEGY",
       .help = "Sets the group's share.auto.offset.reset before reading: earliest or latest."},
      {.name = "--command-config", .value = "COMMAND_CONFIG", .help = "A file with Java share consumer properties."},
  };
  return {.program = "kafka-verifiable-share-consumer",
          .purpose = "Reads a topic in a share group, and prints records and acknowledgements as JSON.",
          .commands = {{.options = {std::begin(options), std::end(options)}}},
          .script = {.shows_help_without_arguments = true},
          .native = {.examples = {{"Read ten records in a share group",
                                   "castellan verifiable-share-consumer --topic orders --group-id shared-check "
                                   "--offset-reset-strategy earliest --max-messages 10"}}}};
}

}  // namespace castellan::cli::records
