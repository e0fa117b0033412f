// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Makes a record of a line, "h1:v1,h2:v2<TAB>key<TAB>value", by the properties of Kafka's LineMessageReader. Pure.

#pragma once

#include "client/records/batch_queue.h"
#include "tools/records/options.h"
#include "tools/records/separator.h"

namespace castellan::cli::records {

class LineReader {
 public:
  static Result<LineReader> make(const ConfigMap& properties);

  // Sets key, value and headers, which point into the line and the reader. The error names the line.
  Result<void> read(std::string_view line, OutgoingRecord& record);
  int64_t lines() const { return lines_; }

 private:
  LineReader(const ConfigMap& properties, Separator headers_separator);
  // What is before the separator leaves `rest`. Nothing where it is missing and errors are ignored.
  Result<std::optional<BytesView>> take(std::string_view line, std::string_view& rest, const std::string& separator,
                                        std::string_view what) const;
  Result<void> read_headers(std::string_view text);
  std::optional<BytesView> unless_null(std::string_view text) const;

  bool parse_key_;
  bool parse_headers_;
  bool ignore_error_;
  std::string key_separator_;
  std::string headers_delimiter_;
  Separator headers_separator_;
  std::string headers_key_separator_;
  std::optional<std::string> null_marker_;
  std::vector<record::Header> headers_;
  std::vector<std::string_view> pairs_;
  int64_t lines_ = 0;
};

}  // namespace castellan::cli::records
