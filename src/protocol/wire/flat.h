// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Straight-line code for flat messages: those that hold nothing but numbers, ids and lists of them. The compiler makes it of the same
// tables that encode.cc and decode.cc walk (protocol/wire/tables.h), and it writes and reads the same bytes, several times as fast.
//
// Only records of the metadata log have it: a cluster has a million PartitionRecords, and each node reads them all, and writes them all
// into each snapshot. The most frequent requests use its fields (protocol/wire/unrolled.h).
//
// What is not as usual (unknown tagged fields, a value that the version cannot carry, bytes that are cut) it leaves to the tables: they
// know all rules, and what to say of an error.

#pragma once

#include <bit>
#include <type_traits>
#include <utility>

#include "protocol/wire/message.h"
#include "protocol/wire/reader.h"
#include "protocol/wire/tables.h"
#include "protocol/wire/writer.h"

namespace castellan::wire {

constexpr bool is_flat(const StructInfo& structure) {
  for (const FieldInfo& field : structure.fields) {
    if (field.kind == FieldKind::STRING || field.kind == FieldKind::BYTES || field.kind == FieldKind::RECORDS || field.kind == FieldKind::STRUCT) return false;
  }
  return true;
}

template <FieldKind kind>
auto type_of_kind() {
  if constexpr (kind == FieldKind::BOOL) return bool();
  else if constexpr (kind == FieldKind::INT8) return int8_t();
  else if constexpr (kind == FieldKind::INT16) return int16_t();
  else if constexpr (kind == FieldKind::UINT16) return uint16_t();
  else if constexpr (kind == FieldKind::INT32) return int32_t();
  else if constexpr (kind == FieldKind::UINT32) return uint32_t();
  else if constexpr (kind == FieldKind::INT64) return int64_t();
  else if constexpr (kind == FieldKind::FLOAT64) return double();
  else return Uuid();
}

// Field `index` of a flat struct, as the compiler knows it.
template <const StructInfo& structure, size_t index>
struct FlatField {
  static constexpr const FieldInfo& info = structure.fields[index];
  static constexpr bool is_list = info.vector != nullptr;
  static constexpr bool is_optional = info.optional != nullptr;  // only lists are
  using Element = decltype(type_of_kind<info.kind>());
  using List = std::vector<std::conditional_t<std::is_same_v<Element, bool>, int8_t, Element>>;  // there are no lists of bool
  using Value = std::conditional_t<is_optional, std::optional<List>, std::conditional_t<is_list, List, Element>>;

  static const Value& in(const void* object) { return *reinterpret_cast<const Value*>(static_cast<const std::byte*>(object) + info.offset); }
  static Value& in(void* object) { return *reinterpret_cast<Value*>(static_cast<std::byte*>(object) + info.offset); }

  static bool is_null(const Value& value) {
    if constexpr (is_optional) return !value.has_value();
    else return false;
  }
  static bool is_default(const Value& value) {
    if constexpr (is_optional) return info.default_null ? !value : value && value->empty();
    else if constexpr (is_list) return value.empty();
    else if constexpr (std::is_same_v<Element, Uuid>) return value.is_zero();
    else if constexpr (std::is_same_v<Element, double>) return value == 0;
    else return static_cast<int64_t>(value) == info.default_number;
  }
  static void reset(Value& value) {
    if constexpr (is_optional) info.default_null ? value.reset() : value.emplace().clear();
    else if constexpr (is_list) value.clear();
    else if constexpr (std::is_same_v<Element, Uuid> || std::is_same_v<Element, double>) value = {};
    else value = static_cast<Element>(info.default_number);
  }

  static size_t size(const Value& value) {
    if constexpr (is_optional) return value ? size_of_list(*value) : 1;
    else if constexpr (is_list) return size_of_list(value);
    else return sizeof(Element);
  }
  static uint8_t* write(uint8_t* to, const Value& value) {
    if constexpr (is_optional) {
      if (value) return write_list(to, *value);
      *to = 0;
      return to + 1;
    } else if constexpr (is_list) {
      return write_list(to, value);
    } else {
      return write_element(to, value);
    }
  }
  static bool read(Reader& reader, Value& value, int16_t version) {
    if constexpr (!is_list) {
      return read_element(reader, value);
    } else {
      uint32_t length;  // and one more; 0 is null
      if (!reader.get_varint(length)) return false;
      if constexpr (is_optional) {
        if (length == 0 && info.nullable.contains(version)) {
          value.reset();
          return true;
        }
        if (!value) value.emplace();
        return length != 0 && read_list(reader, *value, length - 1);
      } else {
        return length != 0 && read_list(reader, value, length - 1);
      }
    }
  }

