// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Keystores and truststores: JKS, PKCS12 and PEM. The content says which it is, not ssl.keystore.type: keytool has
// written PKCS12 into files named .jks for years.
//
// Errors are INVALID_CONFIG, without the file's name and never with a password. Reads no files. Any thread.

#pragma once

#include <optional>
#include <vector>

#include "auth/tls/openssl.h"
#include "common/base/result.h"

namespace castellan::tls {

struct KeyEntry {
  Key key;
  std::vector<Certificate> chain;  // the key's own first; only PEM can have none
};

struct Store {
  std::vector<KeyEntry> keys;
  // Whom it trusts as a truststore. As in Java: what was imported as trusted, and the own certificate of each key, but
  // not the rest of that key's chain.
  std::vector<Certificate> trusted;
};

struct Passwords {
  std::optional<std::string> store;  // none: a JKS file's digest is not checked, as in Java
  std::optional<std::string> key;    // none: keys are passed over, as for a truststore
};

Result<Store> parse_store(std::string_view content, const Passwords& passwords);

}  // namespace castellan::tls
