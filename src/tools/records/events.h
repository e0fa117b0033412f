// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The lines of the verifiable tools: a JSON object each, which begins with its time and its name.

#pragma once

#include "tools/json.h"
#include "tools/records/running.h"

namespace castellan::cli::records {

inline Json event(std::string_view name) { return Json::object().set("timestamp", wall_now()).set("name", name); }

inline Json record_event(std::string_view name, std::optional<BytesView> key, std::optional<BytesView> value,
                         const std::string& topic) {
  return event(name)
      .set("key", key ? Json(as_text(*key)) : Json())
      .set("value", value ? Json(as_text(*value)) : Json())
      .set("topic", topic);
}

}  // namespace castellan::cli::records
