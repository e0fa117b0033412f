// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "server/web_ui/records/record_query.h"

#include "common/base/parse_number.h"
#include "common/base/upper_case.h"
#include "server/web_ui/query.h"

namespace castellan::web_ui {
namespace {

template <class Number>
Result<Number> non_negative(std::string_view name, std::string_view text) {
  const auto number = parse_number<Number>(text);
  if (!number || *number < 0) {
    return fail(ErrorCode::INVALID_REQUEST, "{}={}: give a number from 0 to {}", name, text,
                std::numeric_limits<Number>::max());
  }
  return *number;
}

Result<Cursor> parse_cursor(std::string_view name, std::string_view text) {
  Cursor cursor;
  while (!text.empty()) {
    std::string_view pair = take_until(text, ',');
    TRY(const auto partition, non_negative<int32_t>(name, take_until(pair, ':')));
    TRY(cursor[partition], non_negative<int64_t>(name, pair));
  }
  return cursor;
}

Result<RecordQuery::From> parse_from(std::string_view text) {
  if (text == "end") return RecordQuery::From::end;
  if (text == "start") return RecordQuery::From::start;
  if (text == "offset") return RecordQuery::From::offset;
  if (text == "time") return RecordQuery::From::time;
  return fail(ErrorCode::INVALID_REQUEST, "from={}: give end, start, offset or time", text);
}

Result<void> apply_parameter(RecordQuery& query, const std::string& name, const std::string& value) {
  if (name == "topic") {
    query.topic = value;
  } else if (name == "partition") {
    TRY(query.partition, non_negative<int32_t>(name, value));
  } else if (name == "first_partition") {
    TRY(query.first_partition, non_negative<int32_t>(name, value));
    query.first_partition = std::min<int32_t>(query.first_partition, INT32_MAX - RecordQuery::max_partitions);
  } else if (name == "from") {
    TRY(query.from, parse_from(value));
  } else if (name == "at") {
    TRY(query.at, non_negative<int64_t>(name, value));
  } else if (name == "cursor") {
    TRY(query.cursor, parse_cursor(name, value));
  } else if (name == "after") {
    TRY(query.after, parse_cursor(name, value));
  } else if (name == "search") {
    query.search = upper_case(value);
  } else if (name == "whole") {
    query.whole = value == "true";
  }
  return {};
}

}  // namespace

Result<RecordQuery> RecordQuery::parse(std::string_view text) {
  RecordQuery query;
  for (const auto& [name, value] : parameters_of(text)) TRY_VOID(apply_parameter(query, name, value));
  if (query.topic.empty()) return fail(ErrorCode::INVALID_REQUEST, "topic is missing: give the name of a topic");
  if (query.search.size() > max_search_bytes) {
    return fail(ErrorCode::INVALID_REQUEST, "search has {} bytes: give {} at most", query.search.size(),
                max_search_bytes);
  }
  if (query.whole && !query.partition)
    return fail(ErrorCode::INVALID_REQUEST, "partition is missing: whole=true reads one record of one partition");
  return query;
}

}  // namespace castellan::web_ui
