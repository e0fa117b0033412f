// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/produce_consume/record_printer.h"

#include <algorithm>

namespace castellan::cli::records {

Result<void> RecordPrinter::print(RangeReader& reader) {
  Output output(reader.consumer(), reader.escapes_output());
  Progress progress;
  const bool shows_progress = output_goes_to_a_file();
  while (wants_more()) {
    TRY(const bool is_open, reader.poll());
    if (!is_open) break;
    const Result<void> formatted = format_some(reader, output);
    // Without a record to write, no write fails when the pipe is closed.
    if (output.text().empty() && !output_is_wanted()) is_open_ = false;
    TRY_VOID(write(output));
    if (is_open_) reader.consumer().mark_processed();
    TRY_VOID(formatted);
    if (shows_progress && progress.due()) progress.show(fmt::format("{} records", count_));
  }
  return {};
}

Result<void> RecordPrinter::format_some(RangeReader& reader, Output& output) {
  for (ConsumedRecord record; wants_more() && !output.full(); ++count_) {
    TRY(const bool has_record, reader.next(record));
    if (!has_record) break;
    format_(record, output.text());
  }
  return {};
}

Result<void> RecordPrinter::print_by_time(RangeReader& reader) {
  constexpr size_t held_bytes_max = 64 << 20;
  Output output(reader.consumer(), reader.escapes_output());
  std::vector<Held> held;
  size_t held_bytes = 0;
  // Sorting by the latest timestamp so far keeps the order within a partition.
  std::map<TopicPartition, int64_t> latest;
  for (ConsumedRecord record; wants_more();) {
    TRY(const bool has_record, reader.next(record));
    if (!has_record) {
      TRY(const bool is_open, reader.poll());
      if (is_open) continue;
      break;
    }
    int64_t& time = latest[*record.partition];
    time = std::max(time, record.timestamp);
    format_(record, held.emplace_back(Held{time}).text);
    held_bytes += sizeof(Held) + held.back().text.capacity();
    if (held_bytes < held_bytes_max) continue;
    TRY_VOID(write_by_time(std::exchange(held, {}), output));
    held_bytes = 0;
  }
  return write_by_time(std::move(held), output);
}

Result<void> RecordPrinter::write_by_time(std::vector<Held> held, Output& output) {
  std::ranges::stable_sort(held, {}, &Held::time);
  for (const Held& record : held) {
    if (!wants_more()) break;
    output.text() += record.text;
    ++count_;
    if (output.full()) TRY_VOID(write(output));
  }
  return write(output);
}

Result<void> RecordPrinter::write(Output& output) {
  if (output.flush()) return {};
  is_open_ = false;
  if (interrupted() || !output_is_wanted()) return {};
  return mistake("The output could not be written: is the disk full?");
}

}  // namespace castellan::cli::records
