// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// kafka-replica-verification: fetches the same offsets from all replicas of a partition and compares their batches.

#include "client/records/consumer.h"
#include "protocol/wire/messages/fetch_request.h"
#include "protocol/wire/messages/fetch_response.h"
#include "tools/admin/topic_filter.h"
#include "tools/records/date_format.h"
#include "tools/records/options.h"
#include "tools/records/tools.h"

namespace castellan::cli::records {

namespace {

constexpr int32_t debugging_replica = -2;  // on the wire: followers respond too

class Verifier {
 public:
  Verifier(ConsumerSettings settings, Environment& environment)
      : environment_(environment), consumer_(std::move(settings), surroundings_of(environment)) {}

  Result<void> begin(const admin::TopicFilter& topics, int64_t time) {
    TRY_VOID(consumer_.list_topics());
    for (const auto& [name, topic] : consumer_.metadata().topics()) {
      if (!topics.matches(name)) continue;
      for (TopicPartition each{name, 0}; each.index < std::ssize(topic.partitions); ++each.index) {
        consumer_.assign_at_time(each, time);
        for (const int32_t replica : topic.partitions[each.index].replicas) partitions_[each].copies[replica] = {};
      }
    }
    if (partitions_.empty())
      return mistake(
          "No topics found. [topics-include] if specified, is either filtering out all topics or there is no topic.");
    TRY_VOID(consumer_.find_positions());
    for (auto& [name, partition] : partitions_) partition.offset = consumer_.position(name);
    report("verification process is started");
    return {};
  }

  Result<void> run(Milliseconds interval) {
    for (MonotonicTime report_at = monotonic_now() + interval; !must_stop(environment_);) {
      TRY_VOID(fetch_all());
      for (auto& [name, partition] : partitions_) {
        TRY_VOID(compare(name, partition));
      }
      if (monotonic_now() < report_at) continue;
      report_at = monotonic_now() + interval;
      const auto& [name, worst] =
          *std::max_element(partitions_.begin(), partitions_.end(),
                            [](const auto& a, const auto& b) { return a.second.lag() < b.second.lag(); });
      report(fmt::format("max lag is {} for partition {} at offset {} among {} partitions", worst.lag(), name.text(),
                         worst.offset, partitions_.size()));
    }
    return {};
  }

 private:
  struct Copy {
    Frame frame;  // what this round has brought and is not compared yet
    int64_t high_watermark = -1;
  };

  struct Compared {
    int64_t offset = 0;              // all replicas agree below it
    int64_t high_watermark = 0;      // the highest that any replica has reported
    std::map<int32_t, Copy> copies;  // by broker

    int64_t lag() const { return std::max<int64_t>(high_watermark - offset, 0); }
  };

  void report(std::string_view text) { say(environment_, fmt::format("{}: {}", log_time(wall_now()), text)); }

  // A broker that cannot be reached brings nothing, and the lag of its partitions grows.
  Result<void> fetch_all() {
    std::map<int32_t, wire::FetchRequest> requests;
    for (auto& [name, partition] : partitions_) {
      for (auto& [broker, copy] : partition.copies) {
        copy = {};
        entry_of(requests[broker].topics, &wire::FetchRequest::FetchTopic::topic, name.topic)
            .partitions.push_back({.partition = name.index,
                                   .fetch_offset = partition.offset,
                                   .partition_max_bytes = consumer_.settings().partition_bytes_max});
      }
    }
    for (auto& [broker, request] : requests) {
      Link* link = consumer_.metadata().link(broker, Lane::records);
      if (link == nullptr) continue;
      request.replica_id = debugging_replica;
      request.max_wait_ms = consumer_.settings().fetch_wait_ms;
      request.min_bytes = 1;
      ++without_response_;
      link->ask(request, {.versions = {11, 12}, .max_wait = Milliseconds(request.max_wait_ms)},
                [this, from = broker](const Reply& reply) { take(from, reply); });
    }
    // A round that got nowhere is not repeated at once.
    const MonotonicTime not_before = monotonic_now() + Milliseconds(std::exchange(moved_, false) ? 0 : 50);
    return consumer_.await("fetching",
                           [&] { return interrupted() || (without_response_ == 0 && monotonic_now() >= not_before); });
  }

  void take(int32_t broker, const Reply& reply) {
    --without_response_;
    const auto* response = reply.as<wire::FetchResponse>();
    if (response == nullptr) return;
    for (const auto& topic : response->responses) {
      for (const auto& result : topic.partitions) {
        const auto found = partitions_.find({topic.topic, result.partition_index});
        if (found == partitions_.end()) continue;
        found->second.high_watermark = std::max(found->second.high_watermark, result.high_watermark);
        found->second.copies[broker] = {{result.records.view, reply.frame}, result.high_watermark};
      }
    }
  }

