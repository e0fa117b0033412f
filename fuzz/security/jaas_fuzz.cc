// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// JAAS of any bytes, as a property and as a file.

#include "auth/sasl/jaas.h"
#include "common/base/bytes.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace castellan;
  const std::string_view input = as_text({data, size});
  std::ignore = sasl::parse_jaas_line(input);
  std::ignore = sasl::parse_jaas_file(input);
  return 0;
}
