// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// OpenSSL's objects with owners, and its errors as text.

#pragma once

#include <openssl/err.h>
#include <openssl/x509.h>

#include <memory>
#include <string>
#include <string_view>

namespace castellan::tls {

using Certificate = std::shared_ptr<X509>;
using Key = std::shared_ptr<EVP_PKEY>;

template <class T>
std::unique_ptr<T, void (*)(T*)> owned(T* object, void (*free)(T*)) {
  return {object, free};
}

// What one of the d2i functions makes of the bytes; null when they are no such thing.
template <class T>
std::unique_ptr<T, void (*)(T*)> from_der(std::string_view der, T* (*decode)(T**, const unsigned char**, long),
                                          void (*free)(T*)) {
  const auto* at = reinterpret_cast<const unsigned char*>(der.data());
  return {decode(nullptr, &at, static_cast<long>(der.size())), free};
}

inline std::string_view bytes_of(const ASN1_STRING* string) {
  return {reinterpret_cast<const char*>(ASN1_STRING_get0_data(string)),
          static_cast<size_t>(ASN1_STRING_length(string))};
}

// Why this thread's last call has failed; forgets it.
inline std::string take_error() {
  const char* reason = ERR_reason_error_string(ERR_peek_last_error());
  ERR_clear_error();
  return reason ? reason : "no reason is known";
}

}  // namespace castellan::tls
