// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A token of any bytes; and four lines as an issuer's keys and a token's header, claims and signature.

#include "auth/sasl/oauth/jwt.h"
#include "common/base/base64.h"
#include "common/base/words.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace castellan;
  const std::string_view input = as_text({data, size});
  std::ignore = sasl::parse_jwt(input);
  const auto lines = words::split(input, '\n', 4);
  if (lines.size() < 4) return 0;
  const auto part = [&](size_t at) { return to_base64url(as_bytes(lines[at])); };
  const auto keys = sasl::parse_jwks(lines[0]);
  const auto jwt = sasl::parse_jwt(part(1) + '.' + part(2) + '.' + part(3));
  if (!jwt) return 0;
  std::ignore = sasl::time_at(jwt->claims, "exp");
  sasl::strings_at(jwt->claims, "aud");
  if (keys) std::ignore = sasl::check_signature(*jwt, *keys);
  return 0;
}
