// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// kafka-log-dirs.

#include "protocol/wire/messages/describe_log_dirs_request.h"
#include "protocol/wire/messages/describe_log_dirs_response.h"
#include "tools/admin/invocation.h"

namespace castellan::cli::admin {
namespace {

// Members stand in the order that Kafka's tool has.
Json directory_json(const wire::DescribeLogDirsResponse::DescribeLogDirsResult& directory, const Names& topics) {
  Partitions order;
  std::map<Partition, Json> replicas;
  for (const auto& topic : directory.topics) {
    for (const auto& one : topic.partitions) {
      order.push_back({topic.name, one.partition_index});
      if (!topics.empty() && !contains(topics, topic.name)) continue;
      replicas[order.back()] = Json::object()
                                   .set("partition", order.back().text())
                                   .set("size", one.partition_size)
                                   .set("offsetLag", one.offset_lag)
                                   .set("isFuture", one.is_future_key);
    }
  }
  order = hash_order(order);
  std::erase_if(order, [&](const Partition& partition) { return !replicas.contains(partition); });
  Json partitions = Json::array();
  for (const Partition& partition : hash_order(order)) partitions.add(replicas[partition]);
  const Json error =
      directory.error_code == 0 ? Json() : client::exception_class(static_cast<ErrorCode>(directory.error_code));
  return Json::object().set("partitions", partitions).set("error", error).set("logDir", directory.log_dir);
}

Result<void> describe_log_dirs(Invocation& run) {
  TRY(const Ids live, run.admin().node_ids());
  TRY(const Ids named, integers(run.list("broker-list")));
  Ids unknown = named;
  std::erase_if(unknown, [&](int32_t id) { return contains(live, id); });
  if (!unknown.empty()) {
    return mistake("ERROR: The given brokers do not exist from --broker-list: {}. Current existent brokers: {}",
                   joined(hash_order(unknown)), joined(hash_order(live)));
  }
  const Ids ids = hash_order(named.empty() ? live : named);
  run.print("Querying brokers for log directories information\n");
  Json brokers = Json::array();
  for (const int32_t id : hash_order(ids, ids.size())) {
    run.progress.show(fmt::format("Querying broker {}", id));
    TRY(const auto response, run.admin().ask<wire::DescribeLogDirsResponse>(
                                 "describeLogDirs", Route::node(id), wire::DescribeLogDirsRequest{std::nullopt}));
    TRY_VOID(outcome(response.error_code));
    Json directories = Json::array();
    for (const auto& directory : hash_order_by(
             response.results, [](const auto& one) { return java_hash(one.log_dir); }, response.results.size())) {
      directories.add(directory_json(directory, run.list("topic-list")));
    }
    const Json broker = Json::object().set("broker", id).set("logDirs", directories);
    brokers.add(broker);
    run.row(broker);
  }
  run.print("Received log directory information from brokers {}\n{}\n", joined(ids),
            Json::object().set("brokers", brokers).set("version", 1).text());
  return {};
}

}  // namespace

AdminTool log_dirs_tool() {
  static constexpr Option flags[] = {
      {.name = "--describe", .help = "Shows each log directory and the size of each replica in it.", .is_action = true},
      {.name = "--broker-list", .value = "id,...", .help = "Shows only these brokers."},
      {.name = "--topic-list", .value = "topic,...", .help = "Shows only the replicas of these topics."},
  };
  return {.program = "kafka-log-dirs",
          .purpose = "Shows the replicas in the log directories of brokers.",
          .flags = flags,
          .looking = {every_run},
          .check = [](Invocation& run) { return run.given.require({"bootstrap-server", "describe"}); },
          .act = describe_log_dirs,
          .native = {.changes_cluster = never,
                     .examples = {{"Show the size of each replica of a topic",
                                   "castellan log-dirs describe --topic-list orders"}}}};
}

}  // namespace castellan::cli::admin
