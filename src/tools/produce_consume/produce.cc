// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// castellan produce: writes standard input to a topic.

#include <unistd.h>

#include <ostream>

#include "client/records/producer.h"
#include "common/base/trimmed.h"
#include "tools/produce_consume/delivery_report.h"
#include "tools/produce_consume/input_records.h"
#include "tools/produce_consume/record_parser.h"
#include "tools/produce_consume/tools.h"
#include "tools/produce_consume/topic_lookup.h"

namespace castellan::cli::records {
namespace {

Result<void> check_produce_options(const Parsed& parsed) {
  if (parsed.positionals.size() > 1)
    return parsed.usage("it takes one topic, and reads the records from standard input");
  TRY_VOID(parsed.exclude("json", {"key", "key-separator", "empty-as-null", "delimiter", "whole-input"}));
  TRY_VOID(parsed.exclude("key", {"key-separator"}));
  TRY_VOID(parsed.exclude("whole-input", {"delimiter"}));
  if (parsed.find("delimiter") == "") return parsed.usage("--delimiter must not be empty");
  return {};
}

Result<ProducerSettings> produce_settings(const Parsed& parsed, ConfigMap properties) {
  TRY_VOID(refuse_transactions(properties));
  if (const auto codec = parsed.find("compression")) properties["compression.type"] = *codec;
  TRY(ProducerSettings settings, read_producer_settings(properties));
  if (parsed.has("timeout") || !properties.contains("delivery.timeout.ms")) {
    settings.delivery_timeout = Milliseconds(parsed.integer("timeout", 60'000));
    // A batch does not expire while its request is in flight.
    settings.client.request_timeout = std::min(settings.client.request_timeout, settings.delivery_timeout);
  }
  if (parsed.has("timeout")) settings.max_block = settings.delivery_timeout;
  return settings;
}

class InputProducer {
 public:
  InputProducer(const Parsed& parsed, RecordParser parser, ProducerSettings settings, ConsumerSettings lookup_settings,
                Environment& environment)
      : topic_(parsed.positionals.front()),
        is_json_(parsed.has("json")),
        is_text_(!parsed.has("whole-input") && !parsed.has("delimiter")),
        delimiter_(parsed.has("whole-input") ? "" : unescaped(parsed.find("delimiter").value_or("\n"))),
        parser_(std::move(parser)),
        lookup_(std::in_place, std::move(lookup_settings), environment),
        report_(topic_, delimiter_ == "\n" ? "line" : "record", parsed.has("verbose"), environment),
        producer_(std::move(settings), topic_, surroundings_of(environment),
                  std::bind_front(&DeliveryReport::take_outcome, &report_)) {
    producer_.on_queued([this](int32_t partition) { report_.note_queued(partition, line_); });
  }

  Result<void> run() {
    const bool has_read_all = send_input();
    producer_.flush();
    return report_.finish(line_, has_read_all, /*has_acks=*/producer_.settings().acks != 0);
  }

 private:
  // Returns whether it has reached the end of the input.
  bool send_input() {
    // JSON needs up to six characters for a byte.
    InputRecords input(STDIN_FILENO, delimiter_, producer_.settings().request_size_max * (is_json_ ? 6 : 1));
    Progress progress;
    const bool is_typed = ::isatty(STDIN_FILENO) != 0;
    while (!input.ended()) {
      const bool is_readable = producer_.wait(monotonic_now() + Milliseconds(200), STDIN_FILENO);
      if (must_stop()) return false;
      // Without a working connection, wait() does not wait. The next line then gets the error.
      if (!is_readable && producer_.health()) continue;
      if (const auto read = input.read(); !read) {
        report_.note_unsent(++line_, read.error());
        return false;
      }
      const int64_t now = wall_now();
      while (const auto text = input.next()) {
        if (must_stop()) return false;
        ++line_;
        if (const auto sent = send(*text, now); !sent) report_.note_unsent(line_, sent.error());
      }
      if (!is_typed && progress.due()) progress.show(fmt::format("{} records", line_));
    }
    return true;
  }

  bool must_stop() const { return interrupted() || report_.must_stop(); }

  // Removes what an editor on Windows adds to a line.
  Result<std::string_view> plain_line(std::string_view text) const {
    constexpr std::string_view utf8_mark = "\xEF\xBB\xBF";
    if (line_ == 1 && (text.starts_with("\xFF\xFE") || text.starts_with("\xFE\xFF")))
      return mistake("the input is UTF-16. Save it as UTF-8, or keep its bytes with -D '\\n'");
    if (line_ == 1 && text.starts_with(utf8_mark)) text.remove_prefix(utf8_mark.size());
    if (text.ends_with('\r')) text.remove_suffix(1);
    return text;
  }

  Result<void> send(std::string_view text, int64_t now) {
    if (is_text_) {
      TRY(text, plain_line(text));
    }
    if (is_json_ && trimmed(text, " \t\r").empty()) return {};
    TRY(const AddressedRecord addressed, parser_.parse(text, now));
    // The producer would wait a minute for a missing topic. Input without a valid record creates none.
    if (lookup_) {
      TRY_VOID(lookup_->partition_count(topic_, /*may_create=*/true));
      lookup_.reset();
    }
    auto sent = producer_.send(addressed.record, addressed.partition);
    if (!sent && is_json_ && sent.error().code == ErrorCode::UNKNOWN_TOPIC_OR_PARTITION)
      return mistake("{} Add partitions, or use --repartition.", sent.error().message);
    return sent;
  }

  const std::string topic_;
  const bool is_json_;
  const bool is_text_;
  const std::string delimiter_;
  RecordParser parser_;
  std::optional<TopicLookup> lookup_;  // until the topic is known
  DeliveryReport report_;
  Producer producer_;
  int64_t line_ = 0;  // the number of the last line that was read
};

Result<void> produce_input(const Parsed& parsed, Environment& environment) {
  TRY_VOID(check_produce_options(parsed));
  auto parser = RecordParser::of_options(parsed);
  if (!parser) return parsed.usage(parser.error().message);
  // The topic's max.message.bytes limits a record, so the producer's own limit is that of its buffer.
  TRY(const ConfigMap properties,
      client_properties(
          parsed, {{"client.id", "castellan-produce"}, {"batch.size", "131072"}, {"max.request.size", "33554432"}},
          {"acks"}));
  TRY(ProducerSettings settings, produce_settings(parsed, properties));
  ConsumerSettings lookup_settings{.client = settings.client, .api_timeout = settings.max_block};
  if (::isatty(STDIN_FILENO) != 0) environment.err << "Type one record per line. Ctrl-D ends the input.\n";
  return InputProducer(parsed, std::move(*parser), std::move(settings), std::move(lookup_settings), environment).run();
}

}  // namespace

int run_produce(Parsed& parsed, Environment& environment) {
  parsed.positionals.append_range(parsed.values("topic"));
  return run_tool(parsed, environment, produce_input);
}

ToolSpec produce_spec() {
  return {
      .program = "castellan produce",
      .purpose =
          "Writes each line of standard input to a topic. The exit code is 0 only if every record was acknowledged. "
          "Otherwise it prints the numbers of the lines that failed.",
      .commands =
          {{.options = with_client_options({
                {.name = "--topic",
                 .value = "TOPIC",
                 .repeated = true,
                 .help = "The same as the argument TOPIC.",
                 .is_alias = true},
                {.name = "--key", .short_name = "-k", .value = "KEY", .help = "The key of every record."},
                {.name = "--key-separator",
                 .short_name = "-K",
                 .value = "KEY_SEPARATOR",
                 .help = "Splits each line at this text into the key and the value."},
                {.name = "--header",
                 .short_name = "-H",
                 .value = "HEADER",
                 .repeated = true,
                 .help = "Adds the header KEY=VALUE to every record. May be repeated."},
                {.name = "--partition",
                 .short_name = "-p",
                 .value = "PARTITION",
                 .type = Option::Type::int32,
                 .help = "Writes to this partition. Default: the key selects it, as in Java."},
                {.name = "--empty-as-null",
                 .short_name = "-Z",
                 .help = "Sends an empty key or value as null. A null value is a tombstone."},
                {.name = "--delimiter",
                 .short_name = "-D",
                 .value = "DELIMITER",
                 .help = "The text between records, such as \\0. Default: the lines of a text. With \\n, a carriage "
                         "return and a byte order mark stay."},
                {.name = "--whole-input", .help = "Sends the whole input as one record."},
                {.name = "--json",
                 .help = "Reads one JSON object per line, as consume --json prints it. Keeps the key, value, headers, "
                         "timestamp and partition."},
                {.name = "--repartition", .help = "With --json, ignores the partitions in the input."},
                {.name = "--compression",
                 .short_name = "-z",
                 .value = "COMPRESSION",
                 .choices = "none|gzip|snappy|lz4|zstd",
                 .help = "The compression codec. Default: none."},
                {.name = "--verbose",
                 .short_name = "-v",
                 .help = "Prints the partition and the offset of each record."},
            }),
            .positional = "TOPIC",
            .positional_help =
                "The name of the topic. The broker creates a missing one if auto.create.topics.enable is "
                "set.",
            .instead_of_positional = "--topic"}},
      .native = {
          .examples = {{"Write one record", "echo hello | castellan produce orders"},
                       {"Write a record with a key and a header",
                        "echo alice:book | castellan produce orders --key-separator : --header source=shop"},
                       {"Write a file as one record", "castellan produce orders --whole-input < order.json"},
                       {"Copy keys, values, headers and timestamps. Create the copy first to choose its partitions",
                        "castellan consume orders --json | castellan produce orders-copy --json --repartition"}}}};
}

}  // namespace castellan::cli::records
