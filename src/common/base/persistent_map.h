// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// An ordered map whose copies are free: a B+tree with shared nodes. A copy shares everything; a change copies the path
// from the root to one leaf, and not even that where this map is the only owner of the path, so building is in place.
//
//   PersistentMap<int, std::string> before;
//   before.set(3, "three");
//   auto after = before;               // one pointer
//   after.set(4, "four");              // before does not see it
//   diff(before, after, [](int key, const std::string* old_value, const std::string* new_value) { ... });
//
// Why our own: Debian has no persistent ordered map, and the metadata image needs snapshots, order, ranges and a
// difference that skips what two versions share.
//
// Threads: different maps may be used by different threads even where they share nodes (counts are atomic, shared
// nodes never change). One map is for one thread at a time. Iterators and pointers to values are good until the map
// that gave them is changed or destroyed. Time: find, set and erase O(log n); diff O(changes x log n).

#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <iterator>
#include <utility>
#include <vector>

#include "common/base/check.h"

namespace castellan {

template <class K, class V, class Compare = std::less<>>
class PersistentMap {
  struct Node;
  struct Leaf;
  struct Inner;

 public:
  struct Entry {
    K key;
    [[no_unique_address]] V value;
  };
  class Iterator;

  PersistentMap() = default;

  size_t size() const { return size_; }
  bool empty() const { return size_ == 0; }
  // True where both are the same version; false says nothing.
  bool same_version(const PersistentMap& other) const { return root_ == other.root_; }

  template <class Q>
  const V* find(const Q& key) const;
  template <class Q>
  bool contains(const Q& key) const { return find(key) != nullptr; }

  Iterator begin() const;
  std::default_sentinel_t end() const { return {}; }
  // The first entry whose key is not less than `key`.
  template <class Q>
  Iterator lower_bound(const Q& key) const;

  // The value to change in place, or null. The caller must not keep the pointer over another change.
  template <class Q>
  V* mutate(const Q& key);
  // The value under `key`, made with V{} when it was absent.
  V& operator[](const K& key) { return *insert(key).first; }
  // True when the key is new.
  bool set(const K& key, V value) {
    auto [slot, inserted] = insert(key);
    *slot = std::move(value);
    return inserted;
  }
  template <class Q>
  bool erase(const Q& key);
  void clear() { *this = PersistentMap(); }

  // For who walks over many small maps, and would wait for the memory of each: step 0 asks for the root, 1 for what it holds, 2 for the nodes
  // below it, 3 for what they hold. Each step looks at what the one before has brought meanwhile.
  // Always inlined: gcc takes a function that does nothing else for one without an effect, and drops the calls.
  [[gnu::always_inline]] void prefetch(int step) const {
    const Node* root = root_.get();
    if (root == nullptr) return;
    if (step == 0) return __builtin_prefetch(root);
    if (root->is_leaf) {
      if (step == 1) __builtin_prefetch(static_cast<const Leaf*>(root)->entries.data());
      return;
    }
    const auto& children = static_cast<const Inner*>(root)->children;
    if (step == 1) return __builtin_prefetch(children.data());
    for (const Pointer& child : children) {
      if (step == 2) __builtin_prefetch(child.get());
      else if (child.get()->is_leaf) __builtin_prefetch(leaf(child)->entries.data());
    }
  }

  // Calls change(key, const V* in_old, const V* in_new) in key order for every key that is in one only, or whose values
  // are not equal. Subtrees that both share are skipped.
  template <class Change>
  friend void diff(const PersistentMap& old_map, const PersistentMap& new_map, Change&& change) {
    PersistentMap::diff_while(old_map, new_map, [&](const K& key, const V* a, const V* b) { change(key, a, b); return true; });
  }
  friend bool operator==(const PersistentMap& a, const PersistentMap& b) {
    if (a.size_ != b.size_) return false;
    bool equal = true;
    diff_while(a, b, [&](const K&, const V*, const V*) { return equal = false; });
    return equal;
  }

 private:
  static constexpr size_t leaf_max = sizeof(Entry) > 96 ? 16 : sizeof(Entry) > 48 ? 32 : 64;
  static constexpr size_t inner_max = 32;
  static constexpr size_t depth_max = 12;

  class Pointer {  // counts owners inside the node: half the size of a shared_ptr
   public:
    Pointer() = default;
    explicit Pointer(Node* node) : node_(node) {}  // takes over the count that a new node has
    Pointer(const Pointer& other) : node_(other.node_) {
      if (node_ != nullptr) node_->owners.fetch_add(1, std::memory_order_relaxed);
    }
    Pointer(Pointer&& other) noexcept : node_(std::exchange(other.node_, nullptr)) {}
    Pointer& operator=(Pointer other) noexcept {
      std::swap(node_, other.node_);
      return *this;
    }
    ~Pointer() {
      if (node_ == nullptr || node_->owners.fetch_sub(1, std::memory_order_acq_rel) != 1) return;
      if (node_->is_leaf) delete static_cast<Leaf*>(node_);
      else delete static_cast<Inner*>(node_);
    }
    Node* get() const { return node_; }
    bool sole_owner() const { return node_->owners.load(std::memory_order_acquire) == 1; }
    friend bool operator==(const Pointer&, const Pointer&) = default;

