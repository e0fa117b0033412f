// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The parsed values of one scope: what was given over the defaults. Every key of the scope's table has one.
//
//   TRY(Values values, Values::parse(Scope::broker, properties));
//   values.integer("fetch.max.bytes")
//
// The compiler checks each name and its type (common/config/typed_key.h), and a lookup is by index.
// Immutable once parsed; any thread may read.

#pragma once

#include <array>
#include <vector>

#include "common/config/properties.h"
#include "common/config/typed_key.h"

namespace castellan::config {

class Values {
 public:
  // Parses every given key that the scope knows and fills in defaults; keys that it does not know are skipped.
  // Fails (INVALID_CONFIG) on the first bad value, in the order of names, or on a required key that is missing.
  static Result<Values> parse(Scope scope, const ConfigMap& given);

  bool boolean(BooleanKey key) const;
  int64_t integer(IntegerKey key) const;                         // SHORT, INT, LONG
  std::optional<int64_t> integer_or_null(IntegerKey key) const;
  double real(RealKey key) const;
  const std::string& text(TextKey key) const;              // STRING, CLASS, PASSWORD; CHECKs that it is not null
  std::optional<std::string> text_or_null(TextKey key) const;
  const std::vector<std::string>& list(ListKey key) const;
  bool is_null(AnyKey key) const;
  const Value& value(AnyKey key) const;
  // In place of the getters above, for values of Scope::topic. CHECKs that it is not null.
  template <class T>
  const T& of_topic(TopicKey<T> key) const { return std::get<T>(at(Scope::topic, key.index())); }

  // Replaces one value; for values that other keys derive.
  void set(AnyKey key, Value value);

 private:
  const Value& at(Scope scope, size_t index) const;
  void put(size_t index, Value value);

  Scope scope_ = Scope::broker;
  std::vector<Value> given_;
  // For each key of the scope, its position in given_ plus one. 0: it has its default. The broker has the most keys.
  std::array<uint16_t, std::size(broker_declarations)> slots_{};
};

}  // namespace castellan::config
