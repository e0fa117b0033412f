// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/admin/reassignment_plan.h"

namespace castellan::cli::admin {
namespace {

Result<void> add_to_plan(const JsonNode& node, Plan& plan) {
  TRY(const Partition partition, partition_in(node));
  TRY(const JsonNode* listed, node.at("replicas", JsonNode::Kind::array));
  Ids replicas;
  for (const JsonNode& id : listed->children) {
    TRY(replicas.emplace_back(), id.as_int());
  }
  plan.order.push_back(partition);
  plan.replicas[partition] = replicas;
  if (!node.find("log_dirs")) return {};
  TRY(listed, node.at("log_dirs", JsonNode::Kind::array));
  Names paths;
  for (const JsonNode& path : listed->children) {
    TRY_VOID(path.expect(JsonNode::Kind::string));
    paths.push_back(path.text);
  }
  if (paths.size() != replicas.size()) {
    return mistake("Size of replicas list [{}] is different from size of log dirs list [{}] for partition {}",
                   joined(replicas, ", "), joined(paths, ", "), partition.text());
  }
  for (size_t i = 0; i < paths.size(); ++i) {
    if (paths[i] != "any") plan.directories[{replicas[i], partition}] = paths[i];
  }
  return {};
}

}  // namespace

Result<Plan> Plan::read(const std::string& path) {
  TRY(const JsonNode root, read_json_file(path));
  Plan plan;
  if (!root.find("partitions")) return plan;
  TRY(const JsonNode* list, root.at("partitions", JsonNode::Kind::array));
  for (const JsonNode& node : list->children) TRY_VOID(add_to_plan(node, plan));
  return plan;
}

Result<void> Plan::check_executable() const {
  if (order.empty()) return mistake("Partition reassignment list cannot be empty");
  Names repeated;
  for (const Partition& partition : order) {
    const Ids& ids = replicas.at(partition);
    if (ids.empty()) return mistake("Partition replica list cannot be empty");
    if (const Ids twice = duplicates(ids); !twice.empty())
      repeated.push_back(partition.text() + " contains multiple entries for " + joined(twice));
  }
  if (const auto twice = duplicates(order); !twice.empty())
    return mistake("Partition reassignment contains duplicate topic partitions: {}", joined(twice));
  if (!repeated.empty())
    return mistake("Partition replica lists may not contain duplicate entries: {}", joined(repeated, ". "));
  return {};
}

Json Plan::json() const {
  Json partitions = Json::array();
  for (const auto& [partition, ids] : replicas) {
    Names paths;
    for (const int32_t id : ids) {
      const auto found = directories.find({id, partition});
      paths.push_back(found == directories.end() ? "any" : found->second);
    }
    partitions.add(json_of(partition).set("replicas", ids).set("log_dirs", paths));
  }
  return Json::object().set("version", 1).set("partitions", partitions);
}

}  // namespace castellan::cli::admin
