// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "server/web_ui/state.h"

#include <nlohmann/json.hpp>

#include "common/base/address_text.h"
#include "common/base/upper_case.h"
#include "metadata/authorizer/authorizer.h"

namespace castellan::page {
namespace {

using Json = nlohmann::json;

constexpr size_t window_rows = 25, max_text_bytes = 300, max_notes = 10;

std::string clipped(const std::string& text) {
  if (text.size() <= max_text_bytes) return text;
  size_t end = max_text_bytes;
  while (end > 0 && (text[end] & 0xC0) == 0x80) --end;  // not within a character
  return text.substr(0, end) + "…";
}

bool matches(const std::string& name, const std::string& filter) {
  return filter.empty() || upper_case(name).contains(filter);
}

// The part of a list that the query asks for; the last one when the list has become shorter than that.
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

Json trouble_json(const Trouble& trouble) {
  return {{"offline", trouble.offline},
          {"under_min_isr", trouble.under_min_isr},
          {"under_replicated", trouble.under_replicated},
          {"reassigning", trouble.reassigning}};
}

std::string_view state_of(const Standing& standing, const image::BrokerRegistration* broker, bool is_voter) {
  // A controller stays registered after it was taken out of the quorum.
  if (standing.is_lost() && !broker && !is_voter) return "gone";
  if (standing.reach == Reach::down) return "down";
  if (standing.reach == Reach::unreachable) return "unreachable";
  if (standing.reach == Reach::silent) return "silent";
  if (broker && broker->fenced) return "fenced";
  if (broker && broker->in_controlled_shutdown) return "stopping";
  return standing.reach == Reach::answers ? "up" : "unknown";
}

Json node_json(const Watch& watch, NodeId id) {
  const Facts& facts = watch.facts();
  const auto* broker = facts.image->cluster.broker(id);
  const Standing standing = watch.standing(id);
  Json node = {{"id", id.value},
               {"state", state_of(standing, broker, facts.voters.contains(id))},
               {"why", clipped(standing.why)},
               {"voter", facts.voters.contains(id)},
               {"roles", Json::array()},
               {"addresses", Json::array()}};
  if (broker) {
    node["roles"].push_back("broker");
    node["rack"] = clipped(broker->rack.value_or(""));
    for (const auto& at : broker->endpoints) node["addresses"].push_back(clipped(address_text(at.host, at.port)));
    const auto& loads = watch.topics().loads;
    const auto load = loads.contains(id) ? loads.at(id) : TopicHealth::Load{};
    node["leaders"] = load.leaders;
    node["replicas"] = load.replicas;
  }
  if (const auto at = facts.controllers.find(id); at != facts.controllers.end()) {
    node["roles"].push_back("controller");
    node["addresses"].push_back(clipped(address_text(at->second.host, at->second.port)));
  }
  if (const auto found = watch.quorum().replicas.find(id); found != watch.quorum().replicas.end()) {
    const auto& [end, lag, fetched_ms_ago] = found->second;
    node["metadata"] = {{"end", end}, {"lag", lag}, {"fetched_ms_ago", fetched_ms_ago}};
  }
  return node;
}

Json nodes_json(const Watch& watch) {
  std::set<NodeId> ids = watch.facts().voters;
  for (const auto& [id, address] : watch.facts().controllers) ids.insert(id);
  for (const auto& [id, broker] : watch.facts().image->cluster.brokers) ids.insert(id);
  Json nodes = Json::array();
  for (const NodeId id : ids) nodes.push_back(node_json(watch, id));
  return nodes;
}

Json partitions_json(const TopicHealth::Row& row, const Query& query, const std::string& key) {
  std::map<Trouble, std::vector<int32_t>, std::greater<>> by_trouble;
  for (const auto& [index, one] : row.topic->partitions) by_trouble[trouble_of(one, row.min_isr)].push_back(index);
  std::vector<int32_t> order;
  for (const auto& [trouble, indexes] : by_trouble) order.insert(order.end(), indexes.begin(), indexes.end());
  return window(query, key, order.size(), [&](size_t at) -> Json {
    const image::Partition& partition = *row.topic->partition(order[at]);
    return {{"partition", order[at]},
            {"leader", partition.leader().value},
            {"replicas", ids_json(partition.replicas())},
            {"isr", ids_json(partition.isr())},
            {"trouble", trouble_json(trouble_of(partition, row.min_isr))}};
  });
}

Json topics_json(const TopicHealth& health, const Query& query) {
  std::vector<const TopicHealth::Row*> shown;
  for (const auto& row : health.rows) {
    if (matches(row.topic->name, query.topics)) shown.push_back(&row);
  }
  Json topics = window(query, "topics", shown.size(), [&](size_t at) {
    const TopicHealth::Row& row = *shown[at];
    const std::string key = row.topic->id.value.text();
    Json topic = {{"key", key},
                  {"name", clipped(row.topic->name)},
                  {"partitions", row.topic->partitions.size()},
                  {"replication_factor", row.replication_factor},
                  {"min_isr", std::min(row.min_isr, row.replication_factor)},
                  {"trouble", trouble_json(row.trouble)}};
    if (query.open.contains(key)) topic["details"] = partitions_json(row, query, key);
    return topic;
  });
  topics["total"] = health.rows.size();
  topics["partitions"] = health.image->topics.partition_count;
  topics["trouble"] = trouble_json(health.trouble);
  return topics;
}

Json group_json(const Group& group, const Query& query) {
  // An id can be longer than a request's head.
  const std::string key = fmt::format("{:x}", std::hash<std::string>{}(group.id));
  Json row = {{"key", key},
              {"name", clipped(group.id)},
              {"type", clipped(group.type)},
              {"state", clipped(group.state)},
              {"coordinator", group.coordinator.value},
              {"members", group.members ? std::ssize(*group.members) : -1},
              {"lag", group.lag},
              {"complete", group.complete}};
  if (!query.open.contains(key)) return row;
  row["details"]["positions"] = window(query, key, group.positions.size(), [&](size_t at) -> Json {
    const auto& [topic, partition, offset, end, lag] = group.positions[at];
    return {{"topic", clipped(topic->name)}, {"partition", partition}, {"offset", offset}, {"end", end}, {"lag", lag}};
  });
  const auto members = group.members ? std::span(*group.members) : std::span<const Group::Member>();
  row["details"]["members"] = window(query, key + ".members", members.size(), [&](size_t at) -> Json {
    const auto& [id, client_id, host] = members[at];
    return {{"id", clipped(id)}, {"client_id", clipped(client_id)}, {"host", clipped(host)}};
  });
  return row;
}

Json groups_json(const Groups& found, const Query& query, MonotonicTime now) {
  std::vector<const Group*> shown;
  for (const Group& group : found.rows) {
    if (matches(group.id, query.groups)) shown.push_back(&group);
  }
  Json groups = window(query, "groups", shown.size(), [&](size_t at) { return group_json(*shown[at], query); });
  groups["total"] = found.rows.size();
  groups["age_ms"] = (now - found.begun) / std::chrono::milliseconds(1);
  Json& notes = groups["notes"] = Json::array();
  for (const auto& note : found.notes) {
    if (notes.size() < max_notes) notes.push_back(clipped(note));
  }
  return groups;
}

}  // namespace

std::string state_json(const Watch& watch, const Query& query, MonotonicTime now) {
  const Facts& facts = watch.facts();
  const auto& version = facts.image->features.metadata_version;
  const auto& groups = watch.groups();
  const Json quorum = {{"leader", facts.leader.value},
                       {"epoch", facts.epoch.value},
                       {"high_watermark", facts.high_watermark.value},
                       {"note", clipped(watch.quorum().note)}};
  const Json state = {{"cluster_id", clipped(facts.cluster_id)},
                      {"node", facts.config->node_id.value},
                      {"is_broker", facts.config->is_broker},
                      {"has_authorizer", security::has_authorizer(*facts.config)},
                      {"metadata_version", version ? version->name() : "unknown"},
                      {"doubts", facts.doubts},
                      {"quorum", quorum},
                      {"nodes", nodes_json(watch)},
                      {"topics", topics_json(watch.topics(), query)},
                      {"groups", groups ? groups_json(*groups, query, now) : Json()}};
  return state.dump(-1, ' ', false, Json::error_handler_t::replace);
}

}  // namespace castellan::page
