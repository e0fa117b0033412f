// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// kafka-share-consumer-perf-test: reads records in a share group, with a thread for each member, and says how fast.

#include <atomic>
#include <mutex>
#include <thread>

#include "client/records/share_consumer.h"
#include "tools/records/date_format.h"
#include "tools/records/figures.h"
#include "tools/records/options.h"
#include "tools/records/tools.h"

namespace castellan::cli::records {

namespace {

Result<ConfigMap> share_perf_properties(const Parsed& given) {
  TRY(ConfigMap properties, properties_of_file(given, {"command-config", "consumer.config"}));
  add_pairs(properties, given, {"command-property"});
  TRY(const int32_t socket_buffer, given.number("socket-buffer-size", 2 << 20));
  TRY(const int32_t fetch_size, given.number("fetch-size", 1 << 20));
  properties["bootstrap.servers"] = given.value("bootstrap-server");
  properties["group.id"] = given.value("group", "perf-share-consumer");
  properties["receive.buffer.bytes"] = std::to_string(socket_buffer);
  properties["fetch.max.bytes"] = std::to_string(fetch_size);
  properties["check.crcs"] = "false";
  properties["client.id"] = text_of(properties, "client.id", "perf-share-consumer-client");
  return properties;
}

class ShareGroupMeasure {
 public:
  ShareGroupMeasure(const Parsed& given, Environment& environment) : given_(given), environment_(environment) {}

