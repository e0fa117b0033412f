// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What kafka-console-consumer and kafka-console-share-consumer have in common: most options, and the work.

#pragma once

#include "tools/records/formatters.h"

namespace castellan::cli::records {

std::vector<Option> with_printing_flags(std::vector<Option> own);
// With bootstrap.servers, and group.id if it is given anywhere. `old_file_flag`: the deprecated --command-config.
Result<ConfigMap> console_properties(const Parsed& given, FlagName old_file_flag, Environment& environment);

struct Printing {
  std::unique_ptr<Formatter> formatter;
  int64_t records_max = -1;  // -1: no end
  Milliseconds timeout{};
  bool announce_end = false;
  // What becomes of a record that the formatter cannot print; none: the tool ends, and the record stays unread.
  std::function<void(const Error&)> pass_over;
};
Result<Printing> read_printing(const Parsed& given, Environment& environment);

// Closes the consumer too. As with Kafka's tools, only the formatter's errors are errors; the consumer's are logged.
Result<void> print_records(Subscriber& consumer, const Printing& printing, Environment& environment);

}  // namespace castellan::cli::records
