// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "system/net/error_codes.h"

namespace castellan::net {

ErrorCodeFields::ErrorCodeFields(const wire::StructInfo& info) {
  for (const wire::FieldInfo& field : info.fields) {
    if (field.structure) {
      ErrorCodeFields inner(*field.structure);
      inner.field_ = &field;
      if (!inner.codes_.empty() || !inner.inner_.empty()) inner_.push_back(std::move(inner));
    } else if (field.kind == wire::FieldKind::INT16 &&
               (field.name == "errorCode" || field.name == "partitionErrorCode" ||
                field.name == "acknowledgeErrorCode")) {
      codes_.push_back(&field);
    }
  }
}

}  // namespace castellan::net
