// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// kafka-consumer-perf-test: reads records in a group, and says how fast.

#include "client/records/consumer.h"
#include "tools/records/date_format.h"
#include "tools/records/figures.h"
#include "tools/records/options.h"
#include "tools/records/tools.h"

namespace castellan::cli::records {

namespace {

Result<ConsumerSettings> perf_consumer_settings(const Parsed& given, Environment& environment) {
  TRY(ConfigMap properties, properties_of_file(given, {"command-config", "consumer.config"}));
  add_pairs(properties, given, {"command-property"});
  TRY(const int32_t socket_buffer, given.number("socket-buffer-size", 2 << 20));
  TRY(const int32_t fetch_size, given.number("fetch-size", 1 << 20));
  properties["bootstrap.servers"] = given.value("bootstrap-server");
  properties["group.id"] = given.value("group", fmt::format("perf-consumer-{}", environment.entropy.next() % 100'000));
  properties["receive.buffer.bytes"] = std::to_string(socket_buffer);
  properties["max.partition.fetch.bytes"] = std::to_string(fetch_size);
  properties["auto.offset.reset"] = given.has("from-latest") ? "latest" : "earliest";
  properties["check.crcs"] = "false";
  properties["client.id"] = text_of(properties, "client.id", "perf-consumer-client");
  return read_consumer_settings(properties);
}

// From the start up to `time`.
struct Reading {
  int64_t time = wall_now();
  int64_t records = 0;
  int64_t bytes = 0;
  int64_t joining_ms = 0;  // without any partition
};

// Totals, and rates since `before`.
std::string reading_columns(const Reading& before, const Reading& now) {
  const double megabytes = static_cast<double>(now.bytes - before.bytes) / megabyte;
  const auto records = static_cast<double>(now.records - before.records);
  const int64_t elapsed = now.time - before.time;
  const int64_t fetching = elapsed - (now.joining_ms - before.joining_ms);
  return fmt::format("{:.4f}, {:.4f}, {}, {:.4f}, {}, {}, {:.4f}, {:.4f}", static_cast<double>(now.bytes) / megabyte,
                     per_second(megabytes, elapsed), now.records, per_second(records, elapsed), elapsed - fetching,
                     fetching, per_second(megabytes, fetching), per_second(records, fetching));
}

class ConsumerMeasure {
 public:
  ConsumerMeasure(ConsumerSettings settings, const Parsed& given, Environment& environment)
      : given_(given), environment_(environment), consumer_(std::move(settings), surroundings_of(environment)) {
    const auto assigned = [this](const Partitions& partitions) {
      if (held_ == 0) now_.joining_ms += wall_now() - idle_since_;
      held_ += partitions.size();
      idle_since_ = wall_now();
    };
    const auto revoked = [this](const Partitions& partitions) {
      held_ -= partitions.size();
      idle_since_ = wall_now();
    };
    consumer_.listen({assigned, revoked});
  }

  Result<void> run() {
    auto done = measure();
    if (done && given_.has("print-metrics")) print_metrics();
    consumer_.close(std::chrono::seconds(30));
    return done;
  }

 private:
  Result<void> measure() {
    TRY(const int64_t wanted,
        given_.long_number(given_.has("messages") ? FlagName("messages") : FlagName("num-records"), 0));
    TRY(const int64_t timeout, given_.value("timeout").empty() ? 10'000 : given_.long_number("timeout", 0));
    TRY(const int64_t interval, given_.long_number("reporting-interval", 5000));
    if (interval <= 0) return mistake("Reporting interval must be greater than 0.");
    TRY_VOID(date(start_));
    TRY_VOID(subscribe(consumer_, given_));
    const bool detailed = given_.has("show-detailed-stats");
    Progress progress;
    Reading reported = start_;
    for (Reading last = start_;
         now_.records < wanted && now_.time - last.time <= timeout && !must_stop(environment_);) {
      TRY_VOID(read_some(wanted));
      if (now_.records == last.records) continue;
      last = now_;
      if (!detailed && progress.due()) progress.show(fmt::format("{} of {} records", now_.records, wanted));
      if (detailed && now_.time - reported.time >= interval) {
        say(environment_, fmt::format("{}, 0, {}", *date(now_), reading_columns(std::exchange(reported, now_), now_)));
      }
    }
    clear_progress();
    if (now_.records < wanted && !interrupted()) {
      environment_.reporter->note_failure();
      say(environment_, fmt::format("WARNING: Exiting before consuming the expected number of records: timeout ({} ms) "
                                    "exceeded. You can use the --timeout option to increase the timeout.",
                                    timeout));
    }
    if (!detailed)
      say(environment_, fmt::format("{}, {}, {}", *date(start_), *date(now_), reading_columns(start_, now_)));
    return {};
  }

  // Kafka's tool looks at the count only after max.poll.records, so it may read more than it was asked to.
  Result<void> read_some(int64_t wanted) {
    TRY_VOID(consumer_.poll(monotonic_now() + Milliseconds(100)));
    ConsumedRecord record;
    for (int64_t count = 0; now_.records < wanted || count % consumer_.settings().poll_records_max != 0; ++count) {
      TRY(const bool more, consumer_.next(record));
      if (!more) break;
      ++now_.records;
      now_.bytes += int64_t{std::max(record.key_size, 0)} + std::max(record.value_size, 0);
    }
    consumer_.mark_processed();
    now_.time = wall_now();
    return {};
  }

  Result<std::string> date(const Reading& reading) const {
    return format_date(given_.value("date-format", "yyyy-MM-dd HH:mm:ss:SSS"), reading.time);
  }

  void print_metrics() {
    MetricsTable table(consumer_.settings().client.client_id, now_.time - start_.time);
    table.add_traffic("consumer-metrics", consumer_.traffic());
    table.add_count("consumer-fetch-manager-metrics:records-consumed", now_.records);
    table.add_count("consumer-fetch-manager-metrics:bytes-consumed", now_.bytes);
    table.add("consumer-fetch-manager-metrics:fetch-throttle-time-max",
              static_cast<double>(consumer_.traffic().throttle_ms_max));
    table.add("consumer-coordinator-metrics:assigned-partitions", static_cast<double>(held_));
    table.add("consumer-coordinator-metrics:rebalance-latency-total", static_cast<double>(now_.joining_ms));
    say(environment_, table.text());
  }

  const Parsed& given_;
  Environment& environment_;
  Consumer consumer_;
  Reading start_;
  Reading now_;
  size_t held_ = 0;
  int64_t idle_since_ = start_.time;
};

Result<void> measure_consuming(const Parsed& given, Environment& environment) {
  TRY_VOID(given.exactly_one({"topic", "include"}));
  TRY_VOID(given.exactly_one({"messages", "num-records"}));
  TRY_VOID(given.exclude("consumer.config", {"command-config"}));
  if (given.has("messages")) say(environment, "Warning: --messages is deprecated. Use --num-records instead.");
  if (given.has("consumer.config"))
    say(environment, "Warning: --consumer.config is deprecated. Use --command-config instead.");
  if (!given.has("hide-header")) {
    say(environment, fmt::format("{}, data.consumed.in.MB, MB.sec, data.consumed.in.nMsg, nMsg.sec, rebalance.time.ms, "
                                 "fetch.time.ms, fetch.MB.sec, fetch.nMsg.sec",
                                 given.has("show-detailed-stats") ? "time, threadId" : "start.time, end.time"));
  }
  TRY(ConsumerSettings settings, perf_consumer_settings(given, environment));
  return ConsumerMeasure(std::move(settings), given, environment).run();
}

}  // namespace

int run_consumer_perf_test(Parsed& parsed, Environment& environment) {
  return run_tool(parsed, environment, measure_consuming);
}

ToolSpec consumer_perf_test_spec() {
  return {
      .program = "kafka-consumer-perf-test",
      .purpose = "Measures how fast records can be read.",
      .dialect = Dialect::joptsimple,
      .commands =
          {{.options =
                {
                    {.name = "--bootstrap-server",
                     .value = "host:port,...",
                     .required = true,
                     .help = "The addresses of one or more brokers."},
                    {.name = "--topic", .value = "topic", .help = "The topic to read."},
                    {.name = "--include",
                     .value = "pattern",
                     .help = "Reads all topics that match this regular expression, instead of --topic."},
                    {.name = "--num-records",
                     .value = "count",
                     .help = "REQUIRED: The minimum number of records to read."},
                    {.name = "--group", .value = "group", .help = "The id of the group to join. Default: a new group."},
                    {.name = "--from-latest",
                     .help = "Starts at the latest offset if the group has no committed offset. Default: the earliest "
                             "offset."},
                    {.name = "--timeout",
                     .value = "ms",
                     .value_optional = true,
                     .help = "Exits if no record arrives for this long. Default: 10000."},
                    {.name = "--fetch-size",
                     .value = "bytes",
                     .help = "The maximum bytes per partition in one fetch. Default: 1048576."},
                    {.name = "--socket-buffer-size",
                     .value = "bytes",
                     .help = "The size of the socket's receive buffer. Default: 2097152."},
                    {.name = "--command-config", .value = "file", .help = "A file with Java consumer properties."},
                    {.name = "--command-property",
                     .value = "key=value",
                     .repeated = true,
                     .help = "A consumer property. Overrides --command-config."},
                    {.name = "--show-detailed-stats",
                     .help = "Prints statistics for each interval, instead of one summary."},
                    {.name = "--reporting-interval",
                     .value = "ms",
                     .help = "The interval between statistics. Default: 5000."},
                    {.name = "--date-format",
                     .value = "pattern",
                     .help = "The format of times. Default: yyyy-MM-dd HH:mm:ss:SSS."},
                    {.name = "--hide-header", .help = "Omits the column names."},
                    {.name = "--print-metrics", .help = "Prints the consumer's metrics at the end."},
                    {.name = "--messages", .value = "count", .help = "Deprecated: use --num-records."},
                    {.name = "--consumer.config", .value = "file", .help = "Deprecated: use --command-config."},
                }}},
      .native = {
          .examples = {{"Read 1,000 records", "castellan consumer-perf-test --topic orders --num-records 1000"}}}};
}

}  // namespace castellan::cli::records
