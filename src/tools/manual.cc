// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/manual.h"

#include <fmt/format.h>

namespace castellan::cli {

std::string entries_text(const Manual& manual) {
  std::string text = fmt::format("\n{}\n\n", manual.purpose);
  for (const Manual::Entry& entry : manual.sections.front().entries) {
    text += fmt::format(
        "  {:<27}{}\n",
        fmt::format("{}{}{} {}", entry.name, entry.short_name.empty() ? "" : ", ", entry.short_name, entry.value),
        entry.help);
  }
  return text;
}

}  // namespace castellan::cli
