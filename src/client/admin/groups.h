// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Groups of all types and their offsets, asked of their coordinators.

#pragma once

#include <set>

#include "client/admin/offsets.h"

namespace castellan::client::admin {

struct GroupListing {
  std::string id;
  std::string protocol;  // "consumer", "connect"; empty for one that has only offsets
  std::string state;     // "Stable"
  std::string type;      // "Classic", "Consumer", "Share", "Streams"; empty of an old server
};

// Lists the groups of all brokers. An empty filter matches every group.
Result<std::vector<GroupListing>> list_groups(Admin& admin, const Names& states = {}, const Names& types = {});

struct GroupMember {
  std::string id;
  std::optional<std::string> instance_id;
  std::string client_id;
  std::string host;
  std::set<Partition> assigned = {};
  std::set<Partition> target = {};
  std::optional<int64_t> epoch = {};
  std::optional<bool> upgraded = {};  // whether it speaks the consumer protocol (KIP-848), in a group that does
};

struct Group {
  std::string id;
  std::string state;
  std::string assignor;
  Node coordinator;
  std::optional<int64_t> epoch = {};
  std::optional<int64_t> target_epoch = {};
  std::vector<GroupMember> members = {};
  bool has_only_offsets = false;  // no member has ever joined, so it can still become a group of any kind
};

struct GroupOffset {
  std::optional<int64_t> offset;
  std::optional<int64_t> leader_epoch;
  std::optional<int64_t> lag = {};  // only a share group has it
};
using GroupOffsets = std::map<Partition, GroupOffset>;

// None for the -1 that says so on the wire.
inline std::optional<int64_t> if_known(int64_t number) { return number < 0 ? std::nullopt : std::optional(number); }

// Describes a group of either protocol. An unknown group gives GROUP_ID_NOT_FOUND.
Result<Group> describe_consumer_group(Admin& admin, const std::string& id);
Result<GroupOffsets> committed_offsets(Admin& admin, const std::string& id);
Result<void> commit_offsets(Admin& admin, const std::string& id, const Offsets& offsets);
// The partitions for which it failed.
Result<std::map<Partition, Error>> delete_offsets(Admin& admin, const std::string& id,
                                                  const std::set<Partition>& partitions);
Result<void> remove_members(Admin& admin, const Group& group);

Result<Group> describe_share_group(Admin& admin, const std::string& id);
Result<GroupOffsets> share_offsets(Admin& admin, const std::string& id);
Result<void> alter_share_offsets(Admin& admin, const std::string& id, const Offsets& offsets);

Result<void> delete_group(Admin& admin, const std::string& id);

}  // namespace castellan::client::admin
