// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A line of rules for the names of certificates or of Kerberos, and a name that they are applied to.

#include "auth/sasl/kerberos_names.h"
#include "auth/tls/names.h"
#include "common/base/bytes.h"
#include "common/base/words.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace castellan;
  const std::string_view input = as_text({data, size});
  const auto lines = words::split(input, '\n', 2);
  const std::string rule(lines.front()), name(lines.back());
  if (const auto rules = tls::PrincipalRules::parse(rule)) std::ignore = rules->apply(name);
  if (const auto rules = sasl::KerberosNames::parse({rule}, "R")) std::ignore = rules->user_of(name);
  return 0;
}
