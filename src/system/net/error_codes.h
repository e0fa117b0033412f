// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Finds the error codes in a response of any API, by its field table. Any thread.

#pragma once

#include <vector>

#include "protocol/wire/tables.h"

namespace castellan::net {

// Where a struct and the structs inside it have error codes. Built once per API, so a response costs no search by name.
class ErrorCodeFields {
 public:
  explicit ErrorCodeFields(const wire::StructInfo& info);

  // Calls `found(code)` for each error code that this version has.
  template <class Found>
  void visit(const void* value, int16_t version, const Found& found) const {
    const auto* base = static_cast<const std::byte*>(value);
    for (const wire::FieldInfo* code : codes_) {
      if (code->versions.contains(version)) found(*reinterpret_cast<const int16_t*>(base + code->offset));
    }
    for (const ErrorCodeFields& inner : inner_) {
      const wire::FieldInfo& field = *inner.field_;
      if (!field.versions.contains(version)) continue;
      const void* place = field.optional ? field.optional->get(base + field.offset) : base + field.offset;
      if (!place) continue;
      if (!field.vector) {
        inner.visit(place, version, found);
        continue;
      }
      const std::byte* element = field.vector->data(place);
      for (size_t left = field.vector->count(place); left > 0; --left, element += field.vector->element_size)
        inner.visit(element, version, found);
    }
  }

 private:
  const wire::FieldInfo* field_ = nullptr;  // in the enclosing struct
  std::vector<const wire::FieldInfo*> codes_;
  std::vector<ErrorCodeFields> inner_;
};

}  // namespace castellan::net
