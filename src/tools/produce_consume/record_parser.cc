// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/produce_consume/record_parser.h"

#include "common/base/control_characters.h"

namespace castellan::cli::records {
namespace {

std::optional<BytesView> bytes_of(const std::optional<std::string>& text) {
  return text ? std::optional(as_bytes(*text)) : std::nullopt;
}

void add_headers(const std::vector<JsonRecord::Header>& headers, std::vector<record::Header>& views) {
  for (const auto& [key, value] : headers) views.push_back({key, bytes_of(value)});
}

}  // namespace

Result<RecordParser> RecordParser::of_options(const Parsed& parsed) {
  RecordParser parser;
  parser.is_json_ = parsed.has("json");
  parser.keeps_partition_ = !parsed.has("repartition");
  parser.is_empty_null_ = parsed.has("empty-as-null");
  parser.key_ = parsed.find("key");
  if (const auto separator = parsed.find("key-separator")) parser.key_separator_ = unescaped(*separator);
  if (parser.key_separator_ == "") return mistake("--key-separator must not be empty");
  if (parsed.integer("partition", 0) < 0) return mistake("--partition must not be negative");
  if (parsed.has("partition")) parser.partition_ = parsed.integer("partition", 0);
  for (const std::string& header : parsed.values("header")) {
    const size_t equals = header.find('=');
    if (equals == std::string::npos) return mistake("--header takes KEY=VALUE, not '{}'", header);
    parser.fixed_headers_.push_back({header.substr(0, equals), header.substr(equals + 1)});
  }
  return parser;
}

Result<AddressedRecord> RecordParser::parse(std::string_view text, int64_t now) {
  headers_.clear();
  if (is_json_) return parse_json(text, now);
  add_headers(fixed_headers_, headers_);
  OutgoingRecord record{.timestamp = now, .key = bytes_of(key_), .headers = headers_};
  if (key_separator_) {
    const size_t at = text.find(*key_separator_);
    if (at == text.npos) return mistake("it lacks the key separator '{}'", escape_control_characters(*key_separator_));
    if (at > 0 || !is_empty_null_) record.key = as_bytes(text.substr(0, at));
    text.remove_prefix(at + key_separator_->size());
  }
  if (!text.empty() || !is_empty_null_) record.value = as_bytes(text);
  return AddressedRecord{record, partition_};
}

Result<AddressedRecord> RecordParser::parse_json(std::string_view text, int64_t now) {
  TRY(json_, parse_json_record(text));
  add_headers(json_.headers, headers_);
  add_headers(fixed_headers_, headers_);
  AddressedRecord addressed{{json_.timestamp.value_or(now), bytes_of(json_.key), bytes_of(json_.value), headers_},
                            partition_};
  if (!partition_ && keeps_partition_) addressed.partition = json_.partition;
  return addressed;
}

}  // namespace castellan::cli::records
