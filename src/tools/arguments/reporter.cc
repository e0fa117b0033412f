// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/arguments/reporter.h"

#include <fmt/format.h>
#include <re2/re2.h>

#include "common/base/control_characters.h"

namespace castellan::cli {

std::string Reporter::note_usage_error(std::string_view reason) {
  has_usage_error_ = true;
  return fmt::format("castellan {}: error: {}", tool_, reason);
}

std::string Reporter::without_java_classes(std::string text) const {
  if (!is_native()) return text;
  static const RE2 prefix(R"(\b(?:java|org\.apache\.kafka)\.[\w.]+Exception: )");
  RE2::GlobalReplace(&text, prefix, "");
  return text;
}

std::string Reporter::for_output(std::string_view text) const {
  return escapes_output() ? escape_control_characters(text) : std::string(text);
}

std::string Reporter::for_message(std::string_view text) const {
  return is_native() ? escape_control_characters(text) : std::string(text);
}

}  // namespace castellan::cli
