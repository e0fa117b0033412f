// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The rules of ACLs by principal, resource type and name: a hash table whose copies share what neither has changed.
//
// A change copies one of its shards. A key that is absent, as most that are asked for, costs one line of memory; a
// tree costs several for each of its levels.
//
// Copies may be read by any thread. One may be changed only while the table that it was copied from is alive. Pure.

#pragma once

#include <array>
#include <memory>
#include <string>
#include <vector>

#include "common/base/persistent_map.h"
#include "common/base/uuid.h"
#include "metadata/authorizer/acl.h"
#include "metadata/authorizer/address_range.h"

namespace castellan::security {

struct Rule {
  bool is_prefix = false;
  std::optional<AddressRange> hosts;  // none: all
  Operations allowed = 0;
  Operations denied = 0;
  Uuid acl_id;
  friend bool operator==(const Rule&, const Rule&) = default;
};

// Each value with the number of ACLs that have it.
template <class T>
using Counted = std::vector<std::pair<T, int32_t>>;

class RuleTable {
 public:
  // A key without its name. The principal is lent.
  struct Scope {
    Scope(std::string_view principal, AclResourceType type);
    std::string_view principal;
    AclResourceType type;
    uint64_t hash;
  };
  struct Entry {
    std::string text;  // principal and name
    uint32_t principal_size = 0;
    AclResourceType type = AclResourceType::UNKNOWN;
    Counted<Rule> rules;
    // Under the empty name: what else there is in its scope.
    Counted<size_t> prefix_lengths;
    PersistentSet<std::string> names;
  };

  const Entry* find(const Scope& scope, std::string_view name) const;
  // Created if it is absent. Valid until it is erased.
  Entry& to_change(const Scope& scope, std::string_view name);
  // One that to_change() has given.
  void erase(const Scope& scope, std::string_view name);

 private:
  struct Shard;
  std::array<std::shared_ptr<Shard>, 256> shards_;
};

}  // namespace castellan::security
