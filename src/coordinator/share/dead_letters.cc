// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "coordinator/share/dead_letters.h"

#include "protocol/record/builder.h"
#include "protocol/record/log_reader.h"

namespace castellan::share {

namespace {

class Originals {
 public:
  explicit Originals(BytesView log) : reader_(log), more_(reader_.next_batch().value_or(false)) {}

  // Offsets rise from call to call. A record without key and value where the log has none; nothing behind its end.
  std::optional<record::Record> at(int64_t offset) {
    while (more_ && current_.offset < offset) {
      const auto read = reader_.next(current_);
      if (read && *read) continue;
      more_ = read && reader_.next_batch().value_or(false);
    }
    if (!more_) return std::nullopt;
    return current_.offset == offset ? current_ : record::Record{};
  }

 private:
  record::LogReader reader_;
  bool more_;
  record::Record current_{.offset = -1};
};

// An original that was a dead letter before has headers like `context`, which describe that earlier failure.
std::vector<record::Header> headers_of(const record::Record& original, std::span<const record::Header> context) {
  std::vector<record::Header> headers = original.headers();
  std::erase_if(headers, [&](const record::Header& header) {
    return std::ranges::contains(context, header.key, &record::Header::key);
  });
  headers.append_range(context);
  return headers;
}

}  // namespace

DeadLetterBatch dead_letter_batch(const DeadLetterOrigin& origin, std::span<const DeadLetters> letters, BytesView log,
                                  size_t max_bytes, WallTime now) {
  record::BatchBuilder builder(record::BatchOptions{});
  Originals originals(log);
  const std::string partition = std::to_string(origin.partition);
  for (const DeadLetters& range : letters) {
    const std::string count = std::to_string(range.delivery_count);
    const std::string_view cause =
        range.rejected ? "Offset rejected by client." : "Offset delivery count exceeded the threshold.";
    for (int64_t offset = range.first_offset; offset <= range.last_offset; ++offset) {
      const std::string offset_text = std::to_string(offset);
      const record::Header context[] = {
          {"__dlq.errors.topic", as_bytes(origin.topic)},   {"__dlq.errors.partition", as_bytes(partition)},
          {"__dlq.errors.offset", as_bytes(offset_text)},   {"__dlq.errors.group", as_bytes(origin.group)},
          {"__dlq.errors.delivery.count", as_bytes(count)}, {"__dlq.errors.message", as_bytes(cause)}};
      auto original = log.empty() ? std::optional(record::Record{}) : originals.at(offset);
      const auto headers = headers_of(original.value_or(record::Record{}), context);
      const bool fits =
          original && builder.size() + record::BatchBuilder::record_size(0, builder.records_count(), original->key,
                                                                         original->value, headers) <=
                          max_bytes;
      if (!fits && !builder.empty()) return {builder.finish(), offset};
      if (fits) builder.append(now.milliseconds, original->key, original->value, headers);
      else builder.append(now.milliseconds, std::nullopt, std::nullopt, context);
    }
  }
  return {builder.finish(), letters.back().last_offset + 1};
}

}  // namespace castellan::share
