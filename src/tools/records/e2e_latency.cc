// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// kafka-e2e-latency: one record at a time, from before it is sent until it has been read.

#include "client/records/consumer.h"
#include "client/records/producer.h"
#include "common/config/limit.h"
#include "protocol/wire/messages/create_topics_request.h"
#include "protocol/wire/messages/create_topics_response.h"
#include "tools/records/figures.h"
#include "tools/records/options.h"
#include "tools/records/tools.h"

namespace castellan::cli::records {

namespace {

constexpr Milliseconds round_trip_max(60'000);

struct Probes {
  int32_t count, value_size, key_size, header_key_size, header_value_size, headers;
};

Result<Probes> read_probes(const Parsed& given) {
  if (given.value("producer-acks") != "1" && given.value("producer-acks") != "all") {
    return given.usage(
        "Invalid value for --producer-acks. Latency testing requires synchronous acknowledgement. Please use '1' or "
        "'all'.");
  }
  struct Number {
    FlagName flag;
    int32_t& value;
    int32_t least = 0;
    std::string_view must_be = "non-negative integer";
  };
  Probes probes{};
  for (const Number& number :
       {Number{"num-records", probes.count, 1, "positive integer"},
        {"record-size", probes.value_size},
        {"record-key-size", probes.key_size},
        {"record-header-key-size", probes.header_key_size},
        {"record-header-size", probes.header_value_size, -1, "non-negative integer or -1 for null header value"},
        {"num-headers", probes.headers}}) {
    TRY(number.value, given.value(number.flag).empty() ? 0 : given.number(number.flag, 0));
    if (number.value < number.least)
      return given.usage(fmt::format("Value for --{} must be a {}.", number.flag, number.must_be));
  }
  return probes;
}

// After an error the consumer must not be used: the response may still come.
Result<void> create_topic(Consumer& consumer, const std::string& topic) {
  wire::CreateTopicsRequest request{.timeout_ms =
                                        static_cast<int32_t>(consumer.settings().client.request_timeout.count())};
  request.topics.push_back({.name = topic, .num_partitions = 1, .replication_factor = 1});
  Link* link = nullptr;
  TRY_VOID(consumer.await("connecting", [&] { return (link = consumer.metadata().any_link()) != nullptr; }));
  Result<void> created = client::failure(ErrorCode::NETWORK_EXCEPTION);
  bool responded = false;
  link->ask(request, {.versions = {4, 7}}, [&](const Reply& reply) {
    responded = true;
    const auto* response = reply.as<wire::CreateTopicsResponse>();
    if (response != nullptr && !response->topics.empty())
      created = client::outcome(response->topics[0].error_code, response->topics[0].error_message);
  });
  TRY_VOID(consumer.await("creating the topic", [&] { return responded; }));
  return created;
}

Result<void> go_to_end(Consumer& consumer, const std::string& topic, Environment& environment) {
  TRY_VOID(consumer.list_topics());
  if (consumer.metadata().topic(topic) == nullptr) {
    say(environment,
        fmt::format("Topic \"{}\" does not exist. Will create topic with 1 partition(s) and replication factor = 1",
                    topic));
    if (auto created = create_topic(consumer, topic); !created) {
      say(environment, fmt::format("Creation of topic {} failed", topic));
      return created;
    }
    TRY_VOID(consumer.list_topics(topic));
  }
  for (TopicPartition each{topic, 0}; consumer.metadata().partition(each) != nullptr; ++each.index)
    consumer.assign_at_time(each, latest_offset);
  return consumer.find_positions();
}

Result<void> read_back(Consumer& consumer, const OutgoingRecord& sent) {
  const MonotonicTime deadline = monotonic_now() + round_trip_max;
  ConsumedRecord record;
  for (bool found = false; !found;) {
    if (interrupted()) return {};
    if (monotonic_now() >= deadline)
      return mistake("poll() timed out before finding a result (timeout:[{}ms])", round_trip_max.count());
    TRY_VOID(consumer.poll(deadline));
    TRY(found, consumer.next(record));
  }
  const auto compare = [](std::string_view what, std::optional<BytesView> read,
                          std::optional<BytesView> written) -> Result<void> {
    const std::string_view a = read ? as_text(*read) : "null", b = written ? as_text(*written) : "null";
    if (a == b) return {};
    return mistake("The message {0} read [{1}] did not match the message {0} sent [{2}]", what, a, b);
  };
  TRY_VOID(compare("value", record.value, sent.value));
  TRY_VOID(compare("key", record.key, sent.key));
  if (!std::ranges::equal(record.headers(), sent.headers))
    return mistake("The message headers read did not match the message headers sent");
  int count = 1;
  while (consumer.next(record).value_or(false)) ++count;
  if (count > 1) return mistake("Only one result was expected during this test. We found [{}]", count);
  consumer.mark_processed();
  return {};
}

Result<void> send_probes(const Probes& probes, ProducerSettings settings, const std::string& topic, Consumer& consumer,
                         Environment& environment) {
  Error outcome{ErrorCode::NONE};
  Producer producer(std::move(settings), topic, surroundings_of(environment),
                    [&](int32_t, const OutgoingBatch& batch) { outcome = batch.error; });
  Bytes letters(std::max({probes.value_size, probes.key_size, probes.header_key_size, probes.header_value_size}));
  const BytesView all = letters;
  const std::vector<record::Header> headers(
      probes.headers,
      {as_text(all.first(probes.header_key_size)),
       probes.header_value_size < 0 ? std::nullopt : std::optional(all.first(probes.header_value_size))});
  Latencies latencies;
  double total = 0;
  for (int32_t number = 0; number < probes.count && !must_stop(environment); ++number) {
    std::fill(letters.begin(), letters.end(), static_cast<uint8_t>('A' + number % 26));
    const OutgoingRecord record{wall_now(), all.first(probes.key_size), all.first(probes.value_size), headers};
    const MonotonicTime start = monotonic_now();
    TRY_VOID(producer.send(record));
    producer.flush();
    if (outcome.code != ErrorCode::NONE) return unexpected(outcome);
    TRY_VOID(read_back(consumer, record));
    const double elapsed = std::chrono::duration<double, std::milli>(monotonic_now() - start).count();
    if (number % 1000 == 0) say(environment, fmt::format("{}\t{}", number, config::java_double_text(elapsed)));
    total += elapsed;
    latencies.add(static_cast<int64_t>(elapsed));
  }
  say(environment, fmt::format("Avg latency: {} ms\nPercentiles: 50th = {}, 99th = {}, 99.9th = {}",
                               decimals(total / static_cast<double>(latencies.records()), 4), latencies.percentile(0.5),
                               latencies.percentile(0.99), latencies.percentile(0.999)));
  return consumer.commit();
}

Result<void> measure_round_trips(const Parsed& given, Environment& environment) {
  TRY(const Probes probes, read_probes(given));
  TRY(ConfigMap properties,
      given.value("command-config").empty() ? ConfigMap() : properties_of_file(given, {"command-config"}));
  properties["bootstrap.servers"] = given.value("bootstrap-server");
  properties["group.id"] = fmt::format("test-group-{}", wall_now());
  properties["enable.auto.commit"] = "false";
  properties["auto.offset.reset"] = "latest";
  properties["fetch.max.wait.ms"] = "0";
  properties["linger.ms"] = "0";
  properties["acks"] = given.value("producer-acks");
  TRY(ConsumerSettings reading, read_consumer_settings(properties));
  TRY(ProducerSettings writing, read_producer_settings(properties));
  Consumer consumer(std::move(reading), surroundings_of(environment));
  TRY_VOID(go_to_end(consumer, given.value("topic"), environment));
  return send_probes(probes, std::move(writing), given.value("topic"), consumer, environment);
}

}  // namespace

int run_e2e_latency(Parsed& parsed, Environment& environment) {
  const std::vector<std::string> arguments = std::exchange(parsed.positionals, {});
  if (arguments.empty() || parsed.has("topic")) return run_tool(parsed, environment, measure_round_trips);
  constexpr FlagName in_order[] = {"bootstrap-server", "topic",       "num-records",
                                   "producer-acks",    "record-size", "command-config"};
  if (arguments.size() != 5 && arguments.size() != 6) {
    return end_with_exception(
        mistake("Invalid number of arguments. Expected 5 or 6 positional arguments, but got {}. Usage: "
                "bootstrap-server topic num-records producer-acks record-size [optional] command-config",
                arguments.size()),
        environment);
  }
  say(environment, fmt::format("WARNING: Positional argument usage is deprecated and will be removed in Apache Kafka "
                               "5.0. Please use named arguments instead: {}",
                               fmt::format("--{}", fmt::join(in_order, ", --"))));
  for (size_t i = 0; i < arguments.size(); ++i) parsed.given[in_order[i]] = {arguments[i]};
  return run_tool(parsed, environment, measure_round_trips);
}

ToolSpec e2e_latency_spec() {
  return {.program = "kafka-e2e-latency",
          .purpose = "Measures how long a record takes from a producer to a consumer.",
          .dialect = Dialect::joptsimple,
          .commands =
              {{.options =
                    {
                        {.name = "--bootstrap-server",
                         .value = "host:port,...",
                         .required = true,
                         .help = "The addresses of one or more brokers."},
                        {.name = "--topic",
                         .value = "topic",
                         .required = true,
                         .help = "A topic without other producers. It is created if it does not exist."},
                        {.name = "--num-records",
                         .value = "count",
                         .required = true,
                         .help = "The number of records to send."},
                        {.name = "--producer-acks",
                         .value = "1|all",
                         .required = true,
                         .help = "The required acknowledgements (acks)."},
                        {.name = "--record-size", .value = "bytes", .required = true, .help = "The size of a value."},
                        {.name = "--record-key-size",
                         .value = "bytes",
                         .value_optional = true,
                         .help = "The size of a key. Default: 0."},
                        {.name = "--num-headers",
                         .value = "count",
                         .value_optional = true,
                         .help = "The number of headers in each record. Default: 0."},
                        {.name = "--record-header-key-size",
                         .value = "bytes",
                         .value_optional = true,
                         .help = "The size of a header's key. Default: 0."},
                        {.name = "--record-header-size",
                         .value = "bytes",
                         .value_optional = true,
                         .help = "The size of a header's value. -1 means null. Default: 0."},
                        {.name = "--command-config",
                         .value = "file",
                         .value_optional = true,
                         .help = "A file with Java client properties for the producer and the consumer."},
                    },
                .words = Command::Words::instead_of_options}},
          .native = {
              .takes_address = without("POSITIONAL"),
              .examples = {
                  {"Measure the latency of 100 records",
                   "castellan e2e-latency --topic latency --num-records 100 --producer-acks all --record-size 100"}}}};
}

}  // namespace castellan::cli::records
