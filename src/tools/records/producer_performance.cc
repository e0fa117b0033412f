// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// kafka-producer-perf-test: writes made-up records, and says how fast and with what latency.

#include <ostream>

#include "tools/records/figures.h"
#include "tools/records/options.h"
#include "tools/records/pace.h"
#include "tools/records/payloads.h"
#include "tools/records/tools.h"

namespace castellan::cli::records {

namespace {

std::string perf_objection(const Parsed& parsed) {
  for (const FlagName option :
       FlagNames{"num-records", "record-size", "transaction-duration-ms", "reporting-interval", "record-key-range"}) {
    if (parsed.integer(option, 1) <= 0) return fmt::format("--{} should be greater than zero.", option);
  }
  if (parsed.integer("warmup-records", 0) >= parsed.integer("num-records", 0)) {
    return "The value for --warmup-records must be strictly fewer than the number of records in the test, "
           "--num-records.";
  }
  const int pairs = int{parsed.has("command-property")} + int{parsed.has("producer-props")};
  const int files = int{parsed.has("command-config")} + int{parsed.has("producer.config")};
  if (pairs + files == 0 && !parsed.has("bootstrap-server")) {
    return "At least one of --bootstrap-server, --command-property, --producer-props, --producer.config or "
           "--command-config must be specified.";
  }
  if (pairs > 1) return "--command-property and --producer-props cannot be specified together.";
  if (files > 1) return "--command-config and --producer.config cannot be specified together.";
  const bool keys = parsed.find("key-distribution").value_or("none") != "none";
  if (keys == parsed.has("record-key-range")) return "";
  return keys ? "--record-key-range is required when --key-distribution is 'range' or 'random'."
              : "--key-distribution must be 'range' or 'random' when --record-key-range is specified.";
}

Result<ProducerSettings> perf_producer_settings(const Parsed& parsed, Environment& environment) {
  const bool old = parsed.has("producer-props");
  if (old)
    say(environment,
        "Option --producer-props has been deprecated and will be removed in a future version. Use --command-property "
        "instead.");
  TRY(ConfigMap properties, properties_of_file(parsed, "producer.config", environment));
  for (const std::string& pair : parsed.values(old ? FlagName("producer-props") : FlagName("command-property"))) {
    const size_t equals = pair.find('=');
    if (equals == std::string::npos || equals + 1 == pair.size()) return mistake("Invalid property: {}", pair);
    properties[pair.substr(0, equals)] = pair.substr(equals + 1);
  }
  properties["client.id"] = text_of(properties, "client.id", "perf-producer-client");
  if (const auto servers = parsed.find("bootstrap-server")) properties["bootstrap.servers"] = *servers;
  if (const auto id = parsed.find("transactional-id")) properties["transactional.id"] = *id;
  if (parsed.has("transaction-duration-ms") && !properties.contains("transactional.id")) {
    properties["transactional.id"] = "performance-producer-" + random_uuid(environment.entropy).text();
  }
  return read_producer_settings(properties);
}

class ProducerFigures {
 public:
  ProducerFigures(const Parsed& parsed, Environment& environment)
      : environment_(environment),
        warmup_(parsed.integer("warmup-records", 0)),
        interval_(parsed.integer("reporting-interval", 5000)) {}

  void start() {
    if (warmup_ > 0)
      say(environment_,
          fmt::format("Warmup first {} records. Steady state results will print after the complete test summary.",
                      warmup_));
    start_ = steady_start_ = window_start_ = wall_now();
  }

  void failed(const Error& error, int64_t records) {
    errors_ += records;
    environment_.reporter->note_failure();
    environment_.err << describe(error, environment_) + "\n";
  }

