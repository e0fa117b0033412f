// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/authorizer/rule_table.h"

namespace castellan::security {

namespace {

struct RuleKey {
  RuleKey(const RuleTable::Scope& scope, std::string_view name) : scope(scope), name(name) {
    const uint64_t hash = name.empty() ? scope.hash : scope.hash + std::hash<std::string_view>{}(name);
    shard = static_cast<uint8_t>(hash >> 56);
    tag = static_cast<uint32_t>(hash) | 1U << 31;
  }
  bool is_of(const RuleTable::Entry& entry) const {
    const std::string_view text = entry.text;
    return entry.type == scope.type && text.substr(0, entry.principal_size) == scope.principal &&
           text.substr(entry.principal_size) == name;
  }

  const RuleTable::Scope& scope;
  std::string_view name;
  uint8_t shard;
  uint32_t tag;
};

// The table that this one was copied from is alive: only what was made since has a single owner.
template <class T>
T& unshared(std::shared_ptr<T>& shared) {
  if (shared.use_count() != 1) shared = shared ? std::make_shared<T>(*shared) : std::make_shared<T>();
  return *shared;
}

}  // namespace

// Open addressing. Invariant: its size is a power of two, and half of it at most is used.
struct RuleTable::Shard {
  explicit Shard(size_t size = 4) : tags(size), entries(size) {}

  size_t wrapped(size_t slot) const { return slot & (tags.size() - 1); }
  // Where the key is, or would be put.
  size_t slot_of(const RuleKey& key) const {
    size_t slot = wrapped(key.tag);
    while (tags[slot] != 0 && (tags[slot] != key.tag || !key.is_of(*entries[slot]))) slot = wrapped(slot + 1);
    return slot;
  }
  void move_to(Shard& other, size_t from) {
    const uint32_t tag = std::exchange(tags[from], 0);
    size_t slot = other.wrapped(tag);
    while (other.tags[slot] != 0) slot = other.wrapped(slot + 1);
    other.tags[slot] = tag;
    other.entries[slot].swap(entries[from]);
  }
  void grow() {
    Shard larger(2 * tags.size());
    larger.used = used;
    for (size_t slot = 0; slot < tags.size(); ++slot)
      if (tags[slot] != 0) move_to(larger, slot);
    *this = std::move(larger);
  }

  std::vector<uint32_t> tags;  // 0: free
  std::vector<std::shared_ptr<Entry>> entries;
  size_t used = 0;
};

RuleTable::Scope::Scope(std::string_view principal, AclResourceType type)
    : principal(principal),
      type(type),
      hash((std::hash<std::string_view>{}(principal) + static_cast<uint8_t>(type)) * 0x9e3779b97f4a7c15) {}

const RuleTable::Entry* RuleTable::find(const Scope& scope, std::string_view name) const {
  const RuleKey key(scope, name);
  const Shard* shard = shards_[key.shard].get();
  if (!shard) return nullptr;
  const size_t slot = shard->slot_of(key);
  return shard->tags[slot] == 0 ? nullptr : shard->entries[slot].get();
}

RuleTable::Entry& RuleTable::to_change(const Scope& scope, std::string_view name) {
  const RuleKey key(scope, name);
  Shard& shard = unshared(shards_[key.shard]);
  if (2 * shard.used >= shard.tags.size()) shard.grow();
  const size_t slot = shard.slot_of(key);
  Entry& entry = unshared(shard.entries[slot]);
  if (std::exchange(shard.tags[slot], key.tag) == 0) {
    ++shard.used;
    entry = {std::string(scope.principal).append(name), static_cast<uint32_t>(scope.principal.size()), scope.type};
  }
  return entry;
}

void RuleTable::erase(const Scope& scope, std::string_view name) {
  const RuleKey key(scope, name);
  Shard& shard = unshared(shards_[key.shard]);
  size_t slot = shard.slot_of(key);
  CHECK(shard.tags[slot] != 0);
  shard.tags[slot] = 0;
  shard.entries[slot] = nullptr;
  --shard.used;
  // Those behind the gap would not be found.
  for (slot = shard.wrapped(slot + 1); shard.tags[slot] != 0; slot = shard.wrapped(slot + 1))
    shard.move_to(shard, slot);
}

}  // namespace castellan::security
