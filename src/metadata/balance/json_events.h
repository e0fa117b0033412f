// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Reads a large JSON text as a sequence of events, without building a document. It uses Boost.JSON, because nlohmann's
// parser takes longer for a model of a million partitions than the plan does.
//
// Pure. A view is valid only during its event.

#pragma once

#include <string_view>

#include "common/base/result.h"

namespace castellan::balance {

// An event that returns false ends the parsing.
class JsonEvents {
 public:
  virtual ~JsonEvents() = default;

  virtual bool null() = 0;
  virtual bool boolean(bool value) = 0;
  // An unsigned value above INT64_MAX arrives as INT64_MAX.
  virtual bool number_integer(int64_t value) = 0;
  virtual bool number_float(double value) = 0;
  virtual bool string(std::string_view value) = 0;
  virtual bool start_object() = 0;
  virtual bool key(std::string_view name) = 0;
  virtual bool end_object() = 0;
  virtual bool start_array() = 0;
  virtual bool end_array() = 0;
};

// INVALID_REQUEST: the text is no valid JSON, or an event has returned false.
Result<void> parse_json(std::string_view text, JsonEvents& events);

}  // namespace castellan::balance
