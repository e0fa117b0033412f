// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The part of persistent_map.h that changes a map: nodes are split and joined, and made this map's own on the way. Included by it alone.

#pragma once

#include "common/base/persistent_map.h"

namespace castellan {

template <class K, class V, class Compare>
template <class Q>
auto PersistentMap<K, V, Compare>::locate_to_change(const Q& key) -> Place {
  static_assert(inner_max <= 32);
  if (root_.get()->is_leaf) return locate(key);
  Place place;
  uint64_t guess = last_place_;
  const Node* node = root_.get();
  while (!node->is_leaf) {
    const auto& at = static_cast<const Inner&>(*node);
    const size_t index = guess % 32;
    if (index >= at.children.size()) break;
    guess /= 32;
    CHECK(place.depth < depth_max);
    place.children[place.depth++] = index;
    node = at.children[index].get();
  }
  if (node->is_leaf) {
    place.node = static_cast<const Leaf*>(node);
    place.position = guess;
    const auto& entries = place.node->entries;
    place.found = guess < entries.size() && !Compare{}(entries[guess].key, key) && !Compare{}(key, entries[guess].key);
    if (place.found) return place;
  }
  place = locate(key);
  last_place_ = place.position;
  for (size_t i = place.depth; i-- > 0;) last_place_ = last_place_ * 32 + place.children[i];
  return place;
}

template <class K, class V, class Compare>
auto PersistentMap<K, V, Compare>::own_path(const Place& place) -> Leaf& {
  Pointer* node = &root_;
  own(*node);
  for (size_t i = 0; i < place.depth; ++i) {
    node = &inner(*node)->children[place.children[i]];
    own(*node);
  }
  return *leaf(*node);
}

template <class K, class V, class Compare>
template <class Q>
V* PersistentMap<K, V, Compare>::mutate(const Q& key) {
  if (size_ == 0) return nullptr;
  const Place place = locate_to_change(key);
  return place.found ? &own_path(place).entries[place.position].value : nullptr;
}

// Full nodes are split on the way down, so that a parent always has room for one child more. A split at the end of a
// full node that grows at its end leaves the left part full: loading in order fills every node.
template <class K, class V, class Compare>
std::pair<V*, bool> PersistentMap<K, V, Compare>::insert(const K& key) {
  if (root_.get() == nullptr) root_ = Pointer(new Leaf());
  const auto split = [&](Pointer& full) -> std::pair<K, Pointer> {
    own(full);
    if (full.get()->is_leaf) {
      auto& left = leaf(full)->entries;
      auto right = new Leaf();
      const size_t cut = Compare{}(left.back().key, key) ? left.size() - 1 : left.size() / 2;
      right->entries.assign(std::make_move_iterator(left.begin() + static_cast<std::ptrdiff_t>(cut)), std::make_move_iterator(left.end()));
      left.erase(left.begin() + static_cast<std::ptrdiff_t>(cut), left.end());
      K first = right->entries.front().key;
      return {std::move(first), Pointer(right)};
    }
    Inner& left = *inner(full);
    auto right = new Inner();
    const auto cut = static_cast<std::ptrdiff_t>(Compare{}(left.lowest.back(), key) ? left.children.size() - 2 : left.children.size() / 2);
    right->lowest.assign(left.lowest.begin() + cut, left.lowest.end());
    right->children.assign(std::make_move_iterator(left.children.begin() + cut), std::make_move_iterator(left.children.end()));
    left.lowest.erase(left.lowest.begin() + cut, left.lowest.end());
    left.children.resize(static_cast<size_t>(cut));
    K first = right->lowest.front();
    return {std::move(first), Pointer(right)};
  };
  const auto full = [](const Pointer& node) {
    return node.get()->is_leaf ? leaf(node)->entries.size() == leaf_max : inner(node)->children.size() == inner_max;
  };
  // Only a full leaf that lacks the key needs the way down with splits.
  const Place place = locate_to_change(key);
  if (place.found || place.node->entries.size() < leaf_max) {
    auto& entries = own_path(place).entries;
    const auto at = entries.begin() + static_cast<std::ptrdiff_t>(place.position);
    if (place.found) return {&at->value, false};
    ++size_;
    return {&entries.insert(at, Entry{key, V{}})->value, true};
  }
  if (full(root_)) {
    auto [first, right] = split(root_);
    auto top = new Inner();
    top->lowest = {first, first};
    top->children = {std::move(root_), std::move(right)};
    root_ = Pointer(top);
  }
  Pointer* node = &root_;
  while (true) {
    own(*node);
    if (node->get()->is_leaf) break;
    Inner& at = *inner(*node);
    size_t index = child_of(at, key);
    if (full(at.children[index])) {
      auto [first, right] = split(at.children[index]);
      if (!Compare{}(key, first)) ++index;
      const auto where = static_cast<std::ptrdiff_t>(child_of(at, first)) + 1;
      at.lowest.insert(at.lowest.begin() + where, std::move(first));
      at.children.insert(at.children.begin() + where, std::move(right));
    }
    node = &at.children[index];
  }
  auto& entries = leaf(*node)->entries;
  const size_t index = position_in(*leaf(*node), key);
  ++size_;
  return {&entries.insert(entries.begin() + static_cast<std::ptrdiff_t>(index), Entry{key, V{}})->value, true};
}

template <class K, class V, class Compare>
template <class Q>
bool PersistentMap<K, V, Compare>::erase(const Q& key) {
  if (!contains(key)) return false;
  erase_under(root_, key);
  if (--size_ == 0) {
    root_ = Pointer();
  } else {
    while (!root_.get()->is_leaf && inner(root_)->children.size() == 1) {
      Pointer only = inner(root_)->children[0];
      root_ = std::move(only);
    }
  }
  return true;
}

template <class K, class V, class Compare>
template <class Q>
bool PersistentMap<K, V, Compare>::erase_under(Pointer& node, const Q& key) {
  own(node);
  if (node.get()->is_leaf) {
    auto& entries = leaf(node)->entries;
    entries.erase(entries.begin() + static_cast<std::ptrdiff_t>(position_in(*leaf(node), key)));
    return entries.size() <= leaf_max / 4;
  }
  Inner& at = *inner(node);
  const size_t index = child_of(at, key);
  if (erase_under(at.children[index], key)) merge_small_child(at, index);
  return at.children.size() <= inner_max / 4;
}

// Joins a small child with a neighbour where both fit into one node. An emptied leaf always fits.
template <class K, class V, class Compare>
void PersistentMap<K, V, Compare>::merge_small_child(Inner& parent, size_t index) {
  if (parent.children.size() < 2) return;
  const auto width = [](const Pointer& node) { return Iterator::width(node.get()); };
  const size_t limit = parent.children[index].get()->is_leaf ? leaf_max : inner_max;
  size_t left = index;  // joins left and left + 1
  if (index + 1 == parent.children.size() || (index > 0 && width(parent.children[index - 1]) < width(parent.children[index + 1]))) --left;
  if (width(parent.children[left]) + width(parent.children[left + 1]) > limit) return;
  own(parent.children[left]);
  const Pointer right = std::move(parent.children[left + 1]);
  if (right.get()->is_leaf) {
    auto& into = leaf(parent.children[left])->entries;
    into.insert(into.end(), leaf(right)->entries.begin(), leaf(right)->entries.end());
  } else {
    Inner& into = *inner(parent.children[left]);
    into.lowest.push_back(parent.lowest[left + 1]);
    into.lowest.insert(into.lowest.end(), inner(right)->lowest.begin() + 1, inner(right)->lowest.end());
    into.children.insert(into.children.end(), inner(right)->children.begin(), inner(right)->children.end());
  }
  parent.lowest.erase(parent.lowest.begin() + static_cast<std::ptrdiff_t>(left) + 1);
  parent.children.erase(parent.children.begin() + static_cast<std::ptrdiff_t>(left) + 1);
}

}  // namespace castellan
