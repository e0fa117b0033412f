// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "server/web_ui/history_json.h"

#include <deque>
#include <ranges>

#include "common/base/parse_number.h"
#include "metadata/history/folder_history.h"
#include "server/web_ui/query.h"
#include "server/web_ui/state_parts.h"

namespace castellan::web_ui {

namespace {

constexpr size_t max_history_rows = 200;

Json history_row(const history::Change& change) {
  constexpr size_t max_text_bytes = 4000;
  const wire::Author author = change.author.value_or(wire::Author{});
  return {{"offset", change.offset.value},
          {"time", change.time.milliseconds},
          {"kind", change.kind_name()},
          {"text", change.text().substr(0, max_text_bytes)},
          {"principal", clipped(author.principal)},
          {"address", clipped(author.address)},
          {"client_id", clipped(author.client_id)}};
}

}  // namespace

Result<HistoryQuery> HistoryQuery::parse(std::string_view text) {
  HistoryQuery query;
  for (const auto& [name, value] : parameters_of(text)) {
    if (name == "topic") {
      query.filter.resource_type = history::ResourceType::topic;
      query.filter.resource = value;
    } else if (name == "kind") {
      TRY(const history::Kind kind, history::parse_kind(value));
      query.filter.kinds.insert(kind);
    } else if (name == "partition" || name == "before" || name == "until") {
      const int64_t number = parse_number<int64_t>(value).value_or(-1);
      if (number < 0 || (name == "partition" && number > INT32_MAX))
        return fail(ErrorCode::INVALID_REQUEST, "The parameter {} is not a whole number from 0 on.", name);
      if (name == "partition") query.filter.partition = static_cast<int32_t>(number);
      else if (name == "before") query.before = Offset{number};
      else query.filter.until = WallTime{number};
    }
  }
  return query;
}

// Each kind needs the right of the request that shows its present state.
std::optional<history::Change> visible_part_of(history::Change change, const security::Rights& rights) {
  using enum security::AclOperation;
  using history::Kind, history::ResourceType, security::Resource;
  const bool is_of_topic = change.resource_type == ResourceType::topic && change.kind != Kind::acl;
  const bool is_of_group = change.resource_type == ResourceType::group && change.kind != Kind::acl;
  const Resource resource = is_of_topic   ? Resource::topic(change.resource)
                            : is_of_group ? Resource::group(change.resource)
                                          : Resource::cluster();
  const bool is_setting = change.kind == Kind::setting || change.kind == Kind::quota;
  if (!rights.has(is_setting ? DESCRIBE_CONFIGS : DESCRIBE, resource)) return std::nullopt;
  if (!change.settings.empty() && !rights.has(DESCRIBE_CONFIGS, resource)) change.settings.clear();
  if (!rights.has(DESCRIBE, Resource::cluster())) change.author.reset();
  return change;
}

Result<std::string> history_json(io::FileSystem& files, const std::string& folder, Offset committed,
                                 const HistoryQuery& query, const security::Rights& rights,
                                 const std::function<bool()>& is_cancelled) {
  std::deque<history::Change> newest;
  bool has_older = false;
  history::ChangeFinder finder(query.filter, [&](history::Change change) {
    auto visible = change.offset < query.before ? visible_part_of(std::move(change), rights) : std::nullopt;
    if (visible) newest.push_back(std::move(*visible));
    if (newest.size() <= max_history_rows) return;
    // The next request continues at an offset, so the changes of one record stay together.
    for (const Offset oldest = newest.front().offset; !newest.empty() && newest.front().offset == oldest;)
      newest.pop_front();
    has_older = true;
  });
  TRY_VOID(history::read_folder_history(files, folder, committed, finder, is_cancelled));
  Json rows = Json::array();
  for (const history::Change& change : newest | std::views::reverse) rows.push_back(history_row(change));
  return json_text({{"rows", std::move(rows)},
                    {"has_older", has_older},
                    {"reaches_back_to", finder.first_time().value_or(WallTime{-1}).milliseconds},
                    {"shows_authors", rights.has(security::AclOperation::DESCRIBE, security::Resource::cluster())}});
}

}  // namespace castellan::web_ui
