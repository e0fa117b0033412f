// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/authorizer/scram.h"

#include <openssl/evp.h>
#include <openssl/hmac.h>

#include "common/base/check.h"

namespace castellan::security {

namespace {

const EVP_MD* digest_of(ScramMechanism mechanism) {
  CHECK(mechanism != ScramMechanism::UNKNOWN);
  return mechanism == ScramMechanism::SCRAM_SHA_256 ? EVP_sha256() : EVP_sha512();
}

}  // namespace

Bytes scram_hmac(ScramMechanism mechanism, BytesView key, std::string_view text) {
  Bytes out(EVP_MAX_MD_SIZE);
  unsigned size = 0;
  const auto* data = reinterpret_cast<const unsigned char*>(text.data());
  CHECK(HMAC(digest_of(mechanism), key.data(), static_cast<int>(key.size()), data, text.size(), out.data(), &size) != nullptr);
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
