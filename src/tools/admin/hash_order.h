// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Kafka's tools print much in the order of a java.util.HashMap, which is the same from run to run; so scripts and their
// saved outputs have come to rely on it. Pure.

#pragma once

#include <set>

#include "client/admin/admin.h"

namespace castellan::cli::admin {

uint32_t java_hash(std::string_view text);
uint32_t java_hash(const client::admin::Partition& partition);
inline uint32_t java_hash(int32_t number) { return static_cast<uint32_t>(number); }

// The indexes of `hashes`, as `new HashMap(capacity)` gives back keys that were put into it in this order.
std::vector<size_t> hash_places(const std::vector<uint32_t>& hashes, size_t capacity);

// The capacity of `new HashMap(another)`.
inline size_t capacity_of_copy(size_t size) { return size * 4 / 3 + 1; }

// `hash`: of an item's key. Keys are distinct.
template <class Item, class Hash>
std::vector<Item> hash_order_by(std::vector<Item> items, Hash hash, size_t capacity = 16) {
  std::vector<uint32_t> hashes(items.size());
  for (size_t i = 0; i < items.size(); ++i) hashes[i] = hash(items[i]);
  std::vector<Item> ordered;
  for (const size_t place : hash_places(hashes, capacity)) ordered.push_back(std::move(items[place]));
  return ordered;
}

// As a HashSet: each once.
template <class Key>
std::vector<Key> hash_order(std::vector<Key> keys, size_t capacity = 16) {
  std::set<Key> seen;
  std::erase_if(keys, [&](const Key& key) { return !seen.insert(key).second; });
  return hash_order_by(std::move(keys), [](const Key& key) { return java_hash(key); }, capacity);
}

// Those that occur more than once, as a HashSet.
template <class Key>
std::vector<Key> duplicates(std::vector<Key> keys) {
  std::set<Key> seen;
  std::erase_if(keys, [&](const Key& key) { return seen.insert(key).second; });
  return hash_order(std::move(keys));
}

template <class Map>
std::vector<typename Map::key_type> keys_in(const Map& map) {
  std::vector<typename Map::key_type> keys;
  keys.reserve(map.size());
  for (const auto& entry : map) keys.push_back(entry.first);
  return keys;
}

// As the Java admin client's describeTopics() gives them back.
client::admin::Names described_order(const client::admin::Names& topics);

}  // namespace castellan::cli::admin
