// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/produce_consume/record_format.h"

#include <array>
#include <ctime>

#include "common/base/control_characters.h"
#include "tools/produce_consume/arguments.h"

namespace castellan::cli::records {
namespace {

void append_decimal(int64_t number, std::string& out) {
  const fmt::format_int digits(number);
  out.append(digits.data(), digits.size());
}

// A timestamp that is no date is written as a number.
void append_utc_time(int64_t timestamp, std::string& out) {
  const std::time_t seconds = timestamp / 1000;
  std::tm time{};
  if (timestamp < 0 || ::gmtime_r(&seconds, &time) == nullptr) return append_decimal(timestamp, out);
  std::array<char, 64> text{};
  out.append(text.data(), std::strftime(text.data(), text.size(), "%FT%T", &time));
  out += fmt::format(".{:03}Z", timestamp % 1000);
}

}  // namespace

RecordFormat::RecordFormat(std::vector<Piece> pieces) : pieces_(std::move(pieces)) {}

Result<RecordFormat> RecordFormat::parse(std::string_view format) {
  std::vector<Piece> pieces;
  for (size_t at = format.find('%'); at != format.npos; at = format.find('%')) {
    const std::string_view letter = format.substr(at + 1, 1);
    if (letter.empty() || !std::string_view("tpokvshTdKVS%").contains(letter))
      return mistake("--format has the unknown field '%{}'. The fields are %t %p %o %k %v %h %T %d %K %V %%", letter);
    pieces.push_back({unescaped(format.substr(0, at)), letter.front()});
    format.remove_prefix(at + 2);
  }
  pieces.push_back({unescaped(format)});
  return RecordFormat(std::move(pieces));
}

RecordFormat RecordFormat::key_and_value(std::string separator) {
  return RecordFormat({{"", 'k'}, {std::move(separator), 'v'}, {"\n"}});
}

void RecordFormat::append(const ConsumedRecord& record, std::string& out) const {
  for (const auto& [text, field] : pieces_) {
    if (!text.empty()) out += text;
    switch (field) {
      case 't': out += record.partition->topic; break;
      case 'p': append_decimal(record.partition->index, out); break;
      case 'o': append_decimal(record.offset, out); break;
      case 'k': append_bytes(record.key, out); break;
      case 's':  // kcat's letter
      case 'v': append_bytes(record.value, out); break;
      case 'h': append_headers(record, out); break;
      case 'T': append_decimal(record.timestamp, out); break;
      case 'd': append_utc_time(record.timestamp, out); break;
      case 'K': append_decimal(record.key_size, out); break;
      case 'S':  // kcat's letter
      case 'V': append_decimal(record.value_size, out); break;
      case '%': out += '%'; break;
      default: break;
    }
  }
}

void RecordFormat::append_bytes(std::optional<BytesView> bytes, std::string& out) const {
  if (!bytes) return;
  if (escapes_) out += escape_control_characters(as_text(*bytes));
  else out += as_text(*bytes);
}

void RecordFormat::append_headers(const record::Record& record, std::string& out) const {
  std::string_view separator;
  for (const record::Header& header : record.headers()) {
    out += std::exchange(separator, ",");
    append_bytes(as_bytes(header.key), out);
    if (header.value) out += '=';
    append_bytes(header.value, out);
  }
}

}  // namespace castellan::cli::records
