// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Throttles of a reassignment (KIP-73): a rate on each broker that takes part, and on each topic the replicas it is
// for.

#include <set>

#include "client/admin/configs.h"
#include "tools/admin/reassignment_plan.h"

namespace castellan::cli::admin {
namespace {

constexpr const char* leader_rate = "leader.replication.throttled.rate";
constexpr const char* follower_rate = "follower.replication.throttled.rate";
constexpr const char* directory_rate = "replica.alter.log.dirs.io.max.bytes.per.second";
constexpr const char* leader_replicas = "leader.replication.throttled.replicas";
constexpr const char* follower_replicas = "follower.replication.throttled.replicas";

// One that fails does not keep the others from theirs. Brokers that are gone come last, as they cost the timeout.
Result<void> change_brokers(Admin& admin, const Ids& brokers, const std::vector<SettingChange>& changes) {
  TRY(const Ids live, admin.node_ids());
  Result<void> all;
  for (const bool alive : {true, false}) {
    for (const int32_t id : hash_order(brokers)) {
      if (contains(live, id) != alive || (!alive && !all)) continue;
      if (auto done = alter_configs(admin, ResourceType::BROKER, std::to_string(id), changes); !done)
        all = std::move(done);
    }
  }
  return all;
}

Result<void> throttle_replication(Admin& admin, const Plan& plan, Assignment sources, const Reassignments& running,
                                  int64_t rate) {
  Assignment targets = plan.replicas;
  for (const auto& [partition, move] : running) {
    targets.emplace(partition, move.adding);
    Ids& from = sources[partition] = move.replicas;
    for (const int32_t id : move.adding) std::erase(from, id);
  }
  std::map<std::string, std::set<std::string>> leaders, followers;
  Ids brokers;
  for (const auto& [partition, from] : sources) {
    Ids all = targets[partition];
    all.insert(all.end(), from.begin(), from.end());
    for (const int32_t id : all)
      (contains(from, id) ? leaders : followers)[partition.topic].insert(fmt::format("{}:{}", partition.index, id));
    brokers.insert(brokers.end(), all.begin(), all.end());
  }
  const auto listed = [](const std::set<std::string>& replicas) {
    return joined(Names(replicas.begin(), replicas.end()));
  };
  for (const auto& [topic, replicas] : leaders) {
    TRY_VOID(alter_configs(admin, ResourceType::TOPIC, topic,
                           {{leader_replicas, listed(replicas)}, {follower_replicas, listed(followers[topic])}}));
  }
  return change_brokers(admin, brokers, {{leader_rate, std::to_string(rate)}, {follower_rate, std::to_string(rate)}});
}

}  // namespace

Result<void> set_throttles(Invocation& run, const Plan& plan, const Assignment& current, const Reassignments& running) {
  TRY(const int64_t between, run.given.long_number("throttle", -1));
  TRY(const int64_t within, run.given.long_number("replica-alter-log-dirs-throttle", -1));
  if (between < 0 && within < 0) return {};
  run.print(
      "Warning: You must run --verify periodically, until the reassignment completes, to ensure the throttle is "
      "removed.\n");
  if (between >= 0) {
    TRY_VOID(throttle_replication(run.admin(), plan, current, running, between));
    run.print("The inter-broker throttle limit was set to {} B/s\n", between);
  }
  if (within >= 0) {
    Ids brokers;
    for (const auto& [replica, path] : plan.directories) brokers.push_back(replica.broker);
    TRY_VOID(change_brokers(run.admin(), brokers, {{directory_rate, std::to_string(within)}}));
    run.print("The replica-alter-dir throttle limit was set to {} B/s\n", within);
  }
  return {};
}

Result<void> clear_throttles(Invocation& run, const Plan& plan) {
  if (run.has("preserve-throttles")) return {};
  TRY(Ids brokers, run.admin().node_ids());
  Names topics;
  for (const Partition& partition : plan.order) {
    for (const int32_t id : plan.replicas.at(partition)) brokers.push_back(id);
    topics.push_back(partition.topic);
  }
  brokers = hash_order(brokers);
  topics = hash_order(topics);
  run.print("Clearing broker-level throttles on broker{} {}\n", plural(brokers.size()), joined(brokers));
  TRY_VOID(change_brokers(run.admin(), brokers, {{leader_rate}, {follower_rate}, {directory_rate}}));
  run.print("Clearing topic-level throttles on topic{} {}\n", plural(topics.size()), joined(topics));
  Result<void> all;
  for (const std::string& topic : topics) {
    run.progress.show("Clearing the throttles of " + topic);
    if (auto done = alter_configs(run.admin(), ResourceType::TOPIC, topic, {{leader_replicas}, {follower_replicas}});
        !done)
      all = std::move(done);
    if (!all && all.error().code == ErrorCode::REQUEST_TIMED_OUT) break;
  }
  return all;
}

}  // namespace castellan::cli::admin
