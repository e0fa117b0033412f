// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The loop over a struct's fields, unrolled by the compiler, for the messages that each record causes (decision 1).
//
// The unrolled code handles numbers, ids and the absence of tagged fields. It passes every other field and every error
// to the interpreter, so the rules of the protocol exist only in encode.cc and decode.cc.
//
// The generated tables instantiate it. Any thread.

#pragma once

#include "protocol/wire/codec.h"
#include "protocol/wire/flat.h"

namespace castellan::wire {

// The interpreters. A function that returns false has recorded the error.
class FieldEncoder {
 public:
  virtual bool write_member(const FieldInfo& field, const void* object) = 0;
  virtual bool write_tagged_fields(const StructInfo& structure, const void* object) = 0;

 protected:
  ~FieldEncoder() = default;
};

class FieldDecoder {
 public:
  virtual bool read_member(const FieldInfo& field, void* object) = 0;

 protected:
  ~FieldDecoder() = default;
};

struct UnrolledOperations {
  bool (*write)(FieldEncoder& encoder, Writer& writer, int16_t version, bool is_flexible, const void* object);
  // It reads the fields that precede the tagged ones.
  bool (*read)(FieldDecoder& decoder, Reader& reader, int16_t version, void* object);
};

template <const StructInfo& structure, class = std::make_index_sequence<structure.fields.size()>>
struct UnrolledStruct;

template <const StructInfo& structure, size_t index>
struct UnrolledField {
  static constexpr const FieldInfo& info = structure.fields[index];
  static constexpr bool is_single = info.vector == nullptr && info.optional == nullptr;
  static constexpr bool is_fixed = is_single && info.kind <= FieldKind::UUID;
  using Fixed = FlatField<structure, index>;

  [[gnu::always_inline]] static bool is_default(const void* object) {
    if constexpr (is_fixed) return Fixed::is_default(Fixed::in(object));
    else if constexpr (is_single && info.kind == FieldKind::STRUCT)
      return UnrolledStruct<*info.structure>::is_default(static_cast<const std::byte*>(object) + info.offset);
    else return wire::is_default(info, object);
  }

  [[gnu::always_inline]] static bool needs_tag(const void* object) {
    if constexpr (info.tagged) return !is_default(object);
    else return false;
  }

  [[gnu::always_inline]] static bool write(FieldEncoder& encoder, Writer& writer, int16_t version, const void* object) {
    if (!info.versions.contains(version))
      return info.ignorable || is_default(object) || encoder.write_member(info, object);
    if constexpr (info.tagged) {
      return true;
    } else if constexpr (is_fixed) {
      if (uint8_t* to = writer.extend(sizeof(typename Fixed::Element))) Fixed::write(to, Fixed::in(object));
      return true;
    } else {
      return encoder.write_member(info, object);
    }
  }

  [[gnu::always_inline]] static bool read(FieldDecoder& decoder, Reader& reader, int16_t version, void* object) {
    if (info.tagged || !info.versions.contains(version)) return true;
    if constexpr (is_fixed) {
      if (Fixed::read(reader, Fixed::in(object), version)) return true;
    }
    return decoder.read_member(info, object);
  }
};

template <const StructInfo& structure, size_t... index>
struct UnrolledStruct<structure, std::index_sequence<index...>> {
  [[gnu::always_inline]] static bool has_unknown_tags(const void* object) {
    return !FlatCode<structure>::unknown(object).empty();
  }

  [[gnu::always_inline]] static bool is_default(const void* object) {
    return (UnrolledField<structure, index>::is_default(object) && ...) && !has_unknown_tags(object);
  }

  static bool write(FieldEncoder& encoder, Writer& writer, int16_t version, bool is_flexible, const void* object) {
    if (!(UnrolledField<structure, index>::write(encoder, writer, version, object) && ...)) return false;
    if ((UnrolledField<structure, index>::needs_tag(object) || ...) || has_unknown_tags(object))
      return encoder.write_tagged_fields(structure, object);
    if (is_flexible) writer.put_varint(0);
    return true;
  }

  static bool read(FieldDecoder& decoder, Reader& reader, int16_t version, void* object) {
    return (UnrolledField<structure, index>::read(decoder, reader, version, object) && ...);
  }
};

template <const StructInfo& structure>
constexpr UnrolledOperations unroll() {
  return {&UnrolledStruct<structure>::write, &UnrolledStruct<structure>::read};
}

}  // namespace castellan::wire
