// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/balance/throttle_marks.h"

#include <fmt/format.h>

#include <set>

#include "common/base/crc32c.h"
#include "common/base/parse_number.h"
#include "common/config/table.h"

namespace castellan::balance {

namespace {

// A list has only entries PARTITION:BROKER. The owner of partition P is the "broker" of this number minus P.
constexpr int32_t owner_base = INT32_MAX - 1;

using ListEntries = std::set<std::pair<int32_t, int32_t>>;

// Without the mark.
ListEntries entries_of(const std::string& list) {
  ListEntries entries;
  for (const std::string_view entry : config::split_list(list)) {
    const auto partition = parse_number<int32_t>(entry.substr(0, entry.find(':')));
    const auto broker = parse_number<int32_t>(entry.substr(entry.find(':') + 1));
    if (partition && broker && *partition >= 0 && *partition <= owner_base) entries.emplace(*partition, *broker);
  }
  return entries;
}

int32_t partition_of_entry(int32_t number) { return std::min(number, owner_base - number); }

}  // namespace

Owner owner_for_goal(std::string_view goal) { return static_cast<Owner>(crc32c(as_bytes(goal)) % INT32_MAX) + 1; }

std::optional<Owner> owner_of(const config::ConfigMap& settings, int32_t index) {
  for (const char* key : throttle_lists) {
    const auto list = settings.find(key);
    if (list == settings.end() || !marks_partition(list->second, index)) continue;
    const std::string prefix = fmt::format(",{}:", owner_base - index);
    const size_t at = list->second.find(prefix);
    if (at == std::string::npos) return controllers_move;
    const std::string_view rest = std::string_view(list->second).substr(at + prefix.size());
    return parse_number<Owner>(rest.substr(0, rest.find(','))).value_or(controllers_move);
  }
  return std::nullopt;
}

std::string with_own_entries(const std::string& current, Owner owner, const std::string& own) {
  const ListEntries before = entries_of(current);
  ListEntries after = entries_of(own);
  for (const auto& entry : before) {
    const std::pair owners_entry(owner_base - partition_of_entry(entry.first), owner);
    if (!before.contains(owners_entry) && !after.contains(owners_entry)) after.insert(entry);
  }
  if (after.empty()) return {};
  if (after == before) return current;
  std::string list(list_mark);
  for (const auto& [partition, broker] : after) list += fmt::format(",{}:{}", partition, broker);
  return list;
}

bool covers(const std::string& operators, const std::string& marked) {
  ListEntries replicas = entries_of(marked);
  std::erase_if(replicas, [](const auto& entry) { return partition_of_entry(entry.first) != entry.first; });
  return operators == "*" || std::ranges::includes(entries_of(operators), replicas);
}

bool marks_partition(std::string_view list, int32_t index) {
  return is_marked(list) && list.contains(fmt::format(",{}:", index));
}

std::map<std::string, config::ConfigMap> lists_for(std::span<const ThrottledMove> moves) {
  std::map<std::string, config::ConfigMap> lists;
  for (const ThrottledMove& move : moves) {
    for (const auto& [key, brokers] : {std::pair(leader_list, &move.senders), {follower_list, &move.receivers}}) {
      std::string& list = lists[move.topic].try_emplace(key, list_mark).first->second;
      for (const int32_t id : *brokers) list += fmt::format(",{}:{}", move.index, id);
      if (move.owner != controllers_move) list += fmt::format(",{}:{}", owner_base - move.index, move.owner);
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
