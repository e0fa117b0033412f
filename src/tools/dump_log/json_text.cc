// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/dump_log/json_text.h"

#include <fmt/format.h>

#include <cmath>

#include "common/config/limit.h"

namespace castellan::cli {
namespace {

using OrderedJson = nlohmann::ordered_json;

void append(std::string& out, const OrderedJson& json) {
  if (json.is_object()) {
    out += '{';
    for (auto member = json.begin(); member != json.end(); ++member) {
      if (member != json.begin()) out += ',';
      out += OrderedJson(member.key()).dump() + ":";
      append(out, member.value());
    }
    out += '}';
  } else if (json.is_array()) {
    out += '[';
    for (size_t i = 0; i < json.size(); ++i) {
      if (i > 0) out += ',';
      append(out, json[i]);
    }
    out += ']';
  } else if (json.is_number_float()) {
    const auto value = json.get<double>();
    out += std::isfinite(value) ? config::java_double_text(value) : fmt::format("\"{}\"", config::java_double_text(value));
  } else {
    out += json.dump(-1, ' ', false, OrderedJson::error_handler_t::replace);
  }
}

}  // namespace

std::string json_text(const OrderedJson& json) {
  std::string out;
  append(out, json);
  return out;
}

}  // namespace castellan::cli
