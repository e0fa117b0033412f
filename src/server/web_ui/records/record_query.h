// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Which records a viewer asks for: the query of records.json. Pure.
//
//   topic=orders&from=end                           the newest records of all partitions, newest first
//   topic=orders&from=end&cursor=0:70,1:12          the next ones, by the cursor of the last response
//   topic=orders&from=end&after=0:95,1:40           the newest records that have arrived since
//   topic=orders&from=time&at=1700000000000&search=lamp
//   topic=orders&partition=1&from=offset&at=7&whole=true

#pragma once

#include <map>
#include <optional>

#include "common/base/result.h"

namespace castellan::web_ui {

// An offset for each partition.
using Cursor = std::map<int32_t, int64_t>;

struct RecordQuery {
  // A cursor of so many partitions fits the head of an HTTP request.
  static constexpr size_t max_partitions = 100;
  static constexpr size_t max_search_bytes = 800;
  enum class From : uint8_t { end, start, offset, time };

  std::string topic;
  std::optional<int32_t> partition;  // without it, max_partitions are read
  int32_t first_partition = 0;       // of those
  From from = From::end;             // a read from the end goes backwards, and all others go forwards
  int64_t at = 0;                    // the offset or the timestamp
  Cursor cursor;                     // replaces the first position of the partitions that it names
  Cursor after;                      // lower offsets are not read
  std::string search;                // in upper case
  bool whole = false;                // one record with the larger limits, instead of a list of previews

  bool is_backward() const { return from == From::end; }

  // INVALID_REQUEST names the parameter. Unknown parameters are ignored.
  static Result<RecordQuery> parse(std::string_view text);
};

}  // namespace castellan::web_ui