  Result<void> prepare() {
    constexpr int32_t threads_max = 1000;  // the most that group.share.max.size can be
    TRY(wanted_, given_.long_number(given_.has("messages") ? FlagName("messages") : FlagName("num-records"), 0));
    TRY(timeout_, given_.value("timeout").empty() ? 10'000 : given_.long_number("timeout", 0));
    TRY(interval_, given_.long_number("reporting-interval", 5000));
    TRY(const int32_t threads, given_.number("threads", 1));
    if (interval_ <= 0) return mistake("Reporting interval must be greater than 0.");
    if (threads < 1 || threads > threads_max)
      return mistake("--threads is {}, and must be from 1 to {}.", threads, threads_max);
    TRY_VOID(date(0));
    TRY(const ConfigMap properties, share_perf_properties(given_));
    TRY(const ConsumerSettings common, read_consumer_settings(properties, true));
    for (int32_t number = 1; number <= threads; ++number) {
      ConsumerSettings settings = common;
      if (threads > 1) settings.client.client_id += fmt::format("-{}", number);
      Surroundings surroundings = surroundings_of(environment_);
      surroundings.warn = [this](std::string_view text) {
        const std::lock_guard lock(printing_);
        log_line(environment_, "WARN", text);
      };
      members_.push_back({number, std::make_unique<ShareConsumer>(std::move(settings), std::move(surroundings),
                                                                  Acknowledgement::accept)});
    }
    return {};
  }

  Result<void> run() {
    const Count start;
    {
      std::vector<std::jthread> threads;
      threads.reserve(members_.size());
      for (Member& member : members_) {
        threads.emplace_back([this, &member] {
          member.outcome = read(member);
          member.consumer->close(std::chrono::seconds(30));
        });
      }
    }
    Count total{.time = start.time};
    for (const Member& member : members_) {
      TRY_VOID(member.outcome);
      total = {std::max(total.time, member.count.time), total.records + member.count.records,
               total.bytes + member.count.bytes};
    }
    for (Member& member : members_) {
      member.count.time = total.time;
      if (!given_.has("show-consumer-stats")) continue;
      say(environment_, fmt::format("Share consumer {} having client id {} consumption metrics- {}", member.number,
                                    member.consumer->settings().client.client_id, columns(start, member.count)));
    }
    if (total.records < wanted_ && !interrupted()) {
      environment_.reporter->note_failure();
      say(environment_, fmt::format("WARNING: Exiting before consuming the expected number of records: timeout ({} ms) "
                                    "exceeded. You can use the --timeout option to increase the timeout.",
                                    timeout_));
    }
    say(environment_, columns(start, total));
    for (const Member& member : members_) {
      if (given_.has("print-metrics")) print_metrics(member, total.time - start.time);
    }
    return {};
  }

 private:
  // From the start up to `time`.
  struct Count {
    int64_t time = wall_now();
    int64_t records = 0;
    int64_t bytes = 0;
  };
  struct Member {
    int32_t number = 0;
    std::unique_ptr<ShareConsumer> consumer;
    Count count;
    Result<void> outcome;
  };

  // On the member's thread.
  Result<void> read(Member& member) {
    ShareConsumer& consumer = *member.consumer;
    Count& now = member.count;
    now = {};
    consumer.subscribe(given_.value("topic"));
    for (Count last = now, reported = now; records_ < wanted_ && now.time - last.time <= timeout_ && !interrupted();) {
      TRY_VOID(consumer.poll(monotonic_now() + Milliseconds(100)));
      for (ConsumedRecord record;; ++now.records) {
        TRY(const bool more, consumer.next(record));
        if (!more) break;
        now.bytes += int64_t{std::max(record.key_size, 0)} + std::max(record.value_size, 0);
      }
      consumer.mark_processed();
      now.time = wall_now();
      if (now.records == last.records) continue;
      records_ += now.records - std::exchange(last, now).records;
      if (!given_.has("show-detailed-stats") || now.time - reported.time < interval_) continue;
      const std::lock_guard lock(printing_);
      say(environment_,
          fmt::format("{} for share consumer {}", columns(std::exchange(reported, now), now), member.number));
    }
    return {};
  }

  Result<std::string> date(int64_t time) const {
    return format_date(given_.value("date-format", "yyyy-MM-dd HH:mm:ss:SSS"), time);
  }

  // Totals, and rates since `before`.
  std::string columns(const Count& before, const Count& now) const {
    const int64_t elapsed = now.time - before.time;
    return fmt::format("{}, {}, {:.4f}, {:.4f}, {:.4f}, {}, {}", *date(before.time), *date(now.time),
                       static_cast<double>(now.bytes) / megabyte,
                       per_second(static_cast<double>(now.bytes - before.bytes) / megabyte, elapsed),
                       per_second(static_cast<double>(now.records - before.records), elapsed), now.records, elapsed);
  }

  void print_metrics(const Member& member, int64_t elapsed) {
    MetricsTable table(member.consumer->settings().client.client_id, elapsed);
    table.add_traffic("consumer-share-metrics", member.consumer->traffic());
    table.add_count("consumer-share-fetch-manager-metrics:records-consumed", member.count.records);
    table.add_count("consumer-share-fetch-manager-metrics:bytes-consumed", member.count.bytes);
    say(environment_, table.text());
  }

  const Parsed& given_;
  Environment& environment_;
  int64_t wanted_ = 0, timeout_ = 0, interval_ = 0;
  std::vector<Member> members_;
  std::atomic<int64_t> records_ = 0;
  std::mutex printing_;
};

Result<void> measure_sharing(const Parsed& given, Environment& environment) {
  TRY_VOID(given.exactly_one({"messages", "num-records"}));
  TRY_VOID(given.exclude("consumer.config", {"command-config"}));
  if (given.has("messages")) say(environment, "Warning: --messages is deprecated. Use --num-records instead.");
  if (given.has("consumer.config"))
    say(environment, "Warning: --consumer.config is deprecated. Use --command-config instead.");
  if (!given.has("hide-header"))
    say(environment,
        "start.time, end.time, data.consumed.in.MB, MB.sec, nMsg.sec, data.consumed.in.nMsg, fetch.time.ms");
  ShareGroupMeasure measure(given, environment);
  TRY_VOID(measure.prepare());
  return measure.run();
}

}  // namespace

int run_share_consumer_perf_test(Parsed& parsed, Environment& environment) {
  return run_tool(parsed, environment, measure_sharing);
}

ToolSpec share_consumer_perf_test_spec() {
  return {
      .program = "kafka-share-consumer-perf-test",
      .purpose = "Measures how fast a share group can read records.",
      .dialect = Dialect::joptsimple,
      .commands = {{.options =
                        {
                            {.name = "--bootstrap-server",
                             .value = "host:port,...",
                             .required = true,
                             .help = "The addresses of one or more brokers."},
                            {.name = "--topic", .value = "topic", .required = true, .help = "The topic to read."},
                            {.name = "--num-records",
                             .value = "count",
                             .help = "REQUIRED: The minimum number of records to read."},
                            {.name = "--group",
                             .value = "group",
                             .help = "The id of the share group to join. Default: perf-share-consumer."},
                            {.name = "--threads", .value = "count", .help = "The number of consumers. Default: 1."},
                            {.name = "--timeout",
                             .value = "ms",
                             .value_optional = true,
                             .help = "Exits if no record arrives for this long. Default: 10000."},
                            {.name = "--fetch-size",
                             .value = "bytes",
                             .help = "The maximum bytes in one fetch. Default: 1048576."},
                            {.name = "--socket-buffer-size",
                             .value = "bytes",
                             .help = "The size of the socket's receive buffer. Default: 2097152."},
                            {.name = "--command-config",
                             .value = "file",
                             .help = "A file with Java share consumer properties."},
                            {.name = "--command-property",
                             .value = "key=value",
                             .repeated = true,
                             .help = "A consumer property. Overrides --command-config."},
                            {.name = "--show-detailed-stats",
                             .help = "Also prints statistics for each consumer and interval."},
                            {.name = "--show-consumer-stats", .help = "Also prints a summary for each consumer."},
                            {.name = "--reporting-interval",
                             .value = "ms",
                             .help = "The interval between statistics. Default: 5000."},
                            {.name = "--date-format",
                             .value = "pattern",
                             .help = "The format of times. Default: yyyy-MM-dd HH:mm:ss:SSS."},
                            {.name = "--hide-header", .help = "Omits the column names."},
                            {.name = "--print-metrics", .help = "Prints each consumer's metrics at the end."},
                            {.name = "--messages", .value = "count", .help = "Deprecated: use --num-records."},
                            {.name = "--consumer.config", .value = "file", .help = "Deprecated: use --command-config."},
                        }}},
      .native = {.examples = {{"Read 1,000 records in a share group",
                               "castellan share-consumer-perf-test --topic orders --num-records 1000"}}}};
}

}  // namespace castellan::cli::records
