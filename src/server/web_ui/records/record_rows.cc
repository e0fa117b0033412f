// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "server/web_ui/records/record_rows.h"

#include <algorithm>
#include <cstring>
#include <nlohmann/json.hpp>

#include "common/base/upper_case.h"
#include "protocol/record/control.h"
#include "protocol/record/reader.h"

namespace castellan::web_ui {
namespace {

// A record can have millions of headers, so only the first ones are decoded.
std::vector<record::Header> first_headers(record::Record record, size_t count) {
  record.header_count = std::min(record.header_count, static_cast<int32_t>(count));
  return record.headers();
}

constexpr std::string_view json_punctuation = "{}[],:", json_space = " \t\r\n";
constexpr size_t schema_header_bytes = 5;  // a zero byte, and the id in a schema registry

// memmem takes linear time for any input, which string_view::find does not.
bool has_substring(std::string_view text, std::string_view search) {
  return ::memmem(text.data(), text.size(), search.data(), search.size()) != nullptr;
}

bool starts_as_json(std::string_view text) {
  if (text.starts_with('\0')) text.remove_prefix(std::min(text.size(), schema_header_bytes));
  const size_t first = text.find_first_not_of(json_space);
  return first != text.npos && (text[first] == '{' || text[first] == '[');
}

// Removes the white space at both ends, and beside JSON's punctuation.
std::string without_layout(std::string_view text) {
  std::string result;
  result.reserve(text.size());
  const auto is_punctuation = [](char letter) { return std::ranges::contains(json_punctuation, letter); };
  size_t spaces = 0;  // directly before `at`
  for (size_t at = 0; at < text.size(); ++at) {
    const char letter = text[at];
    if (letter <= ' ' && json_space.contains(letter)) {
      ++spaces;
      continue;
    }
    if (spaces > 0 && !result.empty() && !is_punctuation(letter) && !is_punctuation(result.back()))
      result += text.substr(at - spaces, spaces);
    spaces = 0;
    result += letter;
  }
  return result;
}

// The page lays JSON out with its own white space, and text that is copied from there must be found.
class Search {
 public:
  explicit Search(std::string_view text) : text_(text) {
    std::string compact = without_layout(text);
    if (compact != text || text.find_first_of(json_punctuation) != text.npos) compact_ = std::move(compact);
    // Many writers of JSON escape each character outside ASCII, and the page shows those characters.
    if (std::ranges::none_of(text, [](unsigned char byte) { return byte > 0x7f; })) return;
    const std::string quoted = nlohmann::json(text).dump(-1, ' ', true, nlohmann::json::error_handler_t::replace);
    escaped_ = upper_case(std::string_view(quoted).substr(1, quoted.size() - 2));
  }

  bool is_empty() const { return text_.empty(); }

  bool finds(std::optional<BytesView> field) const {
    if (!field || field->empty()) return false;
    const std::string text = upper_case(as_text(*field));
    if (has_substring(text, text_)) return true;
    if (!escaped_.empty() && has_substring(text, escaped_)) return true;
    return !compact_.empty() && starts_as_json(text) && has_substring(without_layout(text), compact_);
  }

 private:
  std::string_view text_;
  std::string compact_;  // empty if the layout cannot matter
  std::string escaped_;  // empty for ASCII
};

bool record_contains(const record::Record& record, const Search& search) {
  if (search.finds(record.key) || search.finds(record.value)) return true;
  return std::ranges::any_of(first_headers(record, whole_limits.headers), [&](const record::Header& header) {
    return search.finds(as_bytes(header.key)) || search.finds(header.value);
  });
}

FieldPrefix prefix_of(std::optional<BytesView> field, size_t limit) {
  if (!field) return {};
  return {std::ssize(*field), std::string(as_text(*field).substr(0, limit))};
}

// Control records other than transaction markers have no row.
std::optional<RecordRow> row_of(record::BatchView batch, const record::Record& record, const RowSelection& selection) {
  RecordRow row{.offset = record.offset,
                .last_offset = record.offset,
                .timestamp = record.timestamp,
                .is_append_time = batch.timestamp_type() == record::TimestampType::log_append_time,
                .compression = batch.compression(),
                .producer_id = batch.producer_id()};
  if (batch.is_control()) {
    const auto marker = record::parse_end_transaction_marker(record);
    if (!marker) return {};
    row.kind = marker->commit ? RecordRow::Kind::commit_marker : RecordRow::Kind::abort_marker;
    return row;
  }
  const RowLimits& limits = selection.limits;
  row.key = prefix_of(record.key, limits.key_bytes);
  row.value = prefix_of(record.value, limits.value_bytes);
  row.header_count = record.header_count;
  for (const auto& [name, value] : first_headers(record, limits.headers))
    row.headers.emplace_back(prefix_of(as_bytes(name), limits.header_bytes), prefix_of(value, limits.header_bytes));
  return row;
}

void add_row(BatchRows& result, RecordRow row, const RowSelection& selection) {
  result.rows.push_back(std::move(row));
  if (result.rows.size() > selection.count) result.rows.pop_front();
}

// `unread` follows the offset after the last record that was read.
Result<void> read_rows(record::BatchView batch, TransactionState transaction, const RowSelection& selection,
                       BatchRows& result, int64_t& unread) {
  if (!batch.crc_valid()) return fail(ErrorCode::CORRUPT_MESSAGE, "the checksum of the batch is wrong");
  record::RecordReader reader(batch, record::Detail::whole, max_record_bytes);
  record::Record record;
  const Search search(selection.search);
  while (unread < selection.end && (selection.takes_last || result.rows.size() < selection.count)) {
    TRY(const size_t size, reader.next_size());
    result.cost += std::clamp(size, min_record_cost, max_batch_cost);
    if (size > max_record_bytes || result.cost > max_batch_cost) {
      return fail(ErrorCode::MESSAGE_TOO_LARGE, "the page reads records up to {} MiB, and batches up to {} MiB",
                  max_record_bytes >> 20, max_batch_cost >> 20);
    }
    TRY(const bool has_record, reader.next(record));
    if (!has_record) break;
    if (record.offset < unread || record.offset > batch.last_offset())
      return fail(ErrorCode::INVALID_RECORD, "a record has the offset {}, which is out of order", record.offset);
    unread = saturating_add(record.offset, 1);
    if (record.offset < selection.start || record.offset >= selection.end) continue;
    ++result.examined;
    if (!search.is_empty() && (batch.is_control() || !record_contains(record, search))) continue;
    if (auto row = row_of(batch, record, selection)) {
      row->transaction = transaction;
      add_row(result, std::move(*row), selection);
    }
  }
  return {};
}

}  // namespace

BatchRows rows_of(record::BatchView batch, TransactionState transaction, const RowSelection& selection) {
  BatchRows result;
  int64_t unread = batch.base_offset();
  const auto read = read_rows(batch, transaction, selection, result, unread);
  const int64_t first = std::max(unread, selection.start);
  const int64_t last = std::min(batch.last_offset(), selection.end - 1);
  if (!read && first <= last) {
    add_row(result,
            {.kind = RecordRow::Kind::unreadable,
             .offset = first,
             .last_offset = last,
             .timestamp = batch.max_timestamp(),
             .problem = read.error().message},
            selection);
  }
  return result;
}

}  // namespace castellan::web_ui