 private:
  static size_t size_of_list(const List& list) { return varint_size(list.size() + 1) + list.size() * sizeof(Element); }
  static uint8_t* write_list(uint8_t* to, const List& list) {
    to += put_varint(to, list.size() + 1);
    for (const auto& each : list) to = write_element(to, each);
    return to;
  }
  static bool read_list(Reader& reader, List& list, size_t count) {
    if (count > reader.remaining() / sizeof(Element)) return false;
    list.resize(count);
    for (auto& each : list) {
      if (!read_element(reader, each)) return false;
    }
    return true;
  }
  template <class T>
  static uint8_t* write_element(uint8_t* to, const T& value) {
    if constexpr (std::is_same_v<T, Uuid>) {
      store_big_endian(to, value.high);
      store_big_endian(to + 8, value.low);
    } else if constexpr (std::is_same_v<T, double>) {
      store_big_endian(to, std::bit_cast<uint64_t>(value));
    } else {
      store_big_endian(to, value);
    }
    return to + sizeof(Element);
  }
  template <class T>
  static bool read_element(Reader& reader, T& value) {
    if constexpr (std::is_same_v<T, Uuid>) {
      return reader.get_uuid(value);
    } else if constexpr (std::is_same_v<T, double>) {
      uint64_t bits;
      if (!reader.get(bits)) return false;
      value = std::bit_cast<double>(bits);
      return true;
    } else if constexpr (std::is_same_v<T, bool>) {
      uint8_t byte;
      if (!reader.get(byte)) return false;
      value = byte != 0;
      return true;
    } else {
      return reader.get(value);
    }
  }
};

template <const StructInfo& structure>
struct FlatCode {
  // function.operator()<FlatField<...>>() for each field, in order.
  template <class Function>
  static void for_each_field(Function&& function) {
    [&]<size_t... index>(std::index_sequence<index...>) {
      (function.template operator()<FlatField<structure, index>>(), ...);
    }(std::make_index_sequence<structure.fields.size()>());
  }
  // By rising tag.
  template <class Function>
  static void for_each_tagged(Function&& function) {
    [&]<size_t... index>(std::index_sequence<index...>) {
      (function.template operator()<FlatField<structure, structure.tagged[index]>>(), ...);
    }(std::make_index_sequence<structure.tagged.size()>());
  }
  static const std::vector<RawTaggedField>& unknown(const void* object) {
    return *reinterpret_cast<const std::vector<RawTaggedField>*>(static_cast<const std::byte*>(object) + structure.unknown_tagged_fields);
  }

  static bool encode(const void* object, int16_t version, Writer& writer) {
    bool usual = unknown(object).empty();
    size_t size = 0;
    uint32_t tagged = 0;
    for_each_field([&]<class Field>() {
      const auto& value = Field::in(object);
      if (!Field::info.versions.contains(version)) {
        usual = usual && (Field::info.ignorable || Field::is_default(value));
        return;
      }
      if (Field::info.tagged && Field::is_default(value)) return;
      usual = usual && (!Field::is_null(value) || Field::info.nullable.contains(version));
      const size_t own = Field::size(value);
      size += own;
      if (!Field::info.tagged) return;
      size += varint_size(Field::info.tag) + varint_size(own);
      ++tagged;
    });
    if (!usual) return false;
    uint8_t* to = writer.extend(size + varint_size(tagged));
    if (to == nullptr) return true;
    for_each_field([&]<class Field>() {
      if (!Field::info.tagged && Field::info.versions.contains(version)) to = Field::write(to, Field::in(object));
    });
    to += put_varint(to, tagged);
    if (tagged == 0) return true;
    for_each_tagged([&]<class Field>() {
      const auto& value = Field::in(object);
      if (!Field::info.versions.contains(version) || Field::is_default(value)) return;
      to += put_varint(to, Field::info.tag);
      to += put_varint(to, Field::size(value));
      to = Field::write(to, value);
    });
    return true;
  }

  static bool decode(void* object, int16_t version, Reader& reader) {
    if (!reader.strict() || !unknown(object).empty()) return false;
    bool usual = true;
    for_each_field([&]<class Field>() {
      auto& value = Field::in(object);
      if (Field::info.tagged || !Field::info.versions.contains(version)) Field::reset(value);
      else usual = usual && Field::read(reader, value, version);
    });
    uint32_t count;
    if (!usual || !reader.get_varint(count)) return false;
    for (int64_t last = -1; count > 0; --count) {
      uint32_t tag, size;
      if (!reader.get_varint(tag) || !reader.get_varint(size) || tag <= last) return false;
      last = tag;
      const size_t end = reader.position() + size;
      bool known = false;
      for_each_tagged([&]<class Field>() {
        if (Field::info.tag == tag && Field::info.versions.contains(version)) known = Field::read(reader, Field::in(object), version);
      });
      if (!known || reader.position() != end) return false;
    }
    return true;
  }
};

template <const StructInfo& structure>
inline constexpr FlatOperations flat_operations = {&FlatCode<structure>::encode, &FlatCode<structure>::decode};

// Null for a message that is not flat.
template <const StructInfo& structure>
constexpr const FlatOperations* find_flat_operations() {
  if constexpr (is_flat(structure)) return &flat_operations<structure>;
  else return nullptr;
}

}  // namespace castellan::wire