   private:
    Node* node_ = nullptr;
  };

  struct Node {
    explicit Node(bool leaf) : is_leaf(leaf) {}
    std::atomic<uint32_t> owners{1};
    const bool is_leaf;
  };
  struct Leaf : Node {
    Leaf() : Node(true) {}
    Leaf(const Leaf& other) : Node(true), entries(other.entries) {}
    std::vector<Entry> entries;  // sorted, 1 to leaf_max
  };
  struct Inner : Node {
    Inner() : Node(false) {}
    Inner(const Inner& other) : Node(false), lowest(other.lowest), children(other.children) {}
    // Invariant: every key under children[i] is >= lowest[i] for i > 0, and < lowest[i + 1]; lowest[0] is not looked at.
    std::vector<K> lowest;
    std::vector<Pointer> children;  // 2 to inner_max (the root may be down to 1 for a moment)
  };

  static Leaf* leaf(const Pointer& node) { return static_cast<Leaf*>(node.get()); }
  static Inner* inner(const Pointer& node) { return static_cast<Inner*>(node.get()); }

  template <class Q>
  static size_t child_of(const Inner& node, const Q& key) {
    size_t low = 0, high = node.children.size();  // the last child whose lowest is not above key
    while (high - low > 1) {
      const size_t middle = (low + high) / 2;
      if (Compare{}(key, node.lowest[middle])) high = middle;
      else low = middle;
    }
    return low;
  }
  template <class Q>
  static size_t position_in(const Leaf& node, const Q& key) {
    size_t low = 0, high = node.entries.size();
    if (high > 0 && Compare{}(node.entries[high - 1].key, key)) return high;  // loading comes in order
    while (low < high) {
      const size_t middle = (low + high) / 2;
      if (Compare{}(node.entries[middle].key, key)) low = middle + 1;
      else high = middle;
    }
    return low;
  }
  // Where a key is, or would be put: the children on the way down, and the place in the leaf. The map is not empty.
  struct Place {
    size_t children[depth_max];
    size_t depth = 0;
    const Leaf* node = nullptr;
    size_t position = 0;
    bool found = false;
  };
  template <class Q>
  Place locate(const Q& key) const;
  // The same for a change. Changes of one key come in runs (all partitions of a topic, one after another), so the last place is tried first.
  template <class Q>
  Place locate_to_change(const Q& key);
  // The leaf at that place, this map's own with all that leads to it.
  Leaf& own_path(const Place& place);

  // Makes the node behind `node` this path's own.
  static void own(Pointer& node) {
    if (node.sole_owner()) return;
    node = Pointer(node.get()->is_leaf ? static_cast<Node*>(new Leaf(*leaf(node))) : static_cast<Node*>(new Inner(*inner(node))));
  }

  std::pair<V*, bool> insert(const K& key);
  template <class Q>
  bool erase_under(Pointer& node, const Q& key);
  static void merge_small_child(Inner& parent, size_t index);
  template <class Change>
  static void diff_while(const PersistentMap& a, const PersistentMap& b, Change&& change);

  Pointer root_;
  size_t size_ = 0;
  // Where the last change was: 5 bits for each child on the way down, the first in the lowest, then the position in the leaf. A guess that is
  // compared with the key, so nothing has to keep it right.
  uint64_t last_place_ = 0;
};

template <class K, class V, class Compare>
template <class Q>
auto PersistentMap<K, V, Compare>::locate(const Q& key) const -> Place {
  Place place;
  const Node* node = root_.get();
  while (!node->is_leaf) {
    const auto& at = static_cast<const Inner&>(*node);
    const size_t index = child_of(at, key);
    CHECK(place.depth < depth_max);
    place.children[place.depth++] = index;
    node = at.children[index].get();
  }
  place.node = static_cast<const Leaf*>(node);
  place.position = position_in(*place.node, key);
  place.found = place.position < place.node->entries.size() && !Compare{}(key, place.node->entries[place.position].key);
  return place;
}

template <class K, class V, class Compare>
template <class Q>
const V* PersistentMap<K, V, Compare>::find(const Q& key) const {
  if (size_ == 0) return nullptr;
  const Place place = locate(key);
  return place.found ? &place.node->entries[place.position].value : nullptr;
}

// The value type of a set: PersistentMap<K, Nothing>.
struct Nothing {
  friend bool operator==(const Nothing&, const Nothing&) = default;
};

template <class K, class Compare = std::less<>>
using PersistentSet = PersistentMap<K, Nothing, Compare>;

}  // namespace castellan

#include "common/base/persistent_map_changes.h"
#include "common/base/persistent_map_iteration.h"
