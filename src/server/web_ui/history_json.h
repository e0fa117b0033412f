// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// history.json, which web/history.js shows: the newest changes that a viewer may describe. Its size is bounded.
//
//   topic=orders&partition=3&kind=leader&before=1200
//
// It reads the node's own metadata log, and blocks. Any one thread.

#pragma once

#include "metadata/authorizer/rights.h"
#include "metadata/history/change.h"
#include "system/io/file.h"

namespace castellan::web_ui {

struct HistoryQuery {
  history::Filter filter;
  Offset before{INT64_MAX};  // only earlier records count

  // INVALID_REQUEST names the parameter. Unknown ones are ignored.
  static Result<HistoryQuery> parse(std::string_view text);
};

// Returns the change without the parts that the viewer may not describe, or nothing.
std::optional<history::Change> visible_part_of(history::Change change, const security::Rights& rights);

// The log is committed below `committed`.
Result<std::string> history_json(io::FileSystem& files, const std::string& folder, Offset committed,
                                 const HistoryQuery& query, const security::Rights& rights,
                                 const std::function<bool()>& is_cancelled);

}  // namespace castellan::web_ui
