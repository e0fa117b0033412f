// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The sizes of a SCRAM credential with which a client can log in. Pure.

#pragma once

#include "common/base/result.h"
#include "metadata/authorizer/scram.h"

namespace castellan::security {

// Errors: UNACCEPTABLE_CREDENTIAL.
inline Result<void> check_scram_sizes(ScramMechanism mechanism, BytesView salt, BytesView salted_password) {
  constexpr size_t max_salt_bytes = 1024;  // Anybody who names the user is sent the salt.
  if (salt.size() > max_salt_bytes) {
    return fail(ErrorCode::UNACCEPTABLE_CREDENTIAL, "The salt has {} bytes. Use at most {}", salt.size(),
                max_salt_bytes);
  }
  const size_t digest_bytes = mechanism == ScramMechanism::SCRAM_SHA_256 ? 32 : 64;
  if (salted_password.size() == digest_bytes) return {};
  return fail(ErrorCode::UNACCEPTABLE_CREDENTIAL,
              "The salted password has {} bytes, but this mechanism needs {}. Hash it with that mechanism",
              salted_password.size(), digest_bytes);
}

}  // namespace castellan::security
