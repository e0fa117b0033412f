// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The name of a setting, checked by the compiler. A string literal converts to it only if the table has that name with
// that type:
//
//   values.integer("fetch.max.bytes")    // compiles to a lookup by index
//   values.integer("fetch.max.byte")     // error: call to non-constexpr function no_setting_has_this_name
//   values.boolean("fetch.max.bytes")    // error: call to non-constexpr function the_setting_has_another_type
//
// A key is also its name, for messages and for maps of unparsed settings. A constant; any thread.

#pragma once

#include <algorithm>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "common/config/table.h"

namespace castellan::config {

struct KeyDeclaration {
  std::string_view name;
  Type type;
};

// The build extracts these from the keys_*.inc files, so a changed default or description recompiles only the table.
#include "common/config/key_declarations.inc"

// In the order of keys_of().
constexpr std::span<const KeyDeclaration> declarations_of(Scope scope) {
  if (scope == Scope::broker) return broker_declarations;
  if (scope == Scope::topic) return topic_declarations;
  if (scope == Scope::group) return group_declarations;
  return client_metrics_declarations;
}

// Each fails a CHECK. In a constant expression, the compiler's error shows the function's name.
void no_setting_has_this_name(std::string_view name);
void the_setting_has_another_type(std::string_view name);

// T is one of the alternatives of Value, or Value itself for a setting of any type.
template <class T, Scope scope = Scope::broker>
class TypedKey : public std::string_view {
 public:
  // No setting: empty().
  constexpr TypedKey() = default;
  consteval TypedKey(const char* name) : TypedKey(named(name)) {}
  template <class Other>
    requires std::is_same_v<T, Value>
  constexpr TypedKey(const TypedKey<Other, scope>& key) : std::string_view(key), index_(key.index()) {}

  // For a name that is computed or comes from a table. CHECKs it, so it must not come from a client or a file.
  static constexpr TypedKey named(std::string_view name) {
    const auto all = declarations_of(scope);
    const auto found = std::ranges::lower_bound(all, name, {}, &KeyDeclaration::name);
    if (found == all.end() || found->name != name) no_setting_has_this_name(name);
    if (!accepts(found->type)) the_setting_has_another_type(name);
    return {found->name, static_cast<size_t>(found - all.begin())};
  }

  // Its position in keys_of(scope).
  constexpr size_t index() const { return index_; }

 private:
  constexpr TypedKey(std::string_view name, size_t index) : std::string_view(name), index_(index) {}

  static constexpr bool accepts(Type type) {
    using enum Type;
    if (std::is_same_v<T, Value>) return true;
    if (type == BOOLEAN) return std::is_same_v<T, bool>;
    if (type == SHORT || type == INT || type == LONG) return std::is_same_v<T, int64_t>;
    if (type == DOUBLE) return std::is_same_v<T, double>;
    if (type == LIST) return std::is_same_v<T, std::vector<std::string>>;
    return std::is_same_v<T, std::string>;
  }

  size_t index_ = SIZE_MAX;
};

using AnyKey = TypedKey<Value>;
using BooleanKey = TypedKey<bool>;
using IntegerKey = TypedKey<int64_t>;
using RealKey = TypedKey<double>;
using TextKey = TypedKey<std::string>;
using ListKey = TypedKey<std::vector<std::string>>;

template <class T = Value>
using TopicKey = TypedKey<T, Scope::topic>;
template <class T = Value>
using GroupKey = TypedKey<T, Scope::group>;
template <class T = Value>
using ClientMetricsKey = TypedKey<T, Scope::client_metrics>;

}  // namespace castellan::config
