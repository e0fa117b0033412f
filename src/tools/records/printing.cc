// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include <ostream>
#include <set>

#include "tools/records/output.h"
#include "tools/records/printing.h"

namespace castellan::cli::records {

namespace {

class Printer {
 public:
  Printer(Subscriber& consumer, const Printing& printing, Environment& environment)
      : consumer_(consumer),
        printing_(printing),
        environment_(environment),
        output_(consumer, environment.reporter->escapes_output()) {}

  Result<void> run() {
    const Result<void> read = print_all();
    if (!read) {
      environment_.reporter->note_failure();
      log_line(environment_, "ERROR",
               "Error processing message, terminating consumer process: \n" + describe(read.error(), environment_));
    }
    consumer_.close(std::chrono::seconds(30));
    environment_.err << fmt::format("Processed a total of {} messages\n", count_);
    if (printing_.announce_end) say(environment_, "shutdown_complete");
    return formatted_;
  }

 private:
  bool wants_more() const { return (printing_.records_max == -1 || count_ < printing_.records_max) && formatted_; }

  Result<void> print_all() {
    Progress progress;
    const bool into_file = output_goes_to_a_file();
    MonotonicTime deadline = monotonic_now() + printing_.timeout;
    while (wants_more() && !interrupted()) {
      TRY_VOID(consumer_.poll(deadline));
      const int64_t before = count_;
      const Result<void> read = format_some();
      if (!output_.flush()) {
        environment_.err << "Unable to write to standard out, closing consumer.\n";
        if (output_is_wanted()) environment_.reporter->note_failure();
        return {};
      }
      consumer_.mark_processed();
      TRY_VOID(read);
      if (count_ > before) {
        deadline = monotonic_now() + printing_.timeout;
      } else if (monotonic_now() >= deadline) {
        if (environment_.reporter->is_native()) return {};  // the user has asked for this end
        return mistake("{}", client::exception_class(ErrorCode::REQUEST_TIMED_OUT));
      }
      if (into_file && progress.due()) progress.show(fmt::format("{} records", count_));
    }
    return {};
  }

  Result<void> format_some() {
    for (ConsumedRecord record; wants_more() && !output_.full();) {
      TRY(const bool more, consumer_.next(record));
      if (!more) break;
      ++count_;
      const auto printed = printing_.formatter->print(record, output_.text());
      if (printed) continue;
      if (printing_.pass_over) {
        printing_.pass_over(printed.error());
      } else {
        formatted_ = printed;
        consumer_.give_back(record);
      }
    }
    return {};
  }

  Subscriber& consumer_;
  const Printing& printing_;
  Environment& environment_;
  Output output_;
  int64_t count_ = 0;
  Result<void> formatted_;
};

}  // namespace

std::vector<Option> with_printing_flags(std::vector<Option> own) {
  own.insert(
      own.begin(),
      {
          {.name = "--bootstrap-server",
           .value = "host:port,...",
           .help = "REQUIRED: The addresses of one or more brokers."},
          {.name = "--topic", .value = "topic", .help = "The topic to read."},
          {.name = "--group", .value = "group", .help = "The id of the group to join."},
          {.name = "--max-messages", .value = "count", .help = "Exits after this many records."},
          {.name = "--timeout-ms", .value = "ms", .help = "Exits if no record arrives for this long."},
          {.name = "--command-config", .value = "file", .help = "A file with Java consumer properties."},
          {.name = "--command-property",
           .value = "key=value",
           .repeated = true,
           .help = "A consumer property. Overrides --command-config."},
          {.name = "--formatter",
           .value = "class",
           .help =
               "A formatter class of Apache Kafka, such as org.apache.kafka.tools.consumer.OffsetsMessageFormatter."},
          {.name = "--formatter-config", .value = "file", .help = "A file with formatter properties."},
          {.name = "--formatter-property",
           .value = "key=value",
           .repeated = true,
           .help =
               "A formatter property. Booleans: print.timestamp, print.partition, print.offset, print.delivery, "
               "print.epoch, print.headers, print.key, print.value. Strings: key.separator, line.separator, "
               "headers.separator, null.literal. Classes: key.deserializer, value.deserializer, headers.deserializer."},
          {.name = "--key-deserializer",
           .value = "class",
           .help = "A deserializer class of Apache Kafka for keys, such as "
                   "org.apache.kafka.common.serialization.LongDeserializer."},
          {.name = "--value-deserializer",
           .value = "class",
           .help = "A deserializer class of Apache Kafka for values."},
          {.name = "--enable-systest-events", .help = "Prints shutdown_complete before exiting."},
      });
  own.push_back({.name = "--consumer-property",
                 .value = "key=value",
                 .repeated = true,
                 .help = "Deprecated: use --command-property."});
  own.push_back(
      {.name = "--property", .value = "key=value", .repeated = true, .help = "Deprecated: use --formatter-property."});
  return own;
}

Result<ConfigMap> console_properties(const Parsed& given, FlagName old_file_flag, Environment& environment) {
  TRY_VOID(given.require({"bootstrap-server"}));
  TRY_VOID(not_together(given, "consumer-property", "command-property"));
  TRY_VOID(not_together(given, old_file_flag, "command-config"));
  warn_if_deprecated(given, "Option", "consumer-property", "command-property", environment);
  warn_if_deprecated(given, "Option", old_file_flag, "command-config", environment);
  TRY(ConfigMap properties, properties_of_file(given, {"command-config", old_file_flag}));
  std::set<std::string> groups;
  if (properties.contains("group.id")) groups.insert(properties["group.id"]);
  add_pairs(properties, given, {"command-property", "consumer-property"});
  if (properties.contains("group.id")) groups.insert(properties["group.id"]);
  if (given.has("group")) groups.insert(properties["group.id"] = given.value("group"));
  if (groups.size() > 1) {
    return given.usage(
        fmt::format("The group ids provided in different places (directly using '--group', via '--consumer-property', "
                    "or via '--{}') do not match. Detected group ids: '{}'",
                    old_file_flag, fmt::join(groups, "', '")));
  }
  properties["bootstrap.servers"] = given.value("bootstrap-server");
  return properties;
}

Result<Printing> read_printing(const Parsed& given, Environment& environment) {
  Printing printing{.announce_end = given.has("enable-systest-events")};
  TRY(const int64_t timeout, given.long_number("timeout-ms", -1));
  printing.timeout = timeout < 0 ? Milliseconds::max() : Milliseconds(timeout);
  TRY_VOID(not_together(given, "property", "formatter-property"));
  warn_if_deprecated(given, "Option", "property", "formatter-property", environment);
  TRY(ConfigMap properties, properties_of_file(given, {"formatter-config"}));
  if (given.has("key-deserializer")) properties["key.deserializer"] = given.value("key-deserializer");
  if (given.has("value-deserializer")) properties["value.deserializer"] = given.value("value-deserializer");
  add_pairs(properties, given, {"formatter-property", "property"});
  TRY(printing.formatter, make_formatter(given.value("formatter"), properties));
  TRY(printing.records_max, given.number("max-messages", -1));
  return printing;
}

Result<void> print_records(Subscriber& consumer, const Printing& printing, Environment& environment) {
  return Printer(consumer, printing, environment).run();
}

}  // namespace castellan::cli::records
