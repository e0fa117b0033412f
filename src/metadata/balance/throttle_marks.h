// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The balancer's replication throttles (KIP-73), as settings. Each is written together with a mark, so that the tool
// and the controller can tell it from an operator's throttle. The marks are stored in clusters, and must never change.
// Pure.

#pragma once

#include <array>
#include <optional>
#include <span>

#include "common/config/properties.h"
#include "metadata/balance/model.h"

namespace castellan::balance {

inline constexpr const char* leader_list = "leader.replication.throttled.replicas";
inline constexpr const char* follower_list = "follower.replication.throttled.replicas";
inline constexpr std::array throttle_lists{leader_list, follower_list};
// Apache Kafka drops unknown settings of a topic, so a list has its mark as the first entry.
inline constexpr std::string_view list_mark = "2147483647:2147483647";

inline bool is_marked(std::string_view list) { return list.starts_with(list_mark); }
// The list is marked, and has a replica of that partition.
bool marks_partition(std::string_view list, int32_t index);

// Who has started a move. A command's number follows from its goal, so the same command resumes its moves.
using Owner = int32_t;
// A marked move without an owner's entry is the controller's.
inline constexpr Owner controllers_move = 0;
Owner owner_for_goal(std::string_view goal);
// None unless a marked list among these settings of a topic names the partition.
std::optional<Owner> owner_of(const config::ConfigMap& settings, int32_t index);

struct ThrottledMove {
  std::string topic;
  int32_t index = 0;
  BrokerIds senders;  // Each current replica may become the leader.
  BrokerIds receivers;
  int32_t leader = -1;
  int64_t bytes_per_second = 0;
  Owner owner = controllers_move;
};

// The marked lists for exactly these moves, by topic.
std::map<std::string, config::ConfigMap> lists_for(std::span<const ThrottledMove> moves);
// Replaces the owner's entries in the marked or empty list `current` by those of `own`, and keeps the others.
// It returns `current` if that has the same entries, and an empty text if no entry is left.
std::string with_own_entries(const std::string& current, Owner owner, const std::string& own);
// The operator's list throttles each replica that the marked list names.
bool covers(const std::string& operators, const std::string& marked);
// The rate with which each broker of these moves would only keep up with the producers.
std::map<int32_t, int64_t> writes_by_broker(std::span<const ThrottledMove> moves);
// The margin lets the new replicas catch up.
inline int64_t least_rate_for(int64_t writes) { return writes + writes / 2; }

// A value replaces a setting, and none deletes it.
using SettingChanges = std::map<std::string, std::optional<std::string>>;

// Apache Kafka keeps unknown settings of a broker, but hides their values. So a second mark has the rate in its name.
// It shows whether an operator has changed a rate since. `settings` are the dynamic ones that apply to one broker.
struct MarkedRates {
  std::string mark;
  std::vector<std::string> keys;

  config::ConfigMap marks_in(const config::ConfigMap& settings) const;
  bool is_own(const config::ConfigMap& settings, const std::string& key) const;
  // The lowest rate that an operator has set.
  std::optional<int64_t> operators_rate(const config::ConfigMap& settings) const;
  // `owner` is the value of the marks.
  SettingChanges set(const config::ConfigMap& settings, int64_t rate, const std::string& owner) const;
  SettingChanges remove(const config::ConfigMap& settings) const;
};

MarkedRates replication_rates();
MarkedRates directory_rates();

}  // namespace castellan::balance
