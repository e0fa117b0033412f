// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A properties file of any bytes: parsed, and what was understood is understood the same when it is written again.

#include "common/base/bytes.h"
#include "common/base/latin1.h"
#include "common/config/properties.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace castellan;
  const auto settings = config::parse_properties(as_text({data, size}), "input");
  if (!settings) return 0;
  std::string text;
  for (const auto& [key, value] : *settings) text += config::format_property(key, value);
  if (!is_valid_utf8(text)) return 0;  // from an escaped lone surrogate; such a line is read as Latin-1
  const auto again = config::parse_properties(text, "formatted");
  if (!again || *again != *settings) __builtin_trap();
  return 0;
}