  // A record's timestamp is when it was handed over. Those of one millisecond are counted at once.
  void take(const OutgoingBatch& batch) {
    retries_ += batch.failures * batch.view().records_count();
    if (batch.error.code != ErrorCode::NONE) return failed(batch.error, batch.view().records_count());
    ++batches_;
    plain_bytes_ += static_cast<double>(batch.plain->size());
    packed_bytes_ += static_cast<double>(batch.packed->size());
    const int64_t now = wall_now();
    record::RecordReader reader(batch.view(), record::Detail::sizes);
    Alike run;
    for (record::Record record; reader.next(record).value_or(false);) {
      if (record.timestamp != run.sent_at || all_.records() + run.records == warmup_)
        count(std::exchange(run, {record.timestamp}), now);
      ++run.records;
      run.bytes += record.value_size;
    }
    count(run, now);
    if (now - window_start_ < interval_) return;
    if (steady_.records() == window_.records()) say(environment_, "In steady state.");
    say(environment_, std::exchange(window_, {}).interval_line(now - std::exchange(window_start_, now)));
  }

  void print_totals() {
    say(environment_, all_.total_line(wall_now() - start_, ""));
    if (warmup_ > 0) say(environment_, steady_.total_line(wall_now() - steady_start_, " steady state"));
  }

  void print_metrics(Producer& producer) {
    MetricsTable table(producer.settings().client.client_id, wall_now() - start_);
    table.add_traffic("producer-metrics", producer.traffic());
    table.add_count("producer-metrics:record-send", all_.records());
    table.add_count("producer-metrics:record-error", errors_);
    table.add_count("producer-metrics:record-retry", retries_);
    table.add("producer-metrics:batch-size-avg", packed_bytes_ / batches_);
    table.add("producer-metrics:compression-rate-avg", packed_bytes_ / plain_bytes_);
    table.add("producer-metrics:produce-throttle-time-max", static_cast<double>(producer.traffic().throttle_ms_max));
    say(environment_, table.text());
  }

 private:
  struct Alike {
    int64_t sent_at = 0;
    int64_t records = 0;
    int64_t bytes = 0;
  };

  void count(const Alike& run, int64_t now) {
    if (run.records == 0) return;
    if (warmup_ > 0 && all_.records() >= warmup_) {
      if (steady_.records() == 0) {
        steady_start_ = window_start_ = run.sent_at;
        window_ = {};
      }
      steady_.add(now - run.sent_at, run.records, run.bytes);
    }
    all_.add(now - run.sent_at, run.records, run.bytes);
    window_.add(now - run.sent_at, run.records, run.bytes);
  }

