// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/balance/throttles.h"

namespace castellan::cli::balancer {

namespace {

using balance::directory_rates;
using balance::follower_list;
using balance::is_marked;
using balance::leader_list;
using balance::marks_partition;
using balance::replication_rates;

constexpr const char* tool_owner = "tool";

}  // namespace

Result<void> Throttles::write_lists(const std::vector<ThrottledMove>& moves) {
  TopicSettings wanted = lists_for(moves);
  Names topics;
  for (const auto& [topic, lists] : lists_) wanted.try_emplace(topic);
  for (const auto& [topic, lists] : wanted) topics.push_back(topic);
  TRY(const TopicSettings current, describe_topic_settings(session_.admin(), topics, {leader_list, follower_list}));
  std::map<std::string, std::vector<SettingChange>> changes;
  for (const auto& [topic, lists] : current) {
    for (const char* key : {leader_list, follower_list}) {
      if (lists.contains(key) && !is_marked(lists.at(key))) {
        const char* warning = " Moving replicas that it omits are not throttled. Delete it if it is outdated.";
        session_.say_once(fmt::format("Topic {} keeps its own {}.{}", topic, key, lists.at(key) == "*" ? "" : warning));
        wanted[topic].erase(key);
      } else if (wanted[topic][key] != lists_[topic][key]) {
        changes[topic].push_back({key, wanted[topic][key].empty() ? std::nullopt : std::optional(wanted[topic][key])});
      }
    }
  }
  // After an error some of the changes may have been made.
  for (const auto& [topic, changed] : changes) {
    for (const auto& [key, list] : changed) lists_[topic][key] = list.value_or(std::string(balance::list_mark));
  }
  TRY_VOID(alter_topic_settings(session_.admin(), changes));
  for (auto& [topic, lists] : wanted) std::erase_if(lists, [](const auto& list) { return list.second.empty(); });
  std::erase_if(wanted, [](const auto& topic) { return topic.second.empty(); });
  lists_ = std::move(wanted);
  return {};
}

Result<void> Throttles::set_rate(int32_t broker, int64_t writes) {
  const int64_t rate = std::max(session_.throttle, balance::least_rate_for(writes));
  if (rates_[broker] >= rate) return {};
  TRY(const auto settings, describe_dynamic_settings(session_.admin(), broker));
  rates_[broker] = rate;
  if (const auto operators = replication_rates().operators_rate(settings)) {
    session_.say_once(fmt::format("Broker {} keeps its own replication throttle.{}", broker,
                                  *operators < writes ? " Raise it, or the moves will not finish." : ""));
    return {};
  }
  if (rate > session_.throttle) {
    session_.say(
        fmt::format("The throttle of broker {} is raised to {}/s. Its moving partitions are written too fast "
                    "for a lower one.",
                    broker, size_text(rate)));
  }
  return alter_broker_settings(session_.admin(), broker, replication_rates().set(settings, rate, tool_owner));
}

Result<void> Throttles::cover(const std::vector<ThrottledMove>& moves) {
  TRY_VOID(write_lists(moves));
  const std::map<int32_t, int64_t> writes = writes_by_broker(moves);
  // The controller removes a rate that no move has needed for a minute.
  std::erase_if(rates_, [&](const auto& rate) { return !writes.contains(rate.first); });
  TRY(const Ids running, running_brokers(session_.admin()));
  for (const int32_t id : running) {
    if (writes.contains(id)) TRY_VOID(set_rate(id, writes.at(id)));
  }
  return {};
}

Result<void> Throttles::limit_directory_moves(int32_t broker) {
  TRY(const auto settings, describe_dynamic_settings(session_.admin(), broker));
  if (!directory_rates().operators_rate(settings))
    return alter_broker_settings(session_.admin(), broker,
                                 directory_rates().set(settings, session_.throttle, tool_owner));
  session_.say(fmt::format("Broker {} keeps its own throttle for moves between log directories.", broker));
  return {};
}

Result<void> Throttles::end_directory_limit(int32_t broker) {
  TRY(const auto settings, describe_dynamic_settings(session_.admin(), broker));
  const auto changes = directory_rates().remove(settings);
  return changes.empty() ? Result<void>{} : alter_broker_settings(session_.admin(), broker, changes);
}

Result<std::set<Partition>> Throttles::marked_among(const Reassignments& running) {
  Partitions partitions;
  for (const auto& [partition, reassignment] : running) partitions.push_back(partition);
  TRY(TopicSettings current,
      describe_topic_settings(session_.admin(), topics_of(partitions), {leader_list, follower_list}));
  std::set<Partition> marked;
  for (const Partition& partition : partitions) {
    for (const auto& [key, list] : current[partition.topic]) {
      if (!marks_partition(list, partition.index)) continue;
      marked.insert(partition);
      lists_[partition.topic][key] = list;
    }
  }
  return marked;
}

Result<void> Throttles::find_unneeded_rates(const Reassignments& running, Removals& removals) {
  std::set<int32_t> involved;
  for (const auto& [partition, move] : running) involved.insert(move.replicas.begin(), move.replicas.end());
  TRY(const Ids brokers, running_brokers(session_.admin()));
  for (const int32_t id : brokers) {
    // A broker that has just failed is still listed. It keeps its throttle until a later command.
    const auto directories = describe_log_dirs(session_.admin(), id, Partitions());
    if (!directories) continue;
    TRY(const auto settings, describe_dynamic_settings(session_.admin(), id));
    auto changes = involved.contains(id) ? balance::SettingChanges() : replication_rates().remove(settings);
    if (const auto more = directory_rates().remove(settings); !more.empty()) {
      TRY(const auto all, describe_log_dirs(session_.admin(), id));
      if (std::ranges::all_of(all, [](const LogDir& one) { return one.future_replicas.empty(); }))
        changes.insert(more.begin(), more.end());
    }
    if (!changes.empty()) removals.brokers[id] = std::move(changes);
  }
  return {};
}

Result<Throttles::Removals> Throttles::find_unneeded() {
  TRY(const Topics topics, all_topics(session_.admin()));
  TRY(TopicSettings current, describe_topic_settings(session_.admin(), topics.names, {leader_list, follower_list}));
  for (const auto& [topic, lists] : lists_) current[topic].insert(lists.begin(), lists.end());
  TRY(const Reassignments running, list_reassignments(session_.admin()));
  Removals removals;
  for (const auto& [topic, lists] : current) {
    for (const auto& [key, list] : lists) {
      const bool is_needed =
          std::any_of(running.lower_bound({topic, 0}), running.upper_bound({topic, INT32_MAX}),
                      [&text = list](const auto& move) { return marks_partition(text, move.first.index); });
      if (is_marked(list) && !is_needed) removals.topics[topic].push_back({key});
    }
  }
  TRY_VOID(find_unneeded_rates(running, removals));
  return removals;
}

Result<Names> Throttles::list_unneeded() {
  TRY(const Removals removals, find_unneeded());
  Names names;
  for (const auto& [broker, changes] : removals.brokers) names.push_back(fmt::format("broker {}", broker));
  for (const auto& [topic, changes] : removals.topics) names.push_back("topic " + topic);
  return names;
}

Result<void> Throttles::remove_unneeded() {
  TRY(const Removals removals, find_unneeded());
  // One failure does not keep the other throttles in place.
  Result<void> all = alter_topic_settings(session_.admin(), removals.topics);
  for (const auto& [broker, changes] : removals.brokers) {
    if (auto removed = alter_broker_settings(session_.admin(), broker, changes); !removed) all = std::move(removed);
  }
  lists_.clear();
  rates_.clear();
  if (!all || removals.topics.empty()) return all;
  // The next command may ask any broker. They apply the changes in order, so the last topic shows all of them.
  const auto& [topic, changes] = *removals.topics.rbegin();
  session_.admin().until_known([&, &last = topic, &key = changes.front().key](const Route& broker) -> Result<bool> {
    TRY(TopicSettings shown, describe_topic_settings(session_.admin(), {last}, {key}, broker));
    return shown[last].empty();
  });
  return {};
}

}  // namespace castellan::cli::balancer
