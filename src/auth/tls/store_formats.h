// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The readers behind parse_store(), and what they share. Internal to tls/.

#pragma once

#include "auth/tls/store.h"

namespace castellan::tls {

Result<Store> parse_jks(std::string_view content, const Passwords& passwords);
Result<Store> parse_pkcs12(std::string_view content, const Passwords& passwords);
Result<Store> parse_pem(std::string_view content, const Passwords& passwords);

Result<Certificate> parse_certificate(std::string_view der);
Result<Key> parse_private_key(std::string_view der);
Result<Key> decrypt_private_key(const X509_SIG* encrypted, const std::string& password);
std::unexpected<Error> wrong_key_password();

// Before something is decrypted by a password: refuses what would take minutes, and loads old ciphers when needed.
Result<void> prepare_decryption(const X509_ALGOR* algorithm);
Result<void> check_iterations(const ASN1_INTEGER* count);

}  // namespace castellan::tls
