// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// kafka-console-producer: a record of each line of standard input.

#include <unistd.h>
#include <ostream>

#include "client/records/producer.h"
#include "tools/records/input_lines.h"
#include "tools/records/line_reader.h"
#include "tools/records/tools.h"

namespace castellan::cli::records {

namespace {

constexpr std::string_view line_reader_class = "org.apache.kafka.tools.LineMessageReader";

// Options that stand for a property. The option wins over the property, and that over the tool's own default.
struct Shorthand {
  Option option;
  const char* key;
  std::string_view otherwise;
};
constexpr Shorthand shorthands[] = {
    {{.name = "--timeout",
      .value = "ms",
      .help = "How long a batch waits for more records (linger.ms). Default: 1000."},
     "linger.ms",
     "1000"},
    {{.name = "--request-required-acks",
      .value = "all|-1|0|1",
      .help = "The required acknowledgements (acks). Default: -1, all in-sync replicas."},
     "acks",
     "-1"},
    {{.name = "--request-timeout-ms", .value = "ms", .help = "The timeout of a request. Default: 1500."},
     "request.timeout.ms",
     "1500"},
    {{.name = "--message-send-max-retries",
      .value = "count",
      .help = "The maximum number of retries of a batch (retries). Default: 3."},
     "retries",
     "3"},
    {{.name = "--retry-backoff-ms", .value = "ms", .help = "The delay before the first retry. Default: 100."},
     "retry.backoff.ms",
     "100"},
    {{.name = "--socket-buffer-size",
      .value = "bytes",
      .help = "The size of the socket's send buffer. Default: 102400."},
     "send.buffer.bytes",
     "102400"},
    {{.name = "--max-memory-bytes",
      .value = "bytes",
      .help = "The memory for unsent records (buffer.memory). Default: 33554432."},
     "buffer.memory",
     "33554432"},
    {{.name = "--batch-size", .value = "bytes", .help = "The size at which a batch is full. Default: 16384."},
     "batch.size",
     "16384"},
    {{.name = "--max-partition-memory-bytes", .value = "bytes", .help = "Deprecated: use --batch-size."},
     "batch.size",
     "16384"},
    {{.name = "--metadata-expiry-ms",
      .value = "ms",
      .help = "The interval between metadata refreshes. Default: 300000."},
     "metadata.max.age.ms",
     "300000"},
    {{.name = "--max-block-ms",
      .value = "ms",
      .help = "How long to wait for metadata or buffer memory. Default: 60000."},
     "max.block.ms",
     "60000"},
};

std::vector<Option> console_producer_flags() {
  std::vector<Option> flags{
      {.name = "--bootstrap-server",
       .value = "host:port,...",
       .help = "REQUIRED: The addresses of one or more brokers."},
      {.name = "--topic", .value = "topic", .required = true, .help = "The topic to write to."},
      {.name = "--command-config", .value = "file", .help = "A file with Java producer properties."},
      {.name = "--command-property",
       .value = "key=value",
       .repeated = true,
       .help = "A producer property. Overrides --command-config."},
      {.name = "--reader-config", .value = "file", .help = "A file with line reader properties."},
      {.name = "--reader-property",
       .value = "key=value",
       .repeated = true,
       .help = "A line reader property. With parse.headers=true and parse.key=true, a line is h1:v1,h2:v2 TAB key TAB "
               "value. Other properties: key.separator, headers.delimiter, headers.separator, headers.key.separator, "
               "null.marker, ignore.error."},
      {.name = "--line-reader",
       .value = "class",
       .help = "The line reader class. Only org.apache.kafka.tools.LineMessageReader is supported."},
      {.name = "--sync",
       .help = "Waits for the acknowledgement of each record. Exits with code 1 at the first failure."},
      {.name = "--compression-codec",
       .value = "none|gzip|snappy|lz4|zstd",
       .value_optional = true,
       .help = "The compression codec. The option without a value selects gzip."},
      {.name = "--producer.config", .value = "file", .help = "Deprecated: use --command-config."},
      {.name = "--producer-property",
       .value = "key=value",
       .repeated = true,
       .help = "Deprecated: use --command-property."},
      {.name = "--property", .value = "key=value", .repeated = true, .help = "Deprecated: use --reader-property."},
  };
  for (const Shorthand& shorthand : shorthands) flags.push_back(shorthand.option);
  return flags;
}

Result<void> check_producer_options(const Parsed& given, Environment& environment) {
  TRY_VOID(not_together(given, "command-config", "producer.config"));
  TRY_VOID(not_together(given, "command-property", "producer-property"));
  TRY_VOID(not_together(given, "reader-property", "property"));
  warn_if_deprecated(given, "Warning:", "producer-property", "command-property", environment);
  warn_if_deprecated(given, "Warning:", "producer.config", "command-config", environment);
  warn_if_deprecated(given, "Warning:", "property", "reader-property", environment);
  if (given.has("max-partition-memory-bytes")) {
    say(environment,
        "Warning: --max-partition-memory-bytes is deprecated and will be removed in Apache Kafka 5.0. Use --batch-size "
        "instead.");
  }
  TRY_VOID(check_addresses(given, "bootstrap-server"));
  if (given.value("line-reader", line_reader_class) == line_reader_class) return {};
  return mistake("--line-reader {}: this tool runs no Java classes; it has {}", given.value("line-reader"),
                 line_reader_class);
}

Result<ProducerSettings> console_producer_settings(const Parsed& given) {
  TRY(ConfigMap properties, properties_of_file(given, {"command-config", "producer.config"}));
  add_pairs(properties, given, {"command-property", "producer-property"});
  properties["bootstrap.servers"] = given.value("bootstrap-server");
  properties["compression.type"] = given.has("compression-codec") ? given.value("compression-codec", "gzip") : "none";
  properties["client.id"] = text_of(properties, "client.id", "console-producer");
  for (const Shorthand& shorthand : shorthands) {
    if (shorthand.option.name != "--request-required-acks") {
      TRY_VOID(given.long_number(shorthand.option, 0));
    }
    properties[shorthand.key] = given.value(shorthand.option, text_of(properties, shorthand.key, shorthand.otherwise));
  }
  TRY_VOID(refuse_transactions(properties));
  return read_producer_settings(properties);
}

class ConsoleProducer {
 public:
  ConsoleProducer(ProducerSettings settings, const std::string& topic, bool sync, Environment& environment)
      : environment_(environment),
        topic_(topic),
        sync_(sync),
        producer_(std::move(settings), topic, surroundings_of(environment),
                  [this](int32_t, const OutgoingBatch& batch) { take_outcome(batch); }) {}

