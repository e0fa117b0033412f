// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The part of persistent_map.h that goes through a map, or through two at once for what differs. Included by it alone.

#pragma once

#include "common/base/persistent_map.h"

namespace castellan {

// A path of (node, index) from the root to an entry. At the end the path is empty.
template <class K, class V, class Compare>
class PersistentMap<K, V, Compare>::Iterator {
 public:
  using value_type = Entry;
  using difference_type = std::ptrdiff_t;

  Iterator() = default;
  const Entry& operator*() const { return entries()[path_[depth_ - 1].index]; }
  const Entry* operator->() const { return &**this; }
  Iterator& operator++() {
    skip(depth_ - 1);
    return *this;
  }
  void operator++(int) { ++*this; }
  friend bool operator==(const Iterator& it, std::default_sentinel_t) { return it.depth_ == 0; }

 private:
  friend class PersistentMap;
  struct Step {
    const Node* node;
    size_t index;
  };

  const std::vector<Entry>& entries() const { return static_cast<const Leaf*>(path_[depth_ - 1].node)->entries; }
  static size_t width(const Node* node) {
    return node->is_leaf ? static_cast<const Leaf*>(node)->entries.size() : static_cast<const Inner*>(node)->children.size();
  }
  void push(const Node* node, size_t index) {
    CHECK(depth_ < depth_max);
    path_[depth_++] = {node, index};
  }
  void descend(const Node* node) {
    while (true) {
      push(node, 0);
      if (node->is_leaf) return;
      node = static_cast<const Inner*>(node)->children[0].get();
    }
  }
  // Goes to what follows the whole of path_[level]'s current child (or entry).
  void skip(size_t level) {
    depth_ = level + 1;
    while (depth_ > 0 && ++path_[depth_ - 1].index == width(path_[depth_ - 1].node)) --depth_;
    if (depth_ > 0 && !path_[depth_ - 1].node->is_leaf) {
      const Step& top = path_[depth_ - 1];
      descend(static_cast<const Inner*>(top.node)->children[top.index].get());
    }
  }
  void skip_node(size_t level) {  // what follows the whole node at `level`
    if (level == 0) depth_ = 0;
    else skip(level - 1);
  }
  // The lowest level whose whole node begins at the current entry.
  size_t first_level_begun() const {
    size_t level = depth_;
    while (level > 0 && path_[level - 1].index == 0) --level;
    return level;
  }

  Step path_[depth_max];
  size_t depth_ = 0;
};

template <class K, class V, class Compare>
auto PersistentMap<K, V, Compare>::begin() const -> Iterator {
  Iterator it;
  if (size_ > 0) it.descend(root_.get());
  return it;
}

template <class K, class V, class Compare>
template <class Q>
auto PersistentMap<K, V, Compare>::lower_bound(const Q& key) const -> Iterator {
  Iterator it;
  if (size_ == 0) return it;
  const Node* node = root_.get();
  while (!node->is_leaf) {
    const auto& at = static_cast<const Inner&>(*node);
    const size_t index = child_of(at, key);
    it.push(node, index);
    node = at.children[index].get();
  }
  const auto& last = static_cast<const Leaf&>(*node);
  const size_t index = position_in(last, key);
  if (index < last.entries.size()) {
    it.push(node, index);
  } else {
    it.push(node, index - 1);
    ++it;
  }
  return it;
}

// Walks both in order. Whenever both stand at the beginning of a node that they share, both leave it out.
template <class K, class V, class Compare>
template <class Change>
void PersistentMap<K, V, Compare>::diff_while(const PersistentMap& a, const PersistentMap& b, Change&& change) {
  Iterator left = a.begin(), right = b.begin();
  const auto skip_shared = [&] {
    for (size_t i = left.first_level_begun(); i < left.depth_; ++i) {
      for (size_t j = right.first_level_begun(); j < right.depth_; ++j) {
        if (left.path_[i].node != right.path_[j].node) continue;
        left.skip_node(i);
        right.skip_node(j);
        return true;
      }
    }
    return false;
  };
  while (left.depth_ > 0 || right.depth_ > 0) {
    if (left.depth_ > 0 && right.depth_ > 0) {
      if (left.path_[left.depth_ - 1].index == 0 && right.path_[right.depth_ - 1].index == 0 && skip_shared()) continue;
      if (!Compare{}(left->key, right->key) && !Compare{}(right->key, left->key)) {
        if (!(left->value == right->value) && !change(left->key, &left->value, &right->value)) return;
        ++left;
        ++right;
        continue;
      }
    }
    if (right.depth_ == 0 || (left.depth_ > 0 && Compare{}(left->key, right->key))) {
      if (!change(left->key, &left->value, static_cast<const V*>(nullptr))) return;
      ++left;
    } else {
      if (!change(right->key, static_cast<const V*>(nullptr), &right->value)) return;
      ++right;
    }
  }
}

}  // namespace castellan
