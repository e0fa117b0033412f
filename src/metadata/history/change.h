// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// One change of the cluster's metadata, as an operator reads it (doc/reference/tools/history.md). It has no secret.
// Values. Pure.

#pragma once

#include <array>
#include <optional>
#include <set>
#include <string>

#include "common/base/ids.h"
#include "common/base/result.h"
#include "common/base/time.h"
#include "protocol/wire/author.h"

namespace castellan::history {

enum class Kind : uint8_t { topic, setting, acl, quota, user, broker, leader, replicas, isr, voter, feature };
inline constexpr std::array<std::string_view, 11> kind_names{"topic",  "setting",  "acl", "quota", "user",   "broker",
                                                             "leader", "replicas", "isr", "voter", "feature"};

// What a change is about. An ACL is about its resource, and a quota about its user, or else its client or address.
enum class ResourceType : uint8_t { cluster, topic, group, broker, controller, user, client, ip, other };
inline constexpr std::array<std::string_view, 9> resource_type_names{
    "cluster", "topic", "group", "broker", "controller", "user", "client", "ip", "other"};

struct Change {
  Kind kind = Kind::topic;
  ResourceType resource_type = ResourceType::cluster;
  std::string resource;
  int32_t partition = -1;
  std::string property;  // such as the name of a setting. Empty if the resource itself is created or deleted.
  std::optional<std::string> before;
  std::optional<std::string> after;
  std::string settings;  // those of a deleted topic
  std::string reason;    // why a leader has changed
  Offset offset;
  WallTime time;
  std::optional<wire::Author> author;  // absent if the log does not say

  std::string_view kind_name() const { return kind_names.at(std::to_underlying(kind)); }
  std::string_view resource_type_name() const { return resource_type_names.at(std::to_underlying(resource_type)); }
  // Returns one line, such as "topic orders: retention.ms 1000 -> 2000". Texts of users are escaped.
  std::string text() const;
};

struct Filter {
  std::optional<ResourceType> resource_type;
  std::optional<std::string> resource;
  std::optional<int32_t> partition;  // Changes of the whole topic match too.
  std::set<Kind> kinds;              // Empty means all but the frequent changes of ISRs.
  std::optional<std::string> principal;
  WallTime since{0};
  WallTime until{INT64_MAX};

  bool wants(Kind kind) const { return kinds.empty() ? kind != Kind::isr : kinds.contains(kind); }
  bool matches(const Change& change) const;
};

// Both fail with INVALID_REQUEST, and list the names.
Result<Kind> parse_kind(std::string_view name);
Result<ResourceType> parse_resource_type(std::string_view name);

// Returns "2026-01-31T12:00:00.000Z".
std::string time_text(WallTime time);

}  // namespace castellan::history