  Result<void> run(LineReader& reader) {
    auto done = send_lines(reader);
    producer_.flush();
    clear_progress();
    if (interrupted() && !typed_)
      environment_.err << fmt::format("Interrupted. No line after line {} was sent.\n", reader.lines());
    return done;
  }

 private:
  Result<void> send_lines(LineReader& reader) {
    InputLines lines(STDIN_FILENO);
    prompt();
    while (!lines.ended()) {
      const bool was_healthy = producer_.health().has_value();
      producer_.wait(MonotonicTime::never(), STDIN_FILENO);
      if (was_healthy && !producer_.health())
        log_line(environment_, "ERROR", describe(producer_.health().error(), environment_));
      if (interrupted()) return {};
      TRY_VOID(lines.read());
      OutgoingRecord record{.timestamp = wall_now()};
      while (const auto line = lines.next()) {
        TRY_VOID(reader.read(*line, record));
        if (const auto sent = producer_.send(record); !sent) failed(record.key, record.value, sent.error());
        if (sync_) {
          producer_.flush();
          record.timestamp = wall_now();
        }
        if (!outcome_ || interrupted()) return outcome_;
        prompt();
      }
      if (!typed_ && progress_.due()) progress_.show(fmt::format("{} lines", reader.lines()));
    }
    return {};
  }

  void prompt() {
    if (prompts_) environment_.out << '>' << std::flush;
  }

  void take_outcome(const OutgoingBatch& batch) {
    if (batch.error.code == ErrorCode::NONE) return;
    record::RecordReader reader(batch.view());
    for (record::Record record; reader.next(record).value_or(false);) failed(record.key, record.value, batch.error);
  }

  void failed(std::optional<BytesView> key, std::optional<BytesView> value, const Error& error) {
    if (sync_) {
      outcome_ = unexpected(error);
      return;
    }
    environment_.reporter->note_failure();
    const auto size = [](std::optional<BytesView> bytes) {
      return bytes ? fmt::format("{} bytes", bytes->size()) : "null";
    };
    log_line(environment_, "ERROR",
             fmt::format("Error when sending message to topic {} with key: {}, value: {} with error:\n{}", topic_,
                         size(key), size(value), describe(error, environment_)));
  }

  Environment& environment_;
  std::string topic_;
  bool sync_;
  bool typed_ = ::isatty(STDIN_FILENO) != 0;
  bool prompts_ = typed_ && ::isatty(STDOUT_FILENO) != 0;
  Progress progress_;
  Result<void> outcome_;
  Producer producer_;
};

Result<void> produce_lines(const Parsed& given, Environment& environment) {
  TRY_VOID(check_producer_options(given, environment));
  TRY(ConfigMap reading, properties_of_file(given, {"reader-config"}));
  reading["topic"] = given.value("topic");
  add_pairs(reading, given, {"reader-property", "property"});
  TRY(LineReader reader, LineReader::make(reading));
  TRY(ProducerSettings settings, console_producer_settings(given));
  return ConsoleProducer(std::move(settings), reading["topic"], given.has("sync"), environment).run(reader);
}

}  // namespace

int run_console_producer(Parsed& parsed, Environment& environment) {
  return run_tool(parsed, environment, produce_lines);
}

ToolSpec console_producer_spec() {
  return {
      .program = "kafka-console-producer",
      .purpose = "Writes each line of standard input to a topic.",
      .dialect = Dialect::joptsimple,
      .commands = {{.options = console_producer_flags()}},
      .native = {
          .plain_argument = {"TOPIC", "--topic"},
          .examples = {{"Write one record", "echo hello | castellan console-producer --topic orders"},
                       {"Write a record with a key",
                        "echo alice:book | castellan console-producer --topic orders --reader-property parse.key=true "
                        "--reader-property key.separator=:"}}}};
}

}  // namespace castellan::cli::records