  Environment& environment_;
  int64_t warmup_;
  int64_t interval_;
  Latencies all_, steady_, window_;
  int64_t start_ = 0, steady_start_ = 0, window_start_ = 0;
  int64_t errors_ = 0, retries_ = 0;
  double batches_ = 0, plain_bytes_ = 0, packed_bytes_ = 0;
};

Result<void> measure_producing(const Parsed& parsed, Environment& environment) {
  if (const std::string objection = perf_objection(parsed); !objection.empty()) return parsed.usage(objection);
  TRY(Payloads payloads, Payloads::make(parsed, environment));
  TRY(ProducerSettings settings, perf_producer_settings(parsed, environment));
  const bool transactional = settings.transactional_id.has_value();
  ProducerFigures figures(parsed, environment);
  Producer producer(std::move(settings), parsed.find("topic").value_or(""), surroundings_of(environment),
                    [&](int32_t, const OutgoingBatch& batch) { figures.take(batch); });
  if (transactional) {
    TRY_VOID(producer.init_transactions());
  }
  figures.start();
  const Pace pace(std::strtod(parsed.find("throughput").value_or("").c_str(), nullptr));
  const int64_t transaction_length = parsed.integer("transaction-duration-ms", 3000);
  int64_t transaction_start = wall_now();
  OutgoingRecord record;
  for (int64_t number = 0, count = parsed.integer("num-records", 0); number < count; ++number) {
    pace.wait_for(number, producer);
    if (must_stop(environment)) break;
    payloads.fill(number, record);
    record.timestamp = wall_now();
    if (const auto sent = producer.send(record); !sent) figures.failed(sent.error(), 1);
    if (!producer.health()) break;
    if (transactional && record.timestamp - transaction_start >= transaction_length) {
      TRY_VOID(producer.end_transaction(true));
      transaction_start = wall_now();
    }
  }
  if (transactional) {
    TRY_VOID(producer.end_transaction(true));
  }
  producer.flush();
  figures.print_totals();
  if (parsed.has("print-metrics")) figures.print_metrics(producer);
  return {};
}

}  // namespace

int run_producer_perf_test(Parsed& parsed, Environment& environment) {
  return run_tool(parsed, environment, measure_producing);
}

ToolSpec producer_perf_test_spec() {
  static constexpr Option options[] = {
      {.name = "--bootstrap-server",
       .value = "BOOTSTRAP_SERVER",
       .help = "The addresses of one or more brokers. Overrides bootstrap.servers."},
      {.name = "--topic", .value = "TOPIC", .required = true, .help = "The topic to write to."},
      {.name = "--num-records",
       .value = "NUM_RECORDS",
       .type = Option::Type::int64,
       .required = true,
       .help = "The number of records to send."},
      {.name = "--record-size",
       .value = "RECORD_SIZE",
       .type = Option::Type::int32,
       .required = true,
       .exclusive_group = 1,
       .help = "Sends random values of this many bytes."},
      {.name = "--payload-file",
       .value = "PAYLOAD_FILE",
       .required = true,
       .exclusive_group = 1,
       .help = "Sends values chosen at random from this file."},
      {.name = "--payload-monotonic",
       .required = true,
       .exclusive_group = 1,
       .help = "Sends increasing numbers as values."},
      {.name = "--payload-delimiter",
       .value = "PAYLOAD_DELIMITER",
       .help = "The delimiter between payloads in the file, as a regular expression. Default: \\n."},
      {.name = "--throughput",
       .value = "THROUGHPUT",
       .type = Option::Type::fraction,
       .required = true,
       .help = "The maximum records per second. -1 means no limit."},
      {.name = "--producer-props",
       .value = "PRODUCER_PROPS",
       .several = true,
       .help = "Deprecated: use --command-property."},
      {.name = "--command-property",
       .value = "COMMAND_PROPERTY",
       .several = true,
       .help = "Producer properties, each as KEY=VALUE. They override --command-config."},
      {.name = "--producer.config", .value = "PRODUCER.CONFIG", .help = "Deprecated: use --command-config."},
      {.name = "--command-config", .value = "COMMAND_CONFIG", .help = "A file with Java producer properties."},
      {.name = "--print-metrics", .help = "Prints the producer's metrics at the end."},
      {.name = "--transactional-id",
       .value = "TRANSACTIONAL_ID",
       .help = "Sends the records in transactions with this transactional id."},
      {.name = "--transaction-duration-ms",
       .value = "TRANSACTION_DURATION_MS",
       .type = Option::Type::int64,
       .help = "Sends the records in transactions of this duration. Default with --transactional-id: 3000."},
      {.name = "--warmup-records",
       .value = "WARMUP_RECORDS",
       .type = Option::Type::int64,
       .help = "Prints a second summary that excludes this many initial records."},
      {.name = "--reporting-interval",
       .value = "REPORTING_INTERVAL",
       .type = Option::Type::int64,
       .help = "The interval between statistics, in milliseconds. Default: 5000."},
      {.name = "--record-key-range",
       .value = "RECORD_KEY_RANGE",
       .type = Option::Type::int32,
       .help = "The number of distinct keys."},
      {.name = "--key-distribution",
       .value = "KEY_DISTRIBUTION",
       .choices = "none|range|random",
       .help = "How keys are chosen: none, range (round-robin) or random. Default: none."},
      {.name = "--random-seed",
       .value = "RANDOM_SEED",
       .type = Option::Type::int64,
       .help = "The seed for random keys and values. Default: 0."},
  };
  return {
      .program = "kafka-producer-perf-test",
      .purpose = "Measures how fast records can be written to a topic.",
      .commands = {{.options = {std::begin(options), std::end(options)}}},
      .script = {.shows_help_without_arguments = true},
      // The address may be in the client file, and the option would override it.
      .native = {
          .takes_address = without("--command-config --producer.config"),
          .examples = {
              {"Send 1,000 records of 100 bytes without a rate limit",
               "castellan producer-perf-test --topic orders --num-records 1000 --record-size 100 --throughput -1"}}}};
}

}  // namespace castellan::cli::records
