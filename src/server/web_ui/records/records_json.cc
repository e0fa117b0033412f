// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "server/web_ui/records/records_json.h"

#include "server/web_ui/state_parts.h"

namespace castellan::web_ui {
namespace {

Json field_json(const FieldPrefix& field) {
  if (field.size < 0) return {};
  return {{"size", field.size}, {"base64", to_base64(as_bytes(field.bytes))}};
}

Json row_json(int32_t partition, const RecordRow& row) {
  constexpr std::array kinds{"record", "commit", "abort", "unreadable"};
  constexpr std::array transactions{"", "committed", "aborted", "undecided"};
  Json headers = Json::array();
  for (const auto& [name, value] : row.headers)
    headers.push_back({{"name", field_json(name)}, {"value", field_json(value)}});
  // Clients choose these two numbers, and JavaScript rounds those beyond 53 bits.
  return {{"timestamp", fmt::to_string(row.timestamp)},
          {"producer_id", fmt::to_string(row.producer_id)},
          {"kind", kinds.at(static_cast<size_t>(row.kind))},
          {"partition", partition},
          {"offset", row.offset},
          {"last_offset", row.last_offset},
          {"is_append_time", row.is_append_time},
          {"compression", record::compression_name(row.compression)},
          {"transaction", transactions.at(static_cast<size_t>(row.transaction))},
          {"key", field_json(row.key)},
          {"value", field_json(row.value)},
          {"header_count", row.header_count},
          {"headers", std::move(headers)},
          {"problem", clipped(row.problem)}};
}

// Counts in `used` how many rows of each partition it takes.
Json merged_rows_json(const RecordPage& page, std::map<int32_t, size_t>& used) {
  Json rows = Json::array();
  while (rows.size() < preview_limits.rows) {
    const RecordRow* best = nullptr;
    int32_t best_index = 0;
    for (const auto& [index, partition] : page.partitions) {
      if (!partition.scan) continue;
      if (used[index] == partition.scan->rows().size()) {
        // Its next record may come before the others. A search shows what it has found, and says how far it came.
        if (!partition.has_failed && !partition.scan->is_exhausted(used[index]) && page.query.search.empty())
          return rows;
        continue;
      }
      const RecordRow& row = partition.scan->rows()[used[index]];
      if (best && (page.query.is_backward() ? row.timestamp <= best->timestamp : row.timestamp >= best->timestamp))
        continue;
      best = &row;
      best_index = index;
    }
    if (!best) break;
    rows.push_back(row_json(best_index, *best));
    ++used[best_index];
  }
  return rows;
}

// Null for a group that has neither an offset nor an assignment in the topic.
Json reader_json(const Group& group, TopicId topic) {
  bool reads = false, is_complete = true;
  int64_t lag = -1;
  std::set<size_t> members;
  for (const Group::Position& position : group.positions) {
    if (position.topic->id != topic) continue;
    reads = true;
    is_complete &= (position.lag >= 0 || position.offset < 0) && !group.partly_committed.contains(position.topic);
    if (position.lag >= 0) lag = saturating_add(std::max<int64_t>(lag, 0), position.lag);
    members.insert(position.owners.begin(), position.owners.end());
  }
  if (!reads) return {};
  return {{"key", group_key(group.id)},
          {"name", clipped(group.id)},
          {"state", clipped(group.state)},
          {"members", members.size()},
          {"lag", lag},
          {"complete", is_complete}};
}

Json readers_json(const Groups& groups, TopicId topic, const Query& query) {
  std::vector<Json> readers;
  for (const Group& group : groups.rows) {
    if (!query.rights.has(security::AclOperation::DESCRIBE, security::Resource::group(group.id))) continue;
    if (Json reader = reader_json(group, topic); !reader.is_null()) readers.push_back(std::move(reader));
  }
  std::ranges::stable_sort(readers, std::greater(), [](const Json& one) { return one["lag"].get<int64_t>(); });
  Json list = window(query, "groups", readers.size(), [&](size_t at) { return readers[at]; });
  list["notes"] = notes_json(groups.notes);
  return list;
}

}  // namespace

std::string records_json(const RecordPage& page) {
  std::map<int32_t, size_t> used;
  Json rows = merged_rows_json(page, used);
  Json partitions = Json::array();
  int64_t examined = 0;
  for (const auto& [index, partition] : page.partitions) {
    if (!partition.scan) continue;
    examined += partition.scan->examined(used[index]);
    partitions.push_back({{"partition", index},
                          {"start", partition.start},
                          {"end", partition.end},
                          {"next", partition.scan->position(used[index])},
                          {"has_more", !partition.scan->is_exhausted(used[index])},
                          {"has_failed", partition.has_failed}});
  }
  const bool is_complete = std::ranges::none_of(page.partitions, [](const auto& one) { return one.second.has_failed; });
  return json_text({{"topic_id", page.topic_id.value.text()},
                    {"rows", std::move(rows)},
                    {"partitions", std::move(partitions)},
                    {"examined", examined},
                    {"later_partition", page.later_partition ? Json(*page.later_partition) : Json()},
                    {"complete", is_complete},
                    {"notes", notes_json(page.notes)}});
}

Result<std::string> topic_json(const Watch& watch, const Query& query) {
  const image::Topic* topic = watch.facts().image->topics.by_name(query.topic);
  if (!topic) return fail(ErrorCode::UNKNOWN_TOPIC_OR_PARTITION, "The topic {} does not exist.", query.topic);
  const Logs::Topic& log = watch.logs().topic(topic->id);
  return json_text({{"partitions", topic->partitions.size()},
                    {"bytes", log.bytes},
                    {"records", log.records},
                    {"rate", log.records_per_second},
                    {"complete", log.complete},
                    {"has_authorizer", !watch.facts().config->values.text("authorizer.class.name").empty()},
                    {"groups", watch.groups() ? readers_json(*watch.groups(), topic->id, query) : Json()}});
}

}  // namespace castellan::web_ui
