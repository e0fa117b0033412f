// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Topics and their partitions, as more than one tool asks for them.

#pragma once

#include "client/admin/admin.h"
#include "common/base/uuid.h"

namespace castellan::client::admin {

struct PartitionState {
  int32_t index = 0;
  int32_t leader = -1;
  Ids replicas;
  Ids isr;
  std::optional<Ids> eligible = {};  // these two only of describe_topics()
  std::optional<Ids> last_known_eligible = {};
};

struct Topic {
  std::string name;
  Uuid id;
  bool internal = false;
  int16_t error_code = 0;
  std::map<int32_t, PartitionState> partitions = {};
};

struct Topics {
  Names names;  // in the server's order
  std::map<std::string, Topic> by_name;

  const PartitionState* find(const Partition& partition) const;
  Partitions partitions_of(const std::string& name) const;
  Result<void> outcome_of(const std::string& name) const;
  Result<void> all_found() const;
};

Names topics_of(const Partitions& partitions);  // each once, sorted

Result<Topics> all_topics(Admin& admin);
Result<Topics> some_topics(Admin& admin, const Names& names, const Route& route = Route::broker());
// With the eligible leader replicas, if the server knows of such; `page` partitions per response.
Result<Topics> describe_topics(Admin& admin, const Names& names, int32_t page);

Result<void> delete_topics(Admin& admin, const Names& names);

// Admin::until_known() for a change of these topics.
void until_topics_known(Admin& admin, const Names& names, const std::function<bool(const Topic&)>& shows);

struct Reassignment {
  Ids replicas;
  Ids adding;
  Ids removing;
};
using Reassignments = std::map<Partition, Reassignment>;

Result<Reassignments> list_reassignments(Admin& admin);

}  // namespace castellan::client::admin
