// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/authorizer/scram.h"

#include <openssl/core_names.h>
#include <openssl/evp.h>

#include <array>
#include <memory>

#include "common/base/check.h"

namespace castellan::security {

namespace {

using Hmac = std::unique_ptr<EVP_MAC_CTX, decltype(&EVP_MAC_CTX_free)>;

// OpenSSL takes longer to look an algorithm up than to apply it, so these live as long as the process.
struct Algorithms {
  const EVP_MD* digest;
  const EVP_MAC_CTX* hmac;  // It has an empty key. Each use takes a copy.
};

Algorithms fetch_algorithms(std::string digest) {
  EVP_MAC* mac = EVP_MAC_fetch(nullptr, "HMAC", nullptr);
  EVP_MAC_CTX* hmac = mac ? EVP_MAC_CTX_new(mac) : nullptr;
  EVP_MAC_free(mac);
  const std::array parameters{OSSL_PARAM_construct_utf8_string(OSSL_MAC_PARAM_DIGEST, digest.data(), 0), OSSL_PARAM_construct_end()};
  const uint8_t empty_key = 0;
  CHECK(hmac && EVP_MAC_init(hmac, &empty_key, 0, parameters.data()) == 1, "OpenSSL has no HMAC with {}", digest);
  return {EVP_MD_fetch(nullptr, digest.c_str(), nullptr), hmac};
}

const Algorithms& algorithms_of(ScramMechanism mechanism) {
  CHECK(mechanism != ScramMechanism::UNKNOWN);
  static const Algorithms sha256 = fetch_algorithms("SHA256"), sha512 = fetch_algorithms("SHA512");
  return mechanism == ScramMechanism::SCRAM_SHA_256 ? sha256 : sha512;
}

const EVP_MD* digest_of(ScramMechanism mechanism) { return algorithms_of(mechanism).digest; }

}  // namespace

Bytes scram_hmac(ScramMechanism mechanism, BytesView key, std::string_view text) {
  const Hmac hmac(EVP_MAC_CTX_dup(algorithms_of(mechanism).hmac), EVP_MAC_CTX_free);
  Bytes out(EVP_MAX_MD_SIZE);
  size_t size = 0;
  CHECK(hmac && EVP_MAC_init(hmac.get(), key.data(), key.size(), nullptr) == 1 && EVP_MAC_update(hmac.get(), as_bytes(text).data(), text.size()) == 1 &&
        EVP_MAC_final(hmac.get(), out.data(), &size, out.size()) == 1);
  out.resize(size);
  return out;
}

Bytes scram_hash(ScramMechanism mechanism, BytesView bytes) {
  Bytes out(EVP_MAX_MD_SIZE);
  unsigned size = 0;
  CHECK(EVP_Digest(bytes.data(), bytes.size(), out.data(), &size, digest_of(mechanism), nullptr) == 1);
  out.resize(size);
  return out;
}

ScramKeys scram_keys(ScramMechanism mechanism, BytesView salted_password) {
  return {.stored_key = scram_hash(mechanism, scram_hmac(mechanism, salted_password, "Client Key")),
          .server_key = scram_hmac(mechanism, salted_password, "Server Key")};
}

Bytes scram_salted_password(ScramMechanism mechanism, std::string_view password, BytesView salt, int32_t iterations) {
  Bytes out(EVP_MD_get_size(digest_of(mechanism)));
  CHECK(PKCS5_PBKDF2_HMAC(password.data(), static_cast<int>(password.size()), salt.data(), static_cast<int>(salt.size()), iterations,
                          digest_of(mechanism), static_cast<int>(out.size()), out.data()) == 1);
  return out;
}

}  // namespace castellan::security
