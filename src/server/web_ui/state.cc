// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "server/web_ui/state.h"

#include <fmt/ranges.h>

#include "common/base/address_text.h"
#include "metadata/authorizer/authorizer.h"
#include "server/web_ui/state_parts.h"

namespace castellan::web_ui {
namespace {

std::string_view state_of(const Standing& standing, const image::BrokerRegistration* broker, bool is_voter) {
  // A controller stays registered after it was taken out of the quorum.
  if (standing.is_lost() && !broker && !is_voter) return "gone";
  if (standing.reach == Reach::down) return "down";
  if (standing.reach == Reach::unreachable) return "unreachable";
  if (standing.reach == Reach::silent) return "silent";
  if (broker && broker->fenced) return "fenced";
  if (broker && broker->in_controlled_shutdown) return "stopping";
  return standing.reach == Reach::responds ? "up" : "unknown";
}

// -1 if the broker has not told.
int64_t bytes_on(const Logs& logs, NodeId broker) {
  int64_t bytes = -1;
  for (const Logs::Disk& disk : logs.disks) {
    if (disk.broker == broker && disk.online) bytes = std::max<int64_t>(bytes, 0) + disk.log_bytes;
  }
  return bytes;
}

// The dynamic setting, or that of this node's file. The active controller's file may differ.
std::string balance_mode(const Facts& facts) {
  constexpr config::TextKey key = "castellan.balance.mode";
  const config::ConfigMap& cluster = facts.image->configs.of_cluster();
  const auto found = cluster.find(key);
  return clipped(found == cluster.end() ? facts.config->values.text(key) : found->second);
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
    node["bytes"] = bytes_on(watch.logs(), id);
    node["cordoned"] = broker->all_directories_cordoned();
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

Json member_json(const Group::Member& member) {
  return {{"id", clipped(member.id)}, {"client_id", clipped(member.client_id)}, {"host", clipped(member.host)}};
}

Json group_json(const Group& group, const Query& query) {
  const std::string key = group_key(group.id);
  Json row = {{"key", key},
              {"name", clipped(group.id)},
              {"type", clipped(group.type)},
              {"state", clipped(group.state)},
              {"coordinator", group.coordinator.value},
              {"members", group.members ? std::ssize(*group.members) : -1},
              {"lag", group.lag},
              {"complete", group.complete}};
  if (!query.open.contains(key)) return row;
  const auto members = group.members ? std::span(*group.members) : std::span<const Group::Member>();
  row["details"]["positions"] = window(query, key, group.positions.size(), [&](size_t at) {
    const auto& [topic, partition, offset, end, lag, owners] = group.positions[at];
    Json position = {
        {"topic", clipped(topic->name)}, {"partition", partition}, {"offset", offset}, {"end", end}, {"lag", lag},
        {"owners", owners.size()}};
    if (!owners.empty()) position["owner"] = member_json(members[owners.front()]);
    return position;
  });
  row["details"]["members"] = window(query, key + ".members", members.size(), [&](size_t at) {
    std::string owned;
    for (const auto& [topic, indexes] : members[at].assignment)
      owned += fmt::format("{}{}: {}", owned.empty() ? "" : "; ", topic, fmt::join(indexes, ", "));
    Json member = member_json(members[at]);
    member["assignment"] = clipped(owned);
    return member;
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
  groups["notes"] = notes_json(found.notes);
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
                      {"shows_records", shows_records(*facts.config)},
                      {"metadata_version", version ? version->name() : "unknown"},
                      {"balance_mode", balance_mode(facts)},
                      {"doubts", facts.doubts},
                      {"quorum", quorum},
                      {"nodes", nodes_json(watch)},
                      {"topics", topics_json(watch.topics(), watch.logs(), watch.problems(), query)},
                      {"problems", problems_json(watch.problems(), query)},
                      {"storage", storage_json(watch.logs(), query, now)},
                      {"reassignments", reassignments_json(*facts.image, watch.logs(), query)},
                      {"groups", groups ? groups_json(*groups, query, now) : Json()}};
  return json_text(state);
}

}  // namespace castellan::web_ui
