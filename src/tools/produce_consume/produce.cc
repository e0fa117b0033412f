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

const CommandLine& produce_line() {
  static const CommandLine line{
      "castellan produce",
      "Writes each line of standard input to a topic. The exit code is 0 only if every record was acknowledged. "
      "Otherwise it prints the numbers of the lines that failed.",
      {{.options = with_client_options({
            value_option("--key", "-k", "The key of every record."),
            value_option("--key-separator", "-K", "Splits each line at this text into the key and the value."),
            {"--header", "-H", Option::Kind::repeated, false, 0,
             "Adds the header KEY=VALUE to every record. May be repeated."},
            value_option("--partition", "-p", "Writes to this partition. Default: the key selects it, as in Java.",
                         Option::Type::int32),
            flag_option("--empty-as-null", "-Z", "Sends an empty key or value as null. A null value is a tombstone."),
            value_option("--delimiter", "-D",
                         "The text between records, such as \\0. Default: the lines of a text. With \\n, a carriage "
                         "return and a byte order mark stay."),
            flag_option("--whole-input", "", "Sends the whole input as one record."),
            flag_option("--json", "",
                        "Reads one JSON object per line, as consume --json prints it. Keeps the key, value, headers, "
                        "timestamp and partition."),
            flag_option("--repartition", "", "With --json, ignores the partitions in the input."),
            {.name = "--compression",
             .short_name = "-z",
             .kind = Option::Kind::value,
             .help = "The compression codec. Default: none.",
             .choices = "none|gzip|snappy|lz4|zstd"},
            flag_option("--verbose", "-v", "Prints the partition and the offset of each record."),
        }),
        .positional = "TOPIC",
        .positional_help = "The name of the topic. The broker creates a missing one if auto.create.topics.enable is "
                           "set."}}};
  return line;
}

Result<void> check_produce_options(const Parsed& parsed) {
  const CommandLine& line = produce_line();
  if (parsed.positionals.size() > 1)
    return usage_error(line, "it takes one topic, and reads the records from standard input");
  TRY_VOID(check_exclusion(line, parsed, "--json",
                           {"--key", "--key-separator", "--empty-as-null", "--delimiter", "--whole-input"}));
  TRY_VOID(check_exclusion(line, parsed, "--key", {"--key-separator"}));
  TRY_VOID(check_exclusion(line, parsed, "--whole-input", {"--delimiter"}));
  if (parsed.value("--delimiter") == "") return usage_error(line, "--delimiter must not be empty");
  return {};
}

Result<ProducerSettings> produce_settings(const Parsed& parsed, ConfigMap properties) {
  TRY_VOID(refuse_transactions(properties));
  if (const auto codec = parsed.value("--compression")) properties["compression.type"] = *codec;
  TRY(ProducerSettings settings, read_producer_settings(properties));
  if (parsed.has("--timeout") || !properties.contains("delivery.timeout.ms")) {
    settings.delivery_timeout = Milliseconds(parsed.number("--timeout", 60'000));
    // A batch does not expire while its request is in flight.
    settings.client.request_timeout = std::min(settings.client.request_timeout, settings.delivery_timeout);
  }
  if (parsed.has("--timeout")) settings.max_block = settings.delivery_timeout;
  return settings;
}

class InputProducer {
 public:
  InputProducer(const Parsed& parsed, RecordParser parser, ProducerSettings settings, ConsumerSettings lookup_settings,
                Environment& environment)
      : topic_(parsed.positionals.front()),
        is_json_(parsed.has("--json")),
        is_text_(!parsed.has("--whole-input") && !parsed.has("--delimiter")),
        delimiter_(parsed.has("--whole-input") ? "" : unescaped(parsed.value("--delimiter").value_or("\n"))),
        parser_(std::move(parser)),
        lookup_(std::in_place, std::move(lookup_settings), environment),
        report_(topic_, delimiter_ == "\n" ? "line" : "record", parsed.has("--verbose"), environment),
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
  if (!parser) return usage_error(produce_line(), parser.error().message);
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

int run_produce(std::span<const std::string> arguments, Environment& environment) {
  return run_tool(produce_line(), arguments, environment, produce_input);
}

Manual produce_manual() { return produce_line().manual(); }

}  // namespace castellan::cli::records
