// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The files and responses that contain credentials. What is accepted has both keys, and no error quotes its input.

#include "common/base/bytes.h"
#include "common/base/check.h"
#include "remote/stores/credentials/formats.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace castellan;
  using namespace castellan::stores;
  const std::string_view text = as_text({data, size});
  for (const auto parse : {parse_credentials_file, parse_credentials_json, parse_assumed_role}) {
    const auto credentials = parse(text);
    if (credentials) CHECK(!credentials->key_id.empty() && !credentials->secret.empty());
    else CHECK(!credentials.error().message.contains("SECRET"));
  }
  for (const bool is_config_file : {false, true}) {
    for (const auto& [key, value] : parse_profile(text, "kafka", is_config_file)) CHECK(!value.contains('\n'));
  }
  return 0;
}
