// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/records/line_reader.h"

namespace castellan::cli::records {

namespace {

std::unexpected<Error> reader_error(std::string_view text) {
  return mistake("org.apache.kafka.common.KafkaException: {}", text);
}

}  // namespace

LineReader::LineReader(const ConfigMap& properties, Separator headers_separator)
    : parse_key_(is_set(properties, "parse.key")),
      parse_headers_(is_set(properties, "parse.headers")),
      ignore_error_(is_set(properties, "ignore.error")),
      key_separator_(properties.at("key.separator")),
      headers_delimiter_(properties.at("headers.delimiter")),
      headers_separator_(std::move(headers_separator)),
      headers_key_separator_(properties.at("headers.key.separator")) {
  if (properties.contains("null.marker")) null_marker_ = properties.at("null.marker");
}

Result<LineReader> LineReader::make(const ConfigMap& properties) {
  constexpr std::pair<const char*, const char*> defaults[] = {
      {"key.separator", "\t"}, {"headers.delimiter", "\t"}, {"headers.separator", ","}, {"headers.key.separator", ":"}};
  constexpr std::pair<const char*, const char*> distinct[] = {
      {"headers.delimiter", "headers.separator"},     {"headers.delimiter", "headers.key.separator"},
      {"headers.separator", "headers.key.separator"}, {"null.marker", "key.separator"},
      {"null.marker", "headers.separator"},           {"null.marker", "headers.delimiter"},
      {"null.marker", "headers.key.separator"}};
  ConfigMap all = properties;
  for (const auto& [key, value] : defaults) all[key] = text_of(all, key, value);
  TRY(Separator separator, Separator::compile(all["headers.separator"]));
  for (const auto& [one, other] : distinct) {
    if (all.contains(one) && all[one] == all[other])
      return reader_error(fmt::format("{} and {} may not be equal", one, other));
  }
  return LineReader(all, std::move(separator));
}

Result<void> LineReader::read(std::string_view line, OutgoingRecord& record) {
  ++lines_;
  std::string_view rest = line;
  std::optional<BytesView> headers;
  if (parse_headers_) {
    TRY(headers, take(line, rest, headers_delimiter_, "headers delimiter"));
  }
  if (parse_key_) {
    TRY(record.key, take(line, rest, key_separator_, "key separator"));
  }
  record.value = unless_null(rest);
  headers_.clear();
  if (headers) {
    TRY_VOID(read_headers(as_text(*headers)));
  }
  record.headers = headers_;
  return {};
}

Result<std::optional<BytesView>> LineReader::take(std::string_view line, std::string_view& rest,
                                                  const std::string& separator, std::string_view what) const {
  const size_t at = rest.find(separator);
  if (at != std::string_view::npos)
    return unless_null(std::exchange(rest, rest.substr(at + separator.size())).substr(0, at));
  if (ignore_error_) return std::nullopt;
  return reader_error(fmt::format("No {} found on line number {}: '{}'", what, lines_, line));
}

Result<void> LineReader::read_headers(std::string_view text) {
  headers_separator_.cut(text, pairs_);
  while (!text.empty() && !pairs_.empty() && pairs_.back().empty()) pairs_.pop_back();
  for (const std::string_view pair : pairs_) {
    const size_t at = pair.find(headers_key_separator_);
    const std::string_view key = pair.substr(0, at);
    if (at == std::string_view::npos) {
      if (!ignore_error_)
        return reader_error(fmt::format("No header key separator found in pair '{}' on line number {}", pair, lines_));
      headers_.push_back({key, std::nullopt});
    } else if (key == null_marker_) {
      return reader_error(
          fmt::format("Header keys should not be equal to the null marker '{}' as they can't be null", key));
    } else {
      headers_.push_back({key, unless_null(pair.substr(at + headers_key_separator_.size()))});
    }
  }
  return {};
}

std::optional<BytesView> LineReader::unless_null(std::string_view text) const {
  if (text == null_marker_) return std::nullopt;
  return as_bytes(text);
}

}  // namespace castellan::cli::records
