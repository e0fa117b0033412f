// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/balance/throttle_marks.h"

#include <fmt/format.h>

#include "common/base/parse_number.h"

namespace castellan::balance {

bool marks_partition(std::string_view list, int32_t index) {
  return is_marked(list) && list.contains(fmt::format(",{}:", index));
}

std::map<std::string, config::ConfigMap> lists_for(std::span<const ThrottledMove> moves) {
  std::map<std::string, config::ConfigMap> lists;
  for (const ThrottledMove& move : moves) {
    for (const auto& [key, brokers] : {std::pair(leader_list, &move.senders), {follower_list, &move.receivers}}) {
      std::string& list = lists[move.topic].try_emplace(key, list_mark).first->second;
      for (const int32_t id : *brokers) list += fmt::format(",{}:{}", move.index, id);
    }
  }
  return lists;
}

std::map<int32_t, int64_t> writes_by_broker(std::span<const ThrottledMove> moves) {
  std::map<int32_t, int64_t> sent;
  std::map<int32_t, int64_t> writes;
  for (const ThrottledMove& move : moves) {
    for (const int32_t id : move.senders) sent.try_emplace(id);
    // The in-sync followers of a throttled partition are not delayed, but their traffic uses the leader's rate too.
    if (move.leader >= 0)
      sent[move.leader] += move.bytes_per_second * (std::ssize(move.senders) + std::ssize(move.receivers) - 1);
    for (const int32_t id : move.receivers) writes[id] += move.bytes_per_second;
  }
  for (const auto& [id, rate] : sent) writes[id] = std::max(writes[id], rate);
  return writes;
}

config::ConfigMap MarkedRates::marks_in(const config::ConfigMap& settings) const {
  config::ConfigMap found;
  for (auto at = settings.lower_bound(mark); at != settings.end() && at->first.starts_with(mark); ++at)
    found.insert(*at);
  return found;
}

bool MarkedRates::is_own(const config::ConfigMap& settings, const std::string& key) const {
  return settings.contains(key) && settings.contains(mark) &&
         (marks_in(settings).size() == 1 || settings.contains(mark + "." + settings.at(key)));
}

std::optional<int64_t> MarkedRates::operators_rate(const config::ConfigMap& settings) const {
  std::optional<int64_t> lowest;
  for (const std::string& key : keys) {
    if (settings.contains(key) && !is_own(settings, key))
      lowest = std::min(lowest.value_or(INT64_MAX), parse_number<int64_t>(settings.at(key)).value_or(INT64_MAX));
  }
  return lowest;
}

SettingChanges MarkedRates::set(const config::ConfigMap& settings, int64_t rate, const std::string& owner) const {
  const std::string value = std::to_string(rate);
  SettingChanges changes{{mark, owner}, {mark + "." + value, owner}};
  for (const auto& [old, old_owner] : marks_in(settings)) changes.try_emplace(old);
  for (const std::string& key : keys) changes[key] = value;
  return changes;
}

SettingChanges MarkedRates::remove(const config::ConfigMap& settings) const {
  SettingChanges changes;
  for (const auto& [old, owner] : marks_in(settings)) changes.try_emplace(old);
  for (const std::string& key : keys) {
    if (is_own(settings, key)) changes.try_emplace(key);
  }
  return changes;
}

MarkedRates replication_rates() {
  return {"castellan.balance.throttle.owner",
          {"leader.replication.throttled.rate", "follower.replication.throttled.rate"}};
}

MarkedRates directory_rates() {
  return {"castellan.balance.log.dirs.throttle.owner", {"replica.alter.log.dirs.io.max.bytes.per.second"}};
}

}  // namespace castellan::balance