  Result<void> compare(const TopicPartition& name, Compared& partition) {
    for (std::vector<std::pair<int32_t, record::BatchView>> batches;; batches.clear()) {
      for (auto& [broker, copy] : partition.copies) {
        const auto scanned = record::BatchScanner(copy.frame.bytes).next();
        if (!scanned)
          return mistake("Error in processing replica {} in partition {} at offset {}: {}", broker, name.text(),
                         partition.offset, scanned.error().message);
        const auto& batch = *scanned;
        if (!batch || batch->last_offset() >= copy.high_watermark) return {};
        copy.frame.bytes = copy.frame.bytes.subspan(batch->size());
        batches.emplace_back(broker, *batch);
      }
      const auto& [first_broker, first] = batches.front();
      for (const auto& [broker, batch] : batches) {
        if (batch.last_offset() != first.last_offset()) {
          report(fmt::format("partition {}: replica {}'s offset {} doesn't match replica {}'s offset {}", name.text(),
                             first_broker, first.last_offset(), broker, batch.last_offset()));
          return mistake("");
        }
        if (batch.crc() == first.crc()) continue;
        report(fmt::format(
            "partition {} has unmatched checksum at offset {}; replica {}'s checksum {}; replica {}'s checksum {}",
            name.text(), batch.last_offset(), first_broker, first.crc(), broker, batch.crc()));
      }
      partition.offset = first.next_offset();
      moved_ = true;
    }
  }

  Environment& environment_;
  Consumer consumer_;
  std::map<TopicPartition, Compared> partitions_;
  int without_response_ = 0;
  bool moved_ = false;
};

Result<void> verify_replicas(const Parsed& given, Environment& environment) {
  TRY_VOID(check_addresses(given, "broker-list"));
  TRY(const int32_t fetch_size, given.number("fetch-size", 1 << 20));
  TRY(const int32_t wait, given.number("max-wait-ms", 1000));
  TRY(const int64_t time, given.long_number("time", latest_offset));
  TRY(const int64_t interval, given.long_number("report-interval-ms", 30'000));
  const auto topics = admin::TopicFilter::parse(given.value("topics-include", ".*"));
  if (!topics) return mistake("{} is an invalid regex", given.value("topics-include"));
  TRY(ConfigMap properties, properties_of_file(given, {"command-config"}));
  properties["bootstrap.servers"] = given.value("broker-list");
  properties["group.id"] = "ReplicaVerification";
  properties["enable.auto.commit"] = "false";
  properties["max.partition.fetch.bytes"] = std::to_string(fetch_size);
  properties["fetch.max.wait.ms"] =
      std::to_string(std::min(wait, 20'000));  // a round ends within default.api.timeout.ms
  TRY(ConsumerSettings settings, read_consumer_settings(properties));
  Verifier verifier(std::move(settings), environment);
  TRY_VOID(verifier.begin(*topics, time));
  return verifier.run(Milliseconds(std::max<int64_t>(interval, 0)));
}

}  // namespace

int run_replica_verification(Parsed& parsed, Environment& environment) {
  return run_tool(parsed, environment, verify_replicas);
}

ToolSpec replica_verification_spec() {
  return {.program = "kafka-replica-verification",
          .purpose = "Continuously checks that the replicas of topics hold the same records.",
          .dialect = Dialect::joptsimple,
          .commands =
              {{.options =
                    {
                        {.name = "--broker-list",
                         .value = "host:port,...",
                         .required = true,
                         .help = "The addresses of one or more brokers."},
                        {.name = "--topics-include",
                         .value = "pattern",
                         .help = "A regular expression that selects topics. Default: all topics."},
                        {.name = "--time",
                         .value = "timestamp",
                         .help = "The start position: a timestamp, -2 for the earliest offset, or -1 for the latest. "
                                 "Default: -1."},
                        {.name = "--report-interval-ms",
                         .value = "ms",
                         .help = "The interval between reports of the largest lag. Default: 30000."},
                        {.name = "--fetch-size",
                         .value = "bytes",
                         .help = "The maximum bytes per partition in one fetch. Default: 1048576."},
                        {.name = "--max-wait-ms",
                         .value = "ms",
                         .help = "How long a broker may wait for records. Default: 1000."},
                        {.name = "--command-config", .value = "file", .help = "A file with Java client properties."},
                    }}},
          .native = {.changes_cluster = never,
                     .address_option = "--broker-list",
                     .examples = {{"Compare the replicas of a topic until Ctrl-C",
                                   "castellan replica-verification --topics-include orders"}}}};
}

}  // namespace castellan::cli::records
