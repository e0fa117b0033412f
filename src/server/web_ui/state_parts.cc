// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "server/web_ui/state_parts.h"

#include "common/base/upper_case.h"

namespace castellan::web_ui {
namespace {

constexpr size_t window_rows = 25, max_notes = 10;

}  // namespace

std::string clipped(const std::string& text, size_t max_text_bytes) {
  if (text.size() <= max_text_bytes) return text;
  size_t end = max_text_bytes;
  while (end > 0 && (text[end] & 0xC0) == 0x80) --end;  // not within a character
  return text.substr(0, end) + "…";
}

std::string json_text(const Json& json) { return json.dump(-1, ' ', false, Json::error_handler_t::replace); }

std::string group_key(const std::string& id) { return fmt::format("{:x}", std::hash<std::string>{}(id)); }

bool matches(const std::string& name, const std::string& filter) {
  return filter.empty() || upper_case(name).contains(filter);
}

Json window(const Query& query, const std::string& key, size_t count, const std::function<Json(size_t)>& row) {
  const auto asked = query.from.find(key);
  size_t from = asked == query.from.end() || count == 0 ? 0 : asked->second;
  if (from > 0 && from >= count) from = (count - 1) / window_rows * window_rows;
  Json rows = Json::array();
  for (size_t at = from; at < std::min(count, from + window_rows); ++at) rows.push_back(row(at));
  return {{"key", key}, {"count", count}, {"from", from}, {"step", window_rows}, {"rows", std::move(rows)}};
}

Json ids_json(std::span<const NodeId> nodes) {
  Json ids = Json::array();
  for (const NodeId node : nodes) ids.push_back(node.value);
  return ids;
}

Json notes_json(const std::set<std::string>& notes) {
  Json some = Json::array();
  for (const auto& note : notes) {
    if (some.size() < max_notes) some.push_back(clipped(note));
  }
  return some;
}

}  // namespace castellan::web_ui
