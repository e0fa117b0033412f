// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/balance/throttles.h"

#include "common/base/parse_number.h"

namespace castellan::cli::balancer {

namespace {

using balance::directory_rates;
using balance::follower_list;
using balance::is_marked;
using balance::leader_list;
using balance::marks_partition;
using balance::replication_rates;

constexpr const char* tool_owner = "tool";

int64_t directory_rate_in(const config::ConfigMap& settings) {
  const auto rate = settings.find(directory_rates().keys.front());
  return rate == settings.end() ? INT64_MAX : parse_number<int64_t>(rate->second).value_or(INT64_MAX);
}

}  // namespace

Result<void> Throttles::write_lists(const std::vector<ThrottledMove>& moves) {
  TopicSettings wanted = lists_for(moves);
  Names topics;
  for (const auto& [topic, lists] : lists_) wanted.try_emplace(topic);
  for (const auto& [topic, lists] : wanted) topics.push_back(topic);
  TRY(TopicSettings current, describe_topic_settings(session_.admin(), topics, {leader_list, follower_list}));
  std::map<std::string, std::vector<SettingChange>> changes;
  TopicSettings written;
  for (auto& [topic, lists] : current) {
    for (const char* key : balance::throttle_lists) {
      const std::string& before = lists[key];
      const std::string& own = wanted[topic][key];
      if (before.empty() || is_marked(before)) {
        marked_lists_.emplace(topic, key);
        const std::string after = balance::with_own_entries(before, session_.owner(), own);
        // The broker may not show this command's last change yet.
        if (after != before || own != lists_[topic][key])
          changes[topic].push_back({key, after.empty() ? std::nullopt : std::optional(after)});
        if (!own.empty()) lists_[topic][key] = written[topic][key] = own;
      } else if (marked_lists_.contains({topic, key}) && !balance::covers(before, own)) {
        return fail(refusal,
                    "Someone else has replaced {} of topic {}, so this command's moves would not be throttled. Delete "
                    "that setting, and run the command again.",
                    key, topic);
      } else {
        const char* warning = " Moving replicas that it omits are not throttled. Delete it if it is outdated.";
        session_.say_once(fmt::format("Topic {} keeps its own {}.{}", topic, key, before == "*" ? "" : warning));
      }
    }
  }
  // After an error some of the changes may have been made, so lists_ has both the old and the new topics until then.
  TRY_VOID(alter_topic_settings(session_.admin(), changes));
  lists_ = std::move(written);
  return {};
}

// A broker has one rate for all moves. If it is shared with another owner's, the lower rate holds.
Result<void> Throttles::set_rate(int32_t broker, int64_t writes, bool is_shared, Occasion occasion) {
  const Route route = occasion == Occasion::start ? Route::node(broker) : Route::node_once(broker);
  TRY(const auto settings, describe_dynamic_settings(session_.admin(), route));
  const balance::MarkedRates marked = replication_rates();
  const int64_t least = balance::least_rate_for(writes);
  const int64_t earlier = rates_[broker];
  int64_t rate = rates_[broker] = std::max({earlier, session_.throttle, least});
  if (const auto operators = marked.operators_rate(settings)) {
    session_.say_once(fmt::format("Broker {} keeps its own replication throttle of {}/s.{}", broker,
                                  size_text(*operators),
                                  *operators < writes ? " Raise it, or the moves will not finish." : ""));
    return {};
  }
  if (std::ranges::all_of(marked.keys, [&](const std::string& key) { return settings.contains(key); })) {
    const int64_t current = parse_number<int64_t>(settings.at(marked.keys.front())).value_or(0);
    if (current == rate) return {};
    // The other owner may have raised it for its producers, and would raise it again.
    if (current > rate ? occasion == Occasion::check : is_shared && current >= least) {
      session_.say_once(fmt::format("Another command or the controller has set the throttle of broker {} to {}/s.",
                                    broker, size_text(current)));
      return {};
    }
    if (current < rate && is_shared) rate = least;
  } else if (earlier > 0) {
    session_.say_once(fmt::format("Someone else has removed the throttle of broker {}. It is set again.", broker));
  }
  if (rate > std::max(earlier, session_.throttle)) {
    session_.say(fmt::format(
        "The throttle of broker {} is raised to {}/s. Its moving partitions are written too fast for a lower one.",
        broker, size_text(rate)));
  }
  return alter_broker_settings(session_.admin(), broker, marked.set(settings, rate, tool_owner));
}

Result<void> Throttles::cover(const std::vector<ThrottledMove>& moves, const balance::Observation& observation,
                              Occasion occasion) {
  TRY_VOID(write_lists(moves));
  const std::map<int32_t, int64_t> writes = writes_by_broker(moves);
  // The controller removes a rate that no move has needed for a minute.
  std::erase_if(rates_, [&](const auto& rate) { return !writes.contains(rate.first); });
  std::set<int32_t> shared;
  const balance::Owner owner = session_.owner();
  for (const auto& [key, move] : observation.reassignments) {
    const auto is_running = [&](int32_t id) { return observation.brokers.contains(id); };
    if (move.owner.value_or(owner) != owner && std::ranges::any_of(move.adding, is_running))
      shared.insert(move.replicas.begin(), move.replicas.end());
  }
  for (const auto& [id, rate] : writes) {
    if (!observation.brokers.contains(id)) continue;
    auto set = set_rate(id, rate, shared.contains(id), occasion);
    if (!set && (occasion == Occasion::start || !is_no_response(set.error()))) return set;
  }
  return {};
}

Result<void> Throttles::limit_directory_moves(int32_t broker, bool is_shared, Occasion occasion) {
  TRY(const auto settings, describe_dynamic_settings(session_.admin(), broker));
  if (occasion == Occasion::check && settings.contains(directory_rates().keys.front())) return {};
  if (directory_rates().operators_rate(settings)) {
    session_.say(fmt::format("Broker {} keeps its own throttle for moves between log directories.", broker));
    return {};
  }
  if (const int64_t current = directory_rate_in(settings); is_shared && current < session_.throttle) {
    session_.say(fmt::format("Another command has set the throttle for the log directories of broker {} to {}/s.",
                             broker, size_text(current)));
    return {};
  }
  return alter_broker_settings(session_.admin(), broker,
                               directory_rates().set(settings, session_.throttle, tool_owner));
}

Result<void> Throttles::end_directory_limit(int32_t broker) {
  TRY(const auto settings, describe_dynamic_settings(session_.admin(), broker));
  // A lower rate belongs to another command, which removes it at its own end.
  if (directory_rate_in(settings) < session_.throttle) return {};
  const auto changes = directory_rates().remove(settings);
  return changes.empty() ? Result<void>{} : alter_broker_settings(session_.admin(), broker, changes);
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
  TRY(const Reassignments running, running_reassignments(session_.admin()));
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
