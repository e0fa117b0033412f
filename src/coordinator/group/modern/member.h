// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A member of a consumer, share or streams group: what it has said of itself, and how far it has come towards its
// target. Each of the two is one record. Plain data.

#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>

#include "coordinator/group/modern/assignment.h"
#include "protocol/wire/messages/join_group_request.h"

namespace castellan::group {

// Member epochs with a meaning, on the wire.
inline constexpr int32_t joining_epoch = 0;
inline constexpr int32_t leaving_epoch = -1;
inline constexpr int32_t away_epoch = -2;  // a static member that means to come back

using KeyValues = std::map<std::string, std::string>;

struct MemberMetadata {
  struct Classic {
    int32_t session_timeout_ms = 0;
    std::vector<wire::JoinGroupRequest::JoinGroupRequestProtocol> protocols;  // not empty

    friend bool operator==(const Classic&, const Classic&) = default;
  };

  std::optional<std::string> instance_id;
  std::optional<std::string> rack_id;
  std::string client_id;
  std::string client_host;
  int32_t rebalance_timeout_ms = -1;

  std::vector<std::string> topics;  // sorted; in consumer and share groups

  // In consumer groups.
  std::string expression;  // empty: none
  std::optional<std::string> assignor;
  std::optional<Classic> classic;  // it speaks the classic protocol

  // In streams groups.
  int32_t topology_epoch = -1;
  std::string process_id;
  std::optional<std::pair<std::string, uint16_t>> endpoint;
  KeyValues tags;

  friend bool operator==(const MemberMetadata&, const MemberMetadata&) = default;
};

// Numbers on disk; in streams groups one more.
enum class MemberState : int8_t {
  STABLE = 0,
  UNREVOKED = 1,   // has to give something up before it gets the next epoch
  UNRELEASED = 2,  // waits for something that another still has
  UNKNOWN = 127,   // written by a later release
};

struct CurrentAssignment {
  int32_t epoch = 0;
  int32_t previous_epoch = -1;
  MemberState state = MemberState::STABLE;
  Assignment assigned;
  Assignment revoking;

  bool has_reached(int32_t assignment_epoch) const { return state == MemberState::STABLE && epoch == assignment_epoch; }
  // Null unless it is assigned or being revoked.
  const Unit* held(const Unit& unit) const {
    const Unit* found = find_unit(assigned, unit);
    return found ? found : find_unit(revoking, unit);
  }
  friend bool operator==(const CurrentAssignment&, const CurrentAssignment&) = default;
};

struct Member {
  MemberMetadata profile;
  CurrentAssignment progress;

  friend bool operator==(const Member&, const Member&) = default;
};

using MemberPointer = std::shared_ptr<const Member>;

// From and to the lists of {key, value} that messages have.
template <class Entry>
KeyValues from_pairs(const std::vector<Entry>& entries) {
  KeyValues pairs;
  for (const Entry& entry : entries) pairs[entry.key] = entry.value;
  return pairs;
}

template <class Entry>
void to_pairs(const KeyValues& pairs, std::vector<Entry>& entries) {
  for (const auto& [key, value] : pairs) entries.push_back({key, value, {}});
}

// Fills those fields of a record or a description that its type has.
template <class Message>
void put_profile(const MemberMetadata& profile, Message& to) {
  to.rack_id = profile.rack_id;
  to.client_id = profile.client_id;
  to.client_host = profile.client_host;
  if constexpr (requires { to.instance_id; }) to.instance_id = profile.instance_id;
  if constexpr (requires { to.rebalance_timeout_ms; }) to.rebalance_timeout_ms = profile.rebalance_timeout_ms;
  if constexpr (requires { to.subscribed_topic_names; }) to.subscribed_topic_names = profile.topics;
  if constexpr (requires { to.subscribed_topic_regex; }) to.subscribed_topic_regex = profile.expression;
  if constexpr (requires { to.process_id; }) {
    to.topology_epoch = profile.topology_epoch;
    to.process_id = profile.process_id;
    if (profile.endpoint) to.user_endpoint = {profile.endpoint->first, profile.endpoint->second, {}};
    to_pairs(profile.tags, to.client_tags);
  }
}

}  // namespace castellan::group
