// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/balance/throttles.h"

#include "common/base/parse_number.h"

namespace castellan::cli::balancer {

namespace {

constexpr const char* leader_list = "leader.replication.throttled.replicas";
constexpr const char* follower_list = "follower.replication.throttled.replicas";
// The marks are stored in clusters, so they must never change. Apache Kafka drops unknown settings of a topic, so a
// list has its mark as the first entry.
constexpr std::string_view list_mark = "2147483647:2147483647";

using BrokerSettings = std::map<std::string, std::string>;

// Apache Kafka keeps unknown settings of a broker, but hides their values. So a second mark has the rate in its name.
// It shows whether an operator has changed a rate that a killed command had left.
struct MarkedRates {
  std::string mark;
  Names keys;

  Names marks_in(const BrokerSettings& settings) const {
    Names found;
    for (auto at = settings.lower_bound(mark); at != settings.end() && at->first.starts_with(mark); ++at)
      found.push_back(at->first);
    return found;
  }
  bool is_own(const BrokerSettings& settings, const std::string& key) const {
    return settings.contains(key) && settings.contains(mark) &&
           (marks_in(settings).size() == 1 || settings.contains(mark + "." + settings.at(key)));
  }
  // The lowest rate that an operator has set.
  std::optional<int64_t> operators_rate(const BrokerSettings& settings) const {
    std::optional<int64_t> lowest;
    for (const std::string& key : keys) {
      if (settings.contains(key) && !is_own(settings, key))
        lowest = std::min(lowest.value_or(INT64_MAX), parse_number<int64_t>(settings.at(key)).value_or(INT64_MAX));
    }
    return lowest;
  }
  std::vector<SettingChange> set(const BrokerSettings& settings, int64_t rate) const {
    const std::string value = std::to_string(rate);
    std::vector<SettingChange> changes{{mark, "tool"}, {mark + "." + value, "tool"}};
    for (const std::string& old : marks_in(settings)) {
      if (old != changes[0].key && old != changes[1].key) changes.push_back({old});
    }
    for (const std::string& key : keys) changes.push_back({key, value});
    return changes;
  }
  std::vector<SettingChange> remove(const BrokerSettings& settings) const {
    std::vector<SettingChange> changes;
    for (const std::string& old : marks_in(settings)) changes.push_back({old});
    for (const std::string& key : keys) {
      if (is_own(settings, key)) changes.push_back({key});
    }
    return changes;
  }
};

MarkedRates replication_rates() {
  return {"castellan.balance.throttle.owner",
          {"leader.replication.throttled.rate", "follower.replication.throttled.rate"}};
}

MarkedRates directory_rates() {
  return {"castellan.balance.log.dirs.throttle.owner", {"replica.alter.log.dirs.io.max.bytes.per.second"}};
}

bool names_partition(const std::string& list, int32_t index) { return list.contains(fmt::format(",{}:", index)); }

bool is_marked(const std::string& list) { return list.starts_with(list_mark); }

}  // namespace

Result<void> Throttles::write_lists(const std::vector<ThrottledMove>& moves) {
  TopicSettings wanted;
  for (const ThrottledMove& move : moves) {
    for (const auto& [key, brokers] : {std::pair(leader_list, &move.senders), {follower_list, &move.receivers}}) {
      std::string& list = wanted[move.partition.topic].try_emplace(key, list_mark).first->second;
      for (const int32_t id : *brokers) list += fmt::format(",{}:{}", move.partition.index, id);
    }
  }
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
    for (const auto& [key, list] : changed) lists_[topic][key] = list.value_or(std::string(list_mark));
  }
  TRY_VOID(alter_topic_settings(session_.admin(), changes));
  for (auto& [topic, lists] : wanted) std::erase_if(lists, [](const auto& list) { return list.second.empty(); });
  std::erase_if(wanted, [](const auto& topic) { return topic.second.empty(); });
  lists_ = std::move(wanted);
  return {};
}

Result<void> Throttles::set_rate(int32_t broker, int64_t writes) {
  // The margin lets the new replicas catch up.
  const int64_t rate = std::max(session_.throttle, writes + writes / 2);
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
  return alter_broker_settings(session_.admin(), broker, replication_rates().set(settings, rate));
}

Result<void> Throttles::cover(const std::vector<ThrottledMove>& moves) {
  TRY_VOID(write_lists(moves));
  // The in-sync followers of a throttled partition are not delayed, but their traffic uses the leader's rate too.
  std::map<int32_t, int64_t> sent;
  std::map<int32_t, int64_t> received;
  for (const ThrottledMove& move : moves) {
    for (const int32_t id : move.senders) sent.try_emplace(id);
    sent[move.leader] += move.bytes_per_second * (std::ssize(move.senders) + std::ssize(move.receivers) - 1);
    for (const int32_t id : move.receivers) received[id] += move.bytes_per_second;
  }
  TRY(const Ids running, running_brokers(session_.admin()));
  for (const int32_t id : running) {
    if (!sent.contains(id) && !received.contains(id)) continue;
    TRY_VOID(set_rate(id, std::max(sent[id], received[id])));
  }
  return {};
}

Result<void> Throttles::limit_directory_moves(int32_t broker) {
  TRY(const auto settings, describe_dynamic_settings(session_.admin(), broker));
  if (!directory_rates().operators_rate(settings))
    return alter_broker_settings(session_.admin(), broker, directory_rates().set(settings, session_.throttle));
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
      if (!is_marked(list) || !names_partition(list, partition.index)) continue;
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
    auto changes = involved.contains(id) ? std::vector<SettingChange>() : replication_rates().remove(settings);
    if (const auto more = directory_rates().remove(settings); !more.empty()) {
      TRY(const auto all, describe_log_dirs(session_.admin(), id));
      if (std::ranges::all_of(all, [](const LogDir& one) { return one.future_replicas.empty(); }))
        changes.insert(changes.end(), more.begin(), more.end());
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
                      [&text = list](const auto& move) { return names_partition(text, move.first.index); });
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
