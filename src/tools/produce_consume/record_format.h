// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Prints a record by a format such as "%k\t%v\n". On a terminal, control characters in the fields are escaped
// (tools/arguments/reporter.h).

#pragma once

#include <string>
#include <vector>

#include "client/records/fetched_records.h"

namespace castellan::cli::records {

class RecordFormat {
 public:
  // The letters are those of `castellan consume --help`. An error comes from mistake().
  static Result<RecordFormat> parse(std::string_view format);
  // Prints the key, the separator, the value and a line feed.
  static RecordFormat key_and_value(std::string separator);
  // Escapes the control characters of keys, values and headers from now on, for a terminal.
  void escape() { escapes_ = true; }

  void append(const client::records::ConsumedRecord& record, std::string& out) const;

 private:
  struct Piece {
    std::string text;
    char field = 0;  // follows the text; 0 for none
  };

  explicit RecordFormat(std::vector<Piece> pieces);
  void append_bytes(std::optional<BytesView> bytes, std::string& out) const;
  void append_headers(const record::Record& record, std::string& out) const;

  std::vector<Piece> pieces_;
  bool escapes_ = false;
};

}  // namespace castellan::cli::records
