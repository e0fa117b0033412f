// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/admin/topic_description.h"

#include <algorithm>

#include "client/admin/configs.h"
#include "metadata/controller/replication_factor.h"

namespace castellan::cli::admin {
namespace {

struct DescribedTopic {
  const Topic& topic;
  const Settings& settings;
  const Reassignments& reassignments;
  const Ids& live_brokers;

  const Reassignment* reassignment_of(const PartitionState& partition) const {
    const auto found = reassignments.find({topic.name, partition.index});
    return found == reassignments.end() ? nullptr : &found->second;
  }

  // Replicas that are still being added do not count.
  size_t replication_factor(const PartitionState& partition) const {
    const Reassignment* move = reassignment_of(partition);
    const auto changes = [&](int32_t id) { return contains(move->adding, id) || contains(move->removing, id); };
    return move && std::ranges::any_of(partition.replicas, changes) ? move->replicas.size() - move->adding.size()
                                                                    : partition.replicas.size();
  }

  bool is_led(const PartitionState& partition) const { return contains(live_brokers, partition.leader); }
};

bool has_asked_trouble(const Invocation& run, const DescribedTopic& described, const PartitionState& partition) {
  const auto setting = std::ranges::find(described.settings, "min.insync.replicas", &Setting::name);
  const int32_t wanted = setting == described.settings.end() ? 1 : integer(setting->value.value_or("")).value_or(1);
  const int64_t isr_min = std::min<int64_t>(wanted, std::ssize(partition.replicas));  // as the leader does
  const bool led = described.is_led(partition);
  return (run.has("under-replicated-partitions") && partition.isr.size() < described.replication_factor(partition)) ||
         (run.has("unavailable-partitions") && !led) ||
         (run.has("under-min-isr-partitions") && (!led || std::ssize(partition.isr) < isr_min)) ||
         (run.has("at-min-isr-partitions") && std::ssize(partition.isr) == isr_min);
}

std::string partition_line(const DescribedTopic& described, const PartitionState& partition) {
  const auto ids = [](const std::optional<Ids>& some) { return some ? joined(*some) : "N/A"; };
  const Reassignment* move = described.reassignment_of(partition);
  return fmt::format(
      "\tTopic: {}\tPartition: {}\tLeader: {}\tReplicas: {}\tIsr: {}{}\tElr: {}\tLastKnownElr: {}\n",
      described.topic.name, partition.index, described.is_led(partition) ? std::to_string(partition.leader) : "none",
      joined(partition.replicas), joined(partition.isr),
      move ? fmt::format("\tAdding Replicas: {}\tRemoving Replicas: {}", joined(move->adding), joined(move->removing))
           : "",
      ids(partition.eligible), ids(partition.last_known_eligible));
}

Json partition_json(const DescribedTopic& described, const PartitionState& partition) {
  const auto ids = [](const std::optional<Ids>& some) { return some ? Json(*some) : Json(); };
  const Reassignment* move = described.reassignment_of(partition);
  return Json::object()
      .set("partition", partition.index)
      .set("leader", described.is_led(partition) ? Json(partition.leader) : Json())
      .set("replicas", partition.replicas)
      .set("isr", partition.isr)
      .set("adding", move ? move->adding : Ids())
      .set("removing", move ? move->removing : Ids())
      .set("elr", ids(partition.eligible))
      .set("lastKnownElr", ids(partition.last_known_eligible));
}

void print_topic(Invocation& run, const DescribedTopic& described) {
  const Topic& topic = described.topic;
  const bool only_trouble = run.given.count({"under-replicated-partitions", "unavailable-partitions",
                                             "under-min-isr-partitions", "at-min-isr-partitions"}) > 0;
  const bool only_settings = run.has("topics-with-overrides");
  Names overrides;
  Json configs = Json::object(), partitions = Json::array();
  for (const Setting& setting : described.settings) {
    if (setting.config_source == source_default) continue;
    overrides.push_back(setting.name + "=" + setting.value.value_or("null"));
    configs.set(setting.name, setting.value);
  }
  if (only_settings && overrides.empty()) return;
  const auto factor_of = [&](const auto& entry) { return described.replication_factor(entry.second); };
  const size_t factor = controller::usual_replication_factor(topic.partitions | std::views::transform(factor_of));
  std::string text;
  if (!only_trouble) {
    text = fmt::format("Topic: {}{}\tPartitionCount: {}\tReplicationFactor: {}\tConfigs: {}\n", topic.name,
                       topic.id.is_zero() ? "" : "\tTopicId: " + topic.id.text(), topic.partitions.size(), factor,
                       joined(overrides));
  }
  for (const auto& [index, partition] : topic.partitions) {
    if (only_settings || (only_trouble && !has_asked_trouble(run, described, partition))) continue;
    text += partition_line(described, partition);
    if (run.json()) partitions.add(partition_json(described, partition));
  }
  if (text.empty()) return;
  run.print("{}", text);
  run.row(Json::object()
              .set("topic", topic.name)
              .set("topicId", topic.id.text())
              .set("partitionCount", topic.partitions.size())
              .set("replicationFactor", factor)
              .set("configs", configs)
              .set("partitions", partitions));
}

}  // namespace

Result<void> print_topics(Invocation& run, const Topics& topics, const Names& names) {
  for (const std::string& name : names) TRY_VOID(topics.outcome_of(name));
  auto all_settings = describe_configs(run.admin(), ResourceType::TOPIC, names);
  TRY(const Ids brokers, run.admin().node_ids());
  auto moves = list_reassignments(run.admin());
  if (!moves) {
    const ErrorCode code = moves.error().code;
    if (code != ErrorCode::CLUSTER_AUTHORIZATION_FAILED && code != ErrorCode::UNSUPPORTED_VERSION)
      return unexpected(moves.error());
    moves = Reassignments();
  }
  for (size_t i = 0; i < names.size(); ++i) {
    TRY(Settings settings, std::move(all_settings[i]));
    settings = hash_order_by(std::move(settings), [](const Setting& one) { return java_hash(one.name); });
    print_topic(run, {topics.by_name.at(names[i]), settings, *moves, brokers});
  }
  return {};
}

}  // namespace castellan::cli::admin
