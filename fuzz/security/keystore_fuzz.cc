// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// JKS, PKCS12 and PEM of any bytes, with and without the digest that would stop most of them; and the names in them.

#include "auth/tls/names.h"
#include "auth/tls/store.h"
#include "common/base/bytes.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace castellan;
  const std::string_view input = as_text({data, size});
  for (const tls::Passwords& passwords : {tls::Passwords{.key = "fuzzing"}, tls::Passwords{.store = "fuzzing"}}) {
    const auto store = tls::parse_store(input, passwords).value_or(tls::Store());
    for (const auto& certificate : store.trusted) {
      tls::subject_of(certificate.get());
      tls::alternative_names(certificate.get());
      tls::good_until(certificate.get());
    }
  }
  return 0;
}
